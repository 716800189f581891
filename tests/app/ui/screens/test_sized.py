"""A terminal that is too small for a while. Enlarging it again restores the screen's state."""

from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import Input

from tests.support.app import WIDE, open_live_screen, open_menu, press, resize, write

pytestmark = pytest.mark.integration


async def shrink_and_grow(pilot: Pilot[Any]) -> None:
    for size in ((20, 5), (30, 8), WIDE):
        await resize(pilot, *size)


@pytest.mark.parametrize("key", ["2", "1", "4", "t"])
async def test_the_focus_is_restored(key: str) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, key)
        before = screen.focused
        assert before is not None
        await shrink_and_grow(pilot)
        assert screen.focused is before


async def test_a_partly_typed_command_can_be_continued() -> None:
    async with open_live_screen() as (screen, pilot):
        await write(pilot, ":crash ")
        await shrink_and_grow(pilot)
        await write(pilot, "a-02")
        assert screen.query_one("#command-bar Input", Input).value == "crash a-02"


async def test_a_screen_that_opened_too_small_gets_its_default_focus() -> None:
    async with open_live_screen(size=(20, 5)) as (screen, pilot):
        await resize(pilot, *WIDE)
        assert screen.panes.main_view.has_focus_within


async def test_the_menu_restores_its_focus_too() -> None:
    async with open_menu() as (menu, pilot):
        await press(pilot, "slash")
        before = menu.focused
        await shrink_and_grow(pilot)
        assert menu.focused is before and isinstance(before, Input)
