"""The data of a table of short, coloured texts."""

from __future__ import annotations

from typing import Self

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.filtering import Filtered, filter_table
from engine.base.viewdata.main_view.part import MainViewPart


class TableCell(Struct, frozen=True):
    """A cell of a table. A cell that stands for an agent starts with that agent's health and name."""

    pieces: tuple[tuple[str, Tone], ...] = ()  # drawn one after another
    key: str = ""  # the selection key; for an agent, its name
    agent: int = -1  # the id of the agent; −1 for none
    health: Health = Health.UP


class TextTable(MainViewPart, frozen=True):
    """Rows of cells in left-aligned columns. The last cell of a row extends to the right edge."""

    title: str  # may be empty
    rows: tuple[tuple[TableCell, ...], ...]
    headings: tuple[str, ...] = ()
    min_widths: tuple[int, ...] = ()  # of the first columns, so that they stay in place when their texts change
    others: int = 0  # the number of rows that are not included
    fills_pane: bool = False  # whether it has empty lines between its rows if there is room

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep the rows that have `text` in one of their keys."""
        keys = tuple([" ".join([cell.key for cell in row]) for row in self.rows])
        return filter_table(self, keys, ("rows",), text)
