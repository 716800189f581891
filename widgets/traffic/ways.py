"""The ways that messages take over the drawing, in dots. Each is worked out once."""

from __future__ import annotations

from array import array
from collections.abc import Collection, Mapping
from functools import lru_cache
from typing import NamedTuple

from engine.views.panes import Layout
from widgets.kit.canvas import DOT_BITS
from widgets.kit.placing import Spot

HIDDEN = -1
"""The cell of a way where something else stands: in a list of cells it is the last one, which is not shown."""
_BENT = 20  # with more agents in a circle the ways bend towards its centre, and leave its edge free
_KEPT = 6_000  # ways

Dot = tuple[float, float]


class Way(NamedTuple):
    """A line from one agent to another: the cells in order, and for each its dots: all, every other one, every third.
    A message that is stopped gets to the cell with the number `stop`."""

    cells: array[int]
    dots: tuple[bytes, bytes, bytes]
    stop: int


class Ways:
    """All ways between agents that stand at `spots`. They pass behind the cells in `hidden`; no message that is lost
    gets beyond the columns in `gaps`."""

    def __init__(
        self, layout: Layout, spots: Mapping[int, Spot], size: Spot, hidden: Collection[int], gaps: Collection[int]
    ) -> None:
        self._width, self._height = size
        self._spots, self._hidden, self._gaps = spots, hidden, gaps
        self._is_crowd = bool(layout.clusters)
        self._centres: dict[int, Dot] = {}
        if layout.is_round and len(spots) > _BENT:
            middle = (float(self._width), 2.0 * self._height)
            self._centres = dict.fromkeys(spots, middle)
            for side in layout.sides:
                self._centres |= dict.fromkeys(side.members, (2 * self._width * side.centre[0], middle[1]))
        self._found: dict[tuple[int, int], Way | None] = {}

    def find(self, source: int, target: int) -> Way | None:
        """The way from one agent to another; None where one of them is not in the drawing."""
        pair = source, target
        try:
            return self._found[pair]
        except KeyError:
            if len(self._found) >= _KEPT:
                self._found.clear()
            draw = self._sketch if self._is_crowd else self._draw
            way = self._found[pair] = draw(source, target) if source in self._spots and target in self._spots else None
            return way

    def point(self, source: int, target: int, part: float) -> Dot:
        """The dot at which a part of the way is done."""
        (x0, y0), (x1, y1) = self._dot(source), self._dot(target)
        x, y = self._bend(source, target)
        left = 1 - part
        return (
            left * left * x0 + 2 * left * part * x + part * part * x1,
            left * left * y0 + 2 * left * part * y + part * part * y1,
        )

    def cell(self, source: int, target: int, part: float) -> int:
        """The cell in which a part of the way is done, without working out all of the way."""
        if source not in self._spots or target not in self._spots:
            return HIDDEN
        x, y = self.point(source, target, part)
        at = (int(y) >> 2) * self._width + (int(x) >> 1)
        return HIDDEN if at in self._hidden else at

    def _dot(self, agent: int) -> Dot:
        x, y = self._spots[agent]
        return 2 * x + 1, 4 * y + 2

    def _bend(self, source: int, target: int) -> Dot:
        """What the way is drawn towards: halfway from the middle between both to the centre, or that middle itself."""
        (x0, y0), (x1, y1) = self._dot(source), self._dot(target)
        x, y = (x0 + x1) / 2, (y0 + y1) / 2
        if not self._centres:
            return x, y
        (ax, ay), (bx, by) = self._centres[source], self._centres[target]
        return (x + (ax + bx) / 2) / 2, (y + (ay + by) / 2) / 2

    def _sketch(self, source: int, target: int) -> Way:
        """A straight way with one dot in each cell. In a crowd hardly any way is taken twice, but their slopes are."""
        (x0, y0), (x1, y1) = self._spots[source], self._spots[target]
        offsets, dots = _slope(x1 - x0, y1 - y0, self._width)
        first, hidden = y0 * self._width + x0, self._hidden
        cells = [first + offset for offset in offsets]
        torn = (max(1, number - 1) for number, at in enumerate(cells) if at % self._width in self._gaps)
        stop = next(torn, 0) if self._gaps else 0
        return Way(array("i", [HIDDEN if at in hidden else at for at in cells]), dots, stop or len(cells) // 2)

    def _draw(self, source: int, target: int) -> Way:
        (x0, y0), (x1, y1) = self._dot(source), self._dot(target)
        bend_x, bend_y = self._bend(source, target)
        steps = int(max(abs(bend_x - x0) + abs(x1 - bend_x), abs(bend_y - y0) + abs(y1 - bend_y), 1))
        width, hidden, gaps = self._width, self._hidden, self._gaps
        cells: list[int] = []
        every, other, third = bytearray(), bytearray(), bytearray()
        last, stop = -2, 0
        for step in range(steps + 1):
            part = step / steps
            left = 1 - part
            x = int(left * left * x0 + 2 * left * part * bend_x + part * part * x1)
            y = int(left * left * y0 + 2 * left * part * bend_y + part * part * y1)
            at = (y >> 2) * width + (x >> 1)
            if at != last:
                last = at
                if x >> 1 in gaps and not stop:
                    stop = max(1, len(cells) - 1)
                cells.append(HIDDEN if at in hidden else at)
                every.append(0)
                other.append(0)
                third.append(0)
            dot = DOT_BITS[y & 3][x & 1]
            every[-1] |= dot
            if not step % 2:
                other[-1] |= dot
            if not step % 3:
                third[-1] |= dot
        return Way(array("i", cells), (bytes(every), bytes(other), bytes(third)), stop or len(cells) // 2)


@lru_cache(maxsize=_KEPT)
def _slope(across: int, down: int, width: int) -> tuple[array[int], tuple[bytes, bytes, bytes]]:
    """The cells of a straight way, counted from its first one in rows of this width, and their dots as in a `Way`."""
    steps = max(abs(across), abs(down), 1)
    points = [(1 + 2 * across * step // steps, 2 + 4 * down * step // steps) for step in range(steps + 1)]
    every = bytes([DOT_BITS[y & 3][x & 1] for x, y in points])
    sparse = bytearray(len(every))
    sparse[::2] = every[::2]
    return array("i", [(y >> 2) * width + (x >> 1) for x, y in points]), (every, every, bytes(sparse))
