"""Draw a Gantt chart: a row of bars for each worker, with the deadlines of its tasks below."""

from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.viewdata.main_view import Gantt, GanttBar, GanttDeadline, GanttRow
from widgets.kit.glyphs import NO, OMITTED
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, format_count, shorten
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.legend import drawn_entries
from widgets.main_view.shared.numbering import put_numbers
from widgets.main_view.shared.renderer import (
    Height,
    Primary,
    Renderer,
    Width,
)
from widgets.main_view.shared.time_axis import LinearAxis, draw_axis

MIN_WIDTH = 30
_FRAME_ROWS = 2  # the title and the axis
_MAX_ROW_HEIGHT = 4
_MAX_NAME_WIDTH = 8
_NOTE_WIDTH = 10
_MIN_WIDTH_FOR_NOTES = 60
_MIN_AXIS_WIDTH = 10

_RUN, _RUN_END, _LATE, _PLANNED, _LOST, _DEADLINE = "█", "▊", "▓", "░", "▞", "▴"
_LEGEND = (
    LegendEntry(_DEADLINE, "warn", "deadline"),
    LegendEntry(NO, "bad", "missed"),
    LegendEntry(_LATE, "bad", "late"),
    LegendEntry(_PLANNED, "dim", "planned"),
    LegendEntry(_LOST, "dim", "lost"),
)
_DEADLINE_STYLES = {"missed": (NO, "bad"), "open": (_DEADLINE, "warn"), "met": (_DEADLINE, "dim")}  # by importance


def preferred_height(part: Gantt) -> int:
    """Return the number of lines in which every row has a line of its own for deadlines."""
    return _FRAME_ROWS + _rows_height(part.rows, 2) + bool(part.more)


def owner_of(part: Gantt, key: str) -> int | None:
    """Return the id of the agent that last ran the task `key`, or None."""
    bar = part.last_run(key)
    return None if bar is None else bar.agent


