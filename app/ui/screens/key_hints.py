"""A line of keys with their labels, as in the footer."""

from collections.abc import Iterable
from typing import Any, NamedTuple

from textual.app import App
from textual.binding import Binding
from textual.content import Content
from textual.style import Style

from app.ui.bindings.actions import BY_ID, PALETTE_KEY, Action
from app.ui.screens.interfaces import app_services
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import KEY_INK, LABEL_INK, TARGET, KeyOf, clickable, hint_line
from widgets.kit.text import Line, cells

GAP_CELLS = 2  # between two hints


class Hint(NamedTuple):
    """A key as it is displayed, and its action."""

    key: str
    action: Action

    @property
    def width(self) -> int:
        """The width in cells, including the gap to the next hint."""
        return GAP_CELLS + cells(f"{self.key} {self.action.label}")


class KeyHints(CachedDrawing):
    """The keys of `actions`, in that order. If not all fit, those with the lowest ranks stay. Each can be clicked."""

    DEFAULT_CSS = "KeyHints { height: 1; width: 1fr; background: $panel; }"

    def __init__(self, actions: tuple[Action, ...]) -> None:
        super().__init__()
        self._actions = actions

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the line, with a blank at each end."""
        line: Line = [(" ", "plain")]
        self._fill_line(line, width - 2)
        return [line]

    def _fill_line(self, line: Line, width: int) -> None:
        """Append the content to `line`, using at most `width` cells."""
        self._append_hints(line, self._hints_that_fit(width))

    def _hints(self) -> list[Hint]:
        """Return a hint for each action that has a key."""
        return [
            Hint(displayed_key(self.app, action), self._with_current_label(action))
            for action in self._actions
            if has_key(self.app, action)
        ]

    def _hints_that_fit(self, width: int) -> list[Hint]:
        hints = self._hints()
        fitting = set()
        free = width + GAP_CELLS
        for hint in sorted(hints, key=lambda hint: hint.action.rank):
            free -= hint.width
            if free < 0:
                break
            fitting.add(hint.action.id)
        return [hint for hint in hints if hint.action.id in fitting]

    def _append_hints(self, line: Line, hints: Iterable[Hint]) -> None:
        """Append `hints` to `line`, each followed by a gap."""
        for hint in hints:
            line += clickable(hint.action.target, hint_pieces(hint.key, hint.action.label))
            line.append((" " * GAP_CELLS, "plain"))

    def _with_current_label(self, action: Action) -> Action:
        """Return `action` with the label for the current state. Subclasses override this for keys that toggle."""
        return action


def hint_pieces(key: str, label: str) -> Line:
    """Return a key and its label, as every key bar draws them."""
    return [(key, KEY_INK), (f" {label}", LABEL_INK)]


def clickable_content(target: str, *parts: str | tuple[str, str]) -> Content:
    """Return texts, each with an optional style, for one of Textual's widgets. A click on them acts on `target`."""
    return Content.assemble(*parts).stylize(Style.from_meta({TARGET: target}))


def hint_content(markup: str, key_of: KeyOf) -> Content:
    """Return hints in the markup of `hint_line` for one of Textual's widgets."""
    parts = []
    for text, ink in hint_line(markup, key_of):
        target, _, look = ink.rpartition(" ")
        styled = (text, "bold $foreground" if look == KEY_INK else "$quiet")
        parts.append(clickable_content(target, styled) if target else Content.assemble(styled))
    return Content.assemble(*parts)


def bound_keys(app: App[Any], action: Action) -> list[str]:
    """Return Textual's names of the keys of an action, with the user's settings applied."""
    return [key for key in app_services(app).key_overrides.get(action.id, action.key).split(",") if key]


def has_key(app: App[Any], action: Action) -> bool:
    """Return False if the user bound all keys of an action to other actions."""
    return bool(bound_keys(app, action))


def displayed_key(app: App[Any], action: Action) -> str:
    """Return the key to show for an action, with the user's settings applied.

    An action without a key is run from the command palette, so it shows the palette's key.
    """
    keys = app_services(app).key_overrides.get(action.id)
    if keys is None:
        key = action.default_key
        return "bksp" if key == "⌫" and app_services(app).is_plain else key  # its ASCII form, <, is another key
    return _display_first(app, keys)


def key_of_id(app: App[Any], action_id: str) -> str:
    """Return the key to show for the action or the pane's binding with this id, or "" if there is none."""
    if action := BY_ID.get(action_id):
        return displayed_key(app, action)
    from app.ui.bindings.pane_keys import pane_bindings_by_id  # imports every pane, which the menu does not need

    binding = pane_bindings_by_id().get(action_id)
    if binding is None:
        return ""
    keys = app_services(app).key_overrides.get(action_id)
    if keys is None:
        return binding.key_display or _display_first(app, binding.key)
    return _display_first(app, keys)


def _display_first(app: App[Any], keys: str) -> str:
    return app.get_key_display(Binding(keys.split(",")[0] or PALETTE_KEY, ""))
