"""The entries of the list of actions that leave the run for the demo of another scenario."""

import re
from collections.abc import Callable
from functools import partial

from app.ui.bindings.entries import ActionEntry, has_same_words
from scenarios.catalog import CATALOG, CatalogItem

MIN_PART_CHARS = 2
_WISH = re.compile(
    r"(?:(?:open|play|run|start|show|(?:switch|change|go) to)\s+)?(?:the\s+)?(?P<name>.*?)(?:\s+(?:demo|scenario))?"
)


class ScenarioEntries:
    """The built-in scenarios other than `current`. `open_demo` takes the name of one."""

    def __init__(self, current: str, open_demo: Callable[[str], None]) -> None:
        self._others = [item for item in CATALOG if item.name != current]
        self._open_demo = open_demo

    def find(self, text: str) -> list[ActionEntry]:
        """Return the entry of the scenario one of whose names the search `text` has, if there is one."""
        name = _name_in(text)
        return self._entries(lambda known: has_same_words(known, name))

    def complete(self, text: str) -> list[ActionEntry]:
        """Return the entries of the scenarios with a name that starts as the search `text` has it."""
        part = _name_in(text)
        return self._entries(lambda known: known.casefold().startswith(part)) if len(part) >= MIN_PART_CHARS else []

    def _entries(self, matches: Callable[[str], bool]) -> list[ActionEntry]:
        help_text = "Save this run, and play that demo"
        return [
            ActionEntry(f"Open {item.title}", help_text, "", partial(self._open_demo, item.name))
            for item in self._others
            if any(map(matches, _names_of(item)))
        ]


def _names_of(item: CatalogItem) -> list[str]:
    """Return the name and title of a scenario, and the proper names among its tags, such as "Bitcoin"."""
    return [item.name, item.title, *[tag for tag in item.tags if tag[0].isupper()]]


def _name_in(text: str) -> str:
    """Return "raft" for a search such as "open the Raft demo"."""
    match = _WISH.fullmatch(" ".join(text.casefold().split()))
    return match["name"] if match else ""
