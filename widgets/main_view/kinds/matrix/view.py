"""Draw a matrix of agents by items. Many agents share a line, and even more share a cell, which is then shaded."""

from collections.abc import Sequence
from itertools import groupby
from math import ceil
from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.main_view import Matrix, MatrixCell
from widgets.kit.glyphs import OMITTED, SHADES, shade
from widgets.kit.text import Line, cells, clean, clip, fit, line_cells
from widgets.kit.viewport import DEFAULT_VIEWPORT, Hotspot, Picture, Viewport
from widgets.main_view.kinds.matrix import table as matrix_table
from widgets.main_view.shared.renderer import (
    Renderer,
    Width,
)

MIN_WIDTH = 26
_MAX_NAME_WIDTH = 12  # or a quarter of the width, if that is more
_MIN_NAME_WIDTH_FOR_COUNT = 9  # a name this wide has room for the number of other agents on its line
_MAX_HEADING_WIDTH = 8


class _Grid(NamedTuple):
    """The packing of agents into the cells of each column, and the range of visible columns."""

    cells_per_line: int
    agents_per_cell: int
    column_width: int
    first_column: int
    column_count: int


def natural_width(matrix: Matrix, height: int) -> int:
    """Return the width at which every agent has its own cell in every column, of the largest size that it may have."""
    name_width = _name_width(matrix, MIN_WIDTH)
    lines = max(1, height - 3)
    cells_per_line = max(1, ceil(len(matrix.rows) / lines))
    column_width = max(cells_per_line, _heading_width(matrix), matrix_table.MAX_CELL_WIDTH if matrix.fills_pane else 0)
    return max(name_width + 1 + max(1, len(matrix.columns)) * (column_width + 2), line_cells(_title_line(matrix)))


def owner_of(matrix: Matrix, key: str) -> int | None:
    """Return the id of the agent in whose row the cell `key` is, or None."""
    names = Matrix.cell_names(key)
    return None if names is None else dict(zip(matrix.rows, matrix.row_ids, strict=False)).get(names[0])


def draw(matrix: Matrix, width: int, height: int, viewport: Viewport = DEFAULT_VIEWPORT) -> Picture:
    """Draw the matrix, scrolled back by `viewport.back` columns from the newest."""
    if height < 1 or width < 1:
        return Picture([], [])
    if not matrix.rows or not matrix.columns:
        return Picture([[(clip(clean(matrix.title), width), "title!")], [("no data yet", "dim")]][:height], [])

    one_line = line_cells(_title_line(matrix)) <= width
    top = 1 if one_line else 2
    has_notes = bool(matrix.column_notes)
    lines = max(1, height - top - 1 - has_notes)
    grid = _choose_grid(matrix, width, lines, viewport.back)
    present = [cell for value, cell in enumerate(matrix.legend) if any(value in row for row in matrix.cells)]
    legend = _shades_legend(matrix) if grid.agents_per_cell > 1 else _legend(present)
    head: Line = [(clean(matrix.title), "title!"), ("   ", "plain")]
    result: list[Line] = [[*head, *legend]] if top == 1 else [head, legend]
    name_width = _name_width(matrix, width)
    cell_width = matrix_table.cell_width(matrix, width - name_width)
    if matrix.fills_pane and len(matrix.rows) <= lines and cell_width >= _heading_width(matrix):
        table = matrix_table.draw(matrix, name_width, cell_width, lines)
        items = [item.moved(0, top) for item in table.items if top + item.y < height]
        return Picture([*result, *table.lines][:height], items)
    result.append(_heading_line(matrix, grid, name_width))
    if has_notes:
        result.append(_notes_line(matrix, grid, name_width))
    items = _cell_items(matrix, grid, name_width, range(len(result), height)) if matrix.is_selectable else []
    result.extend(_draw_body(matrix, grid, name_width, lines))
    return Picture(result[:height], items, grid.first_column > 0)


def _title_line(matrix: Matrix) -> Line:
    return [(clean(matrix.title), "title!"), ("   ", "plain"), *_legend(matrix.legend)]


def _shades_legend(matrix: Matrix) -> Line:
    counted = [matrix.legend[number] for number in sorted(_counted_values(matrix))]
    meanings = ", ".join(dict.fromkeys(clean(cell.meaning) for cell in counted))
    return [(SHADES, counted[-1].tone if counted else "dim"), (f" 0–100%: {meanings}", "dim")]


def _legend(entries: Sequence[MatrixCell]) -> Line:
    line: Line = []
    for cell in dict.fromkeys(entries):  # skip duplicate entries
        line.append((f"{'  ' if line else ''}{clean(cell.glyph)[:1]} ", cell.tone))
        line.append((clean(cell.meaning), "dim"))
    return line


def _empty_value(matrix: Matrix) -> int:
    """Return the legend index that means "nothing": the first dim entry, or else 0."""
    return next((number for number, cell in enumerate(matrix.legend) if cell.tone == "dim"), 0)


def _counted_values(matrix: Matrix) -> set[int]:
    """Return the legend indexes that darken a shade: all but the empty value and the errors."""
    empty = _empty_value(matrix)
    return {number for number, cell in enumerate(matrix.legend) if number != empty and cell.tone != "bad"}


