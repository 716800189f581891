"""All panes share one selection, and the keys act on it."""

import pytest

from tests.app.ui.screens.live.support import click_network, commands
from tests.support.app import (
    open_live_screen,
    press,
    selection_line,
    send,
    settle,
    toasts,
)
from widgets.agents.pane import AgentsPane
from widgets.messages.network import NetworkPane


@pytest.mark.integration
async def test_one_item_is_selected_at_a_time() -> None:
    async with open_live_screen({}, scenario="pow") as (screen, pilot):
        screen.sim.run(until=60)
        screen.draw(everything=True)
        await press(pilot, "1", "left")
        assert "block " in selection_line(screen.app)
        await press(pilot, "5", "up")
        assert not screen.panes.main_view.selected
        assert "event " in selection_line(screen.app)
        await press(pilot, "4", "v", "down")
        assert not screen.panes.events.selected_event
        metric = screen.panes.metrics.selected_metric
        assert metric is not None and metric.label in selection_line(screen.app)
        await press(pilot, "2", "down")
        assert screen.panes.metrics.selected_metric is None
        assert screen.run.agent_name(screen.selection.agent) in selection_line(screen.app)


@pytest.mark.integration
async def test_a_key_typed_right_after_an_arrow_acts_on_the_new_selection() -> None:
    async with open_live_screen() as (screen, pilot):
        for pane, arrow in (("2", "down"), ("3", "down")):
            await press(pilot, pane)
            send(pilot, arrow)
            send(pilot, "c")
            await settle(pilot)
            name = screen.sim.names[screen.selection.agent]
            assert commands(screen)[-1] == f"crash {name}"
            assert (
                screen.query_one(NetworkPane).selected
                == screen.query_one(AgentsPane).selected_agent
                == screen.selection.agent
            )
        assert len(set(commands(screen))) == 2


@pytest.mark.integration
async def test_a_click_on_an_agent_selects_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "3", "z")  # the zoomed pane has the map
        network = screen.query_one(NetworkPane)
        await click_network(pilot, network.positions[3])
        assert screen.selection.agent == 3
        assert screen.query_one(AgentsPane).selected_agent == 3
        await press(pilot, "c")
        assert commands(screen) == ["crash a-04"]


@pytest.mark.integration
async def test_a_click_on_a_row_selects_its_agent() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2")
        await pilot.click(AgentsPane, offset=(5, 4))
        await settle(pilot)
        assert screen.selection.agent == 2
        assert screen.query_one(NetworkPane).selected == 2


@pytest.mark.integration
async def test_keys_act_on_the_agent_that_is_shown_when_the_selected_one_has_left() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "2", "down", "down")
        screen.run_command("leave a-03")
        screen.draw(everything=True)
        await settle(pilot)
        shown_there = screen.query_one(AgentsPane).selected_agent
        await press(pilot, "c")
        assert shown_there is not None
        assert commands(screen)[-1] == f"crash {screen.sim.names[shown_there]}"
        assert screen.query_one(NetworkPane).selected == shown_there


@pytest.mark.integration
@pytest.mark.parametrize("pane", ["2", "3"])
async def test_another_worker_is_selected_when_the_selected_one_has_left(pane: str) -> None:
    async with open_live_screen(scenario="scaling") as (screen, pilot):
        sim = screen.sim
        await press(pilot, pane)
        last = sim.names[sim.ids["clients"] - 1]
        screen.selection.select_agent(sim.ids[last])
        screen.run_command(f"leave {last}")
        screen.draw(everything=True)
        await settle(pilot)
        await press(pilot, "c")
        crashed = commands(screen)[-1].removeprefix("crash ")
        assert sim.agents[sim.ids[crashed]].role == "worker"
        assert f"{last} has left. {crashed} is now selected." in toasts(screen.app)
