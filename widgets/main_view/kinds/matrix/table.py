"""Draw a matrix that has room to spare as a ruled table, whose cells spell out their values."""

from collections.abc import Iterable

from engine.base.viewdata.main_view import Matrix, MatrixCell
from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit
from widgets.kit.viewport import Hotspot, Picture

MAX_CELL_WIDTH = 14
_MAX_ROW_HEIGHT = 4  # including the rule above the row
_UNKNOWN_VALUE = MatrixCell("?", "", "bad")


def cell_width(matrix: Matrix, room: int) -> int:
    """Return the width of a cell if the columns and their rules share the `room` to the right of the row names."""
    return min(MAX_CELL_WIDTH, (room - 1) // len(matrix.columns) - 1)


def draw(matrix: Matrix, name_width: int, width: int, lines: int) -> Picture:
    """Return the headings, and the rows in at most `lines` lines. `width` is that of a cell."""
    row_height = min(_MAX_ROW_HEIGHT, lines // len(matrix.rows))
    margin = " " * name_width
    count = len(matrix.columns)
    result = [_row(margin, [(_centre(name, width), "plain") for name in matrix.columns])]
    if matrix.column_notes:
        notes = [*matrix.column_notes, *[""] * count][:count]
        result.append(_row(margin, [(_centre(note, width), "accent") for note in notes]))

    rule: Line = [("─" * (name_width + 1) + ("┼" + "─" * width) * count, "faint")]
    blank = _row(margin, [(" " * width, "plain")] * count)
    labels = [_label(cell, width) for cell in (*matrix.legend, _UNKNOWN_VALUE)]
    padding = max(0, row_height - 2)
    items: list[Hotspot] = []
    for name, values in zip(matrix.rows, matrix.cells, strict=False):
        if row_height > 1:
            result.append(rule)
        row = _row(fit(clean(name), name_width), [labels[min(value, len(labels) - 1)] for value in values[:count]])
        if matrix.is_selectable:
            y = len(result) + padding // 2
            items += [
                Hotspot(y, name_width + 2 + index * (width + 1), width, Matrix.cell_key(name, column))
                for index, column in enumerate(matrix.columns)
            ]
        result += [*[blank] * (padding // 2), row, *[blank] * (padding - padding // 2)]
    return Picture(result, items)


def _row(name: str, contents: Iterable[tuple[str, str]]) -> Line:
    line: Line = [(f"{name} ", "dim")]
    for content in contents:
        line += [("│", "faint"), content]
    return line


def _label(cell: MatrixCell, width: int) -> tuple[str, str]:
    """Return the longest text for `cell` that fits, and its ink. Dim values get only their glyph."""
    glyph, meaning = clean(cell.glyph)[:1], clean(cell.meaning)
    if cell.tone == "dim":
        return _centre(glyph, width), "dim"
    text = first_fitting((f"{glyph} {meaning}", meaning), width, glyph) if meaning else glyph
    return _centre(text, width), f"{cell.tone}!"


def _centre(text: str, width: int) -> str:
    text = clip(clean(text), width)
    return fit(" " * ((width - cells(text)) // 2) + text, width)
