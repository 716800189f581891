"""The filter of the Messages pane finds a type of message by its plain words and by its label."""

import pytest

from app.ui.screens.live.controls.view_filter import filter_view
from engine.views.framing import Framer
from engine.views.messages.pending import pending_view
from scenarios.launch import launch
from tests.support.app import forward, open_live_screen, press, screen_text, within, write

NAMES = ("call for proposals", "cfp")


@pytest.mark.parametrize("text", NAMES)
def test_the_network_view_keeps_the_named_type_between_all_agents(text):
    sim = launch("auction", {}, 7)
    sim.run(events=60)
    whole = Framer(sim).network()
    view, hidden, total = filter_view(whole, text)
    assert {lane.label for lane in view.lanes} == {"cfp"}
    assert view.nodes == whole.nodes and hidden == total - 1 > 0


def test_the_name_of_an_agent_takes_precedence_over_a_type():
    sim = launch("auction", {}, 7)
    sim.run(events=60)
    whole = Framer(sim).network()
    view, _, _ = filter_view(whole, "c")
    assert view.lanes == whole.lanes and 0 < len(view.nodes) < len(whole.nodes)


@pytest.mark.parametrize("text", NAMES)
def test_the_pending_view_keeps_the_named_type(text):
    sim = launch("auction", {}, 7, "at 0s hold cfp")
    sim.run(events=60)
    assert {item.label for item in pending_view(sim, text).items} == {"cfp"}


@pytest.mark.integration
async def test_the_log_keeps_the_type_with_these_plain_words():
    async with open_live_screen(scenario="auction") as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "3", "v", "v", "v", "slash")
        await write(pilot, "call for proposals")
        await press(pilot, "enter")
        rows = within(screen.query_one("LogPane"), screen_text(screen.app).splitlines())
        assert rows and all("cfp task=" in row for row in rows)
