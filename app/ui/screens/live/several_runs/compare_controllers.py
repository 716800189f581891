"""The controllers that behave differently when two branches are compared."""

from collections.abc import Callable

from textual.geometry import Size

from app.runs.live.pacing.driver import SLICE
from app.runs.live.several_runs.comparison import TwoBranches
from app.runs.rewinding.history import History
from app.ui.screens.live.controls.playback import NO_EARLIER_KEY_EVENT, PlaybackController
from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.layout_presets import Division, widen_metrics
from app.ui.screens.live.layout.panes import LivePanes
from app.ui.screens.live.shown_run import ShownRun
from app.ui.screens.live.why.causes import CauseController
from app.ui.screens.live.why.why import WhyScreen
from engine.base.duration import brief_duration, format_duration
from engine.base.viewdata.panes import Headline
from engine.base.viewdata.status_text import CostHeadline, DivergenceHeadline
from engine.judge.sentences import SEPARATOR
from engine.runtime.trace.trace import TraceEvent
from engine.views.causal_chains import causal_chain
from widgets.kit.text import format_count

WIDE_METRICS_COLUMNS = 100  # terminal width from which Metrics takes room from its neighbours
MIN_DIVERGENCE_CELLS = 24
MAX_KEY_EVENT_LINES = 4


class CompareLayoutController(LayoutController):
    """Widens Metrics, which shows two values in each row. It calls `on_arranged` once the panes have their sizes."""

    def __init__(self, host: ScreenHost, panes: LivePanes, scenario_name: str, on_arranged: Callable[[], None]) -> None:
        super().__init__(host, panes, scenario_name)
        self._on_arranged = on_arranged

    def arrange(self) -> None:
        super().arrange()
        self._panes.container.call_after_refresh(self._on_arranged)

    def _division(self, area: Size) -> Division:
        division = super()._division(area)
        return widen_metrics(division) if area.width >= WIDE_METRICS_COLUMNS else division


