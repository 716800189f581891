"""The entries of the list of actions that open the history of an item, such as a task or a request."""

from collections.abc import Callable
from functools import cached_property, partial

from app.runs.live.search.item_finder import ItemFinder
from app.ui.bindings.entries import ActionEntry
from engine.simulation import Simulation
from engine.tools.explanation.histories.item_entries import Mention
from engine.tools.explanation.histories.traced_items import mention_of_item, traced_items


class HistoryEntries:
    """The histories that the trace of `sim` has at its current position. `show_history` opens one."""

    def __init__(self, sim: Simulation, show_history: Callable[[Mention], None]) -> None:
        self._sim = sim
        self._show_history = show_history

    @cached_property
    def _finder(self) -> ItemFinder:
        return ItemFinder(traced_items(self._sim))

    def find(self, text: str) -> list[ActionEntry]:
        """Return an entry for each item that the search `text` names."""
        return [self._entry(item) for item in self._finder.find(text)]

    def is_missing(self, text: str) -> bool:
        """Return whether the search `text` has the form of an item's name, but the trace has no such item."""
        return self._finder.has_form_of_name(text) and not self._finder.find(text)

    def _entry(self, item: str) -> ActionEntry:
        run = partial(self._show_history, mention_of_item(item))
        return ActionEntry(f"History of {item}", "List what has happened to it", "", run)
