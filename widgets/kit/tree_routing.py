"""Join groups of terminals with trees of box-drawing lines, around obstacles and with any number of bends.

Each branch is found by an A* search. Lines of different trees only cross at right angles, and never at the cell next
to a terminal, which may hold an arrowhead.
"""

from collections.abc import Iterable, Sequence
from heapq import heapify, heappop, heappush
from itertools import pairwise

from widgets.kit.routing import Point, Route

Terminal = Sequence[Point]
"""The obstacle cells at which a line may end, the preferred one first."""

_STEPS = ((1, 0), (-1, 0), (0, 1), (0, -1))
# The costs of a route. One horizontal cell costs 1.
_ROW_COST = 2
_BEND_COST = 6
_CROSSING_COST = 6
_CROWDING_COST = 4  # a cell next to an obstacle, where it could block another line's end, or beside another tree
_SEARCH_BUDGET = 6_000  # steps of all searches of one router, which bounds the time for a dense graph

_State = tuple[Point, Point]  # a cell, and the step with which the route leaves it


class TreeRouter:
    """Routes trees, one after another, in a rectangle of `width` by `height` cells."""

    def __init__(self, width: int, height: int, obstacles: Iterable[Point], walls: Iterable[Point] = ()) -> None:
        """Routes avoid the cells of `obstacles`. They may cross the cells of `walls`, but only horizontally."""
        blocked = set(obstacles)
        self._crowded = {(x + dx, y + dy) for x, y in blocked for dx, dy in _STEPS}
        blocked |= {(x, y) for x in (-1, width) for y in range(height)}
        blocked |= {(x, y) for x in range(width) for y in (-1, height)}
        self._no_horizontal = blocked
        self._no_vertical = blocked | set(walls)
        self._budget = _SEARCH_BUDGET

    def connect(self, start: Terminal, terminals: Sequence[Terminal]) -> list[Route | None]:
        """Join `start` and the `terminals` with one tree, and return the route to each terminal, or None.

        The first route begins at `start`. Each later one begins on the tree, with the cell before its junction.
        """
        routes: list[Route | None] = []
        junctions: dict[Point, Point] = {}  # the cells at which a branch may begin, each with a neighbour in the tree
        for terminal in terminals:
            cells = self._search(list(junctions) if any(routes) else start, terminal)
            if cells is None:
                routes.append(None)
                continue
            route = Route((junctions[cells[0]], *cells) if any(routes) else cells)
            routes.append(route)
            junctions.pop(cells[0], None)  # a junction of four lines would look like a crossing
            junctions |= self._reserve(cells)
        self._crowded.update([(x + dx, y) for route in routes if route for x, y in route.cells for dx in (-1, 1)])
        return routes

    def _reserve(self, cells: tuple[Point, ...]) -> dict[Point, Point]:
        """Keep other routes off `cells`. Return those at which a branch may begin, each with the cell before it."""
        junctions = {
            cell: before
            for before, cell in pairwise(cells[:-2])
            if cell not in self._no_horizontal and cell not in self._no_vertical
        }
        for before, after in pairwise(cells):
            (self._no_horizontal if before[1] == after[1] else self._no_vertical).update((before, after))
        self._no_horizontal.add(cells[-2])
        self._no_vertical.add(cells[-2])
        return junctions

    def _search(self, starts: Sequence[Point], ends: Terminal) -> tuple[Point, ...] | None:
        """Return the cells of the cheapest free route, or None if there is none or the budget is spent."""
        left, right, row = min(ends)[0], max(ends)[0], ends[0][1]

        def estimate(cell: Point, step: Point) -> int:
            """Return a lower bound for the cost from `cell` to an end."""
            dx, dy = max(0, left - cell[0]) or min(0, right - cell[0]), row - cell[1]
            bends = (dx != 0 and dx * step[0] <= 0) + (dy != 0 and dy * step[1] <= 0)
            return abs(dx) + _ROW_COST * abs(dy) + _BEND_COST * bends

        queue = [
            (estimate(start, step), 0, rank, (start, step)) for rank, start in enumerate(starts) for step in _STEPS
        ]
        heapify(queue)
        previous: dict[_State, _State | None] = dict.fromkeys([state for *_, state in queue])
        costs = dict.fromkeys(previous, 0)
        while queue and self._budget:
            self._budget -= 1
            _, negated_cost, rank, state = heappop(queue)  # of equal routes, the longest continues first
            (x, y), step = state
            dx, dy = step
            cell = x + dx, y + dy
            along, across = (self._no_horizontal, self._no_vertical)[:: 1 if dx else -1]
            if cell in along:
                continue
            is_crossing = cell in across
            if not is_crossing and (end := (x + 2 * dx, y + 2 * dy)) in ends:
                return (*_cells_up_to(state, previous), cell, end)
            cost = (1 if dx else _ROW_COST) - negated_cost
            cost += _CROSSING_COST * is_crossing + _CROWDING_COST * (cell in self._crowded)
            for turn in (step,) if is_crossing else (step, (dy, dx), (-dy, -dx)):
                total = cost if turn == step else cost + _BEND_COST
                if total < costs.get((cell, turn), total + 1):
                    costs[cell, turn], previous[cell, turn] = total, state
                    heappush(queue, (total + estimate(cell, turn), -total, rank, (cell, turn)))
        return None


def _cells_up_to(state: _State | None, previous: dict[_State, _State | None]) -> list[Point]:
    cells = []
    while state is not None:
        cells.append(state[0])
        state = previous[state]
    return cells[::-1]
