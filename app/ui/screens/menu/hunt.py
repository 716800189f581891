"""The fault search screen: the schedules tried so far, their coverage, and the schedule that violates an invariant."""

from pathlib import Path
from typing import ClassVar

from textual.app import ComposeResult
from textual.containers import Horizontal
from textual.content import Content
from textual.widgets import Static

from app.base.storage.files import shell_quote, unused_file_name
from app.base.system.platforms import program_command
from app.runs.hunts.counterexample import record_violation
from app.runs.hunts.process import HuntProcess, HuntProgress
from app.runs.hunts.runner import HuntSpec
from app.runs.live.replays import open_replay_session
from app.runs.live.saving.recent import autosave_folder
from app.ui.bindings.actions import BY_ID, HUNT, bindings
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.interfaces import app_services
from app.ui.screens.key_hints import KeyHints, clickable_content, displayed_key
from app.ui.screens.menu.open_dialog import SUFFIX
from app.ui.screens.sized import SizedScreen
from engine.base.duration import format_duration
from engine.base.errors import SwarmscopeError
from engine.base.plural import plural
from engine.base.viewdata.hunt import StrategyView, ViolationView
from engine.tools.hunt.strategies import STRATEGY_DESCRIPTIONS
from engine.tools.hunt.trial import TrialResult
from widgets.hunt import CoverageChart, ScheduleList, StrategyTable, ViolationDetails
from widgets.kit.glyphs import NO
from widgets.kit.pane import Pane


