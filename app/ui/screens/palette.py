"""The entries of the command palette."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

from textual.app import App, SystemCommand
from textual.screen import Screen

from app.ui.bindings.actions import UNBOUND, Action
from app.ui.bindings.entries import ActionEntry
from app.ui.screens.interfaces import RunViewer
from app.ui.screens.key_hints import displayed_key, has_key
from app.ui.textual_internals import bindings_for_key

REPLACED_TEXTUAL_COMMANDS = ("Quit", "Keys", "Maximize", "Minimize")
"""Textual's entries for which Swarmscope has its own actions."""


def screen_actions(screen: Screen[Any]) -> tuple[Action, ...]:
    """Return the actions that `screen` lists in `ACTIONS`. Dialogs have none."""
    return getattr(screen, "ACTIONS", ())


def palette_commands(app: App[Any], screen: Screen[Any]) -> Iterator[SystemCommand]:
    """Yield the entries of `screen`, one for each of its other actions, and one for each binding without a key."""
    actions = screen_actions(screen)
    entries = list(screen.palette_entries()) if isinstance(screen, RunViewer) else []
    covered = {entry.action.id for entry in entries if entry.action}
    entries += [
        ActionEntry(action.label, action.help, "", partial(screen.run_action, action.action), action)
        for action in actions
        if action.id not in covered
    ]
    for entry in entries:
        key = f"  ({displayed_key(app, entry.action)})" if entry.action and has_key(app, entry.action) else ""
        yield SystemCommand(entry.title + key, entry.help, partial(app.call_later, entry.run))
    listed = {action.id for action in actions}
    for node, binding in bindings_for_key(screen, UNBOUND):
        if binding.id not in listed:
            run = partial(app.call_later, app.run_action, binding.action, node)
            yield SystemCommand(binding.description, binding.tooltip, run)
