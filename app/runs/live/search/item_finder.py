"""Finds the items that a search names, such as `task 4` or `t-02`."""

import re
from collections.abc import Iterable, Sequence
from string import ascii_lowercase

from app.runs.live.commands.field_values import fold_name

MAX_MATCHES = 5
MIN_ID_CHARS = 4  # of the start of a hexadecimal id
_WORD = re.compile(r"\w(?:[\w.:/-]*\w)?")
_HEXADECIMAL_ID = re.compile(r"[0-9a-f]{8,}")
_NUMBER = re.compile(r"[0-9]+")
_IGNORED_WORDS = frozenset("the of to is what where why happened became show history trace".split())  # noqa: SIM905


class ItemFinder:
    """Finds names among `items`, which are oldest first. The first word of a name is its noun, such as `task`."""

    def __init__(self, items: Iterable[str]) -> None:
        self._words = {item: words for item in items if (words := _words_of(item))}

    def find(self, text: str) -> list[str]:
        """Return the latest items that `text` names, or else those whose names it begins, as `request 3` does.

        `text` may leave out the noun, hyphens and leading zeros.
        """
        wanted = _words_of(text)
        named = [item for item, words in self._words.items() if wanted and _is_name(wanted, words)]
        if not named and len(wanted) > 1:
            named = [item for item, words in self._words.items() if _is_name(wanted, words[: len(wanted)])]
        return named[::-1][:MAX_MATCHES]

    def has_form_of_name(self, text: str) -> bool:
        """Return whether `text` starts with a noun, and differs only in its numbers from every name with that noun."""
        wanted = _words_of(text)
        forms = {_form_of(words) for words in self._words.values() if words[:1] == wanted[:1]}
        return forms == {_form_of(wanted)}


def _words_of(text: str) -> list[str]:
    return [word for word in _WORD.findall(text.casefold()) if word not in _IGNORED_WORDS]


def _form_of(words: Sequence[str]) -> str:
    return _NUMBER.sub("0", " ".join(map(fold_name, words)))


def _is_name(wanted: Sequence[str], words: Sequence[str]) -> bool:
    """Return whether `wanted` spells the name `words`. A number alone is an amount, unless it is as long as an id."""
    if len(wanted) == len(words) - 1 and not (wanted[0].isdecimal() and len(wanted[0]) < MIN_ID_CHARS):
        words = words[1:]
    return len(wanted) == len(words) and all(map(_is_word, wanted, words, strict=False))


def _is_word(wanted: str, word: str) -> bool:
    """Return whether `wanted` stands for `word`, as `t2` and `2` do for `t-02`, and `6772` for `67722a59`."""
    if _HEXADECIMAL_ID.fullmatch(word):
        return len(wanted) >= MIN_ID_CHARS and word.startswith(wanted)
    spelling = fold_name(word)
    return fold_name(wanted) in (spelling, spelling.lstrip(ascii_lowercase))