class HuntScreen(SizedScreen):
    """Runs one fault search until it finds a violation or the user closes it. The user can open a violation while the
    search is still minimizing its script."""

    ACTIONS = HUNT
    BINDINGS = bindings(HUNT)
    POLL_INTERVAL_S: ClassVar[float] = 0.1

    def __init__(self, spec: HuntSpec, title: str) -> None:
        super().__init__()
        self._spec = spec
        self._title = title
        self.hunt = HuntProcess(spec)
        self._covered: list[int] = []  # cumulative coverage after each run
        self._events = 0
        self._strategies = {name: StrategyView(name, about) for name, about in STRATEGY_DESCRIPTIONS.items()}
        self._latest = HuntProgress()
        self.found: TrialResult | None = None
        """The violation with the shortest script so far."""
        self._recorded: tuple[TrialResult, str] | None = None  # the last opened violation and its recording

    @property
    def is_over(self) -> bool:
        """Whether the search has ended."""
        return self._latest.is_over

    def compose(self) -> ComposeResult:
        yield from super().compose()
        yield Static(id="hunt-title")
        yield Static(id="hunt-state")
        with Horizontal(id="hunt-covered"):
            yield Pane(CoverageChart(), title="Coverage", id="hunt-coverage")
            yield Pane(StrategyTable(), title="Strategies", id="hunt-ways")
        with Horizontal(id="hunt-tried"):
            yield Pane(ViolationDetails(), title="Violation", id="hunt-find")
            yield Pane(ScheduleList(), title="Fault schedules", id="hunt-schedules")
        yield KeyHints(HUNT)

    def on_mount(self) -> None:
        self.focus_default()
        self._update_header()
        self.query_one(StrategyTable).show(list(self._strategies.values()))
        self.set_interval(self.POLL_INTERVAL_S, self._poll)

    def on_unmount(self) -> None:
        self.hunt.terminate()

    def focus_default(self) -> None:
        """Focus the schedules, so that the arrow keys scroll them."""
        self.set_focus(self.query_one(ScheduleList))

    def _poll(self) -> None:
        """Show the reports that have arrived since the last poll."""
        reports = self.hunt.poll()
        if not reports:
            return
        trials = [one for report in reports for one in report.trials]
        for one in trials:
            self._covered.append((self._covered[-1] if self._covered else 0) + one.new_pairs)
            self._events += one.events
            way = self._strategies[one.strategy]
            self._strategies[one.strategy] = StrategyView(
                way.name, way.description, way.runs + 1, way.new_pairs + one.new_pairs
            )
        self._latest = reports[-1]
        if trials:
            self.query_one(CoverageChart).show(self._covered)
            self.query_one(StrategyTable).show(list(self._strategies.values()))
            self.query_one(ScheduleList).add(trials)
        shortest = next((one for one in reversed(reports) if one.counterexample is not None), None)
        if shortest is not None and shortest.counterexample is not None:
            self.found = shortest.counterexample
            self.add_class("-found")
            self.query_one(ViolationDetails).show(_violation_view(self.found, shortest.script_lengths))
        self._update_header()

    def _update_header(self) -> None:
        given = "".join([f"  {name}={value}" for name, value in self._spec.params.items()])
        subtitle = f"  searching for faults that violate an invariant{given}"
        title = Content.assemble(("Hunt  ", "b $accent"), (self._title, "b"), subtitle)
        self.query_one("#hunt-title", Static).update(title)
        self.query_one("#hunt-state", Static).update(self._status_text())

    def _status_text(self) -> Content:
        so_far = f"{plural(len(self._covered), 'run')}, {plural(self._events, 'event')}"
        if self.found is not None and self.found.violation is not None:
            shorter = "" if self.is_over else "; minimizing the script"
            broken = (f"{NO} {self.found.violation.invariant} violated", "b $text-error")
            action = BY_ID["hunt.open"]
            key = (displayed_key(self.app, action), "b $accent")
            opens = clickable_content(action.target, key, " opens the run at the violation")
            return Content.assemble(broken, f" after {so_far}{shorter}. ", opens)
        if self._latest.error:
            return Content.styled(f"{NO} {self._latest.error}", "b $text-error")
        if not self._covered:
            return Content("Running once without faults, to find the times at which to inject them.")
        return Content.assemble(("No violation", "b"), f" after {so_far}.")

    # Keys

    def action_open(self) -> None:
        """Record the violating run, add it to the saved runs, and open it at the violation."""
        found = self.found
        if found is None or found.violation is None:
            self.notify("The search found no violation." if self.is_over else "No violation to open yet.")
            return
        try:
            if self._recorded is None or self._recorded[0] != found:
                autosave_folder().mkdir(parents=True, exist_ok=True)
                stem = f"{Path(self._spec.scenario).stem}-{found.violation.invariant}"
                file = unused_file_name(str(autosave_folder() / stem), SUFFIX)
                record_violation(found, self._spec, file)
                self._recorded = found, file
            session = open_replay_session(self._recorded[1], self._spec.scenario)
        except (SwarmscopeError, OSError) as error:
            self.notify(str(error), title="Cannot open the run", severity="error")
            return
        app_services(self.app).play(session)

    def action_close(self) -> None:
        self.dismiss()

    def action_copy(self) -> None:
        """Copy the text selected with the mouse, or else the violating script, or else the search's shell command."""
        spec = self._spec
        words = [
            program_command(),
            "hunt",
            shell_quote(spec.scenario),
            *(["--seed", str(spec.seed)] if spec.seed else []),
        ]
        words += [f"-p {shell_quote(f'{name}={value}')}" for name, value in spec.params.items()]
        script = "\n".join(self.found.script) if self.found else ""
        self.app.copy_to_clipboard(self.get_selected_text() or script or " ".join(words))

    def action_help(self) -> None:
        self.app.push_screen(HelpScreen(HUNT))


def _violation_view(found: TrialResult, script_lengths: tuple[int, ...]) -> ViolationView:
    broken = found.violation
    schedule = found.schedule
    assert broken is not None
    setting = ", ".join([f"seed {schedule.seed}", *(f"{name}={value}" for name, value in schedule.params.items())])
    moment = format_duration(broken.time)
    return ViolationView(broken.invariant, moment, broken.event, broken.detail, found.script, script_lengths, setting)
