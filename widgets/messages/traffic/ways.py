"""The way of a message through the picture, from the cell next to its sender to the cell next to its receiver."""

from itertools import pairwise
from typing import NamedTuple

from widgets.kit.routing import Point
from widgets.messages.traffic.placement import CELL_ASPECT, Placement

_BOW_SEGMENTS = 8  # straight pieces of a curved way
_BOW_PER_ROW = 1.5  # columns by which a way between two agents of one arc curves inwards, for each row between them
_MAX_BOW_SHARE = 0.3  # of the distance between the arcs


class Way(NamedTuple):
    """A line between two cells. Its middle is moved `bow` columns to the right. Positions run from 0 to 1."""

    start: Point
    end: Point
    last_arrowhead: str  # which points at the receiver
    bow: float = 0.0

    @property
    def length(self) -> int:
        """The approximate number of cells after the first one."""
        columns = abs(self.end[0] - self.start[0]) + round(2 * abs(self.bow))
        return max(1, columns, abs(self.end[1] - self.start[1]))

    def cell_at(self, position: float) -> Point:
        """Return the cell at a position."""
        x, y = self._point_at(position)
        return int(x + 0.5), int(y + 0.5)

    def cells_between(self, first: float, last: float) -> list[tuple[float, Point]]:
        """Return positions from `first` to `last` with their cells, so close together that no cell is skipped."""
        steps = 3 * self.length
        positions = [first + (last - first) * step / steps for step in range(steps + 1)]
        return [(position, self.cell_at(position)) for position in positions]

    def segments(self, first: float, last: float) -> list[tuple[float, float, float, float]]:
        """Return the straight pieces between two positions, in braille dots."""
        count = 1 + int(_BOW_SEGMENTS * (last - first)) if self.bow else 1
        points = [self._point_at(first + (last - first) * step / count) for step in range(count + 1)]
        return [(*start, *end) for start, end in pairwise([(2 * x + 0.5, 4 * y + 1.4) for x, y in points])]

    def arrowhead_at(self, position: float) -> str:
        """Return the arrowhead that points along the way."""
        if position >= 1 or self.start == self.end:
            return self.last_arrowhead
        (x0, y0), (x1, y1) = self.start, self.end
        return _arrowhead(x1 - x0 + 4 * self.bow * (1 - 2 * position), y1 - y0)

    def _point_at(self, position: float) -> tuple[float, float]:
        (x0, y0), (x1, y1) = self.start, self.end
        return x0 + (x1 - x0) * position + 4 * self.bow * position * (1 - position), y0 + (y1 - y0) * position


def way_between(placement: Placement, source: int, target: int, width: int) -> Way | None:
    """Return the way between two agents in a picture of `width` columns, or None if they have no cells of their own."""
    start, end = placement.positions.get(source), placement.positions.get(target)
    if start is None or end is None or start == end:
        return None
    first_side, last_side = placement.inner_sides.get(source, 0), placement.inner_sides.get(target, 0)
    first = (start[0] + first_side, start[1]) if first_side else _step_towards(start, end)
    last = (end[0] + last_side, end[1]) if last_side else _step_towards(end, start)
    bow = 0.0
    if first_side and first_side == last_side:
        bow = first_side * min(1 + _BOW_PER_ROW * abs(end[1] - start[1]), _MAX_BOW_SHARE * abs(width - 2 * start[0]))
    return Way(first, last, _arrowhead(end[0] - last[0], (end[1] - last[1]) / CELL_ASPECT), bow)


def _step_towards(start: Point, end: Point) -> Point:
    dx, dy = end[0] - start[0], end[1] - start[1]
    length = max(abs(dx), abs(dy))
    return start[0] + round(dx / length), start[1] + round(dy / length)


def _arrowhead(dx: float, dy: float) -> str:
    if abs(dx) >= abs(dy):
        return "▶" if dx > 0 else "◀"
    return "▼" if dy > 0 else "▲"
