"""The charts view of the Metrics pane: a grid of area charts that share a time axis ending at the present."""

from math import isfinite
from typing import ClassVar, NamedTuple

from msgspec.structs import replace
from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.tone import Tone
from engine.base.viewdata.formatting import NO_VALUE
from engine.base.viewdata.panes import MetricView
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.text import Line, cells, clean, clip_lines, wrap
from widgets.kit.throttle import LayoutThrottle
from widgets.metrics.chart import draw_chart
from widgets.metrics.legend import draw_legend
from widgets.metrics.values import full_label

# Chart sizes include a title of two lines and the gaps beside and below the chart.
MIN_CHART_WIDTH = 18
MIN_CHART_HEIGHT = 6
PREFERRED_CHART_WIDTH = 36
PREFERRED_CHART_HEIGHT = 9
MIN_VISIBLE_CHARTS = 6  # charts shrink below the preferred size until this many fit
MIN_PANE_HEIGHT = 5  # a title, three lines of chart and the legend
PREFERRED_ASPECT = 3.5  # columns per line
TYPICAL_VALUE_WIDTH = 8
AREA_TONE: Tone = "dim"
SELECTED_TONE: Tone = "accent"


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


def all_charts_fit(count: int, width: int, height: int) -> bool:
    """Return whether `count` charts and their legend fit without scrolling."""
    grid = choose_grid(count, width, height - _legend_height(height))
    return grid.columns * grid.rows >= count


def _legend_height(height: int) -> int:
    spare = (height + 1) % MIN_CHART_HEIGHT  # more lines would take a row of charts
    return 1 if height < PREFERRED_CHART_HEIGHT or spare == 1 else 2


def chart_order(metrics: tuple[MetricView, ...]) -> list[MetricView]:
    """Return the metrics in display order.

    Metrics that have changed come first, then constant ones, then those without a time series, and last those without a
    value. Each group keeps the scenario's order.
    """
    drawn = sorted([metric for metric in metrics if metric.series], key=lambda metric: not has_changed(metric))
    return drawn + sorted([metric for metric in metrics if not metric.series], key=is_empty)


def has_changed(metric: MetricView) -> bool:
    """Return whether the metric's time series has more than one distinct value."""
    return len({value if isfinite(value) else 0.0 for value in metric.series}) > 1


def is_empty(metric: MetricView) -> bool:
    """Return whether the metric has neither a value nor a time series yet."""
    return metric.value == NO_VALUE and not metric.series and metric.control in ("", NO_VALUE)


class MetricCharts(CachedDrawing, can_focus=True):
    """A scrolling grid of charts, above their legend. With the focus, the selected metric is described instead."""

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

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.selected_metric = ""
        """The name of the selected metric. While it is empty, the first chart is described."""
        self.pinned: tuple[str, ...] = ()
        """The names of the metrics to show before the others."""
        self.keeps_order = False
        """Whether every metric has a fixed place. Otherwise those that have changed come first."""
        self._order: list[MetricView] = []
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
        by_name = {metric.name: metric for metric in order}
        if (
            self.throttle.allows_change()
            or by_name.keys() != self._ordered_metrics.keys()
            or not self._wanted_chart_count()
        ):
            self._ordered_metrics = by_name
        names = [*self.pinned, *([metric.name for metric in metrics] if self.keeps_order else self._ordered_metrics)]
        self._order = sorted(order, key=lambda metric: names.index(metric.name))
        self.redraw_changed()

    # Drawing

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return as many charts as fit, and the lines below them."""
        if not self._order:
            return [[(" No metrics.", "dim")], *([] for _ in range(height - 1))]
        below, explained = self._lines_below(width, height)
        room = max(1, height - len(below))
        self._grid = grid = choose_grid(self._wanted_chart_count(), width, room)
        selected = self._selected_index()
        row = selected // grid.columns
        self._top = max(0, row - grid.rows + 1, min(self._top, row))
        first = self._top * grid.columns
        shown = self._order[first : first + grid.columns * grid.rows]
        needed = len(shown) if self.keeps_order else max(1, selected + 1 - first)
        while len(shown) > needed and is_empty(self._ordered_metrics[shown[-1].name]):
            shown.pop()  # leave a blank instead of an empty chart
        self._report_counts(len(shown))
        self._pitch = pitch_x, pitch_y = width // grid.columns, (room + 1) // grid.rows  # including the gaps
        has_long_label = any(cells(full_label(metric)) + TYPICAL_VALUE_WIDTH + 2 > pitch_x - 1 for metric in shown)
        title_height = (
            2
            if pitch_y >= MIN_CHART_HEIGHT
            and (has_long_label or any(metric.rival or metric.control for metric in shown))
            else 1
        )
        lines: list[Line] = [[] for _ in range(height)]
        for index, metric in enumerate(shown):
            top = index // grid.columns * pitch_y
            cursor_ink = "chosen!" if first + index == selected and self.has_focus else ""
            tone = SELECTED_TONE if cursor_ink else AREA_TONE
            if any(glyph not in explained for _, glyph, _ in metric.marks):
                metric = replace(metric, marks=tuple([mark for mark in metric.marks if mark[1] in explained]))
            for y, line in enumerate(
                self._cached_chart(metric, tone, pitch_x - 1, pitch_y - 1, title_height, cursor_ink), top
            ):
                lines[y] += [*line, (" ", "plain")]
        lines[room:] = below[: height - room]
        return lines

    def _lines_below(self, width: int, height: int) -> tuple[list[Line], set[str]]:
        """Return the legend or the description, and the marks that the legend explains."""
        count = _legend_height(height)
        legend, explained = draw_legend(self._order, width, count)
        if not self.has_focus:
            return legend, explained
        kept = legend[: min(1, count - 1)] if self._order[0].control else []  # it names the two values of a chart
        description = self._description_lines(width - 2, count - len(kept))
        return [*kept, *[[(f" {text}", "dim")] for text in description]], explained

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
        metric = self._order[self._selected_index()]
        theory = f"; theory: {metric.theory}" if metric.theory else ""
        return clip_lines(wrap(clean(metric.description + theory), max(10, width)), lines, width)

    def _selected_index(self) -> int:
        return next((index for index, metric in enumerate(self._order) if metric.name == self.selected_metric), 0)

    def _report_counts(self, shown: int) -> None:
        if (shown, len(self._order)) != self.counts:
            self.counts = shown, len(self._order)
            self.post_message(self.CountChanged())

    # Selection

    def select(self, index: int) -> None:
        """Select the chart at `index` in display order, and post `Selected`."""
        if self._order:
            self.selected_metric = self._order[max(0, min(index, len(self._order) - 1))].name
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
        """Show the cursor and the description only with the focus."""
        self.redraw_changed()
