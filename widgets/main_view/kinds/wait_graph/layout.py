"""Place the nodes of a wait-for graph around a rectangle, and route its edges inside it."""

from collections import deque
from functools import lru_cache
from typing import NamedTuple

from engine.base.viewdata.main_view import CycleStatus, WaitEdge
from widgets.kit.routing import Point, Route
from widgets.kit.tree_routing import TreeRouter

RANKS: dict[CycleStatus, int] = {"none": 1, "cycle": 2, "deadlock": 3}
MIN_ROW_PITCH = 2  # from one node to the next, which leaves a cell for an arrowhead
_MAX_ROW_PITCH = 6
_MIN_COLUMN_GAP = 4


class Place(NamedTuple):
    """The cells of a node's label."""

    x: int
    y: int
    width: int

    def ports(self) -> list[Point]:
        """Return the cells at which edges may start and end: three in the label, and the blank one on either side."""
        columns = self.x + 2, self.x, self.x + self.width - 1, *self.margins()
        return [(x, self.y) for x in dict.fromkeys(columns)]

    def margins(self) -> tuple[int, int]:
        """Return the blank columns before and after the label, from which edges leave horizontally."""
        return self.x - 1, self.x + self.width


class LabelArea(NamedTuple):
    """The rectangle that the labels of `label_width` cells stay within."""

    left: int
    top: int
    width: int
    height: int
    label_width: int

    @property
    def per_column(self) -> int:
        """The most nodes on the left or the right side."""
        return max(0, self.height + MIN_ROW_PITCH - 1) // MIN_ROW_PITCH

    @property
    def per_row(self) -> int:
        """The most nodes between the corners of the top or the bottom side."""
        between = (self.width + _MIN_COLUMN_GAP) // (self.label_width + _MIN_COLUMN_GAP) - 2
        return max(0, between) if self.per_column > 1 else 0

    def positions(self, count: int) -> list[Point]:
        """Return the first cell of each of `count` labels, clockwise from the top left.

        The nodes form two columns. Only those that do not fit there go between the corners.
        """
        in_right = min(self.per_column, max(1, (count + 1) // 2))
        in_left = min(self.per_column, max(1, count - in_right))
        at_top = (count - in_right - in_left + 1) // 2
        at_bottom = count - in_right - in_left - at_top
        span = min(self.height - 1, _MAX_ROW_PITCH * (in_right - 1))
        top = self.top + (self.height - 1 - span) // 2
        ys = [top + span * index // max(1, in_right - 1) for index in range(in_right)]
        right = self.left + self.width - self.label_width

        def between(number: int) -> list[int]:
            return [self.left + (right - self.left) * index // (number + 1) for index in range(1, number + 1)]

        cells = [
            (self.left, top),
            *[(x, top) for x in between(at_top)],
            *[(right, y) for y in ys],
            *[(x, top + span) for x in reversed(between(at_bottom))],
            *[(self.left, y) for y in reversed(ys[1:in_left])],
        ]
        return cells[:count]


class EdgeBranch(NamedTuple):
    """The part of a bundle that leads to one node."""

    route: Route
    status: CycleStatus
    is_target: bool  # it ends in an arrowhead


class EdgeBundle(NamedTuple):
    """One tree of lines for the edges from several sources to the same targets, with the same label."""

    label: str
    branches: tuple[EdgeBranch, ...]
    edges: int  # the number of edges that it shows


@lru_cache(maxsize=16)
def route_edges(
    places: tuple[tuple[int, Place], ...], edges: tuple[WaitEdge, ...], frame: LabelArea, margin: int
) -> tuple[EdgeBundle, ...]:
    """Route the edges between the nodes at `places`: first those on cycles, and first the straight ones.

    Routes stay within `margin` columns of the frame. An edge without a free route is left out.
    """
    left, top, width = frame.left - margin, frame.top, frame.width + 2 * margin
    inside = {node: place._replace(x=place.x - left, y=place.y - top) for node, place in places}
    obstacles = [(x, place.y) for place in inside.values() for x in range(place.x - 1, place.x + place.width + 1)]
    walls = [(x, place.y + dy) for place in inside.values() for x in place.margins() for dy in (-1, 1)]
    router = TreeRouter(width, frame.height, obstacles, walls)
    ports = {node: [(x, y) for x, y in place.ports() if 0 <= x < width] for node, place in inside.items()}

    def priority(edge: WaitEdge) -> tuple[int, bool]:
        source, target = inside[edge.source], inside[edge.target]
        return -RANKS[edge.status], source.x != target.x and source.y != target.y

    bundles = []
    groups = deque(_group(sorted(edges, key=priority)))
    while groups:
        group = groups.popleft()
        branches = _route_group(router, group, ports)
        joined = {(group[0].source, False), *branches}
        missing = [edge for edge in group if not joined >= {(edge.source, False), (edge.target, True)}]
        if len(missing) < len(group):
            moved = [branch._replace(route=branch.route.moved(left, top)) for branch in branches.values()]
            bundles.append(EdgeBundle(group[0].label, tuple(moved), len(group) - len(missing)))
        if len(group) > 1:  # each edge that could not join the tree may find a route of its own
            groups.extend([[edge] for edge in missing])
    return tuple(bundles)


def _route_group(
    router: TreeRouter, group: list[WaitEdge], ports: dict[int, list[Point]]
) -> dict[tuple[int, bool], EdgeBranch]:
    """Return the branches of a tree from the first source, by their node and whether it is a target."""
    statuses: dict[tuple[int, bool], CycleStatus] = {}
    for edge in group:
        statuses.setdefault((edge.target, True), edge.status)
        if edge.source != group[0].source:
            statuses.setdefault((edge.source, False), edge.status)
    routes = router.connect(ports[group[0].source], [ports[node] for node, _ in statuses])
    return {
        (node, is_target): EdgeBranch(route, status, is_target)
        for route, ((node, is_target), status) in zip(routes, statuses.items(), strict=True)
        if route is not None
    }


def _group(edges: list[WaitEdge]) -> list[list[WaitEdge]]:
    """Group the edges so that, in each group, every source has an edge to every target."""
    targets: dict[tuple[int, str], set[int]] = {}
    for edge in edges:
        targets.setdefault((edge.source, edge.label), set()).add(edge.target)
    groups: dict[tuple[str, frozenset[int]], list[WaitEdge]] = {}
    for edge in edges:
        groups.setdefault((edge.label, frozenset(targets[edge.source, edge.label])), []).append(edge)
    return list(groups.values())
