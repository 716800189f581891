"""The entries of the list of actions that filter the log of Messages by a type of message."""

from collections.abc import Callable
from functools import cached_property, partial

from app.ui.bindings.entries import ActionEntry, has_search_words, search, unmatched_words
from engine.declarations.describe import kind_of_type
from engine.declarations.labels import label_of_type
from engine.declarations.message_words import message_words
from engine.runtime.execution.matching import declared_kinds
from engine.simulation import Simulation

_GENERAL_WORDS = frozenset(["show", "list", "find", "filter", "only", "message", "messages"])


class MessageEntries:
    """Finds the message types of `sim`. `filter_log` shows the lines of the log that contain a text."""

    def __init__(self, sim: Simulation, filter_log: Callable[[str], None]) -> None:
        self._sim = sim
        self._filter_log = filter_log

    def find(self, text: str) -> list[ActionEntry]:
        """Return an entry for each type that `text` names by its plain words, its label or its kind, the best first."""
        name = " ".join([word for word in text.casefold().split() if word not in _GENERAL_WORDS])
        if not has_search_words(name):
            return []
        return [self._entries[one] for one in search(self._entries, name) if _uses_all_words(one, name)]

    @cached_property
    def _entries(self) -> dict[ActionEntry, ActionEntry]:
        """The entry of each type, by a copy that has only its names, so that no other word finds it."""
        entries = {}
        # Of equal matches the first wins, so "bid" must precede "bid rejection".
        for kind in sorted(declared_kinds(self._sim), key=lambda kind: len(message_words(kind))):
            words, label = message_words(kind), label_of_type(kind)
            run = partial(self._filter_log, label)
            names = ActionEntry(words, "", "", run, keywords=f"{label} {kind_of_type(kind)}")
            entries[names] = ActionEntry(f"Show messages: {words}", f"Filter the log of Messages by “{label}”", "", run)
        return entries


def _uses_all_words(names: ActionEntry, text: str) -> bool:
    """Return whether `names` match every word of `text`. A word with a digit may be an agent or an amount instead."""
    spelled = f"{names.title} {names.keywords}".casefold().split()
    numbered = [word for word in text.split() if any(map(str.isdecimal, word))]
    return not unmatched_words(names, text) and all(word in spelled for word in numbered)
