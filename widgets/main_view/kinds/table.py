"""Draw a table of short, coloured texts. If its rows do not all fit, it scrolls to the selection."""

from collections.abc import Sequence
from itertools import accumulate, pairwise

from engine.base.tone import Health
from engine.base.viewdata.main_view import TableCell, TextTable
from widgets.kit.glyphs import HEALTH, HEALTH_TONE, OMITTED
from widgets.kit.text import Line, cells, clean, clip_line, format_count, line_cells
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.shared.renderer import Height, Primary, Renderer, Width, leave_spare_lines

MIN_WIDTH = 30
_WIDE = 100  # from this width on, the columns are further apart
_GAP, _WIDE_GAP = 1, 3
_MARK_WIDTH = 2  # before the name of an agent: its health and a space


def natural_height(part: TextTable) -> int:
    """Return the height at which every row has a line."""
    return bool(part.title) + bool(part.headings) + len(part.rows) + bool(part.others)


def owner_of(part: TextTable, key: str) -> int | None:
    """Return the id of the agent in the cell `key`, or None."""
    return next((cell.agent for row in part.rows for cell in row if key and cell.key == key), None)


def draw(part: TextTable, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the rows that fit, and count the others."""
    lines: list[Line] = [[(clean(part.title), "title!")]] if part.title else []
    headings = [tuple([TableCell(((heading, "dim"),)) for heading in part.headings])] if part.headings else []
    shown = _visible_rows(part, height - len(lines) - len(headings), viewport.selected)
    rows = [*headings, *shown]
    marked = {column for row in shown for column, cell in enumerate(row) if cell.agent >= 0}
    contents = [[_cell_line(cell, has_mark=column in marked) for column, cell in enumerate(row)] for row in rows]
    starts = _column_starts(contents, part.min_widths, _WIDE_GAP if width >= _WIDE else _GAP)
    is_spaced = part.fills_pane and height >= 2 * natural_height(part) - 1
    items = []
    for row, pieces in zip(rows, contents, strict=True):
        if lines and is_spaced:
            lines.append([])
        line: Line = []
        for column, (x, cell, content) in enumerate(zip(starts, row, pieces, strict=False)):
            line += [(" " * (x - line_cells(line)), "plain"), *content]
            indent = _MARK_WIDTH * (column in marked)
            size = cells(clean(cell.key)) if cell.agent >= 0 else line_cells(content) - indent
            if cell.key and x + indent < width and len(lines) < height:
                items.append(Hotspot(len(lines), x + indent, min(size, width - x - indent), cell.key))
        lines.append(line)
    if hidden := _count_entries(part.rows) - _count_entries(shown) + part.others:
        lines.append([(f"{OMITTED} {format_count(hidden)} more", "dim")])
    return Picture([clip_line(line, width) for line in lines[:height]], items)


def _visible_rows(part: TextTable, room: int, selected: str) -> Sequence[tuple[TableCell, ...]]:
    """Return the rows for `room` lines, one of which may have to count the others."""
    if len(part.rows) + bool(part.others) <= room:
        return part.rows
    count = max(1, room - 1)
    keys = ([cell.key for cell in row] for row in part.rows)
    focus = next((index for index, row in enumerate(keys) if selected and selected in row), 0)
    first = max(0, min(focus - count // 2, len(part.rows) - count))
    ends_with_heading = count > 1 and _starts_with_heading(part.rows[first + count - 1 : first + count + 1])
    return part.rows[first : first + count - ends_with_heading]


def _starts_with_heading(rows: Sequence[tuple[TableCell, ...]]) -> bool:
    """Return whether the first of two `rows` is a heading: dim text in every cell, above the row of an agent."""
    if len(rows) < 2 or not (rows[0] and rows[1]) or rows[1][0].agent < 0:
        return False
    return all(not cell.key and {tone for _, tone in cell.pieces} == {"dim"} for cell in rows[0])


def _count_entries(rows: Sequence[tuple[TableCell, ...]]) -> int:
    """Return the number of `rows` that are not headings."""
    return len(rows) - sum(map(_starts_with_heading, pairwise(rows)))


def _cell_line(cell: TableCell, *, has_mark: bool) -> Line:
    """Return the text of `cell`. In a column that `has_mark`, other texts line up with the names of the agents."""
    line: Line = [(clean(text), tone) for text, tone in cell.pieces]
    if cell.agent < 0:
        return [(" " * _MARK_WIDTH, "plain"), *line] if has_mark else line
    mark = " " if cell.health == Health.UP else HEALTH[cell.health]
    return [(f"{mark} ", HEALTH_TONE[cell.health]), (clean(cell.key), "title"), *line]


def _column_starts(rows: Sequence[Sequence[Line]], min_widths: Sequence[int], gap: int) -> list[int]:
    """Return the first cell of each column. The last cell of a row does not widen its column."""
    widths = dict(enumerate(min_widths))
    for row in rows:
        for column, content in enumerate(row[:-1]):
            widths[column] = max(widths.get(column, 0), line_cells(content))
    return list(accumulate([width + gap for width in widths.values()], initial=0))


RENDERER = Renderer(
    TextTable,
    draw,
    Width(MIN_WIDTH),
    height=Height(preferred=natural_height),
    primary=Primary(spans_width=True, room_below=leave_spare_lines, details_width=34),
    owner_of=owner_of,
)
