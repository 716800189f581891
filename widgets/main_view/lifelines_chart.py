"""The chart above lifelines: the first curve filled on the left axis, and the others as steps on the right axis."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby, pairwise
from math import ceil, floor, log10
from typing import NamedTuple

from engine.base.viewdata.main_view import Curve
from widgets.kit.area import filled_column
from widgets.kit.sheet import Sheet
from widgets.kit.text import clean, clip, format_count

LEFT_MARGIN = 6  # for the left axis
RIGHT_MARGIN = 20  # for the right axis and the legend
_RIGHT_AXIS_WIDTH = 5
_MAX_ROWS_WITH_ALL_TICKS = 6
_FILL_TONE = "rose"
_LINE_STYLES = (("━┃┏┓┗┛", "accent!"), ("╌╎╭╮╰╯", "title"), ("┈┊╭╮╰╯", "dim"))  # (glyphs, ink)


class _StepScale(NamedTuple):
    """The right axis: `base` is the value of the lowest of `rows` rows, and each row above adds `per_row`."""

    base: int
    per_row: int  # a whole number, so that the labels of the axis are exact
    rows: int

    def row(self, value: float) -> int:
        """Return the row of the highest tick that `value` reaches, counted from 1 at the top."""
        return self.rows - floor((value - self.base) / self.per_row)


def _step_scale(values: Sequence[float], rows: int) -> _StepScale:
    """Return the finest scale that covers `values`. It starts above 0 only if that makes the steps larger."""
    low, high = floor(min(values)), ceil(max(values))
    per_row = ceil(max(1, high - low) / (rows - 1))
    return _StepScale(max(0, high - per_row * (rows - 1)), per_row, rows)


def draw(
    sheet: Sheet,
    curves: Sequence[Curve],
    values: Sequence[list[float]],
    others: Sequence[list[float]],
    left: int,
    width: int,
    rows: int,
) -> None:
    """Draw the chart in rows 1 to `rows` and in `width` columns from `left` on.

    `values` has the value of each curve in each column up to now. The axes also cover the values in `others`.
    """
    highest = _round_up(max([value for line in (values[0], *others[:1]) for value in line]))
    for x, value in enumerate(values[0], left):
        level = max(round(value / highest * 8 * rows), value > 0)
        for row, (glyph, ink) in enumerate(filled_column(_FILL_TONE, rows, level)):
            sheet.put(x, rows - row, glyph, ink)
    _draw_left_axis(sheet, left - 1, rows, highest)
    legend = [("█", _FILL_TONE, curves[0])]
    lines = list(zip(curves[1:], values[1:], _LINE_STYLES, strict=False))
    if lines:
        covered = [line for side in (values, others) for line in side[1 : 1 + len(lines)]]
        scale = _step_scale([value for line in covered for value in line], rows)
        for _, line, (glyphs, ink) in reversed(lines):
            _draw_steps(sheet, [scale.row(value) for value in line], left, glyphs, ink)
        _label_flat_steps(sheet, lines[0][1], scale, left, lines[0][2][1])
        _draw_right_axis(sheet, left + width, scale)
        legend += [(glyphs[0], ink, curve) for curve, _, (glyphs, ink) in lines]
    x = left + width + _RIGHT_AXIS_WIDTH + 1
    for y, (sample, ink, curve) in enumerate(legend[:rows], 1):
        now = f"{format_count(round(curve.ys[-1]))} " if curve.ys else ""
        sheet.put(x, y, clip(f"{sample} {now}{clean(curve.label)}", sheet.width - x), ink)


def _round_up(value: float) -> float:
    """Return a round, even number that is at least `value`, and at least 10."""
    unit = 10 ** floor(log10(max(10.0, value)))
    return float(next(unit * step for step in (1, 2, 4, 6, 8, 10) if unit * step >= value))


def _format_tick(value: float) -> str:
    return f"{value / 1000:.3g}k" if value >= 1000 else f"{value:g}"


def _draw_left_axis(sheet: Sheet, x: int, rows: int, highest: float) -> None:
    tick_values = {1: highest, rows: 0.0}
    if rows > 4 and rows % 2:
        tick_values[(rows + 1) // 2] = highest / 2
    for y in range(1, rows + 1):
        sheet.put(x, y, "┤" if y in tick_values else "│", "faint")
        if y in tick_values:
            sheet.put(0, y, _format_tick(tick_values[y]).rjust(x), _FILL_TONE)


def _draw_right_axis(sheet: Sheet, x: int, scale: _StepScale) -> None:
    rows = scale.rows
    for y in range(1, rows + 1):
        has_tick = y == 1 or (y > 2 and (rows - y) % 2 == 0) or y == rows or rows <= _MAX_ROWS_WITH_ALL_TICKS
        sheet.put(x, y, "├" if has_tick else "│", "faint")
        if has_tick:
            sheet.put(x + 1, y, _format_tick(scale.base + (rows - y) * scale.per_row), "accent")


def _label_flat_steps(sheet: Sheet, values: list[float], scale: _StepScale, left: int, ink: str) -> None:
    """Write the new value on a line wherever it changes by too little to reach another row."""
    runs = [(value, len(list(run))) for value, run in groupby(values)]
    x = left
    for (before, length), (value, room) in pairwise(runs):
        x += length
        label = _format_tick(value)
        if scale.row(before) == scale.row(value) and len(label) < room:
            sheet.put(x, scale.row(value), label, ink)


def _draw_steps(sheet: Sheet, rows: list[int], left: int, glyphs: str, ink: str) -> None:
    """Draw a step line through `rows`, one per column. `glyphs` has the horizontal, vertical and corner glyphs."""
    horizontal, vertical, up_then_right, right_then_down, down_then_right, right_then_up = list(glyphs)
    x = left
    previous_y = None
    for y, run in groupby(rows):
        length = len(list(run))
        sheet.put(x, y, horizontal * length, ink)
        if previous_y is not None:
            for between in range(min(y, previous_y) + 1, max(y, previous_y)):
                sheet.put(x, between, vertical, ink)
            sheet.put(x, previous_y, right_then_up if y < previous_y else right_then_down, ink)
            sheet.put(x, y, up_then_right if y < previous_y else down_then_right, ink)
        x += length
        previous_y = y
