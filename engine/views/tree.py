"""A tree on the stage: a row for each node, which people fold and unfold."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from msgspec import Struct

from engine.views.tone import Tone

if TYPE_CHECKING:
    from engine.views.stage import MatrixCell


class TreeNode(Struct, frozen=True):
    """A node with its `value`. `marks` sum up what lies below it, and `outcome` says what follows from that, so that it
    tells its story when it is folded, too."""

    key: str  # by which it is selected; no other node has it
    label: str
    value: MatrixCell
    marks: tuple[MatrixCell, ...] = ()
    outcome: str = ""
    tone: Tone = "plain"  # of the outcome
    children: tuple[TreeNode, ...] = ()
    more: int = 0  # children that are left out
    agent: int = -1  # whose it is: the label's first word has its colour, and keys for agents strike it
    is_open: bool = False  # until somebody folds or unfolds it


class Tree(Struct, frozen=True):
    """Nodes below their `roots`, of which `more` are left out. `heads` stand above values, marks and outcomes."""

    title: str
    roots: tuple[TreeNode, ...]
    heads: tuple[str, str, str] = ("", "", "")
    more: int = 0

    def find(self, key: str) -> TreeNode | None:
        """The node with this key, folded away or not."""
        return next((node for node in walk(self.roots) if node.key == key), None)


def walk(nodes: Sequence[TreeNode]) -> Iterator[TreeNode]:
    """Each of these nodes, followed by all below it."""
    for node in nodes:
        yield node
        yield from walk(node.children)
