"""Route the edges of a state graph around its boxes, by A* search over the character cells.

Edges with a common source or target may share cells. Others may only cross at a right angle.
"""

from collections.abc import Iterator, Sequence
from heapq import heappop, heappush
from typing import NamedTuple

RIGHT, DOWN, LEFT, UP = range(4)
_MOVES = ((1, 0), (0, 1), (-1, 0), (0, -1))

_SHARED_COST = 1
_STEP_COST = 2
_ESTIMATE_PER_CELL = 3  # above the cost of a step, which trades the shortest route for a much smaller search
_MARGIN_COST = 2  # extra, for a cell outside the area of the boxes
_TURN_COST = 5
_CROSSING_COST = 8
_SIDE_COST = 14  # for a forward edge that does not leave on the right or enter on the left
_OVERLAP_COST = 80  # for running along an unrelated edge, if there is no other way
_MARGIN = 2

_Cell = tuple[int, int]
_Heading = tuple[int, int, int]  # a cell and the direction in which a route enters it


class Box(NamedTuple):
    """A rectangle of cells."""

    x: int
    y: int
    width: int
    height: int

    @property
    def right(self) -> int:
        """The last column."""
        return self.x + self.width - 1

    @property
    def bottom(self) -> int:
        """The last line."""
        return self.y + self.height - 1

    def ports(self) -> Iterator[_Heading]:
        """Yield the cells beside the box at which an edge can attach, each with the direction away from the box."""
        middle, centre = self.y + self.height // 2, self.x + self.width // 2
        yield self.right + 1, middle, RIGHT
        yield self.x - 1, middle, LEFT
        for x in (centre, centre - 2, centre + 2):
            yield x, self.bottom + 1, DOWN
            yield x, self.y - 1, UP


class GraphLink(NamedTuple):
    """An edge between two boxes, given by their indexes."""

    source: int
    target: int
    is_error: bool

    def may_join(self, other: GraphLink) -> bool:
        """Return whether the two can share a line without suggesting an edge that does not exist."""
        return self.is_error == other.is_error and (self.source == other.source or self.target == other.target)


class RouteStep(NamedTuple):
    """A cell of a route, with the directions in which the route enters and leaves it."""

    x: int
    y: int
    enters: int
    leaves: int


Route = tuple[RouteStep, ...]
"""The cells of an edge. The last one holds the arrowhead."""


def opposite(direction: int) -> int:
    """Return the reverse of `direction`."""
    return (direction + 2) % 4


def route_links(boxes: Sequence[Box], links: Sequence[GraphLink]) -> tuple[Route, ...]:
    """Return a route for each of `links`. Short normal edges go first, so that they get the straight lines."""
    router = _Router(boxes)

    def priority(link: GraphLink) -> tuple[bool, int]:
        source, target = boxes[link.source], boxes[link.target]
        return link.is_error or link.target <= link.source, abs(target.x - source.x) + abs(target.y - source.y)

    routes = {link: router.route(link) for link in sorted(links, key=priority)}
    return tuple([routes[link] for link in links])


class _Router:
    def __init__(self, boxes: Sequence[Box]) -> None:
        self.boxes = boxes
        self.right = max([box.right for box in boxes])
        self.bottom = max([box.bottom for box in boxes])
        self.blocked = {
            (x, y) for box in boxes for x in range(box.x, box.right + 1) for y in range(box.y, box.bottom + 1)
        }
        self.used: dict[_Cell, list[tuple[GraphLink, RouteStep]]] = {}
        self.arrowheads: dict[_Cell, GraphLink] = {}

    def route(self, link: GraphLink) -> Route:
        source, target = self.boxes[link.source], self.boxes[link.target]
        is_forward = not link.is_error and target.x > source.x
        is_loop = link.source == link.target
        goals = {(x, y): opposite(away) for x, y, away in target.ports() if not is_loop or away == UP}
        frontier: list[tuple[int, int, int, _Heading, _Heading | None, bool]] = []

        def push(cost: int, heading: _Heading, previous: _Heading | None, is_last: bool = False) -> None:
            x, y, _ = heading
            distance = max(target.x - 1 - x, x - target.right - 1, 0) + max(target.y - 1 - y, y - target.bottom - 1, 0)
            heappush(
                frontier,
                (
                    cost + _ESTIMATE_PER_CELL * distance,
                    abs(2 * x - target.x - target.right),
                    cost,
                    heading,
                    previous,
                    is_last,
                ),
            )

        for port in source.ports():
            if port[:2] not in self.blocked and (not is_loop or port[2] == RIGHT):
                push(_SIDE_COST * (is_forward and port[2] != RIGHT), port, None)
        came_from: dict[_Heading, _Heading | None] = {}
        while True:
            _, _, cost, heading, previous, is_last = heappop(frontier)
            x, y, enters = heading
            if is_last:
                return self.add(link, heading, goals[x, y], came_from)
            if heading in came_from:
                continue
            came_from[heading] = previous
            if (inward := goals.get((x, y))) is not None:
                side_cost = _SIDE_COST * ((is_forward and inward != RIGHT) + (inward != enters))
                push(cost + side_cost + self.arrowhead_cost(link, (x, y)), heading, heading, is_last=True)
            for leaves, (dx, dy) in enumerate(_MOVES):
                following = x + dx, y + dy, leaves
                if leaves != opposite(enters) and following not in came_from and self.is_open(x + dx, y + dy):
                    push(cost + self.step_cost(link, RouteStep(x, y, enters, leaves)), following, heading)

    def is_open(self, x: int, y: int) -> bool:
        is_inside = -_MARGIN <= x <= self.right + _MARGIN and -_MARGIN <= y <= self.bottom + _MARGIN
        return is_inside and (x, y) not in self.blocked

    def arrowhead_cost(self, link: GraphLink, cell: _Cell) -> int:
        if (owner := self.arrowheads.get(cell)) is not None:
            return 0 if (owner.target, owner.is_error) == (link.target, link.is_error) else _OVERLAP_COST
        return _OVERLAP_COST if cell in self.used else _STEP_COST

    def step_cost(self, link: GraphLink, step: RouteStep) -> int:
        cell = step.x, step.y
        is_straight = step.enters == step.leaves
        cost = 0 if is_straight else _TURN_COST
        if not (0 <= step.x <= self.right and 0 <= step.y <= self.bottom):
            cost += _MARGIN_COST
        others = self.used.get(cell)
        if others is None:
            return cost + _STEP_COST
        if cell in self.arrowheads:
            return cost + _OVERLAP_COST
        if all(link.may_join(other) and step.leaves != opposite(passing.enters) for other, passing in others):
            return cost + _SHARED_COST
        crosses = is_straight and all(
            passing.enters == passing.leaves and (passing.enters - step.enters) % 2 for _, passing in others
        )
        return cost + (_CROSSING_COST if crosses else _OVERLAP_COST)

    def add(self, link: GraphLink, last: _Heading, inward: int, came_from: dict[_Heading, _Heading | None]) -> Route:
        """Occupy the cells of the route that ends at `last`, and return it."""
        steps = []
        heading: _Heading | None = last
        leaves = inward
        while heading is not None:
            step = RouteStep(*heading, leaves)
            steps.append(step)
            self.used.setdefault((step.x, step.y), []).append((link, step))
            heading, leaves = came_from[heading], step.enters
        self.arrowheads[last[:2]] = link
        return tuple(reversed(steps))
