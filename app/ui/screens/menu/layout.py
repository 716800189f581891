"""Places the menu's list beside the selected entry's page, or in columns above it."""

from __future__ import annotations

from collections.abc import Sequence

from textual.geometry import Size

from app.ui.screens.menu.entries import Section
from app.ui.screens.menu.entry_list import EntryList

MIN_WIDTH_BESIDE = 100
MIN_HEIGHT_BESIDE = 30
MIN_LIST_WIDTH = 28
MAX_LIST_WIDTH = 52
CHROME_ROWS = 3  # tab bar, the offer of the first tutorial, and footer
MIN_PAGE_ROWS = 5  # a blank line and the heading


def rows_in_one_column(sections: Sequence[Section]) -> int:
    """Return the rows that `sections` need in a single column, with their titles and the blank lines between them."""
    return sum(len(section.entries) + 2 for section in sections) - 1


def is_stacked(terminal: Size, scenario_rows: int) -> bool:
    """Return True if the list goes above the page: the terminal is small, or the scenarios need several columns."""
    if terminal.width < MIN_WIDTH_BESIDE or terminal.height < MIN_HEIGHT_BESIDE:
        return True
    return scenario_rows > terminal.height - CHROME_ROWS


def place_beside(entries: EntryList, terminal: Size) -> None:
    """Give the list one column at full height."""
    entries.set_columns(1, terminal.height - CHROME_ROWS)
    entries.styles.width = max(MIN_LIST_WIDTH, min(entries.preferred_width + 1, MAX_LIST_WIDTH))
    entries.styles.height = "1fr"


def place_list_above_page(entries: EntryList, terminal: Size, min_height: int) -> int:
    """Give the list the full width and as many columns as fit. Return its height, which is at least `min_height`."""
    max_height = max(1, terminal.height - CHROME_ROWS - MIN_PAGE_ROWS)
    entries.set_columns(max(1, (terminal.width - 1) // entries.preferred_width), max_height)
    height = min(max(entries.row_count, min_height), max_height)
    entries.styles.width = "1fr"
    entries.styles.height = height
    return height


def place_alone(entries: EntryList) -> None:
    """Give an empty list all the room, for its message."""
    entries.styles.width = "1fr"
    entries.styles.height = "1fr"
