"""Draw a horizontal bar chart, in several columns if necessary. A bar that is still growing is shaded."""

from math import ceil

from engine.base.viewdata.main_view import BarRow, Bars
from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, format_count
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 32
_MIN_COLUMN_WIDTH = 46
_COLUMN_GAP = 3
_MAX_NAME_WIDTH = 14
_MIN_BAR_WIDTH = 4
_MAX_BAR_WIDTH = 40
_BAR = "▆"
_GROWING_BAR = "▒"


def natural_width(part: Bars, height: int) -> int:
    """Return the width at which all bars have their full length."""
    columns = max(1, ceil(len(part.rows) / max(1, height - 1)))
    column_width = _name_width(part) + 2 + _MAX_BAR_WIDTH + max([_label_width(row) for row in part.rows], default=0)
    title_width = cells(clean(part.title)) + 3 + cells(clean(part.note))
    return max(columns * (column_width + _COLUMN_GAP) - _COLUMN_GAP, title_width)


def draw(part: Bars, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the bars that fit, and count the others beside the title."""
    sheet = Sheet(width, height)
    title = clip(clean(part.title), width)
    sheet.put(0, 0, title, "title!")
    max_rows = height - 1
    if max_rows < 1 or not part.rows:
        sheet.put(0, 1, "no data yet", "dim")
        return Picture(sheet.lines(), [])
    columns = max(1, min((width + _COLUMN_GAP) // (_MIN_COLUMN_WIDTH + _COLUMN_GAP), ceil(len(part.rows) / max_rows)))
    column_width = (width + _COLUMN_GAP) // columns - _COLUMN_GAP
    shown = part.rows[: columns * max_rows]
    hidden = len(part.rows) - len(shown) + part.others
    more = f"{OMITTED} {format_count(hidden)} more" if hidden else ""
    if sheet.is_free(width - cells(more) - 1, 0, cells(more) + 1):
        sheet.put(width - cells(more), 0, more, "dim")
    note = clean(part.note)
    if sheet.is_free(cells(title), 0, cells(note) + 4):
        sheet.put(cells(title) + 3, 0, note, "dim")
    rows_per_column = ceil(len(shown) / columns)
    name_width = _name_width(part)
    room = column_width - name_width - 1
    with_remark = room - max([_label_width(row) for row in shown]) >= _MIN_BAR_WIDTH
    bar_width = min(_MAX_BAR_WIDTH, room - max([_label_width(row, with_remark=with_remark) for row in shown]))
    full_value = part.full or max([row.value for row in part.rows]) or 1.0
    items = []
    for index, row in enumerate(shown):
        x = index // rows_per_column * (column_width + _COLUMN_GAP)
        y = 1 + index % rows_per_column
        name = clip(clean(row.name), name_width)
        name_ink = "plain" if row.agent >= 0 else row.tone
        sheet.put(x, y, name, "chosen!" if row.name and row.name == viewport.selected else name_ink)
        if row.agent >= 0:
            items.append(Hotspot(y, x, cells(name), row.name))
        x += name_width + 1
        if bar_width >= _MIN_BAR_WIDTH:
            length = round(min(1.0, row.value / full_value) * bar_width) or int(row.value > 0)
            glyph = _GROWING_BAR if row.grows else _BAR
            sheet.put(x, y, glyph * length, "blue~2" if row.tone == "plain" else row.tone)
            x += length + bool(length)
        sheet.put(x, y, clip(clean(row.text), room), row.tone if row.tone != "plain" else "title!")
        if with_remark:
            sheet.put(x + cells(clean(row.text)) + 2, y, clean(row.about), "dim")
    return Picture(sheet.lines(), items)


def _name_width(part: Bars) -> int:
    return min(_MAX_NAME_WIDTH, max([cells(clean(row.name)) for row in part.rows], default=0))


def _label_width(row: BarRow, *, with_remark: bool = True) -> int:
    """Return the width of the text after a bar."""
    return cells(clean(row.text)) + 1 + (cells(clean(row.about)) + 2 if row.about and with_remark else 0)


RENDERER = Renderer(Bars, draw, Width(MIN_WIDTH, natural=natural_width))
