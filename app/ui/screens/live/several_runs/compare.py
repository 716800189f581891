"""The screen that compares two branches. The live screen of their run stays paused behind it."""

from collections.abc import Sequence

from msgspec.structs import replace
from textual.actions import SkipAction

from app.runs.live.pacing.driver import Driver
from app.runs.live.session import Session
from app.runs.live.several_runs.comparison import TwoBranches, create_comparison_driver
from app.runs.live.several_runs.comparison_frames import DIFFERS, BranchesFramer
from app.runs.live.several_runs.run_and_control import ControlFramer, RunAndControl, create_control_driver
from app.ui.bindings.actions import COMPARE, COMPARE_ONLY, bindings
from app.ui.screens.help.scenario_sections import Topic
from app.ui.screens.help.screen import HelpScreen
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.several_runs.compare_controllers import (
    CompareCauseController,
    CompareLayoutController,
    ComparePlaybackController,
)
from app.ui.screens.live.several_runs.multi_run import MultiRunScreen
from engine.base.errors import CommandError
from engine.base.viewdata.status_text import CostHeadline, DivergenceHeadline
from widgets.kit.text import first_fitting
from widgets.main_view.pane import MainViewBody
from widgets.metrics.sparkline import RIVAL, SERIES


class CompareScreen(MultiRunScreen):
    """Two `branches` at the same virtual time, of which the one with the index `selected` is selected first."""

    ACTIONS = COMPARE
    READ_ONLY_ADVICE = "Press {peel} to return to the run."
    BINDINGS = bindings(COMPARE_ONLY)

    playback: ComparePlaybackController

    def __init__(self, driver: Driver, branches: TwoBranches, session: Session, selected: int = 0) -> None:
        self.branches = branches
        session = replace(session, tutorial="")  # it stays with its own run
        framer = ControlFramer(branches) if isinstance(branches, RunAndControl) else BranchesFramer(branches, selected)
        super().__init__(driver, session, framer)
        driver.idle_tasks[:0] = self.playback.search_for_divergence, self.playback.measure_costs

    def _create_layout(self) -> CompareLayoutController:
        return CompareLayoutController(self, self.panes, self.run.scenario.name, self.update_titles)

    def _create_playback(self) -> ComparePlaybackController:
        return ComparePlaybackController(self, self.run, self.selection, self.branches, self.show_side)

    def _create_causes(self) -> CompareCauseController:
        return CompareCauseController(self, self.run, self.panes, self.selection, self.playback, self.branches)

    def update_titles(self) -> None:
        """Name both branches in the panes that show the values of both, if the names fit."""
        super().update_titles()
        agents, metrics = self.panes.agents, self.panes.metrics
        if isinstance(self.branches, RunAndControl):  # Agents shows one side, and the columns of Metrics name both
            metrics.heading = metrics.PANE_TITLE
            return
        left, right = self.branches.names
        both = f"{left} {DIFFERS} {right}"
        for pane, legends in ((agents, [both]), (metrics, [f"{SERIES} {left} · {RIVAL} {right}", both])):
            headings = [f"{pane.PANE_TITLE}: {legend}" for legend in legends]
            pane.heading = first_fitting(headings, pane.heading_width, pane.PANE_TITLE)

    def explain_status_line(self) -> None:
        """Explain a stall or an error. Otherwise the status line compares the sides, so say how they diverge."""
        if not isinstance(self.renderer.headline, CostHeadline | DivergenceHeadline):
            super().explain_status_line()
        else:
            self.inform("\n".join(self.branches.shared_prefix.describe(self.branches.labels)))

    @property
    def input_warnings(self) -> Sequence[str]:
        """The warnings about the change alone. The live screen has shown the others."""
        return self.branches.warnings

    @property
    def unavailable_actions(self) -> frozenset[str]:
        """Empty, because this screen does not list the actions that change a run."""
        return frozenset()

    def action_switch_branch(self) -> None:
        self.show_side(1 - self._runs_framer.shown)
        self.focus_default()

    def action_divergence(self) -> None:
        self.playback.go_to_divergence()

    def action_help(self) -> None:
        topic = Topic(type(self.run.scenario), [self.run.sim], "Return to the run to use these keys.")
        self.app.push_screen(HelpScreen(self.ACTIONS, topic, pane=MainViewBody))

    # Returning to the run

    def action_clear(self) -> None:
        """Handle Escape as the live screen does, but close the comparison if there is nothing to clear."""
        if self._focus_handles_escape():
            raise SkipAction
        if not self._clear_topmost():
            self.dismiss(None)

    def action_compare(self) -> None:
        self.dismiss(None)

    def action_menu(self) -> None:
        self.dismiss(None)

    # Keys of the live screen that a comparison refuses

    def action_command(self) -> None:
        self.refuse_if_read_only()

    action_list_actions = action_undo_or_go_back = action_command
    action_reset = action_vary = action_try_recommendation = action_command

    def action_save(self) -> None:
        self.refuse("Cannot save a comparison.", advice="Press {peel}, then save the run with all its branches.")

    def action_export(self) -> None:
        self.refuse("Cannot export a comparison.", advice="Press {peel}, then export the current branch.")


def create_comparison(live: LiveScreen, number: int | None) -> CompareScreen:
    """Return the screen that compares the current branch of `live` with the branch `number`, at the current time.

    For None, the other side is the control run. Raises CommandError if these cannot be compared.
    """
    if live.run.is_side_by_side:
        raise CommandError("Cannot compare branches of side-by-side runs. Run one of the scenarios alone.")
    if number is None:
        screen = CompareScreen(*create_control_driver(live.driver, live.control.controls), live.session)
    else:
        screen = _compare_branches(live, number)
    screen.copy_view_from(live)
    return screen


def _compare_branches(live: LiveScreen, number: int) -> CompareScreen:
    history = live.driver.history
    current, branches = history.branch.number, history.tree.branches
    if number not in branches:
        raise CommandError(f"There is no branch {number}. The branches are {', '.join(map(str, sorted(branches)))}.")
    if number == current:
        raise CommandError(f"Branch {number} is the current branch. Choose another one.")
    first, second = sorted((current, number))
    driver, compared = create_comparison_driver(live.driver, branches[first], branches[second])
    return CompareScreen(driver, compared, live.session, 0 if current == first else 1)
