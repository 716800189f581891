"""The selection line, to the left of the timeline: what is selected, and the keys that act on it."""

from collections.abc import Callable
from typing import NamedTuple

from app.ui.bindings.actions import BY_ID, LIST_ID, Action
from app.ui.screens.key_hints import GAP_CELLS, Hint, KeyHints, displayed_key
from widgets.kit.glyphs import ELLIPSIS
from widgets.kit.text import Line, cells, clean, clip, clip_words

MARKER = "▌"
SEPARATOR = " · "
DETAILS = "Details"


class SelectionSummary(NamedTuple):
    """The content of the selection line.

    `actions` are the ids of the keys to show, the most useful first. If the selection is not an agent, `target` is the
    agent that the fault keys act on. `is_traced` is whether the panes show its causal trace.
    """

    name: str
    detail: str = ""
    actions: tuple[str, ...] = ()
    target: str = ""
    is_traced: bool = False
    enter_label: str = DETAILS
    main_keys: int = 1  # the number of `actions` that have priority over the detail
    has_history: bool = False  # whether `w` opens the history of an item


class SelectionLine(KeyHints):
    """The name of the selection and a detail about it, then its keys. It widens when the selection is not an agent."""

    def __init__(self, actions: tuple[Action, ...], next_branch: Callable[[], int]) -> None:
        """`next_branch` returns the number of the branch that a command would start, or 0 if it would start none."""
        super().__init__(actions)
        self._next_branch = next_branch
        self._starts_branch = 0
        self._summary = SelectionSummary("")

    @property
    def is_wide(self) -> bool:
        """Whether the line takes most of its row."""
        return bool(self._summary.target)

    def show(self, summary: SelectionSummary, unavailable: frozenset[str] = frozenset()) -> None:
        """Draw `summary`, without the keys whose ids are in `unavailable`."""
        available = {action.id for action in self._actions} - unavailable
        summary = summary._replace(actions=tuple(filter(available.__contains__, summary.actions)))
        starts_branch = self._next_branch()
        if (summary, starts_branch) != (self._summary, self._starts_branch):
            self._summary = summary
            self._starts_branch = starts_branch
            self.set_class(self.is_wide, "-wide")
            self.redraw_changed()

    def _fill_line(self, line: Line, width: int) -> None:
        name = clip(f"{MARKER} {clean(self._summary.name)}", width * 2 // 3)
        free = width + 1 - cells(name)
        hints: list[Hint] = []
        for action_id in self._summary.actions:
            hint = self._key_hint(action_id)
            reserved = 0 if len(hints) < self._summary.main_keys else width // 3
            if hint.width + reserved <= free:
                hints.append(hint)
                free -= hint.width
        detail = leading_parts(clean(self._summary.detail), free - GAP_CELLS)
        padding = free - cells(detail) - (0 if hints else GAP_CELLS)
        line += [(name, "chosen!"), (" " * GAP_CELLS + detail + " " * padding, "plain")]
        self._append_hints(line, hints)

    def _key_hint(self, action_id: str) -> Hint:
        action, summary = BY_ID[action_id], self._summary
        label = action.label
        if action_id == "why" and summary.is_traced:
            label = DETAILS
        elif action_id == "why" and summary.has_history:
            label = "History"
        elif action_id == "inspect":
            label = summary.enter_label
        elif action_id == LIST_ID:
            label = "Break"
        elif action_id == "stage":
            label = "Next side"
        elif action_id in ("crash", "restart"):
            label = f"{label} {summary.target}" if summary.target else ""
            if self._starts_branch:
                label = f"{label} → branch {self._starts_branch}".strip()
        return Hint(displayed_key(self.app, action), action._replace(label=label))


def leading_parts(text: str, width: int) -> str:
    """Return as many of the `·`-separated parts of `text` as fit in `width`. A long first part is cut after a word."""
    while cells(text) > width and SEPARATOR in text:
        text = text.rpartition(SEPARATOR)[0]
    clipped = clip_words(text, width)
    return "" if clipped == ELLIPSIS else clipped
