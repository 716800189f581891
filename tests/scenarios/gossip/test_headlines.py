"""The status line of a gossip run during and after a partition."""

from __future__ import annotations

from scenarios.gossip import propagation
from scenarios.gossip.headlines import headlines
from swarmscope import simulate


def partitioned_run():
    """Return a run with three sides of two agents, in which one side has the update."""
    return simulate("gossip", {"agents": 6, "trust": False}, 1, 15, script="at 0s partition a-01,a-02 | a-03,a-04 | *")


def test_a_partition_with_three_sides_shows_only_the_total() -> None:
    [line] = headlines(partitioned_run())
    assert line.texts[0].startswith("Partitioned: 2/6 have update f1") and "side" not in line.texts[0]


def test_the_agents_informed_since_a_heal_are_counted() -> None:
    sim = partitioned_run()
    sim.apply("heal")
    for _ in range(200):
        if propagation.count_informed(sim) == 2:
            sim.run(events=1)
    [line] = headlines(sim)
    assert line.texts[0].startswith("✓ Healed: 3/6 have update f1") and ", 1 more in " in line.texts[0]
