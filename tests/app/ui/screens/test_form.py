"""The keys, fields, colours and key bar of dialogs."""

from types import SimpleNamespace

import pytest
from textual.widgets import Button, Input, OptionList, Select

from app.ui.screens.dialog import NOTHING_CHANGED
from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.form import FormRow
from app.ui.screens.live.bottom.footer import LiveFooter
from app.ui.screens.live.dialogs.byzantine import ByzantineDialog
from app.ui.screens.live.dialogs.edit_message import EditMessageDialog
from app.ui.screens.live.dialogs.export_trace import TraceExportDialog
from app.ui.screens.live.dialogs.message_fault import MessageFaultDialog
from app.ui.screens.menu.open_dialog import OpenDialog
from app.ui.screens.parameter_list import FoldRow
from app.ui.screens.real_programs.break_call import BreakCallDialog
from app.ui.settings.settings import Settings
from engine.declarations.misbehaviour import Dictated
from tests.support.app import (
    NARROW,
    choose_action,
    forward,
    open_live_screen,
    open_menu,
    press,
    screen_state,
    screen_text,
    settle,
)

pytestmark = pytest.mark.integration


FORMS = {
    "LinkDialog": "l",
    "PartitionDialog": "p",
    "ExportDialog": "e",
    "PictureDialog": "i s l i d e enter",
    "VaryDialog": "V",
    "ParametersDialog": "i p a r a m enter",
    "CommandFormDialog": "i p a y enter",
    "EditMessageDialog": lambda: EditMessageDialog("PREPARE", {"view": 0, "seq": 1}, None),
    "MessageFaultDialog": MessageFaultDialog,
    "TraceExportDialog": lambda: TraceExportDialog("run", [1], None),
    "BreakCallDialog": lambda: BreakCallDialog(SimpleNamespace(name="search", method="tools/call"), is_http=False),
    "ByzantineDialog": lambda: ByzantineDialog("r1", "honest", [Dictated("says", "sends these words")], "says yes"),
    "OpenDialog": lambda: OpenDialog(["a.swarm", "b.swarm"], None),
}
"""The dialogs with several fields, each with the keys that open it or with a function that creates it."""


async def open_form(screen, pilot, name):
    if isinstance(FORMS[name], str):
        await press(pilot, *FORMS[name].split())
    else:
        screen.open_dialog(FORMS[name]())
        await settle(pilot)
    assert type(pilot.app.screen).__name__ == name
    return pilot.app.screen


def cursor_of(dialog):
    """Return the focused field, with its highlighted row if it is a list."""
    return dialog.focused, dialog.focused.highlighted if isinstance(dialog.focused, OptionList) else None


@pytest.mark.parametrize("name", FORMS)
async def test_all_forms_obey_the_same_keys(name):
    async with open_live_screen({"clients": 1}, scenario="pbft", size=NARROW) as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2", "down", "space")
        before = screen_state(screen)
        dialog = await open_form(screen, pilot, name)
        accepted = []
        dialog.action_accept = lambda: accepted.append(dialog.focused)
        fields = {widget for widget in dialog.focus_chain if not isinstance(widget, Button)}
        assert len(fields) > 1

        path = []
        while {widget for widget, _ in path} != fields:
            if path:
                await press(pilot, "down")
            assert cursor_of(dialog) not in path
            path.append(cursor_of(dialog))
            lines = screen_text(pilot.app).splitlines()
            box = dialog.query_one("#dialog").region
            [marked] = [y for y in range(box.y, box.bottom) if "▸" in lines[y][box.x : box.right]]
            assert dialog.focused.region.y <= marked < dialog.focused.region.bottom
            assert "↑↓/tab Move  esc Cancel" in "".join(lines[-2:])
            if not isinstance(dialog.focused, FoldRow):
                assert f"enter {dialog.ACCEPT}" in "".join(lines[-2:])
                await press(pilot, "enter")
                assert accepted.pop() is dialog.focused
        await press(pilot, "up")
        assert cursor_of(dialog) == path[-2]

        await press(pilot, "escape")
        assert (pilot.app.screen, screen_state(screen), screen.sim.commands) == (screen, before, [])


@pytest.mark.parametrize(
    ("name", "key"),
    [("LinkDialog", "1"), ("PartitionDialog", "space"), ("ExportDialog", "right"), ("CommandFormDialog", "1")],
)
async def test_an_error_stays_until_a_value_changes(name, key):
    async with open_live_screen({"clients": 1}, scenario="pbft", size=NARROW) as (screen, pilot):
        dialog = await open_form(screen, pilot, name)
        dialog.show_error("the value is wrong")
        dialog.post_message(Input.Changed(Input(), "a change that the error has already seen"))
        await press(pilot, "down", "up")
        assert "the value is wrong" in screen_text(pilot.app)

        await press(pilot, key)
        assert "the value is wrong" not in screen_text(pilot.app)


