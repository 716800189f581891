"""The network view as a widget: its repaints, clicks and keys."""

import pytest
from msgspec.structs import replace

from tests.support.traffic import MS, message, network
from tests.support.widgets import bench, posted, screen
from widgets.messages.network import NetworkPane

SMALL, MEDIUM = (30, 6), (46, 14)


async def test_only_the_lines_that_change_are_repainted(monkeypatch):
    pane, refreshed = NetworkPane(), []
    view = network(message(1, 0, 4, took=100, fate="moving"), now=50)
    async with bench(pane, size=MEDIUM) as (_, pilot):
        pane.show(view)
        await pilot.pause()
        monkeypatch.setattr(NetworkPane, "refresh_lines", lambda _self, lines: refreshed.extend(lines))
        pane.show(view)
        assert refreshed == []
        pane.show(replace(view, now=80 * MS))
        assert refreshed == [y for y, line in enumerate(screen(pane)) if "●" in line] == [1]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("size", "clicks"),
    [
        (MEDIUM, [("▶", 9), ("▶", 11), ("miner-7", 11)]),
        (SMALL, [("inv", 2), ("block", 1), ("miner-7", 3)]),
        (SMALL, [("●", 2), ("▶", 1), ("miner-7", 3)]),
    ],
    ids=["picture", "labels", "dot"],
)
async def test_a_click_on_a_trail_or_an_arrow_reports_a_message_in_flight_or_a_link(size, clicks):
    pane = NetworkPane()
    pane.is_zoomed = size == MEDIUM
    async with bench(pane, size=size) as (app, pilot):
        pane.show(network(message(1, 2, 6, "block"), message(77, 0, 4, took=100, fate="moving"), now=90))
        await pilot.pause()
        for text, row in clicks:
            await pilot.click(NetworkPane, offset=(screen(pane)[row].index(text), row))
        assert [event.agent_id for event in posted(app, NetworkPane.AgentClicked)] == [pane.selected] == [6]
        assert [event.number for event in posted(app, NetworkPane.MessageClicked)] == [77]
        assert [(event.a, event.b) for event in posted(app, NetworkPane.LinkClicked)] == [(2, 6)]


@pytest.mark.integration
@pytest.mark.parametrize(("is_zoomed", "row"), [(False, 3), (True, 4)])
async def test_without_animations_nothing_moves_and_the_list_is_clickable(is_zoomed, row):
    pane = NetworkPane()
    pane.is_zoomed, pane.is_playing = is_zoomed, True
    async with bench(pane, size=MEDIUM) as (app, pilot):
        app.animation_level = "none"
        pane.show(network(message(1, 6, 2), message(77, 0, 4, at=990, took=100, fate="moving")))
        await pilot.pause()
        assert "●" not in "".join(screen(pane)) and not pane.positions
        for text in ("miner-3", "→", "inv"):
            await pilot.click(NetworkPane, offset=(screen(pane)[row].index(text), row))
        assert [event.agent_id for event in posted(app, NetworkPane.AgentClicked)] == [2]
        assert [event.index for event in posted(app, NetworkPane.MessageOpened)] == [101, 101]


@pytest.mark.integration
@pytest.mark.parametrize(("size", "second"), [(SMALL, 1), (MEDIUM, 4)])
async def test_arrow_keys_select_agents_and_enter_inspects(size, second):
    pane = NetworkPane()
    pane.is_zoomed = size == MEDIUM
    async with bench(pane, size=size) as (app, pilot):
        pane.show(network())
        pane.focus()
        await pilot.pause()
        await pilot.press("right", "right", "enter")
        assert [event.agent_id for event in posted(app, NetworkPane.Selected)] == [0, second]
        assert [event.agent_id for event in posted(app, NetworkPane.Inspect)] == [second]
