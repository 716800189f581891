"""Draw the large chart of one metric: this run as an area, other seeds as a band, and the references as lines.

From the top: the name and description, this run's rank among the other seeds, the chart, the time axis, and a legend
with the values at the cursor. If there is room, a percentile's histogram and thumbnails of the other metrics follow.
"""

from math import ceil, isfinite, nan
from typing import NamedTuple

from engine.base.duration import SECOND, brief_duration
from engine.base.viewdata.formatting import CATCHING_UP, NO_VALUE, NOT_READY, format_metric
from engine.base.viewdata.panes import FigureView, Histogram, MetricView, OtherSeeds
from widgets.kit.area import RANGE_GLYPH, THEORY_TOLERANCE, Area, filled_column
from widgets.kit.axis import labels, ticks
from widgets.kit.glyphs import THEORY_LINE
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit, format_count, line_cells, wrap
from widgets.metrics.chart import SMALL_FRACTION, control_line, draw_chart
from widgets.metrics.charts import AREA_TONE, SELECTED_TONE
from widgets.metrics.legend import CONTROL_LINE, MARK_LABELS, OTHER_RUN
from widgets.metrics.pairs import SAME, pair_forms
from widgets.metrics.values import unit_of, value_forms

FOOTER_HEIGHT = 2  # the time axis and the legend
MIN_CHART_HEIGHT = 5
HISTOGRAM_HEIGHT = 7  # including its title and axis
THUMBNAIL_HEIGHT = 7
MIN_THUMBNAIL_WIDTH = 26
MEDIAN = "⠒"
THIS_RUN = "█"


