"""The Messages pane and its views."""

from __future__ import annotations

from typing import Any

import pytest

from engine.base.viewdata.panes import NetworkView
from tests.support import views as make
from tests.support.traffic import message, network
from tests.support.widgets import bench, posted, screen
from widgets.messages.pane import MessagesPane


def network_at(agents: int = 12, **options: Any) -> NetworkView:
    return make.network_view(agents, options.pop("moving", 0), **options)


@pytest.mark.integration
async def test_the_title_explains_the_mark_of_a_single_drop_only_while_there_is_one() -> None:
    pane = MessagesPane()
    async with bench(pane) as (_, pilot):
        has_legend = []
        for fate in ("arrived", "lost", "arrived"):
            pane.show_network(network(message(1, 0, 1, fate=fate), now=20))
            await pilot.pause()
            has_legend.append("✕ dropped" in screen(pane)[0])
        assert has_legend == [False, True, False]


@pytest.mark.integration
async def test_the_title_explains_the_mark_of_a_drop_for_as_long_as_a_fault_can_drop_messages() -> None:
    pane = MessagesPane()
    async with bench(pane):
        for fault in ({"down": (3,)}, {"cuts": ("miner-1 | miner-2",)}, {"loss_rates": (0, 1_000)}):
            pane.show_network(network(message(1, 0, 1), now=20, **fault))
            assert pane.corner == "✕ dropped"
            pane.show_network(network(message(1, 0, 1), now=20, loss_rates=(0, None)))
            assert not pane.corner


@pytest.mark.integration
async def test_a_key_or_a_click_on_its_name_switches_the_view() -> None:
    pane = MessagesPane()
    async with bench(pane, size=(100, 24)) as (app, pilot):
        pane.show_network(network_at(8))
        pane.show_log(make.log_view(50))
        pane.focus()
        await pilot.pause()
        assert "2 Messages ─ network · exchanges · sequence · log · pending" in screen(pane)[0].replace("━", "─")
        await pilot.press("v")
        assert pane.view_name == "exchanges"
        await pilot.press("v")
        assert pane.view_name == "sequence"
        assert app.focused is pane.sequence
        await pilot.press("v")
        assert pane.view_name == "log"
        assert "push fact" in "".join(screen(pane.event_log))
        assert app.focused is pane.event_log
        column = screen(pane)[0].index("network")
        await pilot.click(MessagesPane, offset=(column + 2, 0))
        assert pane.view_name == "network"
        assert [event.view_name for event in posted(app, MessagesPane.ViewChanged)] == [
            "exchanges",
            "sequence",
            "log",
            "network",
        ]
