"""Draw a list of calls: one row each, with a bar on a shared time axis."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.viewdata.main_view import CallList, CallRow
from widgets.kit.call_status import STATUS, marks_of
from widgets.kit.glyphs import CLOSED, ELLIPSIS, OPEN, POSITION
from widgets.kit.text import (
    Line,
    append_fitting,
    cells,
    clean,
    clip_line,
    fit,
    fit_line,
    format_count,
    format_seconds,
    line_cells,
    shorten,
    wrap,
)
from widgets.kit.viewport import CAUSE_INK, Hotspot, Picture, Viewport
from widgets.main_view.kinds.calls.axis import CallAxis
from widgets.main_view.kinds.calls.navigation import CallNavigator, CallWindow
from widgets.main_view.shared.renderer import Parts, Primary, Renderer, Room, Width, agent_of_item

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

MIN_WIDTH = 40
_WIDE = 100  # from this width on, the columns have more room
_MIN_WIDTH_FOR_BARS = 64
_MIN_WIDTH_FOR_CALLERS = 52
_TIME_WIDTH = 6
_MIN_ARGUMENTS_WIDTH = 10  # the marks are written in words only if this much is left
_MAX_NOTES = 2
_MAX_INDENT = 8  # levels
_FOLDERS = re.compile(r"(?<==)[^\s\"={\[]{4,}/(?=[^\s/])")  # of an argument that is a path or a URL


class _Columns(NamedTuple):
    """The widths of the columns. One of width 0 is left out."""

    start: int
    caller: int
    call: int
    outcome: int
    time: int
    bar: int
    gap: int
    places: int  # of the start

    def join(self, fields: Sequence[Line]) -> Line:
        line: Line = []
        for field, width in zip(fields, self, strict=False):
            if width:
                line += [*fit_line(field, width), (" " * self.gap, "plain")]
        return line[:-1]


def draw(calls: CallList, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the newest rows, or those around the selected one, between a heading and a footer."""
    notes = _note_lines(calls, width, height // 2) if height >= 8 else []
    if not calls.rows:
        return Picture([*_placeholder(calls, width), *notes][:height], [])
    window = CallWindow(calls, viewport)
    room = max(1, height - 2 - len(notes))
    top = window.top(room)
    rows = window.rows[top : top + room]
    columns = _columns(rows, width)
    axis = CallAxis(rows, calls.now, columns.bar)
    numbers = {cause.index: number for number, cause in viewport.numbered}
    lines = [columns.join(_headings(calls, columns, axis))]
    is_nested = any(window.depth(index) or window.has_children(index) for index in range(top, top + len(rows)))
    for index, row in enumerate(rows, top):
        guides = _guides(window, index) if is_nested and not window.is_flat else []
        gutter = (POSITION, "chosen!") if index == window.cursor else (" ", "plain")
        if row.event and row.event in numbers:
            gutter = (str(numbers[row.event]), CAUSE_INK)
        lines.append(columns.join(_fields(row, gutter, guides, columns, axis, calls.now)))
    lines += [[] for _ in range(room - len(rows))]
    lines += [*notes, _footer(calls, window, rows, axis, width)]
    items = [Hotspot(y, 0, width, row.key) for y, row in enumerate(rows, 1) if y < height]
    return Picture([clip_line(line, width) for line in lines[:height]], items)


def _columns(rows: Sequence[CallRow], width: int) -> _Columns:
    is_wide = width >= _WIDE
    gap, places = (2, 3) if is_wide else (1, 2)
    start = 1 + max([places + 4, *[cells(_start_of(row, places)) for row in rows]])
    caller = min(max([6, *[cells(clean(row.caller)) for row in rows]]), 18 if is_wide else 8)
    outcome = 2 + min(max([10, *[cells(_outcome_of(row)) for row in rows]]), 20 if is_wide else 12)
    bar = width // (5 if is_wide else 6) if width >= _MIN_WIDTH_FOR_BARS else 0
    caller = caller if width >= _MIN_WIDTH_FOR_CALLERS else 0
    call = width - sum([gap + one for one in (start, caller, outcome, _TIME_WIDTH, bar) if one])
    return _Columns(start, caller, max(1, call), outcome, _TIME_WIDTH, bar, gap, places)


def _headings(calls: CallList, columns: _Columns, axis: CallAxis) -> list[Line]:
    titles = (fit("start", columns.start, "right"), "caller", calls.noun, "outcome", fit("time", columns.time, "right"))
    return [*[[(clean(title), "dim")] for title in titles], axis.heading()]


def _start_of(row: CallRow, places: int) -> str:
    return f"{format_seconds(row.start, places)}s"


def _outcome_of(row: CallRow) -> str:
    return clean(row.outcome or row.status)


def _fields(
    row: CallRow, gutter: tuple[str, str], guides: Line, columns: _Columns, axis: CallAxis, now: int
) -> list[Line]:
    glyph, tone = STATUS[row.status]
    duration = "" if row.status == "sent" else brief_duration((now if row.end is None else row.end) - row.start)
    return [
        [gutter, (fit(_start_of(row, columns.places), columns.start - 1, "right"), "dim")],
        [(shorten(clean(row.caller), columns.caller), "plain")],
        _call_field(row, guides, columns.call),
        [(f"{glyph} {_outcome_of(row)}", tone)],
        [(fit(duration, columns.time, "right"), "dim" if row.end is None else "plain")],
        axis.bar(row) if columns.bar else [],
    ]


def _call_field(row: CallRow, guides: Line, width: int) -> Line:
    """Return the name and the arguments, with the marks at the right."""
    ink = "dim" if row.status == "sent" or row.is_internal else "title!" if row.method else "plain"
    name: Line = [*guides, (clean(row.name), ink)]
    arguments = f" {clean(row.arguments)}" if row.arguments else ""
    marks = marks_of(row)
    right: Line = [(f" {mark.glyph} {clean(mark.text)}", mark.tone) for mark in marks]
    if line_cells(name) + min(cells(arguments), _MIN_ARGUMENTS_WIDTH) + line_cells(right) > width:
        right = [(" " * bool(marks), "plain"), *[(mark.glyph, mark.tone) for mark in marks]]
    room = max(1, width - line_cells(right))
    if line_cells(name) + cells(arguments) > room:  # calls often differ only in the end of a path
        arguments = _FOLDERS.sub(f"{ELLIPSIS}/", arguments)
    return [*fit_line([*name, (arguments, "dim")], room), *right]


def _guides(window: CallWindow, index: int) -> Line:
    """Return the indentation of a nested call, and the handle of one that has nested calls."""
    row, depth = window.rows[index], window.depth(index)
    indent = "  " * (min(depth, _MAX_INDENT) - 1) + "└ " if depth else ""
    if window.has_children(index):
        return [(indent, "faint"), (f"{CLOSED if row.key in window.collapsed else OPEN} ", "dim")]
    return [(indent, "faint")]


def _placeholder(calls: CallList, width: int) -> list[Line]:
    texts = calls.placeholder
    if calls.unfiltered:
        texts = (f"No {calls.noun} matches. Filter by any text, tool=NAME, error, failed, fault, retry or -WORD.",)
    return [[(part, "dim")] for text in texts for part in wrap(clean(text), width)]


def _note_lines(calls: CallList, width: int, max_lines: int) -> list[Line]:
    """Return the wrapped notes. If they need more than `max_lines`, each gets an equal share, and is cut."""
    notes = list(calls.notes)
    if len(notes) > _MAX_NOTES:
        notes[_MAX_NOTES - 1 :] = [(f"and {len(notes) - _MAX_NOTES + 1:,} more", "dim")]
    wrapped = [(wrap(clean(text), width), tone) for text, tone in notes]
    kept = max_lines if sum(len(texts) for texts, _ in wrapped) <= max_lines else max_lines // len(notes)
    return [
        clip_line([(text, tone)], width)
        for texts, tone in wrapped
        for text in (*texts[: kept - 1], " ".join(texts[kept - 1 :]))
        if text
    ]


def _footer(calls: CallList, window: CallWindow, rows: Sequence[CallRow], axis: CallAxis, width: int) -> Line:
    """Return the position and the result of the selected call, or else the number of calls and the legend."""
    total = len(window.rows)
    if window.cursor is not None:
        result = window.rows[window.cursor].result
        position = f"{format_count(window.cursor + 1)} of {format_count(total)}"
        return [(position, "dim"), (f"  ← {clean(result)}" if result else "", "plain")]
    parts: list[Line] = []
    if window.folded:
        parts.append([(f", {format_count(sum(window.folded.values()))} folded", "dim")])
    if calls.attachments and calls.attachments.dropped:
        parts.append([(f"  ! {format_count(calls.attachments.dropped)} oldest bodies dropped", "warn")])
    legend = {mark.glyph: mark for row in rows for mark in marks_of(row)}
    parts += [[(f"  {mark.glyph}", mark.tone), (f" {mark.meaning}", "dim")] for mark in legend.values()]
    if axis.is_shortened and width >= _MIN_WIDTH_FOR_BARS:
        parts.append([("  ┈ pauses shortened", "dim")])
    return append_fitting([(plural(len(calls.rows), clean(calls.noun)), "dim")], parts, width)


def _arrange(layout: MainViewLayout, calls: CallList, others: Parts, height: int) -> Picture:
    """Leave out the details of the selection, because its row and the footer have them."""
    shown = others[:-1] if layout.shows_details else others
    layout.shows_details = False
    return layout.below_primary((calls, *shown), height)


def _room_below(calls: CallList, room: Room) -> int:
    return room.share


RENDERER = Renderer(
    CallList,
    draw,
    Width(MIN_WIDTH),
    primary=Primary(navigator=CallNavigator(), arrange=_arrange, room_below=_room_below, takes_focus=True),
    owner_of=agent_of_item,
)
