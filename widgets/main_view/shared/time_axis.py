"""The time axis of lifelines, and the highlighted periods on it.

The axis covers the whole run at first, and later the last `window`. It moves in steps, between which the picture only
grows at its right end and so stays readable.
"""

import re
from math import ceil
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Lifelines
from widgets.kit.axis import labels, ticks
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean

_SPANS_S = (1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 40, 50, 60, 80, 100, 120, 160, 200, 250, 300, 400, 500)
_SCROLL_STEPS = 8  # per window
_LABEL_GAP = 2
_TICK = re.compile(r"┴[\d.,e+]+s")


class LinearAxis(NamedTuple):
    """A scale of `width` columns for `span` µs from `start` on. Columns count from the axis's left end."""

    start: int
    span: int
    width: int
    left: int  # the x coordinate of column 0
    now: int  # the column of the current time

    def column(self, time: float) -> int:
        """Return the column of `time`."""
        return int((time - self.start) * self.width // self.span)

    def middle(self, column: int) -> float:
        """Return the time in the middle of `column`."""
        return self.start + (column + 0.5) * self.span / self.width


def time_axis(part: Lifelines, width: int, left: int) -> LinearAxis:
    """Return the axis of `part` in `width` columns from x = `left` on."""
    window = max(1, part.window)
    start = 0
    span = next((seconds * SECOND for seconds in _SPANS_S if seconds * SECOND >= part.now), window)
    if span >= window:
        step = max(1, window // _SCROLL_STEPS)
        start = max(0, ceil((part.now - window) / step) * step)
        span = window
    return LinearAxis(start, span, width, left, min(width - 1, (part.now - start) * width // span))


def draw_axis(sheet: Sheet, axis: LinearAxis, row: int) -> None:
    """Draw the axis and its tick labels in `row`."""
    sheet.put(axis.left, row, "─" * axis.width, "faint")
    times = ticks(axis.start / SECOND, (axis.start + axis.span) / SECOND, max(3, 1 + axis.width // 8))
    for seconds, label in zip(times, labels(times), strict=True):
        x = axis.column(seconds * SECOND)
        if x + len(label) + 2 <= axis.width:
            sheet.put(axis.left + x, row, "┴", "faint")
            sheet.put(axis.left + x + 1, row, f"{label}s", "dim")


def shade_periods(sheet: Sheet, part: Lifelines, axis: LinearAxis, rows: int) -> None:
    """Tint each period in rows 1 to `rows`, and mark its start and its end."""
    for period in part.periods:
        left = max(0, axis.column(period.start))
        right = min(axis.now + 1, axis.column(period.end) + 1)
        if right <= left:
            continue
        sheet.set_background(axis.left + left, 1, right - left, rows, f"{period.tone}~4")
        for x in (left, right - 1):
            for row in range(1, rows + 1):
                sheet.put(axis.left + x, row, "┊", f"{period.tone}~2")


def label_periods(sheet: Sheet, part: Lifelines, axis: LinearAxis, rows: int, axis_row: int) -> None:
    """Label each period at its start, in the highest of the chart's `rows` where the label covers nothing.

    Without such a row, the label is drawn on the axis, in place of the ticks that it touches. Two labels in one row
    are at least `_LABEL_GAP` cells apart.
    """
    ends: dict[int, int] = {}  # by row: the column after its last label
    for period in sorted(part.periods, key=lambda period: period.start):
        label = clean(period.words)
        if axis.column(period.end) < 0 or cells(label) > axis.width:
            continue
        x = axis.left + min(max(0, axis.column(period.start)) + 1, axis.width - cells(label))
        apart = [y for y in range(1, rows + 1) if y not in ends or ends[y] + _LABEL_GAP <= x]
        y = next((y for y in apart if set(sheet.cells[y][x : x + cells(label)]) <= set(" ┊█")), axis_row)
        if y == axis_row:
            x = max(x, ends[y] + _LABEL_GAP) if y in ends else x
            if x + cells(label) > axis.left + axis.width:
                continue
            _erase_ticks(sheet, y, x, x + cells(label))
        ends[y] = x + cells(label)
        sheet.put(x, y, label, f"{period.tone}!")


def _erase_ticks(sheet: Sheet, y: int, left: int, right: int) -> None:
    """Replace the ticks that touch the columns from `left` to `right` with the plain line."""
    for tick in _TICK.finditer("".join(sheet.cells[y])):
        if tick.start() <= right and tick.end() >= left:
            sheet.put(tick.start(), y, "─" * len(tick[0]), "faint")
