"""The committed chain of a group of replicas."""

import pytest

from engine.views.parts.replicated import chain_view
from scenarios.launch import launch
from scenarios.pbft.queries import cluster


@pytest.mark.parametrize(("isolated", "sides"), [("r3", 2), ("r0", 1)])
def test_a_partition_divides_the_chain_only_if_its_sides_share_no_tip(isolated, sides):
    sim = launch("pbft", {}, 1, f"at 0.1s crash r3\nat 2s freeze client\nat 2.5s partition {isolated} | *")
    sim.run(until=3)
    tips = chain_view(sim, cluster.replica_group(sim)).tips
    assert {tip.marks for tip in tips} == {("r0", "r1", "r2"), ("r3",)}
    assert len({tip.group for tip in tips}) == sides
