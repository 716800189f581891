"""Layouts for networks with too many agents to draw singly: neighbouring agents are grouped in clusters.

Each topology has its own way to form and arrange clusters. The members of a cluster are packed into a disc, and discs
do not overlap.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence
from math import isqrt, sqrt
from string import digits

from engine.runtime.topology.from_file import FileTopology
from engine.runtime.topology.graph import Topology
from engine.runtime.topology.topology import BalancedTree, Grid, Hybrid, RandomRegular, Star
from engine.views.placement.shapes import (
    ASPECT,
    CENTRE,
    Point,
    closest_distance,
    disc_points,
    ellipse_points,
    fit_discs,
    scale_to_margins,
    tidy_tree_layout,
)

MIN_CLUSTERS = 12
MAX_CLUSTERS_IN_RING = 24  # on an ellipse or in a tree
MAX_CLUSTERS_IN_ROWS = 40

Cluster = Sequence[int]
Centres = Callable[[float], Sequence[Point]]


def cluster_layout(
    topology: Topology, name_of: Callable[[int], str]
) -> tuple[list[tuple[str, tuple[int, ...]]], dict[int, Point]]:
    """Return the clusters of `topology` as (label, ascending members), and the position of every agent."""
    clusters, centres = _arrange_clusters(topology)
    points, radius = fit_discs(centres)
    largest = max(map(len, clusters))
    positions: dict[int, Point] = {}
    for cluster, centre in zip(clusters, points, strict=True):
        # Every disc is as dense as the others.
        reach = radius * sqrt(len(cluster) / largest)
        positions.update(zip(cluster, disc_points(centre, reach, len(cluster)), strict=True))
    return [(cluster_label(cluster, name_of), tuple(cluster)) for cluster in clusters], positions


def cluster_label(cluster: Cluster, name_of: Callable[[int], str]) -> str:
    """Return a label such as `1…41` for a-0001 to a-0041. Use full names if they differ in more than their numbers."""
    first, last = name_of(cluster[0]), name_of(cluster[-1])
    stem = first.rstrip(digits)
    if first == last:
        return first
    if stem != last.rstrip(digits) or stem in (first, last):
        return f"{first}…{last}"
    return f"{int(first.removeprefix(stem))}…{int(last.removeprefix(stem))}"


def _arrange_clusters(topology: Topology) -> tuple[list[Cluster], Centres]:
    match topology:
        case Star():
            return _star_clusters(topology)
        case Grid():
            return _grid_clusters(topology)
        case BalancedTree():
            return _tree_clusters(topology)
        case Hybrid():
            return _hybrid_clusters(topology)
        case RandomRegular() | FileTopology():
            return _random_graph_clusters(topology)
        case _:
            return _circle_clusters(
                _split_evenly(topology.members, _cluster_count(topology.size, MAX_CLUSTERS_IN_RING))
            )


def _cluster_count(n: int, limit: int) -> int:
    return max(MIN_CLUSTERS, min(limit, isqrt(n)))


def _split_evenly(items: Sequence[int], count: int) -> list[Cluster]:
    return [items[len(items) * i // count : len(items) * (i + 1) // count] for i in range(count)]


def _circle_clusters(clusters: list[Cluster]) -> tuple[list[Cluster], Centres]:
    return clusters, lambda radius: ellipse_points(len(clusters), radius)


def _star_clusters(topology: Star) -> tuple[list[Cluster], Centres]:
    runs = _split_evenly(
        [agent for agent in topology.members if agent], _cluster_count(topology.size, MAX_CLUSTERS_IN_RING)
    )
    if 0 not in topology:
        return _circle_clusters(runs)
    return [[0], *runs], lambda radius: [CENTRE, *ellipse_points(len(runs), radius)]


def _grid_clusters(topology: Grid) -> tuple[list[Cluster], Centres]:
    cells = {agent: topology.cell(agent) for agent in topology.members}
    rows = max(row for _, row in cells.values()) + 1
    count = _cluster_count(topology.size, MAX_CLUSTERS_IN_ROWS)
    down = max(1, min(rows, round(sqrt(count / ASPECT))))
    across = max(1, min(topology.columns, round(count / down)))
    tiles: dict[tuple[int, int], list[int]] = defaultdict(list)
    for agent, (column, row) in cells.items():
        tiles[row * down // rows, column * across // topology.columns].append(agent)
    used = sorted(tiles)
    centres = [
        (scale_to_margins(2 * column + 1, 2 * across), scale_to_margins(2 * row + 1, 2 * down)) for row, column in used
    ]
    return [tiles[tile] for tile in used], lambda _: centres


def _tree_clusters(topology: BalancedTree) -> tuple[list[Cluster], Centres]:
    """Cluster a tree by cutting off each subtree as soon as it is large enough. The rest stays with the root."""
    enough = topology.size / _cluster_count(topology.size, MAX_CLUSTERS_IN_RING)
    weight = dict.fromkeys(topology.members, 1)
    head: dict[int, int] = {}
    for agent in reversed(topology.members):  # children before their parents
        parent = topology.parent(agent)
        if parent is None or weight[agent] >= enough:
            head[agent] = agent
        else:
            weight[parent] += weight[agent]
    clusters: dict[int, list[int]] = defaultdict(list)
    below: dict[int, list[int]] = defaultdict(list)
    for agent in topology.members:
        parent = topology.parent(agent)
        if agent in head and parent is not None:
            below[head[parent]].append(agent)
        elif parent is not None:
            head[agent] = head[parent]
        clusters[head[agent]].append(agent)
    placed = tidy_tree_layout(topology.members[0], lambda agent: below[agent])
    places = [placed[top] for top in clusters]
    return list(clusters.values()), lambda radius: max(
        (_layer_positions(places, radius, rows) for rows in (1, 2, 3)), key=closest_distance
    )


def _layer_positions(placed: Sequence[tuple[float, int]], radius: float, limit: int) -> list[Point]:
    """Return the positions for the layers of a tree, staggering each in up to `limit` rows to make room for wider
    discs.
    """
    last = max(column for column, _ in placed)
    layers: dict[int, list[float]] = defaultdict(list)
    for column, depth in sorted(placed):
        layers[depth].append(column)
    row: dict[tuple[float, int], int] = {}
    rows = 0
    for depth in sorted(layers):
        columns = layers[depth]
        high = min(limit, len(columns))
        row.update({(column, depth): rows + i % high for i, column in enumerate(columns)})
        rows += high
    return [
        (
            _move_towards_centre(scale_to_margins(place[0], last), radius / ASPECT),
            _move_towards_centre(scale_to_margins(row[place], rows - 1), radius),
        )
        for place in placed
    ]


def _move_towards_centre(at: float, by: float) -> float:
    return round(0.5 + (at - 0.5) * (1 - by / 0.46), 6)


def _hybrid_clusters(topology: Hybrid) -> tuple[list[Cluster], Centres]:
    """Use the topology's own clusters, merging neighbours on the ring if there are too many."""
    own = topology.clusters
    count = min(len(own), MAX_CLUSTERS_IN_ROWS)
    merged = [own[len(own) * i // count : len(own) * (i + 1) // count] for i in range(count)]
    return _circle_clusters([sorted(agent for cluster in group for agent in cluster) for group in merged])


def _random_graph_clusters(topology: Topology) -> tuple[list[Cluster], Centres]:
    """Cluster a random graph by growing neighbourhoods from the lowest unassigned agent, and arrange them in rows."""
    count = _cluster_count(topology.size, MAX_CLUSTERS_IN_ROWS)
    left = dict.fromkeys(topology.members)
    clusters: list[Cluster] = []
    for i in range(count):
        share = topology.size * (i + 1) // count - topology.size * i // count
        clusters.append(sorted(_take_neighbourhood(topology, left, share)))
    down = max(1, round(sqrt(count / ASPECT)))
    across = -(-count // down)
    # Shift every other row by half a disc, so that the rows do not suggest an order.
    half_columns = 2 * across + (down > 1)
    centres = []
    for i in range(count):
        row, column = divmod(i, across)
        centres.append(
            (scale_to_margins(2 * column + 1 + row % 2, half_columns), scale_to_margins(2 * row + 1, 2 * down))
        )
    return clusters, lambda _: centres


def _take_neighbourhood(topology: Topology, left: dict[int, None], share: int) -> list[int]:
    """Remove and return `share` agents from `left`, in breadth-first order."""
    taken: list[int] = []
    at = 0
    while len(taken) < share:
        if at < len(taken):
            candidates = [b for b in topology.neighbours(taken[at]) if b in left]
            at += 1
        else:  # no neighbours are left, so continue with the lowest id
            candidates = [next(iter(left))]
        for agent in candidates[: share - len(taken)]:
            del left[agent]
            taken.append(agent)
    return taken
