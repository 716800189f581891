"""Draws a metric against a parameter: a marker for each estimate, a confidence band, and the theory line."""

from itertools import pairwise
from math import log10

from engine.base.tone import Tone
from engine.base.viewdata.sweep import ChartPoint, SweepCurve, SweepPlot
from widgets.kit.axis import labels, ticks
from widgets.kit.sheet import Dots, Sheet
from widgets.kit.text import Line, cells, clean, clip, line_cells

CURVE_STYLES: tuple[tuple[str, Tone], ...] = (("●", "accent"), ("◆", "violet"), ("■", "rose"), ("▲", "blue"))
PARTIAL_GLYPHS = {"●": "○", "◆": "◇", "■": "□", "▲": "△"}  # for an estimate that leaves out runs without a value
GAP_GLYPH = "×"  # on the x-axis, where no run has a value
THEORY_GLYPH = "┈┈"
BAND_GLYPH = "░"
WHISKER_GLYPH = "│"
MARGIN = 0.04  # the fraction of each axis that is left free beyond the outermost points


class PlotArea:
    """Maps data values to braille dots, of which a cell has 2 by 4."""

    def __init__(self, plot: SweepPlot, columns: int, rows: int) -> None:
        self.is_log = plot.is_log
        self.max_x = 2 * columns - 1
        self.max_y = 4 * rows - 1
        points = [point for curve in plot.curves for point in curve.points]
        gaps = [x for curve in plot.curves for x in curve.gaps]
        positions = [self._apply_scale(x) for x in (*gaps, *[point.x for point in points])]
        self.left, self.right = min(positions), max(positions)
        if self.right == self.left:
            self.left, self.right = self.left - 1, self.right + 1
        margin = 0.5 if plot.categories else MARGIN * (self.right - self.left)
        self.left, self.right = self.left - margin, self.right + margin
        values = [value for point in points for value in (point.low, point.high, point.theory) if value is not None]
        low, high = min(values), max(values)
        if 0 <= low < 0.5 * high:
            low = 0.0
        if plot.is_share:
            low, high = max(0.0, low), min(1.0, high)
        self.low = low
        self.top = high + MARGIN * (high - low) if high > low else low + (abs(low) or 1.0)

    def _apply_scale(self, x: float) -> float:
        return log10(x) if self.is_log else x

    def x(self, value: float) -> float:
        """Return the dot column for a value of the parameter."""
        return self.max_x * (self._apply_scale(value) - self.left) / (self.right - self.left)

    def y(self, value: float) -> float:
        """Return the dot row for a value of the metric, counted from the top."""
        return self.max_y * (self.top - min(max(value, self.low), self.top)) / (self.top - self.low)


