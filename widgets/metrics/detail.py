"""The zoomed view of the Metrics pane: one large chart with a time cursor."""

from typing import ClassVar

from textual import events
from textual.actions import SkipAction
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.viewdata.panes import FigureView, MetricView
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import hint_line
from widgets.kit.text import Line
from widgets.metrics.charts import chart_order
from widgets.metrics.detail_chart import DetailLayout, draw, plan_layout


class MetricDetail(CachedDrawing, can_focus=True):
    """The chart of one metric. Up and down select another metric; left and right move the time cursor."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "move(-1)", "Earlier", show=False, id="closeup.left", tooltip="Move the time cursor back"),
        Binding("right", "move(1)", "Later", show=False, id="closeup.right", tooltip="Move the time cursor forward"),
        Binding("up,k", "select(-1)", "Previous", show=False, id="closeup.up", tooltip="Show the previous metric"),
        Binding("down,j", "select(1)", "Next", show=False, id="closeup.down", tooltip="Show the next metric"),
        Binding("escape", "hide_cursor", "Hide cursor", show=False, id="closeup.leave", tooltip="Hide the time cursor"),
    ]

    class Selected(Message):
        """Posted when the user selects a metric or moves the time cursor by key."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.selected_metric = ""
        """The name of the metric that is shown."""
        self.cursor_time: int | None = None
        """The time of the cursor (µs). With None, the legend shows the current values."""
        self._order: list[MetricView] = []
        self._view = FigureView("")
        self._detail_layout: DetailLayout | None = None

    @property
    def selected_number_and_total(self) -> tuple[int, int]:
        """The number of the selected metric, from 1, and the number of metrics."""
        return self._selected_index() + 1, len(self._order)

    def show(self, metrics: tuple[MetricView, ...]) -> None:
        """Draw the selected one of `metrics`, or else the first. Metrics without a time series are skipped."""
        self._order = [metric for metric in chart_order(metrics) if metric.series]
        if self._order:
            self.selected_metric = self._order[self._selected_index()].name
        self.redraw_changed()

    def show_details(self, view: FigureView) -> None:
        """Draw the histogram and the runs with other seeds from `view`."""
        if view != self._view:
            self._view = view
            self.redraw_changed()

    def _selected_index(self) -> int:
        return next((index for index, metric in enumerate(self._order) if metric.name == self.selected_metric), 0)

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the large chart and the thumbnails of the other metrics."""
        if not self._order:
            return [
                [(" No metric has a time series yet. ", "dim"), *hint_line("Press {face} for the table.", self.key_of)]
            ]
        view = self._view if self._view.name == self.selected_metric else FigureView(self.selected_metric)
        self._detail_layout = plan_layout(self._order, self._selected_index(), view, width, height)
        return draw(self._detail_layout, self.cursor_time)

    # Keys and mouse

    def action_select(self, by: int) -> None:
        """Select the next (1) or previous (-1) metric, wrapping around."""
        if self._order:
            self._select((self._selected_index() + by) % len(self._order))

    def _select(self, index: int) -> None:
        self.selected_metric = self._order[index].name
        self.redraw_changed()
        self.post_message(self.Selected())

    def action_move(self, by: int) -> None:
        """Move the time cursor by `by` columns. It starts at the present."""
        if self._detail_layout is not None and self._order:
            self.cursor_time = self._detail_layout.shift_time(self.cursor_time, by)
            self._select(self._selected_index())

    def action_hide_cursor(self) -> None:
        """Hide the time cursor. Without a cursor, let the screen handle the key."""
        if self.cursor_time is None:
            raise SkipAction
        self.cursor_time = None
        self.redraw_changed()

    def on_click(self, event: events.Click) -> None:
        """Move the time cursor to the pointer, or select the clicked thumbnail."""
        if event.button != 1 or self._detail_layout is None or not self._order:
            return
        event.stop()
        self.focus()
        index = self._detail_layout.thumbnail_at(event.x, event.y)
        if index is not None:
            self._select(index)
        elif (time := self._detail_layout.time_at(event.x, event.y)) is not None:
            self.cursor_time = time
            self.redraw_changed()
