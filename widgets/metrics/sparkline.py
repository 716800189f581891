"""Time series in one row of cells."""

from functools import lru_cache
from math import isfinite, nan

from engine.base.thinning import thin_to_latest
from widgets.kit.canvas import BRAILLE, sparkline_dots
from widgets.kit.text import Line

BARS = "▁▂▃▄▅▆"
"""The two tallest blocks are not used, so that the bars of neighbouring rows stay apart."""
HEADROOM = 2.5  # the scale reaches this multiple of the lowest value, so that a steady level is drawn at half height
SERIES, RIVAL = "⠒⠒", "⠂⠂"
"""Legend samples for the two series of `two_sparklines`."""
_LEFT_DOTS = 0x47  # the left column of dots in a braille cell


def sparkline(series: tuple[float, ...], width: int) -> Line:
    """Return a series in `width` cells, the newest value at the right.

    The scale is not drawn, so it always includes zero: a small change must not look like a large one.
    """
    bars = _bars(thin_to_latest(series, width)).rjust(width)
    return [(bars[:-1], "dim"), (bars[-1:], "plain")]


def _bars(values: tuple[float, ...]) -> str:
    """Return a bar for each value, or a space if it is not finite. Only the bottom of the scale has the lowest bar."""
    finite = tuple(filter(isfinite, values))
    lowest = min(finite, default=0.0)
    low, high = min(0.0, lowest), max(0.0, *finite, HEADROOM * lowest)
    step = (high - low) / (len(BARS) - 1) or 1.0
    return "".join(
        [BARS[max(round((value - low) / step), value > low)] if isfinite(value) else " " for value in values]
    )


def two_sparklines(series: tuple[float, ...], rival: tuple[float, ...], theory: tuple[float, ...], width: int) -> Line:
    """Return two series in one row of `width` braille cells, on one scale.

    Where they differ, the cells alternate between the two, and `rival`, the other run, has single dots.
    """
    drawn = _braille_dots(series, rival, theory, width)
    if drawn is None:
        return [(" " * width, "faint")]
    line: Line = []
    for x, (first, second, expected) in enumerate(zip(*drawn, strict=True)):
        thin = second & _LEFT_DOTS or second  # the series starts or ends within the cell
        if first and (first == second or not second or x % 2 == 0):
            line.append((BRAILLE[first], "accent"))
        elif second:
            line.append((BRAILLE[thin], "warn"))
        elif expected and x % 2 == 0:
            line.append((BRAILLE[expected], "dim"))
        else:
            line.append((" ", "accent"))
    return line


@lru_cache(maxsize=256)
def _braille_dots(
    series: tuple[float, ...], rival: tuple[float, ...], theory: tuple[float, ...], width: int
) -> tuple[bytes, bytes, bytes] | None:
    """Return the braille dots of each series, or None if neither run has any values."""
    both = [_without_infinities(values) for values in (series, rival)]
    expected = _without_infinities(theory)
    values = [value for value in (*both[0], *both[1]) if isfinite(value)]
    if not values:
        return None
    low, high = _value_range((*values, *[value for value in expected if isfinite(value)]))
    first, second = (bytes(sparkline_dots(run, width, low, high)) for run in both)
    return first, second, bytes(sparkline_dots(expected, width, low, high))


def _without_infinities(values: tuple[float, ...]) -> tuple[float, ...]:
    """Return the values with NaN in place of infinities."""
    return tuple([value if isfinite(value) else nan for value in values])


def _value_range(values: tuple[float, ...]) -> tuple[float, float]:
    """Return the range of the scale, which always includes zero."""
    return min(0.0, *values), max(0.0, *values)
