"""The search line above the menu's footer."""

from typing import ClassVar

from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Horizontal
from textual.widgets import Input, Label

from app.ui.screens.menu.entry_list import EntryList


class SearchBar(Horizontal):
    """A text field that filters the list. Up and Down move the list's cursor while the field has the focus."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "move(-1)", "Up", show=False, id="search.up"),
        Binding("down", "move(1)", "Down", show=False, id="search.down"),
    ]

    def __init__(self, entries: EntryList) -> None:
        super().__init__()
        self._entries = entries
        self.input = Input(placeholder="name, pattern or keyword", id="menu-find", compact=True)

    def compose(self) -> ComposeResult:
        yield Label("Search", id="menu-search-prompt")
        yield self.input

    def action_move(self, step: int) -> None:
        self._entries.action_move(step)
