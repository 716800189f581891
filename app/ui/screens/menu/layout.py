"""Places the menu's list beside the selected entry's page, or in columns above it."""

from textual.geometry import Size

from app.ui.screens.menu.entry_list import EntryList
from widgets.kit.pane import Pane

MIN_WIDTH_BESIDE = 100
MIN_HEIGHT_BESIDE = 30
MIN_LIST_WIDTH = 28
MAX_LIST_WIDTH = 52
CHROME_ROWS = 3  # tab bar, the offer of the first tutorial, and footer
BOX_CELLS = 2  # the rows, or the columns, of the box around the list
MIN_PAGE_ROWS = 5  # the heading, with its box or a blank line


def is_stacked(terminal: Size, scenario_rows: int) -> bool:
    """Return True if the list goes above the page: the terminal is small, or the scenarios need several columns."""
    if terminal.width < MIN_WIDTH_BESIDE or terminal.height < MIN_HEIGHT_BESIDE:
        return True
    return scenario_rows > terminal.height - CHROME_ROWS - BOX_CELLS


def place_beside(pane: Pane, entries: EntryList, terminal: Size) -> None:
    """Give the list in `pane` one column at full height."""
    entries.set_columns(1, terminal.height - CHROME_ROWS - BOX_CELLS)
    pane.styles.width = max(MIN_LIST_WIDTH, min(entries.preferred_width + 1, MAX_LIST_WIDTH)) + BOX_CELLS
    pane.styles.height = "1fr"


def place_list_above_page(pane: Pane, entries: EntryList, terminal: Size, min_height: int) -> int:
    """Give the list in `pane` the full width and as many columns as fit. Return its height, at least `min_height`."""
    box = 0 if pane.screen.has_class("-narrow") else BOX_CELLS
    max_height = max(1, terminal.height - CHROME_ROWS - MIN_PAGE_ROWS - box)
    entries.set_columns(max(1, (terminal.width - 1 - box) // entries.preferred_width), max_height)
    height = min(max(entries.row_count, min_height), max_height)
    pane.styles.width = "1fr"
    pane.styles.height = height + box
    return height


def place_alone(pane: Pane) -> None:
    """Give the `pane` of an empty list all the room, for its message."""
    pane.styles.width = "1fr"
    pane.styles.height = "1fr"
