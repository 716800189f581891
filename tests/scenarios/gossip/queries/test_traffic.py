"""The totals of received updates agree with the agents' own counters, however the run reached its position."""

import pytest

from scenarios.gossip.queries.traffic import traffic_of
from scenarios.launch import launch


@pytest.mark.parametrize("events", [1, 7, 60])  # fewer and more than there are agents
def test_the_totals_follow_events_faults_and_rewinds(events):
    script = "at 0.5s crash a-03\nat 0.7s freeze a-05\nat 1s join\nat 1.2s restart *\nat 1.4s thaw *"
    sim = launch("gossip", {"agents": 20, "partner": "any", "update_interval": 0.3, "interval": 0.2}, 1, script)
    sim.run(until=0.3)
    start = sim.checkpoint()
    for _ in range(2):
        while sim.seconds < 1.6:
            sim.run(events=events)
            counters = [(agent.redundant, agent.received) for agent in sim.agents]
            assert traffic_of(sim) == tuple(map(sum, zip(*counters, strict=True)))
        assert 0 < traffic_of(sim).redundant < traffic_of(sim).received
        sim.restore(start)
