"""Draws any kind of sweep chart."""

from engine.base.viewdata.sweep import ChartPoint, HeatMap, SweepChart, SweepPlot
from widgets.kit.text import Line
from widgets.sweep import curves, heatmap, histogram

MIN_WIDTH = 40
MIN_HEIGHT = 8


def draw(chart: SweepChart, width: int, height: int, highlighted: ChartPoint | None = None) -> list[Line]:
    """Draw `chart` in `width` by `height` cells. A heat map is taller if it needs more lines for its rows."""
    width, height = max(width, MIN_WIDTH), max(height, MIN_HEIGHT)
    if isinstance(chart, SweepPlot):
        return curves.draw(chart, width, height, highlighted)
    if isinstance(chart, HeatMap):
        return heatmap.draw(chart, width, height)
    return histogram.draw(chart, width, height)
