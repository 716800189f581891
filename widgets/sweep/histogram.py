"""Draws the distribution of a metric over the runs as a histogram."""

from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.sweep import SweepHistogram
from widgets.kit.area import filled_column
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean

MEAN_GLYPH = "▲"
THEORY_GLYPH = "△"


def draw(chart: SweepHistogram, width: int, height: int) -> list[Line]:
    """Draw the title, the bars, the ends of the range, and markers for the mean and the theoretical value."""
    rows = height - 4
    columns = width - 2
    sheet = Sheet(width, rows + 3)
    max_count = max(chart.counts)
    for x in range(columns):
        count = chart.counts[x * len(chart.counts) // columns]
        level = round(8 * rows * count / max_count) or bool(count)
        for row, (glyph, ink) in enumerate(filled_column("accent", rows, level), 1):
            sheet.put(1 + x, rows - row, glyph, ink)
    sheet.put(1, rows, "─" * columns, "faint")
    for value, glyph, name, y in (
        (chart.mean, MEAN_GLYPH, "mean", rows),
        (chart.theory, THEORY_GLYPH, "theory", rows + 1),
    ):
        if value is None:
            continue
        fraction = (value - chart.low) / (chart.high - chart.low) if chart.high > chart.low else 0.5
        marker_x = 1 + min(columns - 1, max(0, int(fraction * columns)))
        label = f"{name} {_format(chart, value)}"
        sheet.put(marker_x, y, glyph, "title!")
        sheet.put(marker_x if marker_x + cells(label) < width else marker_x + 1 - cells(label), y + 1, label, "title")
    low, high = _format(chart, chart.low), _format(chart, chart.high)
    if sheet.is_free(1, rows + 1, cells(low) + 1):
        sheet.put(1, rows + 1, low, "dim")
    if sheet.is_free(width - 2 - cells(high), rows + 1, cells(high) + 1):
        sheet.put(width - 1 - cells(high), rows + 1, high, "dim")
    caption = f"   {chart.caption}; the tallest bar has {max_count:,}"
    return [[(clean(chart.title), "title!"), (caption, "dim")], *sheet.lines()]


def _format(chart: SweepHistogram, value: float) -> str:
    return format_metric(value, percent=chart.is_share)
