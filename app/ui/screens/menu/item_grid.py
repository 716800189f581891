"""A pane that shows short items in columns: the tutorials or the parameter values of the selected entry."""

from __future__ import annotations

from collections.abc import Sequence
from math import ceil
from typing import NamedTuple

from textual import events
from textual.geometry import Size
from textual.message import Message

from app.ui.screens.key_hints import hint_pieces
from app.ui.screens.menu.entries import Piece
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.text import Line, cells, fit, fit_line, line_cells

GAP = 4  # cells between columns
INDENT = 2


class GridItem(NamedTuple):
    """A label and a text. The texts of one column are aligned."""

    name: str | None
    label: Piece
    text: Piece


class ItemGrid(CachedDrawing):
    """A titled rule and a few rows of clickable items. The rule's right end shows `key` and its `label`."""

    class Clicked(Message):
        """The user clicked the item `name`, or with None, another part of the grid."""

        def __init__(self, grid: ItemGrid, name: str | None) -> None:
            super().__init__()
            self.grid = grid
            self.name = name

    def __init__(self, title: str, key: str, label: str, *, id: str) -> None:
        super().__init__(id=id)
        self._max_rows = 1
        self._title = title
        self._hint: Line = [(" ", "plain"), *hint_pieces(key, label), (" ─", "faint")]
        self._items: Sequence[GridItem] = ()
        self._places: dict[tuple[int, range], str | None] = {}

    def show(self, items: Sequence[GridItem]) -> None:
        """Show `items`. The last cell counts those that do not fit."""
        self._items = items
        self.clear_cache()
        self.refresh(layout=True)

    def set_max_rows(self, rows: int) -> None:
        self._max_rows = max(1, rows)
        self.show(self._items)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self.lay_out(width, container.height))

    def lay_out(self, width: int, height: int) -> list[Line]:
        columns = self._fit_columns(width - INDENT - 1)
        rows: list[Line] = [[] for _ in range(max(map(len, columns), default=0))]
        self._places = {}
        start = INDENT
        for column in columns:
            for y, (item, cell) in enumerate(zip(column, _draw_column(column), strict=True)):
                rows[y] = [*fit_line(rows[y], start), *cell]
                self._places[1 + y, range(start, start + line_cells(cell))] = item.name
            start += _column_width(column) + GAP
        return [self._title_rule(width), *rows]

    def _fit_columns(self, width: int) -> list[list[GridItem]]:
        """Return the items in as few rows as fit in `width` cells, dropping items if the row limit requires it."""
        items = list(self._items)
        for row_count in range(1, self._max_rows + 1):
            if _total_width(columns := _split(items, row_count)) <= width:
                return columns
        for count in range(ceil(len(items) / self._max_rows) - 1, 0, -1):
            kept = items[: count * self._max_rows - 1]
            more = GridItem(None, (f"+{len(items) - len(kept)} more", "dim"), ("", "dim"))
            if _total_width(columns := _split([*kept, more], self._max_rows)) <= width:
                break
        return columns

    def _title_rule(self, width: int) -> Line:
        dashes = "─" * (width - 4 - cells(self._title) - line_cells(self._hint))
        return [("─", "faint"), (f" {self._title} ", "title"), (dashes, "faint"), *self._hint]

    def on_click(self, event: events.Click) -> None:
        names = (name for (y, columns), name in self._places.items() if y == event.y and event.x in columns)
        self.post_message(self.Clicked(self, next(names, None)))


def _split(items: list[GridItem], row_count: int) -> list[list[GridItem]]:
    return [items[start : start + row_count] for start in range(0, len(items), row_count)]


def _draw_column(column: Sequence[GridItem]) -> list[Line]:
    label_width = max([cells(item.label[0]) for item in column if item.name is not None], default=0)
    return [
        [(fit(label, max(label_width, cells(label)) + 1), label_ink), (text, text_ink)]
        for _, (label, label_ink), (text, text_ink) in column
    ]


def _column_width(column: Sequence[GridItem]) -> int:
    return max(map(line_cells, _draw_column(column)))


def _total_width(columns: Sequence[Sequence[GridItem]]) -> int:
    return sum(_column_width(column) + GAP for column in columns) - GAP