class DetailLayout(NamedTuple):
    """The data to draw, and the position and size of each section."""

    order: list[MetricView]
    selected: int  # an index into `order`
    view: FigureView
    width: int
    top: int  # the chart's first line
    left: int  # the chart's first column
    chart_height: int
    histogram_height: int  # 0 without a histogram
    thumbnail_height: int  # 0 without thumbnails
    span: int  # the length of the time axis (µs)
    low: float  # the range of the vertical axis
    high: float

    @property
    def metric(self) -> MetricView:
        """The selected metric."""
        return self.order[self.selected]

    @property
    def chart_width(self) -> int:
        """The number of columns right of the vertical axis."""
        return max(1, self.width - self.left)

    @property
    def thumbnail_count(self) -> int:
        """The number of thumbnails that fit side by side."""
        return max(1, min(len(self.order), self.width // MIN_THUMBNAIL_WIDTH))

    @property
    def first_thumbnail(self) -> int:
        """The index in `order` of the leftmost thumbnail."""
        return self.selected // self.thumbnail_count * self.thumbnail_count

    def column(self, time: int) -> int:
        """Return the chart column that contains `time` (µs)."""
        return max(0, min(self.chart_width - 1, ceil(time * self.chart_width / self.span) - 1))

    def shift_time(self, time: int | None, by: int) -> int:
        """Return the time (µs) that is `by` columns after `time`, or after the present if that is None."""
        column = self.column(self.metric.span if time is None else time) + by
        return (max(0, min(self.chart_width - 1, column)) + 1) * self.span // self.chart_width

    def time_at(self, x: int, y: int) -> int | None:
        """Return the time (µs) at cell (x, y), or None outside the chart."""
        if not (self.top <= y < self.top + self.chart_height and self.left <= x < self.width):
            return None
        return (x - self.left + 1) * self.span // self.chart_width

    def thumbnail_at(self, x: int, y: int) -> int | None:
        """Return the index in `order` of the thumbnail at cell (x, y), or None."""
        if not self.thumbnail_height or y < self.top + self.chart_height + FOOTER_HEIGHT + self.histogram_height:
            return None
        index = self.first_thumbnail + x // (self.width // self.thumbnail_count)
        return index if index < len(self.order) else None


def plan_layout(order: list[MetricView], selected: int, view: FigureView, width: int, height: int) -> DetailLayout:
    """Divide the space among the sections for the metric `order[selected]`. The chart has priority."""
    metric, others = order[selected], view.others
    top = 2 + len(_description_lines(metric, width))
    chart_height = height - top - FOOTER_HEIGHT
    histogram_height = HISTOGRAM_HEIGHT if view.histogram and chart_height - HISTOGRAM_HEIGHT >= MIN_CHART_HEIGHT else 0
    thumbnail_height = (
        THUMBNAIL_HEIGHT
        if len(order) > 1 and chart_height - histogram_height - THUMBNAIL_HEIGHT >= 2 * MIN_CHART_HEIGHT
        else 0
    )
    chart_height = max(0, chart_height - histogram_height - thumbnail_height)
    low, high = _value_range(metric, others)
    left = 2 + max([cells(label) for _, label in _axis_labels(metric, low, high, chart_height)], default=0)
    span = max(metric.span, others.span if others is not None and others.wanted else 0, 1)
    return DetailLayout(
        order, selected, view, width, top, left, chart_height, histogram_height, thumbnail_height, span, low, high
    )


def _value_range(metric: MetricView, others: OtherSeeds | None) -> tuple[float, float]:
    """Return the range of the vertical axis. It includes zero, and a percentage normally ends at 100%."""
    values = [*metric.series, *metric.rival_series, *[value * (1 + THEORY_TOLERANCE) for value in metric.theory_series]]
    values += metric.control_series
    values += [*others.low, *others.high] if others is not None else []
    values = [value for value in values if isfinite(value)]
    low, high = min(0.0, *values, 0.0), max(0.0, *values, 0.0)
    if metric.is_share and high > SMALL_FRACTION:
        return low, 1.0
    return low, high if high > low else low + 1.0


def _axis_labels(metric: MetricView, low: float, high: float, rows: int) -> list[tuple[int, str]]:
    """Return the (line, label) of each tick on the vertical axis."""
    if rows < 2:
        return []
    values = ticks(low, high, max(3, min(6, rows // 3 + 1)))
    whole = [value for value in values if float(value).is_integer()]
    if metric.value.replace(",", "").isdecimal() and len(whole) > 1:  # a count has no fractional ticks
        values = whole
    places = [rows - 1 - min(rows - 1, int(rows * (value - low) / (high - low))) for value in values]
    return list(zip(places, labels(values, metric.is_share), strict=True))


def draw(layout: DetailLayout, time: int | None) -> list[Line]:
    """Return all lines of the view, with the cursor at `time` (µs), or without a cursor for None."""
    lines = _header_lines(layout)
    lines += [*_draw_chart(layout, time), _draw_time_axis(layout), _legend(layout, time)]
    if layout.histogram_height and layout.view.histogram is not None:
        lines += _draw_histogram(layout, layout.view.histogram, layout.histogram_height)
    if layout.thumbnail_height:
        lines += _draw_thumbnails(layout)
    return lines


# Header and legend


def _header_lines(layout: DetailLayout) -> list[Line]:
    metric = layout.metric
    others = layout.view.others
    width = layout.width
    name = (_title(metric), "title!")
    below = _description_lines(metric, width)
    head: list[Line] = [[name], *[[(f" {text}", "dim")] for text in below]]
    if not below:
        head = [[name, (f"   {clean(metric.description)}", "dim")]]
    if others is None:
        return [*head, []]
    summary = first_fitting(others.words, width - 2, "")
    claim, colon, rest = summary.partition(":")
    if not others.wanted:
        return [*head, [(f" {summary}", "dim")]]
    comparison: Line = [(f" {claim}{colon}", "accent!"), (rest, "plain")] if summary else []
    if others.runs < others.wanted:
        progress = f" {others.runs} of {others.wanted} runs with other seeds so far"
        comparison += [(progress if not summary else f" · {others.wanted - others.runs} runs pending", "dim")]
    return [*head, comparison if line_cells(comparison) <= width else comparison[:2]]


def _description_lines(metric: MetricView, width: int) -> tuple[str, ...]:
    """Return the help text in at most two lines, or no lines if it fits beside the title."""
    text = clean(metric.description)
    return () if cells(_title(metric)) + cells(text) + 3 <= width else wrap(text, max(10, width - 2))[:2]


def _title(metric: MetricView) -> str:
    return f" {clean(metric.label)}  {value_forms(metric.value)[0]} {unit_of(metric)}".rstrip()


def _format_value(metric: MetricView, value: float) -> str:
    """Format `value` like the metric's current value."""
    text = format_metric(value, percent=metric.is_share)
    return f"{text} {clean(metric.unit)}" if 0 < len(metric.unit) <= 2 else text


def _sample_at(values: tuple[float, ...], span: int, time: int) -> float | None:
    """Return the value at `time` of a series that covers `span` µs, or None if it has none there."""
    index = ceil(time * len(values) / max(1, span)) - 1
    value = values[max(0, index)] if values and index < len(values) else None
    return value if value is not None and isfinite(value) else None


def _theory_series(layout: DetailLayout) -> tuple[float, ...]:
    """Return the theoretical values for the whole time axis. A constant value is extended beyond the present."""
    metric = layout.metric
    series = metric.theory_series
    ahead = round(len(series) * layout.span / max(1, metric.span)) - len(series)
    is_constant = series[-2:] == series[-1:] * 2
    return series + (series[-1] if is_constant else nan,) * ahead if series else ()


def _legend(layout: DetailLayout, time: int | None) -> Line:
    """Return the legend entries that fit, with each series' value at `time`, or at the present for None."""
    metric, others = layout.metric, layout.view.others
    has_cursor = time is not None
    cursor = metric.span if time is None else min(time, layout.span)

    def value_at_cursor(series: tuple[float, ...], span: int) -> str:
        value = _sample_at(series, span, cursor)
        return NO_VALUE if value is None else _format_value(metric, value)

    def number(series: tuple[float, ...], present: str) -> str:
        if not (has_cursor and series):
            return clean(present)
        return format_metric(_sample_at(series, metric.span, cursor), percent=metric.is_share)

    own = number(metric.series, metric.value)
    other = (
        number(metric.control_series, metric.control) if metric.control else number(metric.rival_series, metric.rival)
    )
    own, other = pair_forms(own, SAME if metric.control and other == own else other, metric.unit).precise[0]
    parts: list[tuple[str, str, str, str]] = [(THIS_RUN, SELECTED_TONE, f"this run {own}", "title!")]
    if metric.control:
        other = CATCHING_UP if metric.control == NOT_READY else other
        parts.append((CONTROL_LINE, "dim", f"{metric.control_heading.label} {other}", "plain"))
    if metric.whole_run and not (has_cursor or metric.rival):
        parts.append(("·", "dim", f"whole run {metric.whole_run}", "plain"))
    if metric.rival_series:
        parts.append((OTHER_RUN, "warn!", f"other run {other}", "plain"))
    if others is not None and others.median:
        low, middle, high = (
            value_at_cursor(series, others.span) for series in (others.low, others.median, others.high)
        )
        parts.append((MEDIAN, "title!", f"median of {others.runs} other seeds {middle}", "plain"))
        parts.append((RANGE_GLYPH, "dim", f"p10–p90 {low} to {high}", "dim"))
    if (theory := value_at_cursor(_theory_series(layout), layout.span)) != NO_VALUE:
        parts.append((THEORY_LINE, "dim", f"theory {theory}", "dim"))
    marked = {glyph: tone for _, glyph, tone in metric.marks}
    parts += [(glyph, f"{tone}!", MARK_LABELS.get(glyph, "command"), "dim") for glyph, tone in marked.items()]
    line: Line = [(f" at {brief_duration(cursor)} ", "chosen!") if has_cursor else (" now ", "title")]
    for glyph, ink, text, tone in parts:
        part: Line = [(f"  {glyph} ", ink), (text, tone)]
        if line_cells(line) + line_cells(part) <= layout.width:
            line += part
    return line


# Chart


def _draw_chart(layout: DetailLayout, time: int | None) -> list[Line]:
    metric = layout.metric
    others = layout.view.others
    sheet = Sheet(layout.chart_width, layout.chart_height)
    area = Area(sheet, 0, layout.low, layout.high)
    elapsed = metric.span / layout.span
    area.shade_tolerance(_theory_series(layout))
    area.fill(metric.series, SELECTED_TONE, elapsed)
    if others is not None and others.median:
        others_elapsed = others.span / layout.span
        area.shade_range(others.low, others.high, others_elapsed)
        area.dot(others.median, "plain!", 1, others_elapsed)
    area.dot(_theory_series(layout), "plain")
    area.dot(metric.rival_series, "warn!", 1, elapsed)
    area.line(control_line(metric), elapsed)
    area.mark(metric.marks, layout.span)
    now = round(layout.chart_width * elapsed)
    for y in range(layout.chart_height):
        if sheet.is_free(now, y, 1):
            sheet.put(now, y, "│", "faint")
    free = next((y for y in range(layout.chart_height) if sheet.is_free(now + 1, y, 5)), None)
    if free is not None:
        sheet.put(now + 2, free, "now", "title!")
    if time is not None:
        for y in range(layout.chart_height):
            sheet.put(layout.column(time), y, "│", "chosen!")
    marked = dict(_axis_labels(metric, layout.low, layout.high, layout.chart_height))
    for y in marked:
        for x in range(0, layout.chart_width, 3):
            if sheet.is_free(x, y, 1):
                sheet.put(x, y, "·", "faint")
    return [
        [(fit(marked.get(y, ""), layout.left - 1, "right"), "dim"), ("┤" if y in marked else "│", "faint"), *line]
        for y, line in enumerate(sheet.lines())
    ]


def _draw_time_axis(layout: DetailLayout) -> Line:
    sheet = Sheet(layout.width, 1)
    sheet.put(layout.left - 1, 0, "└" + "─" * layout.chart_width, "faint")
    seconds = ticks(0, layout.span / SECOND, max(3, layout.chart_width // 10))
    for second, label in zip(seconds, labels(seconds), strict=True):
        x = layout.left + int(second * SECOND * layout.chart_width / layout.span)
        if x + cells(label) + 2 <= layout.width:
            sheet.put(x, 0, "┴", "faint")
            sheet.put(x + 1, 0, f"{label}s", "dim")
    return sheet.lines()[0]


# Histogram and thumbnails


def _draw_histogram(layout: DetailLayout, histogram: Histogram, height: int) -> list[Line]:
    """Return the distribution of the samples behind a percentile metric, with a marker at the percentile."""
    metric = layout.metric
    rows, width = height - 3, layout.width - 3
    low, high, value = (_format_value(metric, number) for number in (histogram.low, histogram.high, histogram.value))
    title = f" Distribution of {clean(histogram.of)}: {format_count(histogram.total)} samples, from {low} to {high}"
    sheet = Sheet(layout.width, rows + 1)
    max_count = max(histogram.counts)
    for x in range(width):
        count = histogram.counts[x * len(histogram.counts) // width]
        level = round(8 * rows * count / max_count)
        for row, (glyph, ink) in enumerate(filled_column(SELECTED_TONE, rows, max(level, count > 0.05)), 1):
            sheet.put(1 + x, rows - row, glyph, ink)
    fraction = (
        (histogram.value - histogram.low) / (histogram.high - histogram.low) if histogram.high > histogram.low else 0.0
    )
    marker_x = 1 + min(width - 1, int(fraction * width))
    sheet.put(1, rows, "─" * width, "faint")
    label = f"{clean(metric.label)} {value}"
    sheet.put(marker_x, rows, "▲", "title!")
    sheet.put(
        marker_x + 2 if marker_x + 2 + cells(label) < layout.width else marker_x - 1 - cells(label),
        rows,
        label,
        "title",
    )
    for x, end in ((1, low), (1 + width - cells(high), high)):
        if set(sheet.cells[rows][max(1, x - 1) : min(1 + width, x + cells(end) + 1)]) == {"─"}:
            sheet.put(x, rows, end, "dim")
    return [[], [(clip(title, layout.width), "plain")], *sheet.lines()]


def _draw_thumbnails(layout: DetailLayout) -> list[Line]:
    """Return the page of small charts that contains the selected metric."""
    width = layout.width // layout.thumbnail_count
    lines: list[Line] = [[] for _ in range(layout.thumbnail_height)]
    for metric in layout.order[layout.first_thumbnail : layout.first_thumbnail + layout.thumbnail_count]:
        ink, tone = ("title!", SELECTED_TONE) if metric is layout.metric else ("", AREA_TONE)
        for y, line in enumerate(draw_chart(metric, tone, width - 1, layout.thumbnail_height - 1, 1, ink), 1):
            lines[y] += [*line, (" ", "plain")]
    return lines
