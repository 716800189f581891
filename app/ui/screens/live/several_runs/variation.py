"""Compares a run with a variation of it, in which one parameter, one command or the seed differs."""

from collections.abc import Callable
from functools import partial

from app.runs.live.pacing.driver import Driver
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.several_runs.variation import Variation, start_variation, timed_commands, vary_parameter
from app.ui.screens.live.dialogs.vary import VaryDialog
from app.ui.screens.live.screen import LiveScreen
from app.ui.screens.live.several_runs.compare import CompareScreen
from engine.base.errors import SwarmscopeError


def open_vary_dialog(live: LiveScreen) -> None:
    """Ask what to change in the run of `live`, then open the comparison of both runs."""
    if _can_vary(live):
        restore = live.playback.pause_for_mode()
        live.open_dialog(VaryDialog(live.driver, live.session, partial(_compare, live, restore), restore))


def compare_with_parameter(live: LiveScreen, name: str, value: str) -> None:
    """Open the comparison of the run of `live` with one in which the parameter `name` has `value`."""
    if _can_vary(live):
        restore = live.playback.pause_for_mode()
        try:
            kind, commands = type(live.run.scenario), timed_commands(live.driver.history)
            _compare(live, restore, vary_parameter(kind, live.session, commands, name, value))
        except SwarmscopeError as error:
            restore()
            live.refuse(str(error))


def _can_vary(live: LiveScreen) -> bool:
    """Return whether the run can be varied. If not, say why."""
    if live.run.is_side_by_side:
        live.refuse("Cannot vary side-by-side runs. Run one of the scenarios alone.")
    return not live.run.is_side_by_side


def _compare(live: LiveScreen, on_close: Callable[..., None], variation: Variation) -> None:
    screen = _create_screen(live.driver, variation)
    screen.copy_view_from(live)
    live.app.call_later(live.app.push_screen, screen, on_close)  # an open dialog has to close first


def _create_screen(original: Driver, variation: Variation) -> CompareScreen:
    """Return the comparison of the `original` run with its `variation`. The screen autosaves the variation."""
    driver, runs = start_variation(original, variation)
    screen = CompareScreen(driver, runs, variation.before, selected=1)
    varied = Driver(runs.sides[1], paused=True, clock=driver.clock)
    recording = LiveRecording(varied, variation.after, screen.refuse)
    screen.lifecycle.autosave = Autosave(varied, variation.after, recording, label=variation.label)
    return screen