def _name_width(matrix: Matrix, width: int) -> int:
    longest = max((cells(clean(name)) for name in matrix.rows), default=0)
    return min(longest, max(_MAX_NAME_WIDTH, width // 4))


def _heading_width(matrix: Matrix) -> int:
    headings = [*matrix.columns, *matrix.column_notes]
    return min(_MAX_HEADING_WIDTH, max((cells(clean(heading)) for heading in headings), default=1))


def _choose_grid(matrix: Matrix, width: int, lines: int, back: int) -> _Grid:
    """Pack as few agents into a cell as possible, then show as many of the newest columns as possible."""
    agents, items = len(matrix.rows), len(matrix.columns)
    room = max(1, width - _name_width(matrix, width) - 1)
    head = _heading_width(matrix)
    needed = max(1, ceil(agents / lines))
    best = (needed, 1)
    if max(needed, head) + 2 > room // min(items, 3):
        for target_columns in (min(items, 4), 3, 2, 1):
            cells_per_line = max(1, room // target_columns - 2)
            if target_columns <= items and (cells_per_line >= needed or target_columns <= min(items, 3)):
                agents_per_cell = max(1, ceil(agents / (lines * cells_per_line)))
                best = (max(1, ceil(ceil(agents / agents_per_cell) / lines)), agents_per_cell)
                break
    cells_per_line, agents_per_cell = best
    column_width = max(cells_per_line, min(head, room))
    column_count = max(1, min(items, (room + 2) // (column_width + 2)))
    first_column = max(0, items - column_count - max(0, back))
    return _Grid(cells_per_line, agents_per_cell, column_width, first_column, column_count)


def _heading_line(matrix: Matrix, grid: _Grid, name_width: int) -> Line:
    hidden = grid.first_column
    line: Line = [(fit(f"{OMITTED}{hidden}" if hidden else "", name_width) + " ", "dim")]
    for name in matrix.columns[grid.first_column : grid.first_column + grid.column_count]:
        line.append((fit(clean(name), grid.column_width) + "  ", "plain"))
    return line


def _notes_line(matrix: Matrix, grid: _Grid, name_width: int) -> Line:
    line: Line = [(" " * (name_width + 1), "dim")]
    for column in range(grid.first_column, grid.first_column + grid.column_count):
        note = matrix.column_notes[column] if column < len(matrix.column_notes) else ""
        line.append((fit(clean(note), grid.column_width) + "  ", "accent"))
    return line


def _draw_body(matrix: Matrix, grid: _Grid, name_width: int, lines: int) -> list[Line]:
    rows = matrix.cells
    columns = [
        bytes([row[index] for row in rows]) for index in range(grid.first_column, grid.first_column + grid.column_count)
    ]
    per_line = grid.cells_per_line * grid.agents_per_cell
    result: list[Line] = []
    for start in range(0, len(matrix.rows), per_line):
        if len(result) == lines:
            break
        name, *others = matrix.rows[start : start + per_line]
        more = f" +{len(others)}" if others and name_width >= _MIN_NAME_WIDTH_FOR_COUNT else ""
        line: Line = [(fit(clip(clean(name), name_width - len(more)) + more, name_width) + " ", "dim")]
        for column in columns:
            values = column[start : start + per_line]
            line.extend(
                _shaded_cells(matrix, values, grid.agents_per_cell)
                if grid.agents_per_cell > 1
                else _glyph_cells(matrix, values)
            )
            used = ceil(len(values) / grid.agents_per_cell)
            line.append((" " * (grid.column_width - used + 2), "plain"))
        result.append(line)
    return result


def _cell_items(matrix: Matrix, grid: _Grid, name_width: int, body: range) -> list[Hotspot]:
    """Return the selectable cells in the lines `body`. A shaded cell stands for the first of its rows."""
    rows = matrix.rows[:: grid.agents_per_cell][: len(body) * grid.cells_per_line]
    columns = matrix.columns[grid.first_column : grid.first_column + grid.column_count]
    width = grid.column_width if grid.cells_per_line == 1 else 1
    items = []
    for number, row in enumerate(rows):
        line, offset = divmod(number, grid.cells_per_line)
        for index, column in enumerate(columns):
            x = name_width + 1 + index * (grid.column_width + 2) + offset
            items.append(Hotspot(body[line], x, width, Matrix.cell_key(row, column)))
    return items


def _glyph_cells(matrix: Matrix, values: bytes) -> Line:
    legend = matrix.legend
    line: Line = []
    for value, run in groupby(values):
        length = len(list(run))
        if value < len(legend):
            line.append(((clean(legend[value].glyph)[:1] or " ") * length, legend[value].tone))
        else:
            line.append(("?" * length, "bad"))
    return line


def _shaded_cells(matrix: Matrix, values: bytes, agents_per_cell: int) -> Line:
    """Draw a cell per group of agents: the shade of its counted share or, if an error is commonest, that glyph."""
    legend, counted = matrix.legend, _counted_values(matrix)
    line: Line = []
    for start in range(0, len(values), agents_per_cell):
        group = values[start : start + agents_per_cell]
        commonest = _most_frequent(group)
        if commonest < len(legend) and legend[commonest].tone == "bad":
            line.append((clean(legend[commonest].glyph)[:1] or " ", "bad"))
            continue
        counted_values = [value for value in group if value in counted]
        tone: Tone = legend[_most_frequent(counted_values)].tone if counted_values else "dim"
        line.append((shade(len(counted_values) / len(group)), tone))
    return line


def _most_frequent(values: Sequence[int]) -> int:
    """Return the most frequent value. The lowest wins a tie."""
    return max(set(values), key=lambda value: (values.count(value), -value))


RENDERER = Renderer(
    Matrix,
    draw,
    Width(
        MIN_WIDTH,
        requested=lambda part: part.min_width,
        natural=natural_width,
        fills_row=lambda part: part.fills_pane,
        is_chart=True,
    ),
    owner_of=owner_of,
    column_count=lambda part: len(part.columns),
)
