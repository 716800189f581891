"""The charts view of the Metrics pane: a grid of area charts that share a time axis ending at the present."""

from __future__ import annotations

from math import isfinite, nan
from typing import ClassVar, NamedTuple

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.tone import Tone
from engine.base.viewdata.formatting import NO_VALUE, WHOLE_RUN
from engine.base.viewdata.panes import MetricView
from widgets.kit.area import THEORY_TOLERANCE, Area
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.glyphs import CURSOR, DIFFERS, THEORY_LINE
from widgets.kit.numerals import NUMERALS, large_number
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, clip_lines, clip_words, fit, fit_line, wrap
from widgets.kit.throttle import LayoutThrottle

# Chart sizes include a title of two lines and the gaps beside and below the chart.
MIN_CHART_WIDTH = 18
MIN_CHART_HEIGHT = 6
PREFERRED_CHART_WIDTH = 36
PREFERRED_CHART_HEIGHT = 9
MIN_VISIBLE_CHARTS = 6  # charts shrink below the preferred size until this many fit
MIN_PANE_HEIGHT = 5  # a title, three lines of chart and the description
PREFERRED_ASPECT = 3.5  # columns per line
MAX_SYMBOL_LENGTH = 2  # a unit this short, such as s or /s, always follows its value
TYPICAL_VALUE_WIDTH = 8
WHOLE_RUN_SIGN = "Σ"  # where `so far` does not fit
SMALL_FRACTION = 0.1  # a percentage that stays below this is scaled to its maximum, not to 100%
TONES: tuple[Tone, ...] = ("accent", "blue", "violet", "rose")
"""The chart colours. They have no meaning, and a metric keeps its colour when the order changes."""


class GridShape(NamedTuple):
    """The number of columns and rows of charts."""

    columns: int
    rows: int


