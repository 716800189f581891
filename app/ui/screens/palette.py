"""The entries that every screen offers to a search: its actions, the bindings without a key, and the themes."""

from collections.abc import Iterator
from functools import partial
from typing import Any

from textual.app import App, SystemCommand
from textual.screen import Screen
from textual.theme import Theme

from app.ui.bindings.actions import UNBOUND, Action
from app.ui.bindings.entries import ActionEntry
from app.ui.screens.key_hints import displayed_key, has_key
from app.ui.textual_internals import bindings_for_key


def screen_actions(screen: Screen[Any]) -> tuple[Action, ...]:
    """Return the actions that `screen` lists in `ACTIONS`. Dialogs have none."""
    return getattr(screen, "ACTIONS", ())


def palette_commands(app: App[Any], screen: Screen[Any]) -> Iterator[SystemCommand]:
    """Yield the command palette of a screen that shows no run. A run has the list of actions instead."""
    for action in screen_actions(screen):
        key = f"  ({displayed_key(app, action)})" if has_key(app, action) else ""
        yield SystemCommand(action.label + key, action.help, partial(app.call_later, screen.run_action, action.action))
    for entry in unbound_entries(app, screen):
        yield SystemCommand(entry.title, entry.help, partial(app.call_later, entry.run))
    yield SystemCommand("Theme", "Change the colours", app.search_themes)


def unbound_entries(app: App[Any], screen: Screen[Any]) -> Iterator[ActionEntry]:
    """Yield an entry for each binding of the focused pane whose keys the user has bound to other actions."""
    listed = {action.id for action in screen_actions(screen)}
    for node, binding in bindings_for_key(screen, UNBOUND):
        if binding.id not in listed:
            yield ActionEntry(binding.description, binding.tooltip, "", partial(app.run_action, binding.action, node))


def sorted_themes(app: App[Any]) -> list[Theme]:
    """Return the themes by name, Swarmscope's own first."""
    return sorted(app.available_themes.values(), key=lambda one: (not one.name.startswith("swarmscope"), one.name))


def theme_label(theme: Theme) -> str:
    """Return the name of `theme`, and whether it is dark or light."""
    return f"{'Dark' if theme.dark else 'Light'} theme: {theme.name}"


def theme_entries(app: App[Any]) -> Iterator[ActionEntry]:
    """Yield an entry for each theme."""
    for theme in sorted_themes(app):
        background = "black" if theme.dark else "white bright"
        help_text = "The current theme" if theme.name == app.theme else "Change the colours"
        keywords = f"{background} colours background appearance mode"
        run = partial(setattr, app, "theme", theme.name)
        yield ActionEntry(theme_label(theme), help_text, "", run, keywords=keywords)
