"""The menu names only keys that do what their labels say."""

import pytest

from app.runs.live.saving.recent import remember_run
from app.runs.live.session import Session
from tests.app.ui.screens.menu.support import enter
from tests.support.app import live, open_menu, press, screen_text, write

pytestmark = pytest.mark.integration

LETTER_HINTS = ("e Experiments", "t List", "p Edit", "h Hunt", "y Copy", "1 Gossip", "q Quit")


def footer(menu):
    return screen_text(menu.app).splitlines()[-1].strip()


def letter_hints(menu):
    return tuple(hint for hint in LETTER_HINTS if hint in screen_text(menu.app))


async def test_a_field_hides_the_keys_that_it_would_take_as_text():
    async with open_menu() as (menu, pilot):
        assert letter_hints(menu) == LETTER_HINTS
        await press(pilot, "slash")
        assert (footer(menu), letter_hints(menu)) == ("enter Run  ↑↓ Select  tab Next tab  esc Clear", ())
        await press(pilot, "escape", "p")
        assert (footer(menu), letter_hints(menu)) == ("enter Run  ↑↓ Move  esc Close", ())
        await press(pilot, "up", "up")
        assert footer(menu) == "enter Show or hide  ↑↓ Move  esc Close"
        await press(pilot, "down", "enter", "m")
        assert letter_hints(menu) == LETTER_HINTS
        await press(pilot, "e")
        assert "GOSSIP: EXPERIMENTS" in screen_text(menu.app)


async def test_enter_has_the_same_verb_in_the_footer_and_in_the_heading():
    remember_run(Session("gossip", {"agents": 6}, 7), "Gossip")
    async with open_menu() as (menu, pilot):
        await press(pilot, "tab")
        assert footer(menu).startswith("enter Start  ") and "enter Start tutorial" in screen_text(menu.app)
        await press(pilot, "end")
        assert footer(menu).startswith("enter List  ") and "enter List tutorials" in screen_text(menu.app)
        await press(pilot, "tab")
        assert footer(menu).startswith("enter Replay  ") and "enter Replay  d Compare" in screen_text(menu.app)
        await enter(pilot, menu, "agents", "5")
        assert "Replay" not in screen_text(menu.app) and "d Compare" not in screen_text(menu.app)
        await press(pilot, "escape")
        assert footer(menu).startswith("enter Run  ") and "enter Run with your changes" in screen_text(menu.app)
        await press(pilot, "enter")
        assert len(live(menu.app).sim.agents) == 5


async def test_an_empty_list_offers_no_key_that_needs_an_entry():
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab")
        assert footer(menu) == "/ Search  tab Next tab  ? Help  q Quit"
        await write(pilot, "/x")
        assert footer(menu) == "tab Next tab  esc Clear"
