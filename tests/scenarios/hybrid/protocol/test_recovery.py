"""A validator catches up after a freeze without fetching the same votes many times."""

import pytest

from engine.runtime.events import MESSAGE, SENT
from scenarios.hybrid.protocol.casper import Vote
from tests.support.demos import demo
from tests.support.handlers import agent_named, sent_during, set_time, started_run


@pytest.mark.integration
def test_a_thawed_validator_fetches_the_missed_votes_once_from_each_peer():
    sim = demo("hybrid", mining="sampled")
    sim.apply("at 10s freeze v1")
    sim.run(until=210)
    thawed_at, first = sim.now, sim.events
    sim.apply("thaw v1")
    sim.run(until=213)
    events = sim.trace.ring.after(first)
    assert sum(isinstance(event[MESSAGE], Vote) and event[SENT] >= thawed_at for event in events) < 200
    assert agent_named(sim, "v1").final.id == agent_named(sim, "v2").final.id != b""


def test_a_node_asks_each_peer_for_votes_once_per_round_trip():
    node = agent_named(started_run("hybrid", latency=0.1), "v1")

    def requests(peer, time):
        set_time(node, time)
        return len(sent_during(node, node.request_votes, peer))

    assert [requests(0, 0), requests(1, 0), requests(0, 200_000), requests(0, 200_001)] == [1, 1, 0, 1]
