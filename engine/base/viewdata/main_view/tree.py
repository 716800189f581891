"""The data of a collapsible tree."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, ClassVar

from msgspec import Struct

from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.charts import MatrixCell
from engine.base.viewdata.main_view.part import Explanation, MainViewPart

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder


class TreeNode(Struct, frozen=True):
    """A tree node. `marks` and `outcome` summarize its subtree, so that it is informative when collapsed."""

    key: str  # the unique selection key
    label: str
    value: MatrixCell
    marks: tuple[MatrixCell, ...] = ()  # the values below this node
    outcome: str = ""  # the result of combining those values
    tone: Tone = "plain"  # the tone of the outcome
    children: tuple[TreeNode, ...] = ()
    more: int = 0  # the number of children that are not included
    agent: int = -1  # the owner, which colours the label's first word and is the target of fault keys
    is_open: bool = False  # expanded until the user toggles it
    events: tuple[int, ...] = ()  # the events that delivered the value, oldest first, for the causal trace


class Tree(MainViewPart, frozen=True):
    """A collapsible outline of nodes."""

    title: str
    roots: tuple[TreeNode, ...]
    heads: tuple[str, str, str] = ("", "", "")  # the headings of the value, marks and outcome columns
    more: int = 0  # the number of roots that are not included
    mark_names: tuple[str, ...] = ()  # if every node has the same kinds of marks: the heading of each, in order

    guide: ClassVar[ChartGuide] = chart_guides.TREE

    def find(self, key: str) -> TreeNode | None:
        """Return the node with this key, even if it is inside a collapsed node, or None."""
        return next((node for node in walk(self.roots) if node.key == key), None)

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the events that delivered the value of the node `key`."""
        node = self.find(key)
        deliveries = node.events if node else ()
        return Explanation(event, [step for delivery in deliveries for step in finder.steps_to(delivery)[-1:]])


def walk(nodes: Sequence[TreeNode]) -> Iterator[TreeNode]:
    """Yield `nodes` and their descendants in pre-order."""
    for node in nodes:
        yield node
        yield from walk(node.children)
