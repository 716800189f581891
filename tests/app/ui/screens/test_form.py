"""The fields, colours and key bar of dialogs."""

from __future__ import annotations

import pytest
from textual.widgets import Select

from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.form import FormRow
from app.ui.screens.live.footer import LiveFooter
from app.ui.settings.settings import Settings
from tests.support.app import NARROW, choose_action, open_live_screen, open_menu, press, screen_text

pytestmark = pytest.mark.integration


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
