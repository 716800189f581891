"""Routes between cells that run along rows and columns, and their box-drawing lines."""

from collections.abc import Iterable, Iterator
from itertools import pairwise
from typing import NamedTuple

from widgets.kit.sheet import Sheet

Point = tuple[int, int]
"""A cell: column and row."""

_EAST, _SOUTH, _WEST, _NORTH = 1, 2, 4, 8
_LIGHT = " ─│╭──╮┬│╰│├╯┴┤┼"  # by the sum of the directions
_HEAVY = " ━┃┏━━┓┳┃┗┃┣┛┻┫╋"
_DIRECTION = {(1, 0): _EAST, (0, 1): _SOUTH, (-1, 0): _WEST, (0, -1): _NORTH}
_HEADS = {(1, 0): "▶", (0, 1): "▼", (-1, 0): "◀", (0, -1): "▲"}


class Route(NamedTuple):
    """The cells from `start` to `end`, both included. The ends themselves are not drawn on."""

    cells: tuple[Point, ...]

    @classmethod
    def through(cls, corners: list[Point]) -> Route:
        """Build the route that runs straight from each corner to the next."""
        return cls(tuple(_walk(corners)))

    @property
    def tip(self) -> Point:
        """The cell of the arrowhead."""
        return self.cells[-2]

    def head(self) -> str:
        """Return the arrowhead that points at the end."""
        return _HEADS[_step(self.cells[-2], self.cells[-1])]

    def moved(self, dx: int, dy: int) -> Route:
        """Return a copy that is shifted `dx` cells right and `dy` cells down."""
        return Route(tuple([(x + dx, y + dy) for x, y in self.cells]))


def draw_lines(
    sheet: Sheet, routes: Iterable[Route], ink: str, *, heavy: bool = False, joined_by: Iterable[Route] = ()
) -> None:
    """Draw routes as one tree. Where it crosses a vertical line that is already there, it passes below.

    It has a junction where one of `joined_by`, which the caller draws in another style, meets it.
    """
    branches = _junctions(joined_by)
    glyphs = _HEAVY if heavy else _LIGHT
    for (x, y), own_directions in _junctions(routes).items():
        directions = own_directions | branches.get((x, y), 0)
        if not (directions == _EAST | _WEST and sheet.cells[y][x] in ("│", "┃")):
            sheet.put(x, y, glyphs[directions], ink)


def _step(start: Point, end: Point) -> Point:
    return (end[0] > start[0]) - (end[0] < start[0]), (end[1] > start[1]) - (end[1] < start[1])


def _walk(corners: list[Point]) -> Iterator[Point]:
    yield corners[0]
    for (x, y), end in pairwise(corners):
        dx, dy = _step((x, y), end)
        while (x, y) != end:
            x, y = x + dx, y + dy
            yield x, y


def _junctions(routes: Iterable[Route]) -> dict[Point, int]:
    """Return the directions in which lines leave each cell of the routes."""
    directions: dict[Point, int] = {}
    for route in routes:
        for before, cell, after in zip(route.cells, route.cells[1:], route.cells[2:], strict=False):
            directions[cell] = (
                directions.get(cell, 0) | _DIRECTION[_step(cell, before)] | _DIRECTION[_step(cell, after)]
            )
    return directions
