"""Draw a line plot in braille dots, with ticks at round values. Theory curves are dim and dashed."""

import re
from functools import lru_cache

from engine.base.viewdata.main_view import Curve, Plot
from widgets.kit.axis import labels, ticks
from widgets.kit.canvas import BRAILLE, Raster
from widgets.kit.text import Line, cells, clean, clip, line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Height,
    Renderer,
    Width,
)

MIN_WIDTH = 30
_MAX_WIDTH_BESIDE_WIDE = 56
_MIN_HEIGHT = 7
_INKS = ("accent", "good", "warn", "plain")
_LEFT_DOTS = 0x47  # the left dot column of a braille cell
_SAMPLES = ("⠤⠤", "⠄⠄", "⠤ ", "⠄ ")  # the legend sample of each line style
_THEORY_SAMPLE = "┈┈"
_MAX_VALUE = 1e15  # larger values are not drawn
_MIN_RELATIVE_SPAN = 1e-12  # a narrower axis range counts as empty
_MAX_HEADROOM = 0.25  # the fraction by which the y range may grow so that its ticks are evenly spaced


def draw(plot: Plot, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the plot with its title, legend and axes. In too little space, draw only the title."""
    if height < 1 or width < 1:
        return Picture([], [])
    top = _title(plot, width)
    rows = height - len(top) - 2
    (x_low, x_high), (y_low, y_high) = _axis_ranges(plot)
    y_ticks, y_high = _evenly_spaced_ticks(y_low, y_high, rows) if rows > 1 else ([], y_high)
    tick_labels = labels(y_ticks, plot.percent)
    gutter = max((len(label) for label in tick_labels), default=0)
    columns = width - gutter - 1
    if rows < 2 or columns < 8:
        return Picture(top[:height], [])
    body = _draw_curves(plot, columns, rows, (x_low, x_high, y_low, y_high))
    label_by_row: dict[int, str] = {}
    for tick, label in zip(y_ticks, tick_labels, strict=True):
        row = round((y_high - tick) / (y_high - y_low) * (rows - 1)) if y_high > y_low else rows - 1
        label_by_row[row] = label
    lines = list(top)
    for row in range(rows):
        axis: Line = [(label_by_row.get(row, "").rjust(gutter), "dim"), ("┤" if row in label_by_row else "│", "faint")]
        lines.append(axis + body[row])
    lines.extend(_x_axis(plot, x_low, x_high, gutter, columns))
    return Picture(lines, [])


def _title(plot: Plot, width: int) -> list[Line]:
    """Return the title and the legend, in one line if they fit and otherwise in two."""
    head: Line = [(clean(plot.title), "title!")]
    if plot.y_label and plot.y_label.casefold() not in plot.title.casefold():
        head.append((f"  {clean(plot.y_label)}", "dim"))
    legend = _legend(plot)
    if not legend:
        return [head]
    if line_cells(head) + line_cells(legend) + 1 <= width:
        return [[*head, (" ", "plain"), *legend]]
    return [head, legend if line_cells(legend) <= width else _legend(plot, brief=True)]


def _legend(plot: Plot, *, brief: bool = False) -> Line:
    """Return the legend. With `brief`, cut each label at its first comma or colon."""
    legend: Line = []
    measured = 0
    for curve in plot.curves:
        if not curve.label or (curve.theory and not any(map(_is_drawable, curve.ys))):
            continue
        if curve.theory:
            legend.append((f"  {_THEORY_SAMPLE} ", "dim"))
        else:
            legend.append((f"  {_SAMPLES[measured % len(_SAMPLES)]} ", _INKS[measured % len(_INKS)]))
            measured += 1
        label = re.split("[,:] ", curve.label)[0] if brief else curve.label
        legend.append((clip(clean(label), 24), "dim"))
    return legend


def _axis_ranges(plot: Plot) -> tuple[tuple[float, float], tuple[float, float]]:
    """Return the x and y ranges: the plot's own, or else those of the data, extended to y = 0 if that is near."""
    x_span, y_span, curves = plot.x_range, plot.y_range, (*plot.curves, *plot.other_curves)
    if x_span is None:
        xs = [x for curve in curves for x in curve.xs if _is_drawable(x)]
        x_span = (min(xs), max(xs)) if xs else (0.0, 1.0)
    if y_span is None:
        ys = [y for curve in curves for y in curve.ys if _is_drawable(y)]
        low, high = (min(ys), max(ys)) if ys else (0.0, 1.0)
        if 0 <= low < 0.5 * high:
            low = 0.0
        y_span = (low, high)
    return _widen(x_span), _widen(y_span)


def _is_drawable(value: float) -> bool:
    return abs(value) <= _MAX_VALUE  # false for infinity and NaN


def _widen(span: tuple[float, float]) -> tuple[float, float]:
    low, high = span
    if high - low > _MIN_RELATIVE_SPAN * max(abs(low), abs(high), 1e-6):
        return low, high
    return low, low + (abs(low) if abs(low) > 1e-6 else 1.0)


def _evenly_spaced_ticks(low: float, high: float, rows: int) -> tuple[list[float], float]:
    """Return the y ticks for `rows` rows, and an upper limit that puts the same number of rows between all ticks."""
    max_ticks = max(2, min(6, rows // 2 + 1))
    for tick_count in range(max_ticks, 1, -1):
        values = ticks(low, high, tick_count)
        if len(values) < 2 or values[0] > low:
            break
        step = values[1] - values[0]
        rows_per_tick = int(step / (high - low) * (rows - 1) + 1e-9)
        top = low + step * (rows - 1) / max(1, rows_per_tick)
        if rows_per_tick and top <= high + _MAX_HEADROOM * (high - low):
            return values, max(high, top)
    values = ticks(low, high, max_ticks)
    if len(values) < 2:  # a scale needs two ticks
        finer = ticks(low, high, 6)
        values = sorted({*finer[:1], *finer[-1:]})
    return values, high


def _draw_curves(plot: Plot, columns: int, rows: int, ranges: tuple[float, float, float, float]) -> list[Line]:
    """Draw all curves. In a shared cell, measured curves take precedence over theory, and earlier over later."""
    layers: list[tuple[bytes, str]] = []
    measured = 0
    for curve in plot.curves:
        if curve.theory:
            layers.append((_apply_style(_rasterize(curve, columns, rows, ranges), columns, 2), "dim"))
        else:
            bits = _rasterize(curve, columns, rows, ranges)
            layers.insert(measured, (_apply_style(bits, columns, measured % 4), _INKS[measured % len(_INKS)]))
            measured += 1
    lines: list[Line] = []
    for row in range(rows):
        start = row * columns
        parts = [(bits[start : start + columns], ink) for bits, ink in layers]
        parts = [(bits, ink) for bits, ink in parts if any(bits)]
        if not parts:
            lines.append([(" " * columns, "plain")])
            continue
        if len(parts) == 1:
            lines.append([("".join([BRAILLE[bits] for bits in parts[0][0]]), parts[0][1])])
            continue
        line: Line = []
        text, last = "", parts[0][1]
        for column in range(columns):
            cell = 0
            ink = ""
            for layer, name in parts:
                if layer[column]:
                    cell |= layer[column]
                    ink = ink or name
            if ink and ink != last:
                line.append((text, last))
                text, last = "", ink
            text += BRAILLE[cell]
        line.append((text, last))
        lines.append(line)
    return lines


def _apply_style(bits: bytes, columns: int, style: int) -> bytes:
    """Thin out dots so that curves differ in more than colour: 0 solid, 1 dotted, 2 dashed, 3 dotted and dashed."""
    if style == 0:
        return bits
    mask = _LEFT_DOTS if style in (1, 3) else 0xFF
    skip = style in (2, 3)
    # Keep a cell that the mask would empty, such as one of a vertical line in the right dot column.
    return bytes([0 if skip and (index % columns) % 2 else value & mask or value for index, value in enumerate(bits)])


@lru_cache(maxsize=32)
def _rasterize(curve: Curve, columns: int, rows: int, ranges: tuple[float, float, float, float]) -> bytes:
    """Return the dot patterns of a curve. The cache makes a theory curve, which never changes, free to redraw."""
    x_low, x_high, y_low, y_high = ranges
    raster = Raster(columns, rows)
    max_x, max_y = 2 * columns - 1, 4 * rows - 1
    x_scale, y_scale = max_x / (x_high - x_low), max_y / (y_high - y_low)
    previous: tuple[int, int] | None = None
    for x, y in zip(curve.xs, curve.ys, strict=False):
        if not (_is_drawable(x) and _is_drawable(y)):
            previous = None
            continue
        dot = (int((x - x_low) * x_scale + 0.5), int((y_high - y) * y_scale + 0.5))
        if dot[0] < -max_x or dot[0] > 2 * max_x or dot[1] < -8 * max_y or dot[1] > 8 * max_y:
            previous = None  # a line to a point this far outside would be slow to draw
            continue
        if dot == previous:
            continue
        if previous is None:
            raster.dot(*dot)
        else:
            raster.line(*previous, *dot)
        previous = dot
    return bytes(raster.bits)


def _x_axis(plot: Plot, low: float, high: float, gutter: int, columns: int) -> list[Line]:
    """Return the x axis and a line of tick labels, with the axis name in the last gap that fits it."""
    values = ticks(low, high, max(2, columns // 8))
    tick_labels, name = labels(values), clean(plot.x_label)
    if tick_labels and name == "s":  # a unit goes after the last number
        tick_labels[-1], name = f"{tick_labels[-1]} s", ""
    axis = ["─"] * columns
    label_row = [" "] * (gutter + 1 + columns)
    next_free = 0
    gaps: list[tuple[int, int]] = []
    for value, label in zip(values, tick_labels, strict=True):
        column = round((value - low) / (high - low) * (columns - 1))
        axis[column] = "┴"
        start = min(gutter + 1 + column - len(label) // 2, len(label_row) - len(label))
        if start >= next_free:
            label_row[start : start + len(label)] = label
            gaps.append((next_free, start))
            next_free = start + len(label) + 1
    gaps.append((next_free, len(label_row) + 1))
    size = cells(name)
    for start, end in reversed(gaps[1:]):
        if name and size == len(name) and end - start >= size + 2:
            name_start = end - size - 1 if end > len(label_row) else start + (end - start - size) // 2
            label_row[name_start : name_start + size] = name
            break
    return [[(" " * gutter, "dim"), ("└" + "".join(axis), "faint")], [("".join(label_row), "dim")]]


RENDERER = Renderer(
    Plot,
    draw,
    Width(MIN_WIDTH, growth=1, is_chart=True, maximum_beside_wide=_MAX_WIDTH_BESIDE_WIDE),
    height=Height(minimum=lambda _: _MIN_HEIGHT, minimum_in_row=_MIN_HEIGHT),
)
