"""The fork choice rule with finality (Buterin & Griffith 2017, section 2.2), and the words that say so."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, cast

from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.fork_choice import ForkChoice
from scenarios.pow.protocol.relay import FullNode

if TYPE_CHECKING:
    from scenarios.hybrid.protocol.node import Node

OVERRULED = -1  # the priority of a branch that lacks the justified checkpoint


class CheckpointFirst(ForkChoice, frozen=True):
    """A node follows a branch that has its justified checkpoint. Among those, the rule of proof of work decides."""

    fetches_lighter = True  # any branch may have the next justified checkpoint

    def priority(self, node: FullNode, tip: BlockRecord) -> int:
        """Return the height of the node's justified checkpoint, or `OVERRULED` if the branch lacks it."""
        justified = cast("Node[Any]", node).justified
        return justified.height if node.tree.descends_from(tip, justified) else OVERRULED

    def describe(self) -> str:
        return f"A node follows the branch with the {self.words.most} among those that have its justified checkpoint."

    def describe_switch(self, node: FullNode, left: BlockRecord, joined: BlockRecord) -> str:
        if self.priority(node, joined) != self.priority(node, left):
            return "to follow the justified checkpoint"
        return super().describe_switch(node, left, joined)

    def describe_new_block(self) -> str:
        return f"{super().describe_new_block()} But always prefer a branch that has the justified checkpoint."
