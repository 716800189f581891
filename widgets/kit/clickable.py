"""Keys in texts, and keys that act on a click.

A text names a key by its action's id in braces, as in `Press {branch}`, because users can rebind it. Only the fixed
keys of prompts and dialogs are written out, in backticks. Ids are resolved in Swarmscope's texts, never in a user's.

The style of a drawn key holds its target: the key as it is displayed, such as `esc`, or an action's id in braces, such
as `{crash}`. A click bubbles up to the application, which presses that key or runs that action.
"""

import re
from collections.abc import Callable, Iterator
from typing import Protocol

from widgets.kit.text import Line

TARGET = "key_target"
"""The name of the target in the metadata of a style."""
KEY_INK, LABEL_INK = "title!", "dim"
ACTION_ID = re.compile(r"\{([\w.-]+)\}")
_MARKUP = re.compile(rf"\\(.)|`(\S+?)`|{ACTION_ID.pattern}")
_SPECIAL = re.compile(r"[\\`{]")
_BETWEEN_HINTS = re.compile(r"( +· +|  +)")

KeyOf = Callable[[str], str]


class KeySource(Protocol):
    """The application, as the widgets see it."""

    def key_of(self, action_id: str) -> str:
        """Return the key to show for an action or a pane's binding, or "" if there is none with this id."""


def with_keys(text: str, key_of: KeyOf) -> str:
    """Replace each action id in the plain `text` with its key."""
    return ACTION_ID.sub(lambda match: key_of(match[1]) or match[0], text)


def escape(text: str) -> str:
    """Return the markup that `hint_line` draws as `text`. Use it for a user's text in a hint."""
    return _SPECIAL.sub(r"\\\g<0>", text)


def clickable(target: str, line: Line) -> Line:
    """Return `line` with `target` in each of its inks."""
    return [(text, f"{target} {ink}") for text, ink in line]


def without_keys(markup: str) -> str:
    """Return the hints of `markup` that have no key."""
    hints = _BETWEEN_HINTS.split(markup)[::2]
    return " · ".join([hint for hint in hints if all(match[1] for match in _MARKUP.finditer(hint))])


def hint_line(markup: str, key_of: KeyOf) -> Line:
    """Return hints such as "{zoom} Show more · `tab` completes" in the footer's inks, with each key clickable.

    A dot or two spaces separate the hints. If a hint has only one key, its label is clickable too.
    """
    line: Line = []
    for hint in _BETWEEN_HINTS.split(markup):
        pieces = list(_pieces(hint, key_of))
        keys = [text for text, ink in pieces if ink == KEY_INK]
        if len(keys) == 1:
            line += clickable(keys[0], pieces)
            continue
        for text, ink in pieces:
            line += clickable(text, [(text, ink)]) if ink == KEY_INK else [(text, ink)]
    return [piece for piece in line if piece[0]]


def _pieces(hint: str, key_of: KeyOf) -> Iterator[tuple[str, str]]:
    """Yield the keys of `hint` and the texts between them, each with its ink."""
    position = 0
    for match in _MARKUP.finditer(hint):
        escaped, fixed_key, action_id = match.groups()
        key = key_of(action_id) if action_id else fixed_key
        yield hint[position : match.start()], LABEL_INK
        yield (key, KEY_INK) if key else (escaped or match[0], LABEL_INK)
        position = match.end()
    yield hint[position:], LABEL_INK