def choose_grid(count: int, width: int, height: int) -> GridShape:
    """Return the grid that shows as many of `count` charts as stay readable, closest to the preferred aspect."""
    max_columns, max_rows = max(1, width // MIN_CHART_WIDTH), max(1, (height + 1) // MIN_CHART_HEIGHT)
    preferred = max(1, width // PREFERRED_CHART_WIDTH) * max(1, height // PREFERRED_CHART_HEIGHT)
    wanted = max(1, min(count, max(preferred, min(MIN_VISIBLE_CHARTS, max_columns * max_rows))))

    def aspect_error(grid: GridShape) -> float:
        aspect = width * grid.rows / (height * grid.columns)
        return max(aspect / PREFERRED_ASPECT, PREFERRED_ASPECT / aspect)

    column_counts = {-(-wanted // rows) for rows in range(1, max_rows + 1)}  # only counts that leave no row empty
    grids = [GridShape(columns, -(-wanted // columns)) for columns in sorted(column_counts) if columns <= max_columns]
    return min(grids, key=aspect_error)


def chart_order(metrics: tuple[MetricView, ...]) -> list[tuple[MetricView, Tone]]:
    """Return each metric with its colour, in display order.

    Metrics that have changed come first, then constant ones, then those without a time series, and last those without a
    value. Each group keeps the scenario's order.
    """
    drawn = [metric for metric in metrics if metric.series]
    toned = [(metric, TONES[index % len(TONES)]) for index, metric in enumerate(drawn)]
    toned.sort(key=lambda pair: not has_changed(pair[0]))
    rest = sorted([metric for metric in metrics if not metric.series], key=is_empty)
    return toned + [(metric, "dim") for metric in rest]


def has_changed(metric: MetricView) -> bool:
    """Return whether the metric's time series has more than one distinct value."""
    return len({value if isfinite(value) else 0.0 for value in metric.series}) > 1


def is_empty(metric: MetricView) -> bool:
    """Return whether the metric has neither a value nor a time series yet."""
    return metric.value == NO_VALUE and not metric.series


def unit_of(metric: MetricView) -> str:
    """Return the metric's unit, or "" while it has no value."""
    return clean(metric.unit) if {metric.value, metric.rival} - {NO_VALUE, ""} else ""


def full_label(metric: MetricView) -> str:
    """Return the metric's label, and `so far` if its value covers the whole run."""
    return f"{clean(metric.label)} {WHOLE_RUN}" if metric.cumulative else clean(metric.label)


def control_line(metric: MetricView) -> tuple[float, ...]:
    """Return the samples of the run without the fault, with NaN wherever they equal the run's own."""
    pairs = zip(metric.control_series, metric.series, strict=False)
    return tuple([nan if control == own else control for control, own in pairs])


def draw_chart(
    metric: MetricView, tone: Tone, width: int, height: int, title_height: int = 1, cursor_ink: str = ""
) -> list[Line]:
    """Return a chart below a title of `title_height` lines (1 or 2).

    If `cursor_ink` is given, the first column shows the selection cursor in that ink.
    """
    sheet = Sheet(width, height - title_height)
    title = [fit_line(line, width) for line in _title_lines(metric, width, title_height, cursor_ink)]
    if not metric.series:
        _draw_value(sheet, clean(metric.value))
        return title + sheet.lines()
    area = Area(sheet, 1, *_value_range(metric))
    area.shade_tolerance(metric.theory_series)
    area.fill(metric.series, tone)
    area.dot(metric.theory_series, "plain")
    area.dot(metric.rival_series, "warn!", 1)
    area.line(control_line(metric))
    area.mark(metric.marks, metric.span)
    return title + sheet.lines()


def _draw_value(sheet: Sheet, value: str) -> None:
    """Draw the value of a metric that has no time series, in large digits if it is a number that fits."""
    digits = value.removesuffix("%")
    rows = large_number(digits) if digits and set(digits) <= NUMERALS.keys() else ()
    if not rows or len(rows) > sheet.height or len(rows[0]) >= sheet.width:
        sheet.put(1, sheet.height - 1, "·" * (sheet.width - 1), "faint")
        if value != NO_VALUE and cells(value) == len(value):
            sheet.put(1, (sheet.height - 1) // 2, fit(value, sheet.width - 1, "center"), "title!")
        return
    for y, row in enumerate(rows, (sheet.height - len(rows) + 1) // 2):
        sheet.put((sheet.width - len(row) + 1) // 2, y, row, "dim")


def _value_range(metric: MetricView) -> tuple[float, float]:
    """Return the range of the vertical axis. It includes zero, and a percentage normally ends at 100%."""
    expected = [value * (1 + THEORY_TOLERANCE) for value in metric.theory_series]
    values = [
        value for value in (*metric.series, *metric.rival_series, *metric.control_series, *expected) if isfinite(value)
    ]
    low, high = min(0.0, *values, 0.0), max(0.0, *values, 0.0)
    return low, 1.0 if metric.is_share and high > SMALL_FRACTION else high


def _title_lines(metric: MetricView, width: int, title_height: int, cursor_ink: str) -> list[Line]:
    """Return the metric's label and, right-aligned in the last line, its reference and actual values."""
    label = full_label(metric)
    value = clean(metric.value)
    unit = unit_of(metric) if metric.rival or metric.value != NO_VALUE else ""
    above, *more = wrap(label, width - 1) if title_height > 1 else ("", label)
    name = " ".join(more)
    if metric.rival and metric.rival != metric.value:
        value = f"{value} {DIFFERS} {clean(metric.rival)}"
    if 0 < len(unit) <= MAX_SYMBOL_LENGTH:
        value = f"{value} {unit}"
        unit = ""
    room = width - 1 - cells(value) - (cells(name) + 2 if name else 0)
    reference = next((text for text in _reference_texts(metric) if cells(text) <= room), "")
    if unit and cells(f"{reference} {unit}") <= room:
        value = f"{value} {unit}"
    mark, ink = (CURSOR, cursor_ink) if cursor_ink else (" ", "plain")
    free = width - 1 - cells(reference) - cells(value)
    if cells(name) >= free and name.endswith(WHOLE_RUN):
        name = name.removesuffix(WHOLE_RUN) + WHOLE_RUN_SIGN
    front, _, end = name.rpartition(" ")
    if front and cells(name) >= free > cells(end) + 2:  # keep the last word, such as p50 or p99
        name = f"{(clip_words if above else clip)(front, free - cells(end) - 2)} {end}"
    own, other = (value, "title"), (reference, "dim")
    values = (own, other) if _differs_from_control(metric) else (other, own)
    last: Line = [(fit(name, free - 1) + " " if name else " " * free, ink), *values]
    return [[(mark, ink), (above, ink)], [(" ", ink), *last]] if title_height > 1 else [[(mark, ink), *last]]


def _differs_from_control(metric: MetricView) -> bool:
    return metric.control not in ("", metric.value)


def _reference_texts(metric: MetricView) -> tuple[str, ...]:
    """Return the long and the short form of the value without the fault if it differs, or else of the theory."""
    if _differs_from_control(metric):
        return f" ({metric.control_heading.label} {clean(metric.control)})", f" ({clean(metric.control)})"
    theory = "" if metric.rival else clean(metric.theory)
    return (f"theory {theory}  ", f"{THEORY_LINE} {theory}  ") if theory else ()


class MetricCharts(CachedDrawing, can_focus=True):
    """A scrolling grid of charts, above the description of the selected metric."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "move(0, -1)", "Up", show=False, id="figures.up", tooltip="Select the chart above"),
        Binding("down,j", "move(0, 1)", "Down", show=False, id="figures.down", tooltip="Select the chart below"),
        Binding("left", "move(-1, 0)", "Left", show=False, id="figures.left", tooltip="Select the previous chart"),
        Binding("right", "move(1, 0)", "Right", show=False, id="figures.right", tooltip="Select the next chart"),
    ]

    class CountChanged(Message):
        """Posted when `counts` changes."""

    class Selected(Message):
        """Posted when the user selects a chart."""

    def __init__(self, *, name: str | None = None, id: str | None = None, classes: str | None = None) -> None:
        super().__init__(name=name, id=id, classes=classes)
        self.selected_metric = ""
        """The name of the selected metric. While it is empty, the first chart is described."""
        self.pinned: tuple[str, ...] = ()
        """The names of the metrics to show before the others."""
        self.keeps_order = False
        """Whether every metric has a fixed place. Otherwise those that have changed come first."""
        self._order: list[tuple[MetricView, Tone]] = []
        self.throttle = LayoutThrottle()
        self._ordered_metrics: dict[str, MetricView] = {}  # as of the last reordering
        self._grid = GridShape(1, 1)
        self._pitch = (1, 1)  # columns and lines from one chart to the next
        self._top = 0  # the first visible row of charts
        self.counts = (0, 0)
        """The number of visible charts and of all charts."""
        self._chart_cache: dict[str, tuple[object, list[Line]]] = {}

    def show(self, metrics: tuple[MetricView, ...]) -> None:
        """Draw `metrics`. While the run is playing, the throttle limits how often the charts are reordered."""
        order = chart_order(metrics)
        by_name = {metric.name: metric for metric, _ in order}
        if (
            self.throttle.allows_change()
            or by_name.keys() != self._ordered_metrics.keys()
            or not self._wanted_chart_count()
        ):
            self._ordered_metrics = by_name
        names = [*self.pinned, *([metric.name for metric in metrics] if self.keeps_order else self._ordered_metrics)]
        self._order = sorted(order, key=lambda pair: names.index(pair[0].name))
        self.redraw_changed()

    # Drawing

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return as many charts as fit, and the description."""
        if not self._order:
            return [[(" No metrics.", "dim")], *([] for _ in range(height - 1))]
        description = self._description_lines(width - 2, 1 if height < PREFERRED_CHART_HEIGHT else 2)
        room = max(1, height - len(description))
        self._grid = grid = choose_grid(self._wanted_chart_count(), width, room)
        selected = self._selected_index()
        row = selected // grid.columns
        self._top = max(0, row - grid.rows + 1, min(self._top, row))
        first = self._top * grid.columns
        shown = self._order[first : first + grid.columns * grid.rows]
        needed = len(shown) if self.keeps_order else max(1, selected + 1 - first)
        while len(shown) > needed and is_empty(self._ordered_metrics[shown[-1][0].name]):
            shown.pop()  # leave a blank instead of an empty chart
        self._report_counts(len(shown))
        self._pitch = pitch_x, pitch_y = width // grid.columns, (room + 1) // grid.rows  # including the gaps
        has_long_label = any(cells(full_label(metric)) + TYPICAL_VALUE_WIDTH + 2 > pitch_x - 1 for metric, _ in shown)
        title_height = (
            2
            if pitch_y >= MIN_CHART_HEIGHT
            and (has_long_label or any(metric.rival or metric.control for metric, _ in shown))
            else 1
        )
        lines: list[Line] = [[] for _ in range(height)]
        for index, (metric, tone) in enumerate(shown):
            top = index // grid.columns * pitch_y
            cursor_ink = ""
            if first + index == selected:
                cursor_ink = "chosen!" if self.has_focus else "title"
            for y, line in enumerate(
                self._cached_chart(metric, tone, pitch_x - 1, pitch_y - 1, title_height, cursor_ink), top
            ):
                lines[y] += [*line, (" ", "plain")]
        for y, text in enumerate(description, room):
            lines[y] = [(" " + text, "dim")]
        return lines

    def _cached_chart(
        self, metric: MetricView, tone: Tone, width: int, height: int, title_height: int, cursor_ink: str
    ) -> list[Line]:
        """Return a chart's lines, redrawing them only if an argument has changed."""
        key = (metric, tone, width, height, title_height, cursor_ink)
        drawn = self._chart_cache.get(metric.name)
        if drawn is None or drawn[0] != key:
            drawn = self._chart_cache[metric.name] = (
                key,
                draw_chart(metric, tone, width, height, title_height, cursor_ink),
            )
        return drawn[1]

    def _wanted_chart_count(self) -> int:
        """Return how many charts to make room for: all that have changed, but at least `MIN_VISIBLE_CHARTS`."""
        if self.keeps_order:
            return len(self._order)
        changed = sum(map(has_changed, self._ordered_metrics.values()))
        return max(
            changed, min(MIN_VISIBLE_CHARTS, sum(1 for metric in self._ordered_metrics.values() if metric.series))
        )

    def _description_lines(self, width: int, lines: int) -> tuple[str, ...]:
        """Return the selected metric's help text, clipped to `lines` lines of `width` cells."""
        metric = self._order[self._selected_index()][0]
        theory = f"; theory: {metric.theory}" if metric.theory else ""
        return clip_lines(wrap(clean(metric.description + theory), max(10, width)), lines, width)

    def _selected_index(self) -> int:
        return next((index for index, (metric, _) in enumerate(self._order) if metric.name == self.selected_metric), 0)

    def _report_counts(self, shown: int) -> None:
        if (shown, len(self._order)) != self.counts:
            self.counts = shown, len(self._order)
            self.post_message(self.CountChanged())

    # Selection

    def select(self, index: int) -> None:
        """Select the chart at `index` in display order, and post `Selected`."""
        if self._order:
            self.selected_metric = self._order[max(0, min(index, len(self._order) - 1))][0].name
            self.redraw_changed()
            self.post_message(self.Selected())

    def action_move(self, dx: int, dy: int) -> None:
        """Move the selection by `dx` columns and `dy` rows."""
        index = self._selected_index() + dx + dy * self._grid.columns
        if 0 <= index < len(self._order) or dx:
            self.select(index)

    def on_click(self, event: events.Click) -> None:
        """Select the chart under the pointer."""
        column, row = min(event.x // self._pitch[0], self._grid.columns - 1), event.y // self._pitch[1]
        if event.button == 1 and row < self._grid.rows:
            event.stop()
            self.focus()
            self.select((self._top + row) * self._grid.columns + column)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Select the chart below."""
        event.stop()
        self.action_move(0, 1)

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Select the chart above."""
        event.stop()
        self.action_move(0, -1)

    def watch_has_focus(self, _has_focus: bool) -> None:
        """Redraw the cursor, which is brighter with the focus."""
        self.redraw_changed()
