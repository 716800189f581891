"""The panes of the sweep screen: the chart, and the list of its points."""

from typing import Any

from engine.base.viewdata.sweep import ChartPoint, PointRow, SweepChart
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, fit
from widgets.sweep.chart import draw


class ChartDrawing(CachedDrawing):
    """The chart of a sweep, with one point highlighted."""

    def __init__(self, chart: SweepChart | None) -> None:
        super().__init__()
        self._chart = chart
        self._highlighted: ChartPoint | None = None

    def highlight(self, point: ChartPoint | None) -> None:
        self._highlighted = point
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        return [] if self._chart is None else draw(self._chart, width, height, self._highlighted)


class PointList(LineList):
    """A list with one row per point. Enter opens a run of the selected point."""

    def __init__(self, points: tuple[PointRow, ...]) -> None:
        super().__init__()
        self._points = points
        self.rows = len(points)
        self.cursor = 0 if points else None
        self._params_width = max([cells(clean(point.params)) for point in points], default=0)
        self._value_width = max([cells(clean(point.value)) for point in points], default=0)

    def row_key(self, index: int) -> Any:
        """Return the index as the cache key, because a row never changes."""
        return index

    def draw_row(self, index: int, width: int) -> Line:
        point = self._points[index]
        return [
            (f" {fit(clean(point.params), self._params_width)}", "plain"),
            (f"  {fit(clean(point.value), self._value_width)}", "title"),
            (f"  {clean(point.run)}", "dim"),
        ]
