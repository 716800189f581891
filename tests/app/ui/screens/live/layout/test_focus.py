"""The keys and clicks that focus a pane, zoom it and change its view."""

import re

import pytest

from tests.support.app import (
    NARROW,
    WIDE,
    forward,
    open_live_screen,
    press,
    screen_text,
    settle,
)
from widgets.events import EventsPane
from widgets.kit.pane import Pane
from widgets.messages.pane import MessagesPane


async def press_a_number(number: int) -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "1" if number != 1 else "5", str(number))
        panes = [pane.number for pane in screen.query(Pane) if pane.has_focus_within]
        assert panes == [number]
    async with open_live_screen(size=NARROW) as (screen, pilot):
        await press(pilot, str(number))
        [current] = [pane for pane in screen.query(Pane) if pane.has_focus_within]
        assert current.number == number and current.display


@pytest.mark.integration
async def test_key_agents() -> None:
    await press_a_number(2)


@pytest.mark.integration
async def test_key_messages() -> None:
    await press_a_number(3)


@pytest.mark.integration
async def test_key_stage() -> None:
    await press_a_number(1)


@pytest.mark.integration
async def test_key_metrics() -> None:
    await press_a_number(4)


@pytest.mark.integration
async def test_key_story() -> None:
    await press_a_number(5)


async def test_key_zoom() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "1", "z")
        [alone] = [pane for pane in screen.query(Pane) if pane.display]
        assert alone.number == 1
        assert alone.size.width > 100 and alone.size.height > 30
        await press(pilot, "4")
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [4]
        await press(pilot, "z")
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [1, 2, 3, 4, 5]
        assert screen.query_one("#metrics").has_focus_within


@pytest.mark.integration
async def test_key_face() -> None:
    async with open_live_screen() as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        forward(screen, 10)
        await press(pilot, "v")
        assert messages.view_name == "exchanges"
        assert "█" in "".join(messages.exchanges.draw_line(y).text for y in range(2, messages.exchanges.size.height))
        await press(pilot, "v")
        assert messages.view_name == "sequence"
        assert messages.sequence.rows >= 2
        await press(pilot, "v")
        assert messages.view_name == "log"
        assert messages.event_log.rows >= 10
        await press(pilot, "v")
        assert messages.view_name == "pending"
        assert messages.pending.rows >= 2
        await press(pilot, "v")
        assert messages.view_name == "network"


@pytest.mark.integration
async def test_key_face_shows_a_hidden_messages_pane_first() -> None:
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        messages = screen.query_one(MessagesPane)
        await press(pilot, "2", "v")
        assert messages.display and messages.view_name == "network"


@pytest.mark.integration
async def test_key_next() -> None:
    for size in (WIDE, NARROW):
        async with open_live_screen(size=size) as (screen, pilot):
            seen = []
            for _ in range(5):
                await press(pilot, "tab")
                seen.append([pane.number for pane in screen.query(Pane) if pane.has_focus_within])
            assert seen == [[3], [4], [5], [1], [2]]


@pytest.mark.integration
async def test_key_previous() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "shift+tab", "shift+tab")
        assert screen.query_one(EventsPane).has_focus_within


@pytest.mark.integration
async def test_the_main_view_shows_its_keys() -> None:
    async with open_live_screen({}, scenario="pow") as (screen, pilot):
        screen.sim.run(until=60)
        screen.draw(everything=True)
        await press(pilot, "1")
        assert "arrows select a block" in screen_text(screen.app)
        await press(pilot, "left")
        assert "esc deselects" in screen_text(screen.app)
        assert re.search(r"block \w+ at height \d+", screen_text(screen.app))
        await press(pilot, "escape", "2")
        assert "arrows select" not in screen_text(screen.app)
        await press(pilot, "?", "5")  # the section of the keys
        pages = [screen_text(screen.app)]
        for _ in range(4):
            await press(pilot, "pagedown")
            pages.append(screen_text(screen.app))
        assert any("Zoom out to show more blocks" in page for page in pages)


@pytest.mark.integration
async def test_a_click_on_a_pane_focuses_it() -> None:
    async with open_live_screen() as (screen, pilot):
        for number in (3, 5, 2, 4):
            pane = screen.panes.by_number[number]
            await pilot.click(pane, offset=(2, pane.size.height - 1))
            await settle(pilot)
            assert pane.has_focus_within
        await press(pilot, "z")
        assert [one.number for one in screen.query(Pane) if one.display] == [4]


@pytest.mark.integration
async def test_a_click_on_a_view_name_switches_to_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")
        messages = screen.query_one(MessagesPane)
        start, _, face = messages._view_spans[-1]
        await pilot.click(MessagesPane, offset=(start, 0))
        await settle(pilot)
        assert messages.view_name == face == "pending"


@pytest.mark.integration
async def test_a_click_on_a_tab_goes_to_its_pane() -> None:
    async with open_live_screen(size=(60, 18)) as (screen, pilot):
        await pilot.click("#tabs", offset=(15, 0))
        await settle(pilot)
        assert [pane.number for pane in screen.query(Pane) if pane.display] == [2]
