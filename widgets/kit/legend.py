"""The first line of a chart: its title at the left and its legend at the right."""

from collections.abc import Sequence
from typing import NamedTuple

from widgets.kit.glyphs import OMITTED
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip

_GAP = 2  # columns before each entry


class LegendEntry(NamedTuple):
    """A sample of a mark, its ink, and what it means."""

    sample: str
    ink: str
    meaning: str

    @property
    def width(self) -> int:
        """The columns that the entry takes, with the gap before it."""
        return _GAP + cells(self.sample) + 1 + cells(clean(self.meaning))


def put_title(sheet: Sheet, title: str, legend: Sequence[LegendEntry]) -> None:
    """Write a title in the first row, and the legend beside it."""
    title = clip(clean(title), sheet.width)
    sheet.put(0, 0, title, "title!")
    put_legend(sheet, legend, 0, cells(title), sheet.width)


def put_legend(sheet: Sheet, legend: Sequence[LegendEntry], y: int, left: int, right: int) -> None:
    """Write as many entries, from the first on, as fit between two columns of a row, aligned to the right.

    A legend that is not whole ends with a mark.
    """
    entries, ending = list(legend), ""
    while entries and left + sum([entry.width for entry in entries]) + len(ending) > right:
        entries.pop()
        ending = f" {OMITTED}" if entries else ""
    sheet.put(right - len(ending), y, ending, "dim")
    x = right - len(ending) - sum([entry.width for entry in entries])
    for entry in entries:
        sheet.put(x + _GAP, y, entry.sample, entry.ink)
        sheet.put(x + _GAP + cells(entry.sample) + 1, y, clean(entry.meaning), "dim")
        x += entry.width
