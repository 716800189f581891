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
    """A tree node. `marks` and `outcome` summarize its subtree, so that it is informative when collapsed.

    Attributes:
        key: The unique selection key.
        label: The text that is shown.
        value: Its value.
        marks: The values below this node.
        outcome: The result of combining those values.
        tone: The tone of the outcome.
        children: The nodes below it.
        more: The number of children that are not included.
        agent: The owner, which colours the label's first word and is the target of fault keys.
        is_open: Expanded until the user toggles it.
        events: The events that delivered the value, oldest first, for the causal trace.
    """

    key: str
    label: str
    value: MatrixCell
    marks: tuple[MatrixCell, ...] = ()
    outcome: str = ""
    tone: Tone = "plain"
    children: tuple[TreeNode, ...] = ()
    more: int = 0
    agent: int = -1
    is_open: bool = False
    events: tuple[int, ...] = ()


class Tree(MainViewPart, frozen=True):
    """A collapsible outline of nodes.

    If the tree is the first part of the view, `←` and `→` collapse and expand a node, and `<` and `>` a whole subtree.

    Attributes:
        title: The heading of the part.
        roots: The nodes at the top level.
        heads: The headings of the value, marks and outcome columns.
        more: The number of roots that are not included.
        mark_names: If every node has the same kinds of marks: the heading of each, in order.
    """

    title: str
    roots: tuple[TreeNode, ...]
    heads: tuple[str, str, str] = ("", "", "")
    more: int = 0
    mark_names: tuple[str, ...] = ()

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
