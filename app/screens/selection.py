"""The last line of the live screen: what is selected, the keys that act on it, and those for everything else."""

from __future__ import annotations

from collections.abc import Callable
from typing import NamedTuple

from rich.cells import cell_len

from app.keys import BY_ID, Action
from app.screens.key_hints import GAP, Hint, KeyHints, key_of
from widgets.kit.text import Line, clean, clip, clip_words, line_cells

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
        self._widest_fact = 0  # since this was selected: the keys behind it must not move to and fro
        self._paused = False
        self._idle: frozenset[str] = frozenset()
        self._own = {action.id for action in actions}

    def show(self, selection: Selection, *, paused: bool, idle: frozenset[str] = frozenset()) -> None:
        """Name this selection; `paused` is whether the run is, `idle` has the ids of keys that would do nothing."""
        begins = self._next_branch()
        if selection.name != self._selection.name:
            self._widest_fact = 0
        now = selection, paused, idle, begins
        if now != (self._selection, self._paused, self._idle, self._begins):
            self._selection, self._paused, self._idle, self._begins = now
            self.draw_again()

    def _fill(self, line: Line, width: int) -> None:
        name, fact, actions, *_ = self._selection
        left_out = {*self._idle, *(("inspect",) if self._selection.lit else ())}
        keys = [self._key(id) for id in actions if id in self._own - left_out]
        elsewhere = {*ON_UP, *ON_DOWN, *actions, *self._idle}
        name = clip(clean(name), width // 3)
        room = width - cell_len(f"{MARK} {name}") - sum(key.width for key in keys[:3]) - 2 * GAP - LEAST_REST
        fact = whole(clean(fact), min(MOST_FACT, room)) if room >= LEAST_FACT else ""
        self._widest_fact = max(cell_len(fact), min(self._widest_fact, room))
        fact += " " * (self._widest_fact - cell_len(fact))
        named: Line = [(f"{MARK} {name}", "chosen!"), ((f"  {fact}" if fact else "") + " " * GAP, "plain")]
        line += named
        rest = width - line_cells(named)
        for key in keys:
            if key.width + LEAST_REST > rest:
                break
            self._add(line, [key])
            rest -= key.width
        others = self._fitting([one for one in self._actions if one.id not in elsewhere], rest)
        line.append((" " * (rest + GAP - sum(key.width for key in others)), "plain"))
        self._add(line, others)

    def _meant_now(self, action: Action) -> Action:
        return action._replace(label="Go on") if action.id == "pause" and self._paused else action

    def _key(self, id: str) -> Hint:
        action, struck = BY_ID[id], self._selection.struck
        if id == "why" and self._selection.lit:
            action = action._replace(label="again: why in words")
        elif id == "inspect" and struck:
            action = action._replace(label=self._selection.opens)
        elif struck and id in ("crash", "restart"):
            action = action._replace(label=f"{action.label} {struck}")
        if id in ("crash", "restart") and self._begins:
            action = action._replace(label=f"{action.label} → branch {self._begins}")
        return Hint(key_of(self.app, action), action)


def whole(text: str, width: int) -> str:
    """As many of the parts of a text, between `·`, as fit; the first one is cut where it does not."""
    while cell_len(text) > width and BETWEEN in text:
        text = text.rpartition(BETWEEN)[0]
    return clip_words(text, width)
