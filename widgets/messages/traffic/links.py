"""Draw the links of a topology behind the agents and their messages."""

from collections.abc import Iterable, Mapping
from functools import lru_cache

from widgets.kit.canvas import BRAILLE
from widgets.kit.legend import LegendEntry
from widgets.kit.routing import Point
from widgets.kit.sheet import Dots, Sheet
from widgets.messages.traffic.ways import Way

LINK_LEGEND = LegendEntry("⠒⠒", "faint", "link")


def draw_links(sheet: Sheet, links: Iterable[tuple[int, int]], positions: Mapping[int, Point]) -> None:
    """Draw a straight line between the agents of each link, on the cells of `sheet` that are still blank."""
    ends = tuple(
        [(positions[one], positions[other]) for one, other in links if one in positions and other in positions]
    )
    for x, y, glyph in _line_cells(ends, sheet.width, sheet.height):
        if sheet.cells[y][x] == " " and sheet.inks[y][x] == "plain":
            sheet.cells[y][x], sheet.inks[y][x] = glyph, LINK_LEGEND.ink


@lru_cache(maxsize=4)
def _line_cells(ends: tuple[tuple[Point, Point], ...], width: int, height: int) -> list[tuple[int, int, str]]:
    """Return the column, the row and the glyph of each cell that the lines between these `ends` pass."""
    dots = Dots(width, height)
    for start, end in ends:
        for segment in Way(start, end, last_arrowhead="").segments(0, 1):
            dots.line(*segment, LINK_LEGEND.ink)
    return [(index % width, index // width, BRAILLE[bits]) for index, bits in enumerate(dots.bits) if bits]
