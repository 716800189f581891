"""The chart above lifelines: the first curve filled on an axis, and the others as steps that carry their values."""

from collections.abc import Sequence
from itertools import groupby
from math import ceil, floor, log10
from typing import NamedTuple

from engine.base.viewdata.main_view import Curve
from widgets.kit.area import EIGHTHS
from widgets.kit.sheet import Sheet
from widgets.kit.text import clean, clip, format_count

LEFT_MARGIN = 6  # for the axis
RIGHT_MARGIN = 22  # for the legend
_LEGEND_GAP = 2
_LEGEND_TOP_BESIDE_AXIS = 3  # below the highest value of the steps and, if there is room, a blank row
_FILL_TONE = "rose"
_FILL_INK = "rose~50"  # dark enough for the step lines to be read on it
_LINE_STYLES = (("━┃┏┓┗┛", "accent!"), ("╌╎╭╮╰╯", "title"), ("┈┊╭╮╰╯", "dim"))  # (glyphs, ink)


class _StepScale(NamedTuple):
    """The scale of the steps: `base` is the value of the lowest of `rows` rows, and each row above adds `per_row`."""

    base: int
    per_row: int  # a whole number, so that whole values are on their rows
    rows: int

    def row(self, value: float) -> int:
        """Return the row of the highest tick that `value` reaches, counted from 1 at the top.

        Only 0 is in the lowest row, because the axis of the filled curve labels that row 0.
        """
        return self.rows - max(floor((value - self.base) / self.per_row), value > 0)


def _step_scale(values: Sequence[float], rows: int) -> _StepScale:
    """Return the finest scale that covers `values`. It starts above 0 only if that makes the steps larger."""
    low, high = max(0, floor(min(values)) - 1), ceil(max(values))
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
    unit: str,
    step_unit: str,
) -> None:
    """Draw the chart in rows 1 to `rows` and in `width` columns from `left` on.

    `values` has the value of each curve in each column up to now. The scales also cover the values in `others`.
    `unit` is that of the first curve. With a `step_unit`, the steps have an axis at the right if there is room.
    """
    highest = _round_up(max([value for line in (values[0], *others[:1]) for value in line]))
    for x, value in enumerate(values[0], left):
        level = max(round(value / highest * 8 * rows), value > 0)
        full_rows, eighths = divmod(level, 8)
        for row in range(full_rows):
            sheet.put(x, rows - row, "█", f"{_FILL_INK}/{_FILL_INK}")
        if eighths:
            sheet.put(x, rows - full_rows, EIGHTHS[eighths], _FILL_INK)
    _draw_axis(sheet, left - 1, rows, highest, unit)
    legend = [("█", _FILL_TONE, curves[0])]
    lines = list(zip(curves[1:], values[1:], _LINE_STYLES, strict=False))
    legend_top = 1
    if lines:
        covered = [line for side in (values, others) for line in side[1 : 1 + len(lines)]]
        scale = _step_scale([value for line in covered for value in line], rows)
        for _, line, (glyphs, ink) in reversed(lines):
            _draw_steps(sheet, [scale.row(value) for value in line], left, glyphs, ink)
        for _, line, (glyphs, ink) in lines:
            _label_steps(sheet, line, scale, left, glyphs[0], ink)
        legend += [(glyphs[0], ink, curve) for curve, _, (glyphs, ink) in lines]
        if step_unit and rows >= len(legend) + 2:  # the axis has a label above and below the legend
            _draw_step_axis(sheet, left + width, scale, step_unit)
            legend_top = min(_LEGEND_TOP_BESIDE_AXIS, rows - len(legend))
    x = left + width + _LEGEND_GAP
    for y, (sample, ink, curve) in enumerate(legend[:rows], legend_top):
        now = f"{format_count(round(curve.ys[-1]))} " if curve.ys else ""
        sheet.put(x, y, clip(f"{sample} {now}{clean(curve.label)}", sheet.width - x), ink)
    sheet.put(x, legend_top, "█", _FILL_INK)


def _round_up(value: float) -> float:
    """Return a round, even number that is at least `value`, and at least 10."""
    unit = 10 ** floor(log10(max(10.0, value)))
    return float(next(unit * step for step in (1, 2, 4, 6, 8, 10) if unit * step >= value))


def _format_tick(value: float) -> str:
    return f"{value / 1000:.3g}k" if value >= 1000 else f"{value:g}"


def _draw_axis(sheet: Sheet, x: int, rows: int, highest: float, unit: str) -> None:
    """Draw the axis of the filled curve, with its `unit` below the highest value."""
    for y in range(1, rows + 1):
        sheet.put(x, y, "┤" if y in (1, rows) else "│", "faint")
    for y, label in ((1, _format_tick(highest)), (2, clip(clean(unit), x)), (rows, "0")):
        sheet.put(0, y, label.rjust(x), _FILL_TONE)


def _draw_step_axis(sheet: Sheet, x: int, scale: _StepScale, unit: str) -> None:
    """Draw the axis of the steps, with their `unit` after the highest value."""
    for y in range(1, scale.rows + 1):
        sheet.put(x, y, "├" if y in (1, scale.rows) else "│", "faint")
    highest = scale.base + scale.per_row * (scale.rows - 1)
    for y, label in ((1, f"{_format_tick(highest)} {clean(unit)}"), (scale.rows, _format_tick(scale.base))):
        sheet.put(x + 1, y, clip(label, sheet.width - x - 1), "accent")


def _label_steps(sheet: Sheet, values: list[float], scale: _StepScale, left: int, glyph: str, ink: str) -> None:
    """Write each value of a step line on it, at the first place where its horizontal `glyph` is not covered."""
    x = left
    for value, run in groupby(values):
        length, y, label = len(list(run)), scale.row(value), _format_tick(value)
        start = "".join(sheet.cells[y][x : x + length]).find(glyph * len(label), int(length > len(label) + 1))
        if start >= 0 and not sheet.cells[y][x + start - 1].isdigit():
            sheet.put(x + start, y, label, ink)
        x += length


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
