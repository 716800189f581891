"""An entry of the list of actions and of the command palette, and the search among such entries."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import NamedTuple

from app.ui.bindings.actions import Action

_WORD = re.compile(r"[^\W_]+")
_FILLERS = frozenset({"a", "an", "the", "it", "to", "of", "one", "try", "with", "my", "this"})
_SCORE_OF_HELP = 1
_ENDING = re.compile(r"(?<=\w{3})(ing|ed|s)\Z")


class ActionEntry(NamedTuple):
    """Something that the user can do. An entry without a `group` is listed only when a search finds it."""

    title: str
    help: str
    group: str
    run: Callable[[], object]
    action: Action | None = None  # whose key does the same
    keywords: str = ""  # other words that a search finds it by


def search(entries: Iterable[ActionEntry], query: str) -> list[ActionEntry]:
    """Return the entries that match the most words of `query`, the best first.

    A word matches the start of a word. A match in the title counts most, then one in the keywords, then in the help.
    The help alone is enough only if every word matches, so that "double spend" does not find "Double the speed".
    """
    words = ["number" if word.isdecimal() else word for word in _words(query)]  # as in "40 agents"
    wanted = [word for word in words if word not in _FILLERS] or words
    scored = [([_score(entry, word) for word in wanted], entry) for entry in entries]
    scored = [(scores, entry) for scores, entry in scored if all(scores) or max(scores) > _SCORE_OF_HELP]
    most = max([sum(map(bool, scores)) for scores, _ in scored], default=0)
    found = [(sum(scores), entry) for scores, entry in scored if most and sum(map(bool, scores)) == most]
    return [entry for _, entry in sorted(found, key=lambda one: (-one[0], not one[1].group))]


def _score(entry: ActionEntry, word: str) -> int:
    """Return how well `word` matches `entry`, or 0 if it does not."""
    stem, title = _ENDING.sub("", word), _words(entry.title)
    places = (title[:1], title, _words(entry.keywords), _words(entry.help))
    matches = (len(places) - rank for rank, place in enumerate(places) if any(one.startswith(stem) for one in place))
    return next(matches, 0)


def _words(text: str) -> list[str]:
    return _WORD.findall(text.casefold())
