"""Line drawing with braille patterns, which have two by four dots per cell."""

from engine.base.thinning import thin_to_latest

DOT_BITS = ((0x01, 0x08), (0x02, 0x10), (0x04, 0x20), (0x40, 0x80))  # by row, then column (Unicode, block 2800)
BRAILLE = (" ", *(chr(0x2800 + bits) for bits in range(1, 256)))
"""The character for each dot pattern. The empty pattern is a space."""


class Raster:
    """A grid of `width` by `height` braille cells. Coordinates are in dots, from the top left."""

    __slots__ = ("bits", "height", "width")

    def __init__(self, width: int, height: int) -> None:
        self.width = max(0, width)
        self.height = max(0, height)
        self.bits = bytearray(self.width * self.height)

    def dot(self, x: int, y: int) -> None:
        """Set a dot. Dots outside the grid are ignored."""
        if 0 <= x < 2 * self.width and 0 <= y < 4 * self.height:
            self.bits[(y >> 2) * self.width + (x >> 1)] |= DOT_BITS[y & 3][x & 1]

    def line(self, x0: int, y0: int, x1: int, y1: int, on: int = 1, off: int = 0) -> None:
        """Draw a line between two dots, inclusive (Bresenham 1965). It alternates `on` dots with `off` gaps."""
        bits, width = self.bits, self.width
        dots_wide, dots_high = 2 * width, 4 * self.height
        dx, dy = abs(x1 - x0), -abs(y1 - y0)
        step_x = 1 if x0 < x1 else -1
        step_y = 1 if y0 < y1 else -1
        error = dx + dy
        period = on + off
        count = 0
        x, y = x0, y0
        inside = min(x0, x1) >= 0 and max(x0, x1) < dots_wide and min(y0, y1) >= 0 and max(y0, y1) < dots_high
        while True:
            if (not off or count < on) and (inside or (0 <= x < dots_wide and 0 <= y < dots_high)):
                bits[(y >> 2) * width + (x >> 1)] |= DOT_BITS[y & 3][x & 1]
            if x == x1 and y == y1:
                return
            count += 1
            if count == period:
                count = 0
            twice = 2 * error
            if twice >= dy:
                error += dy
                x += step_x
            if twice <= dx:
                error += dx
                y += step_y

    def row(self, y: int) -> str:
        """Return cell row `y` as text."""
        return "".join([BRAILLE[bits] for bits in self.bits[y * self.width : (y + 1) * self.width]])

    def rows(self) -> list[str]:
        """Return all cell rows as text."""
        return [self.row(y) for y in range(self.height)]


def sparkline_dots(values: tuple[float, ...], width: int, low: float, high: float) -> bytearray:
    """Return the dot patterns of a sparkline that is `width` cells wide and one cell high.

    A long series is thinned, and a short one is right-aligned. `low` and `high` are the values of the lowest and the
    highest row of dots. NaN leaves a gap.
    """
    raster = Raster(width, 1)
    dots = thin_to_latest(values, 2 * width)
    span = high - low
    previous_level: int | None = None
    first = 2 * width - len(dots)
    for index, value in enumerate(dots):
        if value != value:
            previous_level = None
            continue
        level = 3 - (round(3 * (value - low) / span) if span > 0 else 0)
        level = min(3, max(0, level))
        x = first + index
        raster.dot(x, level)
        if previous_level is not None and abs(previous_level - level) > 1:
            step = 1 if level > previous_level else -1
            for between in range(previous_level + step, level, step):
                raster.dot(x, between)
        previous_level = level
    return raster.bits
