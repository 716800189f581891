"""The messages that each agent has sent and received."""

import pytest

from engine.base.duration import NEVER, SECOND
from engine.views.framing import Framer
from engine.views.messages.counts import with_message_counts
from scenarios.launch import launch
from tests.support.app import NARROW, forward, open_live_screen, press, screen_text


def counted(sim):
    """Return the window, and the numbers sent and received by each agent."""
    view = with_message_counts(sim, Framer(sim).agents())
    return view.message_window, *[{row.name: int(row.cells[at]) for row in view.rows} for at in (-2, -1)]


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    "script",
    ["", "at 1s crash a-02", "loss 30%", "at 1s freeze a-02", "at 1s freeze a-02\nat 3s thaw a-02", "at 3s hold *"],
)
def test_the_counts_of_a_short_run_add_up_to_the_totals_of_the_network(script):
    sim = launch("gossip", {"agents": 10, "update_interval": 1}, 1, script, record=True)
    sim.run_to(5 * SECOND, NEVER)
    window, sent, received = counted(sim)
    assert (window, sum(sent.values()), sum(received.values())) == (NEVER, sim.network.sent, sim.network.delivered)


@pytest.mark.integration(everywhere=True)
def test_an_isolated_agent_sends_but_receives_nothing():
    sim = launch("gossip", {"agents": 10}, 1, "partition a-02 | *", record=True)
    sim.run_to(5 * SECOND, NEVER)
    _, sent, received = counted(sim)
    assert sent["a-02"] > 0 == received["a-02"]


@pytest.mark.integration(everywhere=True)
def test_the_counts_of_a_long_run_cover_exactly_their_window():
    sim = launch("gossip", {"agents": 100, "update_interval": 5}, 1, record=True)
    sim.run_to(10 * SECOND, NEVER)
    before = sim.network.sent
    sim.run_to(20 * SECOND, NEVER)
    window, sent, _ = counted(sim)
    assert (window, sum(sent.values())) == (10 * SECOND, sim.network.sent - before)


@pytest.mark.integration
async def test_only_the_zoomed_pane_shows_the_counts():
    async with open_live_screen(scenario="pbft", size=NARROW) as (screen, pilot):
        forward(screen, 100)
        assert "sent  received" not in screen_text(pilot.app)
        await press(pilot, "2", "z")
        assert "sent  received" in screen_text(pilot.app)
        assert "messages sent and received so far" in screen_text(pilot.app)
