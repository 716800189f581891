"""Time series in one row of cells."""

from __future__ import annotations

from bisect import bisect_left
from functools import lru_cache
from math import isfinite, nan

from widgets.kit.canvas import BRAILLE, sparkline_dots
from widgets.kit.text import Line

BARS = "▁▂▃▄▅▆"
"""The two tallest blocks are not used, so that the bars of neighbouring rows stay apart."""
CONSTANT = "─"
FAULT = ("╎", "bad!")
HEADROOM = 2.5  # the scale reaches this multiple of the lowest value, so that a steady level is drawn at half height
CELLS_PER_FAULT = 4
MIN_MARKED_WIDTH = 3  # a bar on each side of a fault
SERIES, RIVAL = "⠒⠒", "⠂⠂"
"""Legend samples for the two series of `two_sparklines`."""
_LEFT_DOTS = 0x47  # the left column of dots in a braille cell


def sparkline(series: tuple[float, ...], width: int, faults: tuple[int, ...] = (), *, is_count: bool = False) -> Line:
    """Return a series in `width` cells, the newest value at the right.

    `faults` has the index of the first value after each fault, and each of the latest gets a cell. The scale includes
    zero, except for a running count, whose growth is what matters. A constant other than zero is a line.
    """
    faults = faults[-max(1, width // CELLS_PER_FAULT) :] if width >= MIN_MARKED_WIDTH else ()
    count = min(len(series), width - len(faults))
    indexes = [(bar + 1) * len(series) // count - 1 for bar in range(count)]
    if faults and count > 1 and indexes[0] >= faults[0] > 0:  # show at least one value from before the fault
        indexes[0] = faults[0] - 1
    bars = _bars([series[index] for index in indexes], is_count)
    if not bars.strip():
        return [(" " * width, "faint")]
    line: Line = [(" " * (width - len(faults) - count), "faint")]
    start = 0
    for fault in faults:
        end = bisect_left(indexes, fault, hi=count - 1)
        line += [(bars[start:end], "accent~2"), FAULT]
        start = end
    return [piece for piece in (*line, (bars[start:-1], "accent~2"), (bars[-1], "accent")) if piece[0]]


def _bars(values: list[float], is_count: bool) -> str:
    """Return a bar for each value, or a space if it is not finite."""
    finite = tuple(filter(isfinite, values))
    low, high = min(finite, default=0.0), max(finite, default=0.0)
    if low == high != 0:
        return "".join([CONSTANT if isfinite(value) else " " for value in values])
    if not is_count:
        low, high = min(0.0, low), max(0.0, high, HEADROOM * low)
    step = (high - low) / (len(BARS) - 1) or 1.0
    lowest_bar = 0 if is_count else 1  # of a value above the bottom of the scale, so that only zero looks like zero
    return "".join(
        [
            BARS[max(round((value - low) / step), lowest_bar * (value > low))] if isfinite(value) else " "
            for value in values
        ]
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
