"""Compares names, to find misspellings."""

import re
from collections.abc import Iterable
from difflib import get_close_matches

# Shorter names that differ in these ways are often different words, such as `state` and `stage`.
MIN_LENGTH_FOR_SWAP = 4
MIN_LENGTH_FOR_OMISSION = 5
MIN_LENGTH_FOR_REPLACEMENT = 7

_WORD = re.compile(r"[A-Za-z][a-z]{3,}")  # a shorter one is often an abbreviation


def closest(word: str, known: Iterable[str], cutoff: float = 0.75) -> str:
    """Return the `known` word that resembles `word` in any letter case, or an empty string."""
    by_lower_case = {name.lower(): name for name in known}
    matches = get_close_matches(word.lower(), by_lower_case, n=1, cutoff=cutoff)
    return by_lower_case[matches[0]] if matches else ""


def differs_in_style(first: str, second: str) -> bool:
    """Return whether two names differ only in letter case and separators, as `order_id` and `orderId` do."""
    return first != second and _letters(first) == _letters(second)


def _letters(name: str) -> str:
    return name[:1].lower() + name[1:].lower().replace("_", "").replace("-", "")


def is_typo(first: str, second: str) -> bool:
    """Return whether two names differ in one omitted or replaced letter, or in two swapped ones.

    Digits and the first and last letters of a word often distinguish names: `line1`, `teamAScore`, `items`.
    """
    short, long = sorted((first, second), key=len)
    if len(long) - len(short) > 1:
        return False
    left, right = short.lower(), long.lower()
    at = next((index for index, (one, other) in enumerate(zip(left, right, strict=False)) if one != other), 0)
    if not at:
        return False
    is_inside_word = any(word.start() < at < word.end() - 1 for word in _WORD.finditer(long))
    if len(short) < len(long):
        return len(long) >= MIN_LENGTH_FOR_OMISSION and is_inside_word and left[at:] == right[at + 1 :]
    if left[at + 1 :] == right[at + 1 :]:
        return len(long) >= MIN_LENGTH_FOR_REPLACEMENT and is_inside_word
    pair = left[at : at + 2]
    return len(long) >= MIN_LENGTH_FOR_SWAP and pair.isalpha() and pair[::-1] + left[at + 2 :] == right[at:]