def draw(plot: SweepPlot, width: int, height: int, highlighted: ChartPoint | None = None) -> list[Line]:
    """Draw the title, the legend, the curves and the axes."""
    header = _header(plot, width)
    rows = height - len(header) - 2
    area = PlotArea(plot, width, rows)
    values = ticks(area.low, area.top, max(3, min(6, rows // 3)))
    tick_labels = labels(values, plot.is_share)
    gutter = max(map(cells, tick_labels)) + 1
    area = PlotArea(plot, width - gutter - 1, rows)
    sheet = Sheet(width, rows)
    for y in range(rows):
        sheet.put(gutter, y, "│", "faint")
    for value, label in zip(values, tick_labels, strict=True):
        y = int(area.y(value)) // 4
        sheet.put(0, y, f"{label:>{gutter - 1}} ┤", "dim")
        sheet.put(gutter, y, "┤" + "·  " * (width // 3), "faint")
    bands, theory = Dots(width - gutter - 1, rows), Dots(width - gutter - 1, rows)
    for curve, (_, tone) in zip(plot.curves, CURVE_STYLES, strict=False):
        if plot.categories:
            for point in curve.points:
                bands.line(area.x(point.x), area.y(point.high), area.x(point.x), area.y(point.low), tone)
        else:
            _draw_band(bands, area, curve, f"{tone}~2")
        _draw_theory(theory, area, curve, is_categorical=bool(plot.categories))
    bands.draw_on(sheet, gutter + 1)
    theory.draw_on(sheet, gutter + 1)  # drawn last, so that it covers the bands
    for curve, (glyph, tone) in zip(plot.curves, CURVE_STYLES, strict=False):
        for point in curve.points:
            _draw_marker(sheet, area, gutter, point, glyph, f"{tone}!")
    for curve, (glyph, _) in zip(plot.curves, CURVE_STYLES, strict=False):
        if highlighted is not None and highlighted in curve.points:
            _draw_marker(sheet, area, gutter, highlighted, glyph, "chosen!/reverse")
    return [*header, *sheet.lines(), *_x_axis(plot, area, gutter, width)]


def _draw_marker(sheet: Sheet, area: PlotArea, gutter: int, point: ChartPoint, glyph: str, ink: str) -> None:
    x, y = gutter + 1 + int(area.x(point.x)) // 2, int(area.y(point.value)) // 4
    sheet.put(x, y, PARTIAL_GLYPHS[glyph] if point.is_partial else glyph, ink)


def _header(plot: SweepPlot, width: int) -> list[Line]:
    """Return the title and as much of the legend as fits, on one or two lines."""
    title: Line = [(f"{clean(plot.title)} by {clean(plot.x_label)}", "title!")]
    parts = [(glyph, f"{tone}!", curve.label) for curve, (glyph, tone) in zip(plot.curves, CURVE_STYLES, strict=False)]
    if plot.curves[0].label:
        parts.append(("", "dim", plot.caption))
    else:
        parts = [(*parts[0][:2], plot.caption)]
    if any(point.is_partial for curve in plot.curves for point in curve.points):
        parts.append((PARTIAL_GLYPHS[CURVE_STYLES[0][0]], "title", "some runs have no value"))
    if any(curve.gaps for curve in plot.curves):
        parts.append((GAP_GLYPH, "title", "no value"))
    if any(point.high > point.low for curve in plot.curves for point in curve.points):
        parts.append((WHISKER_GLYPH if plot.categories else BAND_GLYPH, CURVE_STYLES[0][1], "95% interval"))
    if any(point.theory is not None for curve in plot.curves for point in curve.points):
        parts.append((THEORY_GLYPH, "title", "theory"))
    legend: Line = []
    for glyph, ink, label in parts:
        part: Line = [(f"  {glyph}", ink), (f" {clean(label)}" if glyph else clean(label), "dim")]
        if line_cells(legend) + line_cells(part) <= width:
            legend += part
    if line_cells(title) + line_cells(legend) <= width:
        return [[*title, *legend]]
    return [[(clip(title[0][0], width), "title!")], legend]


def _draw_band(dots: Dots, area: PlotArea, curve: SweepCurve, ink: str) -> None:
    """Fill the confidence band of `curve` with a checkerboard of dots."""
    for left, right in pairwise(curve.points):
        if any(left.x < gap < right.x for gap in curve.gaps):
            continue
        start, end = area.x(left.x), area.x(right.x)
        for x in range(int(start), int(end) + 1):
            fraction = min(1.0, max(0.0, (x - start) / (end - start))) if end > start else 0.0
            top = area.y(left.high + (right.high - left.high) * fraction)
            bottom = area.y(left.low + (right.low - left.low) * fraction)
            for y in range(int(top), int(bottom) + 1):
                if (x + y) % 2 == 0:
                    dots.dot(x, y, ink)


def _draw_theory(dots: Dots, area: PlotArea, curve: SweepCurve, *, is_categorical: bool) -> None:
    """Connect the theoretical values of neighbouring points. Categories get a short line each instead."""
    with_theory = [point for point in curve.points if point.theory is not None]
    if is_categorical or len(with_theory) == 1:
        for point in with_theory:
            x, y = _theory_position(area, point)
            dots.line(x - 6, y, x + 6, y, "title")
        return
    for left, right in pairwise(with_theory):
        if curve.points.index(right) == curve.points.index(left) + 1:
            dots.line(*_theory_position(area, left), *_theory_position(area, right), "title")


def _theory_position(area: PlotArea, point: ChartPoint) -> tuple[float, float]:
    return area.x(point.x), area.y(point.theory or 0.0)


def _x_axis(plot: SweepPlot, area: PlotArea, gutter: int, width: int) -> list[Line]:
    """Draw the x-axis with its tick labels and the gaps of the curves, and the parameter's name if it fits."""
    sheet = Sheet(width, 2)
    columns = width - gutter - 1
    sheet.put(gutter, 0, "└" + "─" * columns, "faint")
    name = clean(plot.x_label)
    for value, label in _x_ticks(plot, area, columns):
        x = gutter + 1 + int(area.x(value)) // 2
        position = max(0, min(x - cells(label) // 2, width - cells(label)))
        sheet.put(x, 0, "┴", "faint")
        if sheet.is_free(max(0, position - 1), 1, cells(label) + (position > 0)):
            sheet.put(position, 1, label, "dim")
    for curve, (_, tone) in zip(plot.curves, CURVE_STYLES, strict=False):
        for gap in curve.gaps:
            sheet.put(gutter + 1 + int(area.x(gap)) // 2, 0, GAP_GLYPH, f"{tone}!")
    space = cells(name) + 2
    free = [x for x in range(width + 1 - space, 0, -1) if sheet.is_free(x - 1, 1, min(space, width + 1 - x))]
    if free:
        sheet.put(free[0], 1, name, "plain")
    return sheet.lines()


def _x_ticks(plot: SweepPlot, area: PlotArea, columns: int) -> list[tuple[float, str]]:
    if plot.categories:
        space = max(3, columns // len(plot.categories) - 1)
        return [(float(position), clip(clean(name), space)) for position, name in enumerate(plot.categories)]
    if plot.is_log:
        powers = range(-12, 13)
        candidates = [step * 10.0**power for power in powers for step in (1, 2, 5)]
        return [(value, f"{value:g}") for value in candidates if area.left <= log10(value) <= area.right]
    values = ticks(area.left, area.right, max(2, columns // 10))
    return list(zip(values, labels(values), strict=True))
