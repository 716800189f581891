"""Compares a run with a variation of it, in which one parameter, one command or the seed differs."""

from __future__ import annotations

from functools import partial

from app.runs.live.autosave import Autosave
from app.runs.live.driver import Driver
from app.runs.live.recording import LiveRecording
from app.runs.live.variation import Variation, start_variation, timed_commands, vary_parameter
from app.ui.screens.live.compare import CompareScreen
from app.ui.screens.live.dialogs.vary import VaryDialog
from app.ui.screens.live.screen import LiveScreen
from engine.base.errors import SwarmscopeError


def open_vary_dialog(live: LiveScreen) -> None:
    """Ask what to change in the run of `live`, then open the comparison of both runs."""
    if _pause_for_variation(live):
        live.open_dialog(VaryDialog(live.driver, live.session, partial(_compare, live)))


def compare_with_parameter(live: LiveScreen, name: str, value: str) -> None:
    """Open the comparison of the run of `live` with one in which the parameter `name` has `value`."""
    if _pause_for_variation(live):
        try:
            _compare(live, vary_parameter(live.session, timed_commands(live.driver.history), name, value))
        except SwarmscopeError as error:
            live.refuse(str(error))


def _pause_for_variation(live: LiveScreen) -> bool:
    """Pause the run. Return False, and say why, if it cannot be varied."""
    if live.run.is_side_by_side:
        live.refuse("Cannot vary side-by-side runs. Run one of the scenarios alone.")
        return False
    live.driver.paused = True
    return True


def _compare(live: LiveScreen, variation: Variation) -> None:
    screen = _create_screen(live.driver, variation)
    screen.copy_view_from(live)
    # An open dialog has to close first.
    live.app.call_later(live.app.push_screen, screen, lambda _: live.draw(everything=True))


def _create_screen(original: Driver, variation: Variation) -> CompareScreen:
    """Return the comparison of the `original` run with its `variation`. The screen autosaves the variation."""
    driver, runs = start_variation(original, variation)
    screen = CompareScreen(driver, runs, variation.before, selected=1)
    varied = Driver(runs.sides[1], paused=True, clock=driver.clock)
    recording = LiveRecording(varied, variation.after, screen.refuse)
    screen.lifecycle.autosave = Autosave(varied, variation.after, recording, label=variation.label)
    return screen
