"""The order and the filter of the pending messages and timers."""

import pytest

from engine.views.messages.pending import pending_view
from tests.support.engine import S, puppet_run


@pytest.fixture
def sim():
    sim = puppet_run()
    sim.agents[1].ctx.set_timer("zeta", S)
    sim.agents[1].ctx.set_timer("alpha", 2 * S)
    for source, target, kind in ((2, 1, "vote"), (0, 1, "ask"), (1, 0, "reply")):
        sim.agents[source].ctx.send(target, (kind,))
    return sim


def test_each_agent_has_its_messages_in_sending_order_and_then_its_timers_by_name(sim):
    assert [item.label for item in pending_view(sim).items] == ["reply", "vote", "ask", "alpha", "zeta"]


@pytest.mark.parametrize(("only", "labels"), [("P-1", ["reply", "ask"]), (" zet", ["zeta"])])
def test_the_filter_matches_a_label_a_sender_or_a_receiver(sim, only, labels):
    assert [item.label for item in pending_view(sim, only).items] == labels
