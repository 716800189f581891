"""The filter of a pane, and the keys that move between its matches."""

import re

import pytest
from textual.widgets import Input

from tests.support.app import (
    forward,
    open_live_screen,
    press,
    screen_text,
    write,
)
from widgets.messages.pane import MessagesPane


@pytest.mark.integration
async def test_key_filter() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2")
        await write(pilot, "/a-03")
        await press(pilot, "enter")
        assert "5 of 6 hidden" in screen_text(screen.app)
        assert screen.selection.agent == 2
        await press(pilot, "escape")
        assert "hidden" not in screen_text(screen.app)
        await press(pilot, "3")
        await write(pilot, "/a-03")
        await press(pilot, "enter")
        assert "5 of 6 hidden" in screen_text(screen.app)  # in the network
        await press(pilot, "v", "v")
        assert re.findall(r"a-\d+", screen.query_one(MessagesPane).sequence.render_line(0).text) == ["a-03"]
        await press(pilot, "v")
        log = screen.query_one(MessagesPane).event_log
        assert 0 < log.rows < 20
        await press(pilot, "slash")
        assert screen.query_one("#filter-bar Input", Input).value == "a-03"
        await press(pilot, "escape")
        assert log.rows >= 20


@pytest.mark.integration
async def test_key_match_next() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "3")
        await write(pilot, "/a-0")
        await press(pilot, "enter")
        assert screen.selection.agent == 0
        await press(pilot, "}", "}")
        assert screen.selection.agent == 2


@pytest.mark.integration
async def test_key_match_before() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 20)
        await press(pilot, "2", "{")
        assert screen.selection.agent == 0
        await press(pilot, "}", "}", "{")
        assert screen.selection.agent == 1
