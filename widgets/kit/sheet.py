"""Drawing surfaces: a grid of character cells, and a layer of braille dots that can be drawn onto it."""

from itertools import compress, count, pairwise
from operator import ne

from widgets.kit.canvas import BRAILLE, DOT_BITS
from widgets.kit.text import Line
from widgets.kit.text import cells as cell_width


class Sheet:
    """A grid of `width` by `height` cells, each with a character and an ink.

    Text outside the grid is clipped. Every character takes one cell, so the caller must handle wide characters.
    """

    __slots__ = ("cells", "height", "inks", "width")

    def __init__(self, width: int, height: int) -> None:
        self.width, self.height = max(0, width), max(0, height)
        self.cells = [[" "] * self.width for _ in range(self.height)]
        self.inks = [["plain"] * self.width for _ in range(self.height)]

    def put(self, x: int, y: int, text: str, ink: str = "plain") -> None:
        """Write `text` from cell (x, y) on. An ink without a background keeps the existing background."""
        if not 0 <= y < self.height:
            return
        cells, inks = self.cells[y], self.inks[y]
        keeps_background = "/" not in ink
        for character in text:
            if 0 <= x < self.width:
                cells[x] = character
                inks[x] = _with_background(ink, inks[x]) if keeps_background and "/" in inks[x] else ink
            x += 1

    def overwrite(self, x: int, y: int, character: str, ink: str) -> None:
        """Replace the cell (x, y) with its background, which `put` would keep. Use it on a sheet that is reused."""
        if 0 <= y < self.height and 0 <= x < self.width:
            self.cells[y][x], self.inks[y][x] = character, ink

    def put_text(self, x: int, y: int, text: str, ink: str = "plain") -> None:
        """Write `text` like `put`, but give a double-width character two cells. Use it for names from users."""
        for character in text:
            width = cell_width(character)
            if width and 0 <= y < self.height and 0 <= x <= self.width - width:
                self.put(x, y, character * width, ink)
                self.cells[y][x + 1 : x + width] = [""] * (width - 1)
            x += width

    def put_line(self, x: int, y: int, line: Line) -> None:
        """Write the parts of `line` from cell (x, y) on, like `put_text`."""
        for text, ink in line:
            width = cell_width(text)
            put = self.put if width == len(text) else self.put_text  # `put` is faster
            put(x, y, text, ink)
            x += width

    def copy(self) -> Sheet:
        """Return a sheet with the same content."""
        copy = Sheet(self.width, 0)
        copy.height = self.height
        copy.cells = [row.copy() for row in self.cells]
        copy.inks = [row.copy() for row in self.inks]
        return copy

    def paste(self, other: Sheet, x: int, y: int) -> None:
        """Copy another sheet onto this one, with its upper left corner at a cell. It must fit."""
        for row, (cells, inks) in enumerate(zip(other.cells, other.inks, strict=True), y):
            self.cells[row][x : x + other.width] = cells
            self.inks[row][x : x + other.width] = inks

    def is_free(self, x: int, y: int, width: int) -> bool:
        """Return whether the `width` cells from (x, y) on are inside the sheet and blank."""
        return (
            0 <= y < self.height and x >= 0 and x + width <= self.width and set(self.cells[y][x : x + width]) <= {" "}
        )

    def set_background(self, x: int, y: int, width: int, height: int, name: str) -> None:
        """Set the background of a rectangle to `name`, and keep its characters and foregrounds."""
        for inks in self.inks[max(0, y) : max(0, y + height)]:
            for column in range(max(0, x), min(self.width, x + width)):
                inks[column] = f"{inks[column].partition('/')[0]}/{name}"

    def lines(self) -> list[Line]:
        """Return the rows as lines, with adjacent cells of the same ink merged."""
        return [_line(cells, inks) for cells, inks in zip(self.cells, self.inks, strict=True)]

    def lines_after(self, earlier: Sheet, lines: list[Line]) -> list[Line]:
        """Return the same as `lines()`, reusing the `lines` of an earlier sheet of this size where rows are equal."""
        rows = zip(self.cells, self.inks, earlier.cells, earlier.inks, lines, strict=True)
        return [
            line if cells == old_cells and inks == old_inks else _line(cells, inks)
            for cells, inks, old_cells, old_inks, line in rows
        ]


def _with_background(ink: str, old_ink: str) -> str:
    return ink + old_ink[old_ink.index("/") :]


def _line(cells: list[str], inks: list[str]) -> Line:
    starts = compress(count(), map(ne, inks, ["", *inks], strict=False))  # the columns at which the ink changes
    return [("".join(cells[start:end]), inks[start]) for start, end in pairwise([*starts, len(cells)])]


class Dots:
    """A layer of coloured braille dots. A cell takes the ink of its highest-ranking dot."""

    __slots__ = ("bits", "height", "inks", "ranks", "width")

    def __init__(self, width: int, height: int) -> None:
        self.width, self.height = max(0, width), max(0, height)
        size = self.width * self.height
        self.bits = bytearray(size)
        self.ranks = bytearray(size)
        self.inks = [""] * size

    def dot(self, x: float, y: float, ink: str, rank: int = 1) -> None:
        """Set a dot. Coordinates are in dots, from the top left."""
        dot_x, dot_y = int(x), int(y)
        if x >= 0 and y >= 0 and dot_x < 2 * self.width and dot_y < 4 * self.height:
            index = (dot_y >> 2) * self.width + (dot_x >> 1)
            self.bits[index] |= DOT_BITS[dot_y & 3][dot_x & 1]
            if rank > self.ranks[index]:
                self.ranks[index], self.inks[index] = rank, ink

    def line(self, x0: float, y0: float, x1: float, y1: float, ink: str, rank: int = 1, every: int = 1) -> None:
        """Draw every `every`-th dot of a straight line."""
        steps = int(max(abs(x1 - x0), abs(y1 - y0))) + 1
        dx, dy = (x1 - x0) / steps, (y1 - y0) / steps
        bits, ranks, inks, width = self.bits, self.ranks, self.inks, self.width
        right, bottom = 2 * width, 4 * self.height
        for step in range(0, steps + 1, every):
            x, y = int(x0 + dx * step + 0.5), int(y0 + dy * step + 0.5)
            if 0 <= x < right and 0 <= y < bottom:
                index = (y >> 2) * width + (x >> 1)
                bits[index] |= DOT_BITS[y & 3][x & 1]
                if rank > ranks[index]:
                    ranks[index], inks[index] = rank, ink

    def draw_on(self, sheet: Sheet, left: int = 0, top: int = 0) -> None:
        """Draw the dots on `sheet` with their top left at cell (left, top). Existing backgrounds are kept."""
        index = 0
        for y in range(top, top + self.height):
            row = self.bits[index : index + self.width]
            if any(row) and 0 <= y < sheet.height:
                cells, inks = sheet.cells[y], sheet.inks[y]
                for x, bits in enumerate(row, left):
                    if bits and 0 <= x < sheet.width:
                        cells[x] = BRAILLE[bits]
                        ink = self.inks[index + x - left]
                        inks[x] = _with_background(ink, inks[x]) if "/" in inks[x] else ink
            index += self.width
