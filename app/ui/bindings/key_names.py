"""Reads the name of a key in the settings, and knows which keys a terminal can send."""

from string import ascii_lowercase

from textual.keys import REPLACED_KEYS, key_to_character

from app.ui.bindings.clicks import key_from_display
from app.ui.textual_internals import key_name

_MODIFIERS = frozenset(("alt", "ctrl", "hyper", "meta", "shift", "super"))
_FUNCTION_KEYS = frozenset(
    ["left", "right", "up", "down", "home", "end", "insert", "delete", "pageup", "pagedown"]
    + [f"f{number}" for number in range(1, 25)]
)
"""The keys that a terminal sends with any modifiers."""
_NAMED_KEYS = _FUNCTION_KEYS | {"escape", "enter", "tab", "space", "backspace"}
_SPELLINGS = {"return": "enter", "bksp": "backspace"}
_NUL = ("ctrl+space", "ctrl+at", "ctrl+@")
"""The names under which different terminals report the same key."""
_STANDARD_COMBINATIONS = frozenset(
    [
        "shift+tab",
        *_NUL,
        *[f"ctrl+{letter}" for letter in ascii_lowercase if letter not in "him"],  # backspace, tab and enter
        *[f"ctrl+{key_name(character)}" for character in "\\]^_"],
        *[f"alt+{letter}" for letter in ascii_lowercase if letter not in "bf"],  # Textual reads ctrl+left and right
        *[f"alt+shift+{letter}" for letter in ascii_lowercase],
    ]
)
"""The other keys with modifiers that arrive as themselves without the kitty keyboard protocol."""
_UNSHIFTED = {
    key_name(shifted): key_name(plain)
    for shifted, plain in zip('~!@#$%^&*()_+{}|:"<>?', "`1234567890-=[]\\;',./", strict=True)
}
"""The key of each shifted symbol on a US keyboard. With a modifier, the kitty protocol reports that key and shift."""


def read_key(written: str) -> tuple[str, ...]:
    """Return Textual's names for the key `written`, or none if there is no such key.

    A key can be written as the manual or a footer shows it, or by its name in Textual.
    """
    if len(written) > 1:
        written = written.lower()
    *modifiers, last = key_from_display(written).split("+")
    name = _unmodified_name(_SPELLINGS.get(last, last))
    if not name or len(set(modifiers)) < len(modifiers) or not _MODIFIERS.issuperset(modifiers):
        return ()
    if modifiers == ["shift"] and name not in _NAMED_KEYS:  # the terminal sends the shifted character
        capital = name.upper()
        return (capital,) if len(capital) == 1 and capital.isalpha() else ()
    key = "+".join([*modifiers, name])
    names = _NUL if key in _NUL else (key,)
    if modifiers and name in _UNSHIFTED:
        return (*names, "+".join([*sorted({*modifiers, "shift"}), _UNSHIFTED[name]]))
    return names


def ignores_capital(written: str, key: str) -> bool:
    """Return whether `written` has a capital that `key` lacks. After ctrl, a capital is only the usual spelling."""
    *modifiers, name = key.split("+")
    return bool(modifiers) and len(name) == 1 and written[-1].isupper() and {"ctrl", "shift"}.isdisjoint(modifiers)


def needs_kitty_protocol(key: str) -> bool:
    """Return whether a terminal without the kitty keyboard protocol sends `key` as another key, or not at all."""
    modifiers, _, name = key.rpartition("+")
    return bool(modifiers) and name not in _FUNCTION_KEYS and key not in _STANDARD_COMBINATIONS


def _unmodified_name(name: str) -> str:
    """Return the name under which Textual reports a key without modifiers, or "". A character may have several."""
    if name in _NAMED_KEYS:
        return name
    character = key_to_character(REPLACED_KEYS.get(name, name)) or ""
    return key_name(character) if len(character) == 1 and character.isprintable() else ""
