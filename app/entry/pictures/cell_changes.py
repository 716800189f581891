"""Finds the cells in which a frame of an animation differs from the frame before."""

from itertools import compress, count
from operator import ne
from typing import NamedTuple

from textual.strip import Strip

from app.entry.pictures.headless_app import Cell, Frame, split_into_cells


class ChangedRow(NamedTuple):
    """All `cells` of a row, and the `columns` of those that have changed."""

    row: int
    cells: list[Cell]
    columns: list[int]


class CellChanges:
    """Keeps the cells of the latest frame, to compare the next one with them."""

    def __init__(self) -> None:
        self._rows: dict[int, tuple[Strip, list[Cell]]] = {}

    def compare(self, lines: Frame) -> list[ChangedRow]:
        """Return the rows of `lines` that differ from those of the last call. In the first call, all cells differ."""
        changed = []
        for row, line in enumerate(lines):
            old_line, old_cells = self._rows.get(row, (None, []))
            if line == old_line:
                continue
            cells = split_into_cells(line)
            self._rows[row] = line, cells
            columns = [*compress(count(), map(ne, old_cells, cells, strict=False)), *range(len(old_cells), len(cells))]
            changed.append(ChangedRow(row, cells, columns))
        return changed
