"""The data of a state graph."""

from __future__ import annotations

from typing import TYPE_CHECKING, Literal

from msgspec import Struct

from engine.base.tone import Tone
from engine.base.viewdata.main_view.part import Explanation, MainViewPart

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder

TokenStatus = Literal["running", "queued", "waiting", "retrying"]


class GraphToken(Struct, frozen=True):
    """An execution that is in a state. Its `number` is shown, and picks its colour."""

    number: int
    status: TokenStatus = "running"


class GraphNode(Struct, frozen=True):
    """A state, with the executions that are in it."""

    key: str  # the unique selection key
    label: str
    kind: str = ""  # a short word or a glyph in its border
    tokens: tuple[GraphToken, ...] = ()
    visits: int = 0  # a state without any is dimmed
    tone: Tone = "plain"
    is_critical: bool = False
    is_error_path: bool = False  # such states are drawn below the others, from right to left
    event: int = 0  # the event at which it was last entered, for the causal trace
    is_unreached: bool = False  # such a state has a dotted border


class GraphEdge(Struct, frozen=True):
    """A transition between two nodes, given by their indexes."""

    source: int
    target: int
    is_error: bool = False
    is_critical: bool = False
    is_unreached: bool = False  # such a transition has a hollow arrowhead


class StateGraph(MainViewPart, frozen=True):
    """States and their transitions, from left to right. List `nodes` so that only loops lead to an earlier one."""

    title: str
    nodes: tuple[GraphNode, ...]
    edges: tuple[GraphEdge, ...]
    focus: int = 0  # the index of the node to keep in view if the graph is larger than the pane
    more: int = 0  # the number of states that are not included

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the event at which the state `key` was last entered."""
        return Explanation(next((state.event for state in self.nodes if state.key == key), event))
