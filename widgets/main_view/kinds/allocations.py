"""Draw each resource as a bar that is divided among its holders, with its queue below or beside it."""

from engine.base.tone import Health
from engine.base.viewdata.main_view import Allocation, AllocationRow, Allocations
from widgets.kit import glyphs
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, first_fitting, format_count, shorten
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.countdown import min_wait_width, waits_line
from widgets.main_view.shared.legend import drawn_entries
from widgets.main_view.shared.renderer import Renderer, Width

MIN_WIDTH = 20
_MAX_NAME_WIDTH = 12
_MAX_BAR_WIDTH = 60
_QUEUE_WIDTH = 17  # of a queue beside its bar
_MAX_ROW_HEIGHT = 3  # the bar, the queue and a blank line
_USED, _USED_BY_DEAD, _FREE = "█", "▒", "·"


def natural_width(part: Allocations, height: int) -> int:
    """Return the width at which the bars have their full length."""
    return _name_width(part) + 2 + _MAX_BAR_WIDTH + _text_width(part) + 1 + _QUEUE_WIDTH


def draw(part: Allocations, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the resources that fit, and count the others beside the title."""
    sheet = Sheet(width, height)
    shown = part.rows[: max(0, height - 1)]
    hidden = len(part.rows) - len(shown) + part.others
    more = [LegendEntry(glyphs.OMITTED, "dim", f"{format_count(hidden)} more")] if hidden else []
    if not shown:
        put_title(sheet, part.title, more)
        sheet.put(0, 1, "none", "dim")
        return Picture(sheet.lines(), [])
    row_height = min(_MAX_ROW_HEIGHT, (height - 1) // len(shown))
    top = 1 + (row_height == _MAX_ROW_HEIGHT)
    name_width, text_width = _name_width(part), _text_width(part)
    left = name_width + 2
    room = width - left - text_width - 1
    bar_width = max(0, min(_MAX_BAR_WIDTH, room - (min(_QUEUE_WIDTH, room // 2) if row_height == 1 else 0)))
    items = []
    for index, row in enumerate(shown):
        y = top + index * row_height
        name = shorten(clean(row.name), name_width)
        sheet.put_text(0, y, name, "chosen!" if row.key and row.key == viewport.selected else "title!")
        if row.health != Health.UP:
            sheet.put(cells(name), y, glyphs.HEALTH[row.health], glyphs.HEALTH_TONE[row.health])
        if row.key:
            items.append(Hotspot(y, 0, cells(name), row.key))
        _draw_bar(sheet, row, left, y, bar_width)
        sheet.put(left + bar_width + 1, y, clean(row.text), "dim")
        if row.queue:
            x, queue_y = (left, y + 1) if row_height > 1 else (left + bar_width + text_width + 2, y)
            sheet.put_text(x, queue_y, clip(f"queue: {clean(row.queue)}", width - x), "warn")
        if row.waits and row_height > 1:
            x = left + (cells(f"queue: {clean(row.queue)}  ") if row.queue else 0)
            is_below = row_height == _MAX_ROW_HEIGHT and x > left and x + min_wait_width(row.waits[0]) > width
            x = left if is_below else x
            sheet.put_line(x, y + 1 + is_below, waits_line(row.waits, width - x))
    legend = LegendEntry(_USED_BY_DEAD, "bad", "stuck"), LegendEntry(_FREE, "dim", "free")
    put_title(sheet, part.title, [*more, *drawn_entries(legend, sheet)])
    return Picture(sheet.lines(), items)


def _draw_bar(sheet: Sheet, row: AllocationRow, left: int, y: int, width: int) -> None:
    used = round(row.used * width)
    sheet.put(left, y, _USED * used, "dim")
    if row.health not in (Health.CRASHED, Health.FAILED, Health.FROZEN):  # a stopped owner grants nothing
        sheet.put(left + used, y, _FREE * (width - used), "dim")
    if row.expired:
        labels = [f"lease expired: {clean(row.expired)} ", "lease expired", "expired"]
        sheet.put_text(left + used, y, first_fitting(labels, width - used, ""), "warn")
    start, share = 0, 0.0
    for holder in row.holders:
        share += holder.share
        end = min(width, round(share * width))
        _draw_holder(sheet, holder, left + start, y, end - start)
        start = end


def _draw_holder(sheet: Sheet, holder: Allocation, x: int, y: int, width: int) -> None:
    is_stuck = holder.is_down or holder.is_frozen
    ink = "bad" if is_stuck else f"@{holder.agent}"
    if is_stuck:
        sheet.put(x, y, _USED_BY_DEAD * width, ink)
    else:  # with a background of the same colour, so that the bar is as high as its label in any font
        sheet.put(x, y, _USED * width, f"{ink}/{ink}~00")
    name = f"{glyphs.HEALTH[Health.FROZEN if holder.is_frozen else Health.CRASHED]} " * is_stuck + clean(holder.name)
    labels = [f" {name}: {clean(holder.text)} " if holder.text else f" {name} ", f" {name} ", name]
    sheet.put_text(x, y, first_fitting(labels, width, ""), f"{ink}!/reverse")


def _name_width(part: Allocations) -> int:
    return min(_MAX_NAME_WIDTH, max([cells(clean(row.name)) for row in part.rows], default=0))


def _text_width(part: Allocations) -> int:
    """Return the width for texts such as `2.5/4`. The part before the slash changes, so it has some slack."""
    return max([max(cells(row.text), 2 * cells(row.text.rpartition("/")[2]) + 1) for row in part.rows], default=0)


RENDERER = Renderer(Allocations, draw, Width(MIN_WIDTH, natural=natural_width))
