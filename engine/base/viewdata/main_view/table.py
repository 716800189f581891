"""The data of a table of short, coloured texts."""

from typing import Self

from msgspec import Struct

from engine.base.tone import Health, Tone
from engine.base.viewdata.filtering import Filtered, filter_table
from engine.base.viewdata.main_view.part import MainViewPart


class TableCell(Struct, frozen=True):
    """A cell of a table. A cell that stands for an agent starts with that agent's health and name.

    Attributes:
        pieces: Texts with their tones, which are drawn one after another.
        key: The selection key, which for an agent is its name. A cell without one cannot be selected.
        agent: The id of the agent; −1 for none.
        health: The agent's health, from `sim.health`.
    """

    pieces: tuple[tuple[str, Tone], ...] = ()
    key: str = ""
    agent: int = -1
    health: Health = Health.UP


class TextTable(MainViewPart, frozen=True):
    """Rows of cells in left-aligned columns. The last cell of a row extends to the right edge.

    Attributes:
        title: The heading of the part. It may be empty.
        rows: The cells of each row.
        headings: The headings of the columns.
        min_widths: The least widths of the first columns, so that they stay in place when their texts change.
        others: The number of rows that are not included.
        fills_pane: Whether it has empty lines between its rows if there is room.
    """

    title: str
    rows: tuple[tuple[TableCell, ...], ...]
    headings: tuple[str, ...] = ()
    min_widths: tuple[int, ...] = ()
    others: int = 0
    fills_pane: bool = False

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep the rows that have `text` in one of their keys."""
        keys = tuple([" ".join([cell.key for cell in row]) for row in self.rows])
        return filter_table(self, keys, ("rows",), text)
