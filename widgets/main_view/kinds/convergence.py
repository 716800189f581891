"""Draw each replica's vector clock and value, and below them the merges of concurrent updates.

The brief form has only the values and the conflicts.
"""

from engine.base.tone import Health
from engine.base.viewdata.main_view import Convergence, ConvergenceMerge, ConvergenceRow
from widgets.kit import glyphs
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, clip_line, format_count, format_seconds, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import (
    Height,
    Primary,
    Renderer,
    Width,
)

MIN_WIDTH = 26
_HEADER_ROWS = 2  # the title and the column headings
_MIN_MERGE_ROWS = 3  # the heading and one wrapped merge
_PREFERRED_MERGE_ROWS = 4
_MIN_ENTRY_WIDTH = 4  # so that the columns stay in place as the clocks grow
_MARK_WIDTH = 2  # before the name of a replica: its health and a space
_DIFFERS, _BEHIND, _CONFLICT = "≠", "▾", "!"


def preferred_height(part: Convergence) -> int:
    """Return the lines for all replicas and several merges."""
    return _HEADER_ROWS + len(part.rows) + 1 + _PREFERRED_MERGE_ROWS


def owner_of(part: Convergence, key: str) -> int | None:
    """Return the id of the replica `key`, or None."""
    return next((row.agent for row in part.rows if row.name == key), None)


def draw(part: Convergence, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the replicas that fit, and as many merges as fit below them."""
    room = max(1, height - _HEADER_ROWS - _MIN_MERGE_ROWS)
    selected = next((index for index, row in enumerate(part.rows) if row.name == viewport.selected), 0)
    top = max(0, min(selected - room // 2, len(part.rows) - room))
    shown = part.rows[top : top + room]
    sheet = Sheet(width, _HEADER_ROWS + len(shown))
    put_title(sheet, part.title, _legend(part, len(part.rows) - len(shown)))
    _draw_replicas(sheet, part, shown)
    lines = sheet.lines()
    items = [Hotspot(y, _MARK_WIDTH, cells(clean(row.name)), row.name) for y, row in enumerate(shown, _HEADER_ROWS)]

    if height - len(lines) > _PREFERRED_MERGE_ROWS:
        lines.append([])
    merges = _listed_merges(part, height - len(lines) - 1, viewport.selected)
    lines.append(clip_line(_merges_heading(part, merges), width))
    if not merges:
        lines.append([(clip("none recently" if part.merges else "none yet", width), "dim")])
    time_width = max([len(_time(merge)) for merge in merges], default=0)
    for merge in merges:
        merge_lines = _merge_lines(merge, time_width, width, is_marked=merge.is_conflict and not part.is_brief)
        if len(lines) + len(merge_lines) > height:
            break
        items.append(Hotspot(len(lines), 0, min(width, time_width), merge.key))
        lines += merge_lines
    return Picture(lines[:height], [item for item in items if item.y < height])


def _listed_merges(part: Convergence, room: int, selected: str) -> list[ConvergenceMerge]:
    """Return the newest merges for `room` rows. The selected one and the newest conflict are always among them."""
    merges = [merge for merge in part.merges if merge.is_conflict or not part.is_brief]
    conflict = next((merge for merge in merges if merge.is_conflict), None)
    listed = sorted(merges, key=lambda merge: (merge.key != selected, merge is not conflict))[: max(1, room)]
    return [merge for merge in merges if merge in listed]


def _legend(part: Convergence, hidden: int) -> list[LegendEntry]:
    """Return the legend. Its marks come and go with each update, so it names them even while they are not drawn."""
    more = [LegendEntry(glyphs.OMITTED, "dim", f"{format_count(hidden)} more")] if hidden else []
    differs = [LegendEntry(_DIFFERS, "warn", f"differs from {part.reference or row.name}") for row in part.rows[:1]]
    behind = [] if part.is_brief else [LegendEntry(_BEHIND, "warn", "lacks updates")]
    return [*more, *differs, *behind]


def _merges_heading(part: Convergence, merges: list[ConvergenceMerge]) -> Line:
    if part.is_brief:
        return [("Resolved conflicts, newest first", "title!")]
    heading: Line = [("Merges of concurrent updates", "title!")]
    if any(merge.is_conflict for merge in merges):
        heading += [(f"  {_CONFLICT}", "warn!"), (" conflict", "dim")]
    return heading


def _time(merge: ConvergenceMerge) -> str:
    return f"{format_seconds(merge.time)}s"


def _draw_replicas(sheet: Sheet, part: Convergence, rows: tuple[ConvergenceRow, ...]) -> None:
    """Draw a table. The clocks get at most half of its width, and the values the rest."""
    clocks = [] if part.is_brief else [row.clock for row in part.rows]
    highest = [max(column) for column in zip(*clocks, strict=True)]
    widest = max([len(str(max(highest, default=0))), *[cells(clean(name)) for name in part.origins]])
    entry_width = max(_MIN_ENTRY_WIDTH, widest + 2)
    heading = "replica" if part.is_brief else "clock"
    left = max([len(heading), *[_MARK_WIDTH + cells(clean(row.name)) for row in rows]])
    columns = max(0, min(len(highest), (sheet.width // 2 - left) // entry_width))
    right = left + columns * entry_width
    omitted = glyphs.OMITTED if columns < len(highest) else ""
    value_x = right + len(omitted) + 2

    sheet.put(0, 1, heading, "dim")
    for column, name in enumerate(map(clean, part.origins[:columns])):
        sheet.put_text(left + (column + 1) * entry_width - 1 - cells(name), 1, name, "dim")
    sheet.put(value_x + 2, 1, "value", "dim")
    for y, row in enumerate(rows, _HEADER_ROWS):
        sheet.put_text(_MARK_WIDTH, y, clean(row.name), "plain")
        if row.health != Health.UP:
            sheet.put(0, y, glyphs.HEALTH[row.health], glyphs.HEALTH_TONE[row.health])
        for column, count in enumerate(row.clock[:columns]):
            mark, ink = (_BEHIND, "warn") if count < highest[column] else (" ", "plain")
            sheet.put(left + column * entry_width, y, f"{count}{mark}".rjust(entry_width), ink)
        sheet.put(right, y, omitted, "dim")
        if row.differs:
            sheet.put(value_x, y, _DIFFERS, "warn!")
        sheet.put_text(value_x + 2, y, clip(clean(row.value), sheet.width - value_x - 2), "plain!")


def _merge_lines(merge: ConvergenceMerge, time_width: int, width: int, *, is_marked: bool) -> list[Line]:
    """Return the updates of a merge and its outcome, on two lines if they do not fit on one."""
    mark = _CONFLICT if is_marked else " "
    line: Line = [(_time(merge).rjust(time_width), "dim"), (f" {mark} ", "warn!")]
    indent = line_cells(line)
    for index, (name, _, text) in enumerate(merge.updates):
        if index:
            line.append((" and ", "dim"))
        line += [(f"{clean(name)} {clean(text)}", "plain")]
    outcome = f" → {clean(merge.outcome)}", "accent" if merge.is_conflict else "dim"
    if line_cells(line) + cells(outcome[0]) <= width:
        return [[*line, outcome]]
    return [clip_line(line, width), clip_line([(" " * (indent - 1), "plain"), outcome], width)]


RENDERER = Renderer(
    Convergence,
    draw,
    Width(MIN_WIDTH),
    height=Height(preferred=preferred_height),
    primary=Primary(spans_width=True),
    owner_of=owner_of,
)
