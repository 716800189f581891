"""A pane that shows short items in columns: the tutorials or the parameter values of the selected entry."""

from collections.abc import Sequence
from itertools import batched
from math import ceil
from typing import NamedTuple

from textual import events
from textual.geometry import Offset, Size
from textual.message import Message

from app.ui.screens.menu.entries import Piece
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.pane import Pane
from widgets.kit.text import Line, cells, fit, fit_line, line_cells

GAP = 4  # cells between columns
INDENT = 1


class GridItem(NamedTuple):
    """A label and a text. The texts of one column are aligned."""

    name: str | None
    label: Piece
    text: Piece


class ItemGrid(Pane):
    """A pane with a few rows of clickable items. The right end of its title bar can show `key` and its `label`."""

    class Clicked(Message):
        """The user clicked the item `name`, or with None, another part of the grid."""

        def __init__(self, grid: ItemGrid, name: str | None) -> None:
            super().__init__()
            self.grid = grid
            self.name = name

    def __init__(self, title: str, key_hint: str, *, id: str) -> None:
        self._rows = _Rows()
        super().__init__(self._rows, title=title, id=id, classes="-fitted")
        self._key_hint = key_hint
        self.show_key(is_shown=True)

    def show_key(self, *, is_shown: bool) -> None:
        """Show or hide the key in the title bar."""
        self.set_hint(self._key_hint if is_shown else "")

    def show(self, items: Sequence[GridItem]) -> None:
        """Show `items`. The last cell counts those that do not fit."""
        self._rows.show(items)

    def set_max_rows(self, rows: int) -> None:
        self._rows.set_max_rows(rows)

    def on_click(self, event: events.Click) -> None:
        if self._rows.region.contains(*event.screen_offset):
            self.post_message(self.Clicked(self, self._rows.name_at(event.screen_offset - self._rows.region.offset)))


class _Rows(CachedDrawing):
    """The items of a grid, in as few rows as they fit."""

    def __init__(self) -> None:
        super().__init__()
        self._max_rows = 1
        self._items: Sequence[GridItem] = ()
        self._places: dict[tuple[int, range], str | None] = {}

    def show(self, items: Sequence[GridItem]) -> None:
        self._items = items
        self.clear_cache()
        self.refresh(layout=True)

    def set_max_rows(self, rows: int) -> None:
        self._max_rows = max(1, rows)
        self.show(self._items)

    def get_content_height(self, container: Size, viewport: Size, width: int) -> int:
        return len(self.lay_out(width, container.height))

    def lay_out(self, width: int, height: int) -> list[Line]:
        columns = self._fit_columns(width - INDENT)
        rows: list[Line] = [[] for _ in range(max(map(len, columns), default=0))]
        self._places = {}
        start = INDENT
        for column in columns:
            for y, (item, cell) in enumerate(zip(column, _draw_column(column), strict=True)):
                rows[y] = [*fit_line(rows[y], start), *cell]
                self._places[y, range(start, start + line_cells(cell))] = item.name
            start += _column_width(column) + GAP
        return rows

    def _fit_columns(self, width: int) -> list[tuple[GridItem, ...]]:
        """Return the items in as few rows as fit in `width` cells, dropping items if the row limit requires it."""
        items = list(self._items)
        for row_count in range(1, self._max_rows + 1):
            if _total_width(columns := list(batched(items, row_count, strict=False))) <= width:
                return columns
        for count in range(ceil(len(items) / self._max_rows) - 1, 0, -1):
            kept = items[: count * self._max_rows - 1]
            more = GridItem(None, (f"+{len(items) - len(kept)} more", "dim"), ("", "dim"))
            if _total_width(columns := list(batched([*kept, more], self._max_rows, strict=False))) <= width:
                break
        return columns

    def name_at(self, offset: Offset) -> str | None:
        """Return the name of the item at `offset`, or None."""
        names = (name for (y, columns), name in self._places.items() if y == offset.y and offset.x in columns)
        return next(names, None)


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
