"""Keys that act on a click.

The style of a drawn key holds its target: the key as it is displayed, such as `esc`, or an action's id in braces, such
as `{crash}`. A click bubbles up to the application, which presses that key or runs that action.
"""

from __future__ import annotations

import re

from widgets.kit.text import Line

TARGET = "key_target"
"""The name of the target in the metadata of a style."""
KEY_INK, LABEL_INK = "title!", "dim"
_KEY = re.compile(r"`(\S+?)`")
_BETWEEN_HINTS = re.compile(r"( +· +|  +)")


def clickable(target: str, line: Line) -> Line:
    """Return `line` with `target` in each of its inks."""
    return [(text, f"{target} {ink}") for text, ink in line]


def without_keys(markup: str) -> str:
    """Return the hints of `markup` that have no key."""
    return " · ".join([hint for hint in _BETWEEN_HINTS.split(markup)[::2] if not _KEY.search(hint)])


def hint_line(markup: str) -> Line:
    """Return hints such as "`enter` opens · `<` `>` zoom" in the footer's inks, with each key in backticks clickable.

    A dot or two spaces separate the hints. If a hint has only one key, its label is clickable too.
    """
    line: Line = []
    for hint in _BETWEEN_HINTS.split(markup):
        parts = _KEY.split(hint)  # The keys have the odd indexes.
        pieces = [(part, KEY_INK if index % 2 else LABEL_INK) for index, part in enumerate(parts)]
        if len(parts) == 3:
            line += clickable(parts[1], pieces)
            continue
        for text, ink in pieces:
            line += clickable(text, [(text, ink)]) if ink == KEY_INK else [(text, ink)]
    return [piece for piece in line if piece[0]]
