"""The network diagram separates the sides of a partition."""

import pytest

from engine.runtime.topology.topology import make_topology
from engine.views.framing import Framer
from engine.views.placement.layout import make_layout
from engine.views.placement.partition_layout import MAX_SIDES, merge_lone_agents, partitioned_layout
from engine.views.placement.shapes import FAR, NEAR
from scenarios.launch import launch


def columns(layout: object, agents: range) -> list[float]:
    return [layout.positions[agent][0] for agent in agents]  # type: ignore[attr-defined]


@pytest.mark.parametrize("kind", ["mesh", "ring", "tree", "grid", "star"])
@pytest.mark.parametrize("first", [1, 6, 20])
def test_a_gap_separates_the_sides_in_every_topology(kind: str, first: int) -> None:
    whole = make_layout(make_topology(kind, 40, 7), 1)
    layout = partitioned_layout(whole, [range(first), range(first, 40)], 2)
    (gap,) = layout.gaps
    ones, others = columns(layout, range(first)), columns(layout, range(first, 40))
    left, right = (ones, others) if ones[0] < gap else (others, ones)
    assert max(left) < gap < min(right)
    assert all(NEAR - 1e-6 <= place <= FAR + 1e-6 for at in layout.positions.values() for place in at)
    assert (layout.version, layout.edges) == (2, whole.edges)
    assert sorted(len(side.members) for side in layout.sides) == sorted([first, 40 - first])


def test_a_split_ring_keeps_its_order() -> None:
    whole = make_layout(make_topology("mesh", 12, 7), 1)
    layout = partitioned_layout(whole, [range(6), range(6, 12)], 2)
    rows = [layout.positions[agent][1] for agent in range(12)]
    assert rows[:6] == sorted(rows[:6])  # down the right side,
    assert rows[6:] == sorted(rows[6:], reverse=True)  # and up the left one


def test_clusters_are_split_with_their_agents() -> None:
    whole = make_layout(make_topology("mesh", 300, 7), 1)
    evens, odds = range(0, 300, 2), range(1, 300, 2)
    layout = partitioned_layout(whole, [evens, odds], 2)
    assert len(layout.clusters) == 2 * len(whole.clusters)
    assert all(len({agent % 2 for agent in members}) == 1 for _, members in layout.clusters)


def test_the_parts_of_a_cluster_are_labelled_by_their_agents() -> None:
    sim = launch("gossip", {"agents": 300}, 1, "at 0s partition 50% | *")
    sim.run(until=0.01)
    label, members = Framer(sim).layout().clusters[0]
    assert (sim.names[members[0]], label) == ("a-001", f"1…{members[-1] + 1}")


def test_lone_agents_are_drawn_with_their_side_of_the_partition() -> None:
    sides = {0: "A", 1: "A", 2: "B", 3: "B"}
    assert merge_lone_agents([[0, 1], [2], [3]], sides) == [[0, 1], [2, 3]]


def test_lone_agents_of_too_many_sides_form_one_group() -> None:
    alone = list(range(2, 2 + MAX_SIDES))
    sides = {agent: str(agent) for agent in alone}
    assert merge_lone_agents([[0, 1], *[[agent] for agent in alone]], sides) == [[0, 1], alone]