class ComparePlaybackController(PlaybackController):
    """Moves both branches through time together. `show_side` selects a branch by its index in the comparison."""

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        selection: SelectionController,
        branches: TwoBranches,
        show_side: Callable[[int], None],
    ) -> None:
        super().__init__(host, run, selection)
        self._branches = branches
        self._show_side = show_side

    @property
    def timeline_history(self) -> History:
        return self._run.history

    def headline(self) -> Headline:
        """Return the cost of the faults on both sides, or else the divergence point, at several lengths.

        While the runs are equal, return the warning about the change, if there is one.
        """
        if self._branches.search_to_position(SLICE):
            self._driver.wake()  # `search_for_divergence` continues in the idle time
        shared, warnings = self._branches.shared_prefix, self._branches.warnings
        if shared.is_open and warnings:
            return DivergenceHeadline(
                (f"No divergence up to {brief_duration(shared.compared)} · {warnings[0]}", warnings[0]), "warn", rank=0
            )
        if costs := self._describe_costs():
            return CostHeadline(costs, "accent", rank=0)
        widths = range(self._host.app.size.width - 3, MIN_DIVERGENCE_CELLS, -4)
        texts = [self._branches.describe_divergence(width) for width in widths]
        return DivergenceHeadline(tuple(dict.fromkeys(texts)) or ("",), "accent", rank=0)

    def _describe_costs(self) -> tuple[str, ...]:
        """Return the costs, followed by the divergence where that fits. Return nothing if none are known."""
        costs, (left, right) = self._branches.costs, self._branches.names
        if costs is None or not costs.are_worth_comparing:
            return ()
        texts = *costs.describe(f"in the {right}", f"in the {left}"), *costs.describe("", f"in the {left}")
        texts = tuple(sorted(set(texts), key=len, reverse=True))
        room = self._host.app.size.width - 3 - len(texts[0] + SEPARATOR)
        if room < MIN_DIVERGENCE_CELLS:
            return texts
        return texts[0] + SEPARATOR + self._branches.describe_divergence(room), *texts

    def measure_costs(self, seconds: float) -> bool:
        """Measure the costs for about `seconds`. Return True if work remains."""
        costs = self._branches.costs
        return costs is not None and costs.work(seconds, self._draw_if_paused)

    def _draw_if_paused(self) -> None:
        if self._driver.paused:  # no frames are drawn then
            self._host.draw(everything=True)

    def search_for_divergence(self, seconds: float) -> bool:
        """Search for about `seconds` up to the position of the runs. Return True if work remains."""
        before = self._branches.shared_prefix
        has_work = self._branches.search_to_position(seconds)
        if not has_work and self._branches.shared_prefix != before:
            self._draw_if_paused()
        return has_work

    def step(self) -> None:
        """Run one event of the leading branch, and the earlier events of the other one."""
        if not self._driver.step():
            self._host.inform("Both branches have ended.", advice="Press {peel} to return to the run and continue it.")
        self._host.draw(everything=True)

    def step_by(self, unit: str, direction: int) -> None:
        self._host.inform(
            advice="In a comparison, {step} and {back} step by one event, "
            "and {landmark-before} and {landmark-next} go to key events."
        )

    def go_to_key_event(self, direction: int) -> None:
        """Go to the nearest key event of either branch."""
        if self._driver.go_to_key_event(direction):
            lines = [
                f"{name}: {event.glyph} {event.text}, at {format_duration(event.time)}"
                for name, event in self._branches.current_key_events()
            ]
            if lines:
                self._host.inform("\n".join(lines[:MAX_KEY_EVENT_LINES]), timeout=3)
        elif direction < 0:
            self._driver.go_to(0)
            self._host.inform(NO_EARLIER_KEY_EVENT, timeout=3)
        else:
            self._host.inform("No more key events in either branch.", timeout=3)
        self._host.draw(everything=True)

    def go_to_divergence(self) -> None:
        if not self._branches.go_to_divergence(self._driver):
            self._host.inform(self._branches.shared_prefix.describe(self._branches.names)[0])
        self._host.draw(everything=True)

    def go_to_event(self, index: int) -> None:
        self.go_to_event_of(self._run.history, index)

    def go_to_event_of(self, side: History, index: int) -> None:
        """Move both branches to the moment after the event `index` of `side`."""
        self._driver.go_to_moment(*self._branches.seek_target_of(side, index))
        self._host.draw(everything=True)

    def seek(self, branch: int, time: int, index: int | None) -> None:
        """Move both branches to the virtual `time` (µs), whichever branch was clicked."""
        self._driver.go_to_time(time)
        self._host.draw(everything=True)

    def switch_to_branch(self, number: int) -> None:
        numbers = [side.branch.number for side in self._branches.sides]
        if number in numbers:
            self._show_side(numbers.index(number))
        else:
            advice = "Press {peel}, then {compare}, to compare it."
            self._host.refuse(f"Branch {number} is not in this comparison.", advice=advice)


class CompareCauseController(CauseController):
    """Lists the causes of an event of either branch."""

    CAN_EXPORT = False
    NUMBERS_IN_PANES = False  # the panes show two runs at once

    def __init__(
        self,
        host: ScreenHost,
        run: ShownRun,
        panes: LivePanes,
        selection: SelectionController,
        playback: ComparePlaybackController,
        branches: TwoBranches,
    ) -> None:
        super().__init__(host, run, panes, selection, playback)
        self._go_to_event_of = playback.go_to_event_of
        self._branches = branches

    def explain(self, index: int, description: str = "", events: list[TraceEvent] | None = None) -> None:
        """List the causes of an event of the selected branch, or of the other branch if `index` is negative."""
        selected = self._branches.sides.index(self._run.history)
        side = selected if index >= 0 else 1 - selected
        history = self._branches.sides[side]
        event_name = f"event {format_count(abs(index))}"
        events = causal_chain(abs(index), history.event)
        if not events:
            self._host.inform(
                f"{event_name.capitalize()} is not in the trace."
                if index
                else f"No event caused {description or 'this'}."
            )
            return
        if side == selected:
            self._panes.messages.sequence.causal_path = [event.index for event in events]

        def on_closed(chosen: int | None) -> None:
            if chosen is None:
                self._host.draw(everything=True)
            else:
                self._go_to_event_of(history, chosen)

        title = f"{description or event_name} · {self._branches.names[side]}"
        self._host.app.push_screen(WhyScreen(history.sim, events, history.event, title), on_closed)