async def test_a_run_that_was_playing_plays_again_after_a_comparison():
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "c", "space")
        before = screen_state(screen)
        for keys in (["d"], ["V", "down", "down", "down", "9", "enter"]):
            await press(pilot, *keys)
            assert type(pilot.app.screen).__name__ == "CompareScreen" and screen.driver.paused
            await press(pilot, "escape")
            assert (pilot.app.screen, screen_state(screen)) == (screen, before)


async def test_enter_applies_a_form_or_says_why_it_does_not():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "l", "enter")
        assert NOTHING_CHANGED in screen_text(pilot.app)
        await press(pilot, *"200", "enter")
        assert "“latency” needs a unit, such as 200ms" in screen_text(pilot.app)
        await press(pilot, "ctrl+u", "up", "space", "up", "up", "right")
        await press(pilot, "down", "down", "down", "down", *"20%", "enter")
        await choose_action(pilot, "switch mode")
        await press(pilot, "enter")
        assert NOTHING_CHANGED in screen_text(pilot.app)
        await press(pilot, "left", "ctrl+s")
        assert pilot.app.screen is screen
        assert [text.split(" ", 3)[3] for text in screen.sim.commands] == ["loss 20% a-01 > *", "switch mode pull"]


async def test_the_description_of_the_default_partition_disappears_when_the_sides_change():
    async with open_live_screen(scenario="pbft") as (_, pilot):
        await press(pilot, "p")
        assert "Default: " in screen_text(pilot.app)
        await press(pilot, "2")
        assert "Default: " not in screen_text(pilot.app)


def rows_of(dialog):
    return [[str(label.content) for label in row.query("Label")] for row in dialog.query(FormRow)]


@pytest.mark.parametrize("key", ["i p u t enter", *[pytest.param(key, marks=pytest.mark.slow) for key in "lesg"]])
async def test_each_field_is_beside_its_label_and_looks_different(key):
    async with open_live_screen(scenario="raft", size=NARROW) as (screen, pilot):
        await press(pilot, *key.split())
        dialog = screen.app.screen
        controls = dialog.query("Input, Select")
        assert controls and len({control.region.x for control in controls}) == 1
        for control in controls:
            label = control.parent.query_one(".form-label")
            assert label.region.y == control.region.y and label.region.right <= control.region.x
            behind = [dialog.get_style_at(*one.region.offset).bgcolor for one in (label, control)]
            assert behind[0] != behind[1]


async def test_a_hint_does_not_repeat_its_label():
    async with open_live_screen(scenario="pow") as (screen, pilot):
        await choose_action(pilot, "pay")
        assert rows_of(screen.app.screen)[:3] == [["payer", ""], ["to", "the payee"], ["amount", ""]]


async def test_an_argument_with_choices_is_a_list_that_may_stay_empty_if_it_is_optional():
    async with open_live_screen(scenario="voting") as (screen, pilot):
        await press(pilot, "i", *"propose", "enter", "ctrl+s", "i", *"propose", "enter")
        screen.app.screen.query_one("#argument-rule", Select).value = "borda"
        await press(pilot, "ctrl+s")
        assert [command.partition("propose")[2] for command in screen.sim.commands] == ["", " borda"]


@pytest.mark.parametrize(
    "theme", ["swarmscope", *[pytest.param(one, marks=pytest.mark.slow) for one in ("swarmscope-light", "nord")]]
)
async def test_a_dialog_has_the_accent_and_the_key_bar_of_the_screen(theme):
    def styles(bar):
        segments = [segment for segment in bar.render_line(0) if segment.text.strip()]
        return [(one.style.color, one.style.bold, one.style.underline) for one in segments[:2]]

    async with open_live_screen(settings=Settings(theme=theme)) as (screen, pilot):
        footer = styles(screen.query_one(LiveFooter))
        await press(pilot, "s")
        dialog = screen.app.screen
        assert styles(dialog.query_one(DialogKeys)) == footer
        assert dialog.query_one("#accept").styles.background == dialog.query_one("#dialog").styles.border_top[1]
        assert "enter Save" in screen_text(screen.app)


async def test_the_menu_lists_tutorials_by_title():
    async with open_menu() as (menu, _):
        text = screen_text(menu.app)
        assert "Conflicting updates" in text and "two-truths" not in text
