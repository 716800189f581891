"""Combines the user's key bindings with the defaults.

A key that the user binds is removed from every default binding that would conflict with it.
"""

from collections.abc import Mapping, Sequence

from app.ui.bindings.actions import ALIASES, CALL, FOLLOWS, INSPECT, LIVE, MERGED, PALETTE_KEY, SCREENS, SUSPEND
from app.ui.bindings.key_names import ignores_capital, needs_kitty_protocol, read_key
from app.ui.bindings.pane_keys import SAME_KEYS_AS, hjkl_keys, pane_keys

RESERVED = {"ctrl+q": "quits Swarmscope", PALETTE_KEY: "opens the command palette"}


class KeyBindings:
    """The keys of every action, starting from the defaults. With `hjkl`, those letters also act as arrow keys."""

    def __init__(self, *, hjkl: bool = False) -> None:
        self._defaults = {SUSPEND.id: [SUSPEND.key]}
        self._scopes: dict[str, set[str]] = {SUSPEND.id: set()}
        for screen in SCREENS:
            self._scopes[SUSPEND.id].add(screen[0].id)
            for action in screen:
                self._defaults[action.id] = action.key.split(",")
                self._scopes[action.id] = {screen[0].id}
        self._panes = pane_keys()
        for action_id, keys in self._panes.items():
            self._defaults[action_id] = keys.split(",")
            self._scopes[action_id] = _screens_with_pane(_pane_of_action(action_id))
        self._hjkl_keys = {name: keys.split(",") for name, keys in hjkl_keys().items()} if hjkl else {}
        self._user_keys: dict[str, list[str]] = {}

    @property
    def action_ids(self) -> list[str]:
        """The current id of every action that can be bound."""
        return list(self._defaults)

    def bind(self, name: str, keys: Sequence[str]) -> list[str]:
        """Bind keys, as the user wrote them, to an action id or an alias. Return warnings about those that may fail."""
        action_id = ALIASES.get(name, name)
        accepted: list[str] = []
        warnings: list[str] = []
        for written in keys:
            names = read_key(written.strip())
            key = names[0] if names else ""
            if not key:
                warnings.append(f"{written!r} is not a key; use a name such as x, F, ctrl+x, f5 or space")
            elif key in RESERVED:
                warnings.append(f"{key} always {RESERVED[key]}; bind {name} to another key")
            elif conflicts := [
                other for one in names for other in self._conflicting_actions(action_id, one, self._user_keys)
            ]:
                warnings.append(f"{written.strip()} is already bound to {conflicts[0]}; bind {name} to another key")
            else:
                accepted += names
                if ignores_capital(written.strip(), key):
                    modifiers, _, letter = key.rpartition("+")
                    warnings.append(
                        f"{written.strip()} is read as {key}; write that, or {modifiers}+shift+{letter} for the capital"
                    )
                if needs_kitty_protocol(key):
                    warnings.append(
                        f"{written.strip()} works only in a terminal with the kitty keyboard protocol; "
                        f"for other terminals, bind {name} to another key"
                    )
        if accepted:
            existing = self._user_keys.get(action_id, self._defaults[action_id] if name in MERGED else [])
            self._user_keys[action_id] = list(dict.fromkeys([*accepted, *existing]))
        return warnings

    def changed_keys(self) -> dict[str, str]:
        """Return the comma-separated keys of each action that is rebound or lost a key; "" where none is left."""
        changed: dict[str, list[str]] = {}
        for layer in (self._hjkl_keys, self._inherited_keys() | self._user_keys):
            current = {**self._defaults, **changed}
            displaced = {action_id: list(keys) for action_id, keys in current.items() if action_id not in layer}
            for action_id, keys in layer.items():
                for key in keys:
                    for conflict in self._conflicting_actions(action_id, key, displaced):
                        displaced[conflict].remove(key)
                        changed[conflict] = displaced[conflict]
            changed.update(layer)
        for action_id, leader in SAME_KEYS_AS.items():
            if leader in changed:
                changed[action_id] = changed[leader]
        return {action_id: ",".join(keys) for action_id, keys in changed.items()}

    def _inherited_keys(self) -> dict[str, list[str]]:
        """Return the keys that each action takes from the one that it follows, except those with another use."""
        inherited = {}
        for action_id, leader in FOLLOWS.items():
            keys = self._user_keys.get(leader, [])
            free = [key for key in keys if not self._conflicting_actions(action_id, key, self._user_keys)]
            if free and action_id not in self._user_keys:
                inherited[action_id] = free
        return inherited

    def _conflicting_actions(self, action_id: str, key: str, bindings: Mapping[str, Sequence[str]]) -> list[str]:
        """Return the other actions in `bindings` that also have `key`. Defaults that share a key do so by design."""
        return [
            other
            for other, keys in bindings.items()
            if other != action_id
            and key in keys
            and self._are_active_together(action_id, other)
            and not (key in self._defaults[action_id] and key in self._defaults[other])
        ]

    def _are_active_together(self, first: str, second: str) -> bool:
        if first in self._panes and second in self._panes:  # only one pane has the focus
            panes = {_pane_of_action(first), _pane_of_action(second)}
            return len(panes) == 1 or panes in ({"inspector", "list"}, {"pending", "list"})
        return not self._scopes[first].isdisjoint(self._scopes[second])


def _pane_of_action(action_id: str) -> str:
    return action_id.partition(".")[0]


def _screens_with_pane(pane: str) -> set[str]:
    """Return the screens that show a pane, each named by its first action. The inspector and a call are lists."""
    live = LIVE[0].id
    inspect, call = INSPECT[0].id, CALL[0].id
    return {"inspector": {inspect}, "call": {call}, "list": {live, inspect, call}}.get(pane, {live})
