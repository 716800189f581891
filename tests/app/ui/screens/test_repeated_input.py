"""Clicks and keys that arrive together act once, and close only the dialog that they were meant for."""

from pathlib import Path

import pytest
from textual.events import Click, MouseDown, MouseUp, Paste
from textual.widgets import Button

from app.runs.recordings.report import ReplayReport
from app.ui.screens.export_progress import QuitDialog
from app.ui.screens.menu.open_dialog import OpenDialog
from app.ui.screens.real_programs.standard_error import StandardErrorDialog
from app.ui.screens.replay_report import ReplayReportDialog
from tests.support.app import forward, mouse, open_live_screen, open_menu, press, screen_text, send, settle, until

pytestmark = pytest.mark.integration


@pytest.fixture(autouse=True)
def _in_own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def keys(*names):
    return lambda screen, pilot: [send(pilot, name) for name in names]


def choose_branch(screen, pilot):
    for _ in range(2):
        screen.driver.history.go_to_time(0)
        screen.driver.history.fork()
    send(pilot, "d")


DIALOGS = {
    "CommandPalette": lambda screen, pilot: pilot.app.search_themes(),
    "HelpScreen": keys("?"),
    "GoToDialog": keys("g"),
    "PartitionDialog": keys("p"),
    "LinkDialog": keys("l"),
    "ByzantineDialog": keys("2", "b"),
    "ActionListDialog": keys("i"),
    "CommandFormDialog": keys("i", *"rumour", "enter"),
    "SaveDialog": keys("s"),
    "ExportDialog": keys("e"),
    "VaryDialog": keys("V"),
    "WhyScreen": keys("2", "w", "w"),
    "InspectScreen": keys("2", "enter"),
    "NewBranchDialog": keys("2", "c", "home", "n"),
    "ChoiceDialog": choose_branch,
    "ScriptDialog": lambda screen, pilot: pilot.app.post_message(Paste("at 9s crash 1\nat 10s heal\n")),
    "ReplayReportDialog": lambda screen, pilot: screen.open_dialog(ReplayReportDialog(ReplayReport("0.1.0", 3))),
    "StandardErrorDialog": lambda screen, pilot: screen.open_dialog(StandardErrorDialog({"n1": ["x"]}, "n1")),
    "QuitDialog": lambda screen, pilot: screen.open_dialog(QuitDialog(pilot.app.exports)),
    "UnsavedTrafficDialog": lambda screen, pilot: screen.offer_to_save(lambda: None),
    "OpenDialog": lambda screen, pilot: screen.open_dialog(OpenDialog([], lambda *_: True)),
}


async def click(pilot, x, y, times=3):
    for _ in range(times):
        mouse(pilot, MouseDown, x, y)
        mouse(pilot, MouseUp, x, y)
    await settle(pilot)


def position_of(app, text):
    """Return the last place on the screen that shows `text`."""
    y, line = [(y, line) for y, line in enumerate(screen_text(app).splitlines()) if text in line][-1]
    return line.rindex(text), y


async def click_outside(dialog, pilot):
    await click(pilot, 0, 38)


async def click_button(dialog, pilot):
    for button in list(dialog.query("Button#cancel, Button#accept"))[-1:]:
        await click(pilot, *button.region.offset)


async def click_key_hint(dialog, pilot):
    if dialog.query("DialogKeys") and "esc" in screen_text(pilot.app):
        await click(pilot, *position_of(pilot.app, "esc"))


async def dismiss_repeatedly(dialog, pilot):
    for _ in range(3):
        dialog.dismiss()
    await settle(pilot)


async def press_escape(dialog, pilot):
    for _ in range(3):
        send(pilot, "escape")
    await settle(pilot)


@pytest.mark.parametrize("name", DIALOGS)
async def test_only_the_dialog_closes(name):
    async with open_live_screen() as (screen, pilot):
        app = pilot.app
        stack = list(app.screen_stack)
        for repeat in (click_outside, click_button, click_key_hint, dismiss_repeatedly, press_escape):
            if app.screen is screen:
                forward(screen, 30)
                DIALOGS[name](screen, pilot)
                await settle(pilot)
            dialog = app.screen
            assert type(dialog).__name__ == name
            actions = []
            screen.after_action = actions.append
            await repeat(dialog, pilot)
            assert app.screen_stack in (stack, [*stack, dialog]), repeat.__name__
            assert repeat is press_escape or not actions, repeat.__name__
        assert app.screen is screen


async def test_clicks_that_bypass_the_queue_close_only_the_palette():
    async with open_live_screen() as (screen, pilot):
        pilot.app.search_themes()
        await settle(pilot)
        palette = pilot.app.screen
        for _ in range(3):
            palette.post_message(Click(palette, 0, 38, 0, 0, 1, shift=False, meta=False, ctrl=False))
        await settle(pilot)
        assert pilot.app.screen is screen


@pytest.mark.parametrize("is_clicked", [True, False])
async def test_a_dialog_is_accepted_once(is_clicked):
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "p")
        button = pilot.app.screen.query_one("#accept", Button)
        if is_clicked:
            await click(pilot, *button.region.offset)
        else:
            for _ in range(3):
                button.post_message(Button.Pressed(button))
            await settle(pilot)
        assert (pilot.app.screen, len(screen.sim.commands)) == (screen, 1)


async def test_a_run_is_saved_once():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "s")
        await click(pilot, *pilot.app.screen.query_one("#accept").region.offset)
        assert (pilot.app.screen, len(list(Path.cwd().iterdir()))) == (screen, 1)


async def test_a_command_of_the_palette_runs_once():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "ctrl+p", *"Step")
        await until(pilot, lambda: "Run one event" in screen_text(pilot.app))
        await click(pilot, *position_of(pilot.app, "Run one event"))
        await until(pilot, lambda: screen.sim.events)
        assert (pilot.app.screen, screen.sim.events) == (screen, 1)


async def test_a_key_hint_opens_one_dialog():
    async with open_live_screen() as (screen, pilot):
        await click(pilot, *position_of(pilot.app, "Help"))
        assert pilot.app.screen_stack[-2] is screen


async def test_the_menu_opens_one_run_and_leaving_it_keeps_the_menu():
    async with open_menu() as (menu, pilot):
        await click(pilot, *position_of(pilot.app, "Run"))
        assert pilot.app.screen_stack[-2] is menu
        await click(pilot, *position_of(pilot.app, "Menu"))
        assert pilot.app.screen is menu


async def test_a_later_click_at_the_same_place_counts(monkeypatch):
    async with open_live_screen() as (screen, pilot):
        place = position_of(pilot.app, "Help")
        await click(pilot, *place, times=1)
        await press(pilot, "escape")
        monkeypatch.setattr("textual.app.App.CLICK_CHAIN_TIME_THRESHOLD", 0)
        await click(pilot, *place, times=1)
        assert pilot.app.screen is not screen
