"""The data that a tab supplies to the menu: entries, grouped in sections."""

from collections.abc import Sequence
from typing import NamedTuple, Protocol

from app.ui.screens.menu.launchers import Launcher

Piece = tuple[str, str]
"""A text and its ink; see `widgets.kit.drawing`."""


class MenuEntry(NamedTuple):
    """A row of the list, and the heading that is shown while the row is selected."""

    key: str
    """Identifies the entry within its list."""
    label: str
    launcher: Launcher
    title: str
    subtitle: str = ""
    summary: tuple[str, ...] = ()
    """Paragraphs below the title."""
    hints: tuple[tuple[str, str], ...] = ()
    """Action ids, each with a label that says what the action does for this entry."""
    prefix: tuple[Piece, ...] = ()
    """Shown before the label: a chapter number or a progress mark."""
    shortcut: str = ""
    """The key that runs the entry, shown before the label. A blank aligns the label with those that have one."""
    note: Piece = ("", "dim")
    """Shown at the right end of the row."""
    is_suggested: bool = False
    """Whether the cursor starts here: the next tutorial of the course, or a scenario that a search names."""
    opens_tutorials: bool = False
    """Whether Enter lists the scenario's tutorials instead of starting a run."""


class Section(NamedTuple):
    """Entries under a common title."""

    title: str
    entries: Sequence[MenuEntry]


class EntrySource(Protocol):
    """The contents of one list."""

    def sections(self, query: str) -> list[Section]:
        """Return the entries that match the search text `query`. Sections may be empty."""

    def empty_text(self, query: str) -> str:
        """Return the message to show when no entry matches `query`."""


def matches(query: str, *texts: str) -> bool:
    """Return True if every word of `query` occurs in one of `texts`, ignoring case."""
    text = " ".join(texts).casefold()
    return all(word in text for word in query.casefold().split())
