"""The live screen in small and large terminals, and after a resize."""

import re

import pytest
from textual.geometry import Region

from tests.support.app import (
    NARROW,
    forward,
    open_live_screen,
    press,
    resize,
    screen_text,
    settle,
)
from widgets.kit.pane import Pane
from widgets.main_view.pane import MainViewPane
from widgets.messages.pane import MessagesPane


def without_timeline(text: str) -> list[str]:
    """Return the lines of the screen without the timeline, which depends on how far the run has been."""
    lines = text.splitlines()
    return [*lines[:-2], lines[-1]]


@pytest.mark.integration
async def test_shrinking_and_enlarging_the_terminal_restores_the_screen() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 25)
        await press(pilot, "2", "down", "down")
        before = screen_text(screen.app)
        await resize(pilot, 60, 18)
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [2]
        assert "3 Messages" in screen_text(screen.app)
        await resize(pilot, 20, 5)
        sentence = " ".join(screen_text(screen.app).split())
        assert sentence == "Swarmscope needs 60×18 characters; this terminal has 20×5."
        await press(pilot, "colon")
        assert " ".join(screen_text(screen.app).split()) == sentence
        await press(pilot, "escape", "full_stop")
        await resize(pilot, 120, 40)
        await press(pilot, "comma")
        assert screen.selection.agent == 2
        now, then = without_timeline(screen_text(screen.app)), without_timeline(before)
        assert (now[0], now[2:-1]) == (then[0], then[2:-1]), (
            "all but what was done last, and what a command would begin"
        )


@pytest.mark.integration
async def test_a_small_terminal_shows_the_status_line_the_main_view_and_the_selection() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        forward(screen, 25)
        await settle(pilot)
        lines = screen_text(screen.app).splitlines()
        assert len(lines) == 24
        assert "gossip" in lines[0]
        assert "f1 v1 is spreading" in lines[1]
        assert screen.query_one(MainViewPane).heading in lines[2]
        assert re.search("2 Agents.*3 Messages.*4 Metrics", lines[15])
        assert "a-01" in lines[-2] and "c Crash" in lines[-1] and "? Help" in lines[-1]


@pytest.mark.integration
async def test_zoom_keeps_the_status_line_in_a_small_terminal() -> None:
    async with open_live_screen(size=NARROW) as (screen, pilot):
        status = screen_text(screen.app).splitlines()[1]
        assert "update f1" in status.lower()
        await press(pilot, "1", "z")
        assert screen_text(screen.app).splitlines()[1] == status
        assert screen.query_one(MainViewPane).outer_size == (80, 20)


@pytest.mark.integration
@pytest.mark.parametrize("size", [(60, 18), (80, 24), (100, 30), (120, 40), (200, 60)])
async def test_every_pane_and_bar_is_inside_the_terminal(size: tuple[int, int]) -> None:
    async with open_live_screen({"agents": 40}, size=size) as (screen, pilot):
        forward(screen, 100)
        await settle(pilot)
        terminal = Region(0, 0, *size)
        shown = [widget for widget in (*screen.children, *screen.query(Pane)) if widget.display]
        assert any(isinstance(widget, Pane) for widget in shown)
        for widget in shown:
            assert widget.region.area and terminal.contains_region(widget.region), widget


@pytest.mark.integration
async def test_exchanges_are_beside_a_wide_network_and_below_a_tall_one() -> None:
    async with open_live_screen(size=(200, 60)) as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        forward(screen, 10)
        await press(pilot, "f2", "f2")
        assert messages.network.region.bottom < messages.exchanges.region.y
        await press(pilot, "z")
        assert messages.visible_views == ("network", "exchanges")
        assert messages.network.region.right < messages.exchanges.region.x
        assert "sender" in messages.exchanges.draw_line(0).text
        assert "█" in "".join(messages.exchanges.draw_line(y).text for y in range(2, messages.exchanges.size.height))
