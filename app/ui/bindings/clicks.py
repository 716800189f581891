"""Finds the action or the key that a click stands for. `widgets.kit.clickable` describes the targets of clicks."""

import re

from textual.events import Click
from textual.keys import KEY_DISPLAY_ALIASES

from app.ui.bindings.actions import BY_ID, Action
from app.ui.textual_internals import key_name
from widgets.kit.clickable import TARGET
from widgets.kit.drawing import is_click

_KEYS_BY_DISPLAY = {display: key for key, display in KEY_DISPLAY_ALIASES.items()}
_MODIFIER = re.compile(r"(\w+)\+(?=.)|\^(?=.)")


def clicked_target(event: Click) -> str:
    """Return the target under the pointer. It is "" for other buttons than the left, and at the end of a drag."""
    selection = event.widget.text_selection if event.widget is not None and event.widget.is_attached else None
    if event.button != 1 or (selection is not None and not is_click(selection)):
        return ""
    return str(event.style.meta.get(TARGET, ""))


def action_of(target: str) -> Action | None:
    """Return the action that `target` names, or None if it is a key."""
    return BY_ID.get(target[1:-1]) if target.startswith("{") else None


def key_from_display(display: str) -> str:
    """Return Textual's name for the key that is displayed as `display`, such as `esc`, `?`, `^r` or `F2`."""
    modifiers = []
    while match := _MODIFIER.match(display):
        modifiers.append(match[1] or "ctrl")
        display = display[match.end() :]
    if len(display) == 1:
        key = _KEYS_BY_DISPLAY.get(display) or key_name(display)
    else:
        key = _KEYS_BY_DISPLAY.get(display.lower(), display.lower())
    return "+".join([*sorted(modifiers), key])
