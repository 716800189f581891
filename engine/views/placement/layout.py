"""The positions of agents in the network diagram. Each topology has one deterministic layout."""

from collections.abc import Callable

from engine.base.viewdata.panes import Layout
from engine.runtime.topology.from_file import FileTopology
from engine.runtime.topology.graph import Topology
from engine.runtime.topology.topology import BalancedTree, Grid, Hybrid, RandomRegular, Star
from engine.views.placement.clusters import cluster_layout
from engine.views.placement.force import force_directed_layout
from engine.views.placement.shapes import (
    CENTRE,
    Point,
    circle_points,
    ellipse_points,
    fit_discs,
    scale_to_margins,
    tidy_tree_layout,
)

MAX_UNCLUSTERED = 200
"""The most agents that are placed singly. Larger networks are clustered."""
MAX_AVERAGE_DEGREE = 12
"""The highest average degree at which links are drawn. More links would hide the messages on them."""


def make_layout(topology: Topology, version: int, name_of: Callable[[int], str] = str) -> Layout:
    """Return the agents' positions and the links to draw.

    A star is a centre and a circle. A mesh, a ring and a small world are circles. A tree has layers, a hybrid small
    circles on a large one, and a grid rows and columns. A random regular graph and a file are force-directed.
    """
    clusters: list[tuple[str, tuple[int, ...]]] = []
    if topology.size > MAX_UNCLUSTERED:
        clusters, positions = cluster_layout(topology, name_of)
    else:
        positions = _individual_positions(topology)
    is_sparse = topology.kind != "mesh" and 2 * topology.edge_count <= MAX_AVERAGE_DEGREE * len(positions)
    return Layout(
        version=version,
        positions=positions,
        edges=tuple(topology.edges()) if is_sparse and not clusters else (),
        clusters=tuple(clusters),
        is_round=not clusters
        and not isinstance(topology, (Star, Grid, BalancedTree, Hybrid, RandomRegular, FileTopology)),
    )


def _individual_positions(topology: Topology) -> dict[int, Point]:
    members = topology.members
    if len(members) < 2:
        return dict.fromkeys(members, CENTRE)
    match topology:
        case Star():
            leaves = [agent for agent in members if agent]
            centre = {0: CENTRE} if 0 in topology else {}
            return centre | dict(zip(leaves, ellipse_points(len(leaves)), strict=True))
        case Grid():
            return _grid_positions(topology)
        case BalancedTree():
            placed = tidy_tree_layout(members[0], topology.children)
            columns = max(column for column, _ in placed.values())
            layers = max(depth for _, depth in placed.values())
            return {
                agent: (scale_to_margins(placed[agent][0], columns), scale_to_margins(placed[agent][1], layers))
                for agent in members
            }
        case Hybrid():
            return _hybrid_positions(topology)
        case RandomRegular() | FileTopology():
            return dict(zip(members, force_directed_layout(members, topology.neighbours), strict=True))
        case _:
            return dict(zip(members, ellipse_points(len(members)), strict=True))


def _grid_positions(topology: Grid) -> dict[int, Point]:
    cells = {agent: topology.cell(agent) for agent in topology.members}
    columns = topology.columns - 1
    rows = max(row for _, row in cells.values())
    return {
        agent: (scale_to_margins(column, columns), scale_to_margins(row, rows))
        for agent, (column, row) in cells.items()
    }


def _hybrid_positions(topology: Hybrid) -> dict[int, Point]:
    clusters = topology.clusters
    heads, radius = fit_discs(lambda radius: ellipse_points(len(clusters), radius))
    positions: dict[int, Point] = {}
    for (head, *others), centre in zip(clusters, heads, strict=True):
        positions[head] = centre
        positions.update(zip(others, circle_points(centre, 0.85 * radius, len(others)), strict=True))
    return dict(sorted(positions.items()))
