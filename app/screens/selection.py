"""The last line of the live screen: what is selected, the keys that act on it, and those for everything else."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from rich.cells import cell_len
from textual.content import Content

from app.keys import BY_ID, Action
from app.screens.key_hints import GAP, KeyHints, clickable, key_of
from widgets.kit.text import clean, clip

MARK, BETWEEN = "▌", " · "
LEAST_FACT = 8  # cells below which a fact is left out
MOST_FACT = 44
LEAST_REST = 20  # cells for the other keys: pause and help
ON_UP, ON_DOWN = ("why", "inspect", "crash", "misbehave"), ("why", "inspect", "restart")
"""Keys that act on the selected agent while it is up, and while it is down."""
FIGURE = ("zoom", "face")
"""Keys that act on a figure."""


class Selection(NamedTuple):
    """What is selected: its name, one fact about it, and the ids of the keys that act on it, the most useful first.
    Where it is no agent, `struck` is the agent that keys for agents act on, and `opens` says what enter does. `lit`:
    pictures number what led to it."""

    name: str
    fact: str = ""
    actions: tuple[str, ...] = ON_UP
    struck: str = ""
    lit: bool = False
    opens: str = "In words"


class SelectionLine(KeyHints):
    """Left the selection with its keys, right as many of the other keys as fit."""

    def __init__(self, actions: tuple[Action, ...], next_branch: Callable[[], int]) -> None:
        """`next_branch` gives the branch that a command would begin; 0 for none."""
        super().__init__(actions)
        self._next_branch, self._begins = next_branch, 0
        self._selection = Selection("")
        self._paused = False
        self._idle: frozenset[str] = frozenset()
        self._all = actions
        self._own = {action.id for action in actions}

    def show(self, selection: Selection, *, paused: bool, idle: frozenset[str] = frozenset()) -> None:
        """Name this selection; `paused` is whether the run is, `idle` has the ids of keys that would do nothing."""
        begins = self._next_branch()
        now = selection, paused, idle, begins
        if now != (self._selection, self._paused, self._idle, self._begins):
            self._selection, self._paused, self._idle, self._begins = now
            self.update(self._line(self.content_size.width))

    def _line(self, width: int) -> Content:
        name, fact, actions, *_ = self._selection
        left_out = {*self._idle, *(("inspect",) if self._selection.lit else ())}
        keys = [self._key(id) for id in actions if id in self._own - left_out]
        self._actions = tuple([one for one in self._all if one.id not in {*ON_UP, *ON_DOWN, *actions, *self._idle}])
        name = clip(clean(name), width // 3)
        room = (
            width - cell_len(f"{MARK} {name}") - sum(key.cell_length + GAP for key in keys[:3]) - 2 * GAP - LEAST_REST
        )
        fact = whole(clean(fact), min(MOST_FACT, room)) if room >= LEAST_FACT else ""
        left = Content.assemble((f"{MARK} {name}", "b"), (f"  {fact}" if fact else "", "$foreground"))
        for key in keys:
            if left.cell_length + GAP + key.cell_length + GAP + LEAST_REST > width:
                break
            left = Content.assemble(left, " " * GAP, key)
        rest = width - left.cell_length - GAP
        right = super()._line(rest) if rest > 0 else Content("")
        return Content.assemble(left, " " * (width - left.cell_length - right.cell_length), right)

    def _meant_now(self, action: Action) -> Action:
        return action._replace(label="Go on") if action.id == "pause" and self._paused else action

    def _key(self, id: str) -> Content:
        action, struck = BY_ID[id], self._selection.struck
        if id == "why" and self._selection.lit:
            action = action._replace(label="again: why in words")
        elif id == "inspect" and struck:
            action = action._replace(label=self._selection.opens)
        elif struck and id in ("crash", "restart"):
            action = action._replace(label=f"{action.label} {struck}")
        if id in ("crash", "restart") and self._begins:
            action = action._replace(label=f"{action.label} → branch {self._begins}")
        return clickable(action, key_of(self.app, action))


def whole(text: str, width: int) -> str:
    """As many of the parts of a text, between `·`, as fit; the first one is cut where it does not."""
    while cell_len(text) > width and BETWEEN in text:
        text = text.rpartition(BETWEEN)[0]
    return clip(text, width)