def draw(part: Gantt, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the rows that fit, and count the others. Agents are selectable by name, and tasks by key."""
    sheet = Sheet(width, height)
    left = 1 + min(_MAX_NAME_WIDTH, max((cells(clean(row.name)) for row in part.rows), default=0))
    axis_width = width - left - (_NOTE_WIDTH + 1 if width >= _MIN_WIDTH_FOR_NOTES else 0)
    room = height - _FRAME_ROWS
    if room < 1 or axis_width < _MIN_AXIS_WIDTH:
        return Picture(sheet.lines(), [])
    span = max(1, part.end - part.start)
    axis = LinearAxis(part.start, span, axis_width, left, (part.now - part.start) * axis_width // span)
    draw_axis(sheet, axis, 1)
    rows = _visible_rows(part, room, viewport.selected)
    hidden = part.more + len(part.rows) - len(rows)
    room -= bool(hidden) and room > 1
    row_height = next((lines for lines in range(_MAX_ROW_HEIGHT, 1, -1) if _rows_height(rows, lines) <= room), 1)
    items: list[Hotspot] = []
    top_of: dict[int, int] = {}
    y = _FRAME_ROWS
    for row in rows:
        top_of[row.id] = y
        items += _draw_row(sheet, row, y, row_height, axis, viewport.selected)
        y += row_height if row.has_bars else 1
    _draw_now(sheet, part, axis, y)
    put_title(sheet, part.title, drawn_entries(_LEGEND, sheet))
    if hidden:
        sheet.put(0, y, f"{OMITTED} {format_count(hidden)} more", "dim")
    steps = [(number, axis.column(cause.time), cause.way[-1]) for number, cause in viewport.numbered]
    put_numbers(sheet, [(n, left + x, top_of.get(agent, 1)) for n, x, agent in steps if 0 <= x < axis_width])
    return Picture(sheet.lines(), items)


def _rows_height(rows: Sequence[GanttRow], row_height: int) -> int:
    return sum(row_height if row.has_bars else 1 for row in rows)


def _visible_rows(part: Gantt, room: int, selected: str) -> Sequence[GanttRow]:
    """Return the rows that fit with one line each, including the selected one."""
    if len(part.rows) + bool(part.more) <= room:
        return part.rows
    count = max(1, room - 1)
    chosen = [row for row in part.rows[count:] if row.name == selected]
    return [*part.rows[: count - len(chosen)], *chosen]


def _draw_row(sheet: Sheet, row: GanttRow, top: int, height: int, axis: LinearAxis, selected: str) -> list[Hotspot]:
    """Draw a row in `height` lines from `top` on, and return its selectable items."""
    name = shorten(clean(row.name), axis.left - 1)
    name_ink = "title" if row.id >= 0 or row.has_bars else "dim"
    sheet.put(0, top, name, "chosen!" if row.name == selected else name_ink)
    sheet.put(axis.left + axis.width + 1, top, clip(_narrow(row.note), _NOTE_WIDTH), row.tone)
    items = [Hotspot(top, 0, cells(name), row.name)] if row.id >= 0 else []
    if not row.has_bars:
        return items + _draw_deadlines(sheet, row.deadlines, top, axis, selected, has_labels=True)
    thickness = 2 if height == _MAX_ROW_HEIGHT else 1
    bars = list(row.bars)
    if bars and bars[-1].state == "lost" and _name_lost_bar(sheet, bars[-1], top, axis):
        bars[-1] = replace(bars[-1], label="")
    for bar in bars:
        items += _draw_bar(sheet, bar, top, thickness, axis, selected)
    if height > 1:
        _draw_deadlines(sheet, row.deadlines, top + thickness, axis, selected, has_labels=True)
    else:
        unmet = [deadline for deadline in row.deadlines if deadline.state != "met"]
        _draw_deadlines(sheet, unmet, top, axis, selected, has_labels=False)
    return items


def _draw_bar(sheet: Sheet, bar: GanttBar, top: int, thickness: int, axis: LinearAxis, selected: str) -> list[Hotspot]:
    """Draw a bar that is at least one cell wide. Its last cell leaves a gap to the next bar."""
    first = max(0, axis.column(bar.start))
    end = min(axis.width, max(axis.column(bar.start) + 1, axis.column(bar.end)))
    if end <= first:
        return []
    if bar.state == "planned" and not sheet.is_free(axis.left + first, top, 1):  # a short run comes before it
        first += 1
    length = end - first
    ink = "chosen" if bar.key == selected else "dim" if bar.state == "lost" else bar.tone
    on_time = length
    if bar.state == "run" and bar.deadline is not None and bar.end > bar.deadline:
        on_time = max(0, min(length - 1, axis.column(bar.deadline) - first))
    fill = {"run": _RUN, "planned": _PLANNED, "lost": _LOST}[bar.state] * on_time
    if bar.state == "run" and on_time == length:
        fill = fill[:-1] + _RUN_END
    x = axis.left + first
    for y in range(top, top + thickness):
        sheet.put(x, y, fill, f"{ink}~2" if bar.state == "planned" else ink)
        sheet.put(x + on_time, y, _LATE * (length - on_time), "bad")
    label = _narrow(bar.label)
    if len(label) < length:
        sheet.put(x, top, label, f"{ink if on_time else 'bad'}!/reverse" if bar.state == "run" else ink)
    return [Hotspot(top, x, length, bar.key)] if length else []


def _name_lost_bar(sheet: Sheet, bar: GanttBar, top: int, axis: LinearAxis) -> bool:
    """Name a lost task after its bar, which is often too short for a label. Return False if there is no room."""
    end = max(axis.column(bar.start) + 1, axis.column(bar.end))
    text = f" {_narrow(bar.label)} lost"
    if not bar.label or not 0 < end <= axis.width - len(text):
        return False
    sheet.put(axis.left + end, top, text, bar.tone)
    return True


def _draw_deadlines(
    sheet: Sheet, deadlines: Sequence[GanttDeadline], y: int, axis: LinearAxis, selected: str, *, has_labels: bool
) -> list[Hotspot]:
    """Draw a mark for each deadline, and then the labels that have room. Missed and open deadlines come first."""
    importance = list(_DEADLINE_STYLES)
    marks: dict[int, GanttDeadline] = {}
    for deadline in sorted(deadlines, key=lambda one: (one.key != selected, importance.index(one.state))):
        if 0 <= (column := axis.column(deadline.time)) < axis.width:
            marks.setdefault(axis.left + column, deadline)
    items = []
    taken: set[int] = set()
    for x, deadline in marks.items():
        if x in taken:
            continue
        glyph, ink = _DEADLINE_STYLES[deadline.state]
        label = _narrow(deadline.label)
        covered = range(x + 1, x + 2 + len(label))  # with a gap to the next mark
        is_blocked = any(other in taken or (other in marks and marks[other].state != "met") for other in covered)
        text = glyph + label if has_labels and not is_blocked and covered[-1] <= axis.left + axis.width else glyph
        sheet.put(x, y, text, ("chosen!" if deadline.key == selected else ink) + ("" if has_labels else "/reverse"))
        taken.update(range(x, x + len(text)))
        items.append(Hotspot(y, x, len(text), deadline.key))
    return items


def _draw_now(sheet: Sheet, part: Gantt, axis: LinearAxis, bottom: int) -> None:
    """Draw the line of the current time behind the rows, and the time itself in the corner if there is room."""
    if 0 <= axis.now < axis.width:
        for y in range(_FRAME_ROWS, bottom):
            if sheet.is_free(axis.left + axis.now, y, 1):
                sheet.put(axis.left + axis.now, y, "│", "faint")
    sheet.put(axis.left + axis.width + 1, 1, f"at {part.now / SECOND:,.1f}s", "dim")


def _narrow(text: str) -> str:
    """Replace the characters of a user's `text` that are not one cell wide, which a sheet cannot hold."""
    text = clean(text)
    return text if text.isascii() else "".join(one if cells(one) == 1 else "?" for one in text)


RENDERER = Renderer(
    Gantt,
    draw,
    Width(MIN_WIDTH),
    height=Height(preferred=preferred_height, stretches=True),
    primary=Primary(spans_width=True),
    owner_of=owner_of,
)
