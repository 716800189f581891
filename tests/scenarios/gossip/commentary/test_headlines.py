"""The status line of a gossip run during and after a partition."""

from __future__ import annotations

import re

import pytest

from scenarios.gossip.commentary.headlines import headlines
from scenarios.gossip.queries import propagation
from swarmscope import simulate


def partitioned_run():
    """Return a run with three sides of two agents, in which one side has the update."""
    return simulate("gossip", {"agents": 6, "trust": False}, 1, 15, script="at 0s partition a-01,a-02 | a-03,a-04 | *")


def test_a_partition_with_three_sides_shows_only_the_total() -> None:
    line, obstacle = headlines(partitioned_run())
    assert obstacle.texts == ("4 agents cannot get update f1 v1",)
    assert line.texts[0].startswith("Partitioned: 2/6 have update f1") and "side" not in line.texts[0]


def test_the_agents_informed_since_a_heal_are_counted() -> None:
    sim = partitioned_run()
    sim.apply("heal")
    for _ in range(200):
        if propagation.count_informed(sim) == 2:
            sim.run(events=1)
    [line] = headlines(sim)
    assert line.texts[0].startswith("✓ Healed: 3/6 have update f1") and ", 1 more in " in line.texts[0]


@pytest.mark.integration
@pytest.mark.parametrize(
    ("command", "until", "expected"),
    [("crash a-0[6-9],a-1*", 21, ["4"]), ("freeze a-0[6-9],a-1*", 21, ["4"]), ("leave a-05", 90, [])],
)
def test_only_running_agents_whose_distrust_has_not_expired_avoid_a_peer(command, until, expected) -> None:
    params = {"agents": 12, "fanout": 2, "update_interval": 6, "share_reputation": True}
    sim = simulate("gossip", params, 1, until, script=f"at 1s byzantine a-05 silent\nat 20s {command}")
    assert re.findall(r"a-05 is avoided by (\d+)", " ".join([line.texts[0] for line in headlines(sim)])) == expected
