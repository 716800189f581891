"""Draws a metric by two parameters as a grid of tiles. Higher values are brighter."""

from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.base.viewdata.sweep import HeatMap
from widgets.kit.glyphs import SHADES
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, fit

TONE = "accent"
MIN_BACKGROUND_PERCENT = 35  # of the background colour, mixed into the tile with the highest value
MAX_BACKGROUND_PERCENT = 96
MAX_TILE_HEIGHT = 3
MAX_TILE_WIDTH = 14
PARTIAL_MARK = "*"  # follows a value that leaves out runs that have none


def draw(chart: HeatMap, width: int, height: int) -> list[Line]:
    """Draw the title and the tiles, with row labels on the left and column labels below."""
    gutter = max(cells(name) for name in (*chart.rows, "")) + 1
    tile_width = max(1, min(MAX_TILE_WIDTH, (width - gutter) // len(chart.columns)))
    tile_height = max(1, min(MAX_TILE_HEIGHT, (height - 4) // len(chart.rows)))
    known_values = [value for row in chart.values for value in row if value is not None]
    low, high = min(known_values), max(known_values)
    sheet = Sheet(width, tile_height * len(chart.rows) + 1)
    for row, (name, values) in enumerate(zip(chart.rows, chart.values, strict=True)):
        sheet.put(0, row * tile_height + tile_height // 2, fit(clean(name), gutter - 1, "right"), "dim")
        for column, value in enumerate(values):
            intensity = _intensity(value, low, high)
            mark = PARTIAL_MARK if (row, column) in chart.partial else ""
            _draw_tile(
                sheet,
                gutter + column * tile_width,
                row * tile_height,
                tile_width,
                tile_height,
                intensity,
                "" if value is None else _format(chart, value),
                NO_VALUE if value is None else mark,
            )
    label_step = next(step for step in range(1, len(chart.columns) + 1) if _labels_fit(chart.columns, step, tile_width))
    for column in range(0, len(chart.columns), label_step):
        name = clip(clean(chart.columns[column]), label_step * tile_width)
        sheet.put(gutter + column * tile_width + max(0, (tile_width - cells(name)) // 2), sheet.height - 1, name, "dim")
    title = f"{clean(chart.title)} by {clean(chart.x_label)} (columns) and {clean(chart.y_label)} (rows)"
    caption = f"{chart.caption}; from {_format(chart, low)} to {_format(chart, high)}"
    if chart.partial:
        caption += f"; {PARTIAL_MARK} some runs have no value"
    header: list[Line] = [[(clip(title, width), "title!")], [(clip(caption, width), "dim")]]
    return [*header, *sheet.lines()]


def _intensity(value: float | None, low: float, high: float) -> float:
    if value is None:
        return 0.0
    return (value - low) / (high - low) if high > low else 1.0


def _labels_fit(names: tuple[str, ...], label_step: int, tile_width: int) -> bool:
    """Return whether the labels fit side by side if only one column in `label_step` has one."""
    return label_step == len(names) or all(cells(name) < label_step * tile_width for name in names[::label_step])


def _format(chart: HeatMap, value: float) -> str:
    return format_metric(value, percent=chart.is_share)


def _draw_tile(
    sheet: Sheet, left: int, top: int, tile_width: int, tile_height: int, intensity: float, number: str, mark: str
) -> None:
    """Draw a tile with its number, or with a shade glyph if that does not fit, so that it is readable without colour.

    `mark` is drawn either way.
    """
    label = number + mark
    percent = round(MAX_BACKGROUND_PERCENT + (MIN_BACKGROUND_PERCENT - MAX_BACKGROUND_PERCENT) * intensity)
    background = f"{TONE}~{percent}"
    sheet.set_background(left, top, tile_width, tile_height, background)
    if cells(label) < tile_width:
        sheet.put(
            left + (tile_width - cells(label)) // 2,
            top + tile_height // 2,
            label,
            "title" if intensity > 0.5 else "plain",
        )
    else:
        shade = SHADES[min(len(SHADES) - 1, int(intensity * len(SHADES)))]
        for y in range(top, top + tile_height):
            sheet.put(left, y, shade * tile_width, TONE)
        sheet.put(left + tile_width - 1, top + tile_height // 2, mark, "title")
