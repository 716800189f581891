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
    """An execution that is in a state. Its `number` is shown, and picks its colour.

    Attributes:
        number: The number of the execution.
        status: Its status, such as `running`.
    """

    number: int
    status: TokenStatus = "running"


class GraphNode(Struct, frozen=True):
    """A state, with the executions that are in it.

    Attributes:
        key: The unique selection key.
        label: The text that is shown.
        kind: A short word or a glyph in its border.
        tokens: The executions that are in it.
        visits: The number of visits. A state without any is dimmed.
        tone: Its colour.
        is_critical: Whether it is on the critical path.
        is_error_path: Whether it handles an error. Such states are drawn below the others, from right to left.
        event: The event at which it was last entered, for the causal trace.
        is_unreached: Whether no execution has reached it. It then has a dotted border.
    """

    key: str
    label: str
    kind: str = ""
    tokens: tuple[GraphToken, ...] = ()
    visits: int = 0
    tone: Tone = "plain"
    is_critical: bool = False
    is_error_path: bool = False
    event: int = 0
    is_unreached: bool = False


class GraphEdge(Struct, frozen=True):
    """A transition between two nodes, given by their indexes.

    Attributes:
        source, target: The indexes of its nodes.
        is_error: Whether it is taken on an error.
        is_critical: Whether it is on the critical path.
        is_unreached: Whether no execution has taken it. It then has a hollow arrowhead.
    """

    source: int
    target: int
    is_error: bool = False
    is_critical: bool = False
    is_unreached: bool = False


class StateGraph(MainViewPart, frozen=True):
    """States and their transitions, from left to right. List `nodes` so that only loops lead to an earlier one.

    The layout is automatic, and scrolls if the graph is larger than the pane.

    Attributes:
        title: The heading of the part.
        nodes: The states.
        edges: The transitions.
        focus: The index of the node to keep in view if the graph is larger than the pane.
        more: The number of states that are not included.
        captions: The lines below the graph, with their tones.
    """

    title: str
    nodes: tuple[GraphNode, ...]
    edges: tuple[GraphEdge, ...]
    focus: int = 0
    more: int = 0
    captions: tuple[tuple[str, Tone], ...] = ()

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the event at which the state `key` was last entered."""
        return Explanation(next((state.event for state in self.nodes if state.key == key), event))
