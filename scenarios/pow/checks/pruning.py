"""Discards old blocks, so that a run without an end has bounded state.

Pruning is garbage collection by the simulator, not part of the protocol. It looks at all nodes at once and discards
only blocks that none of them can request or revert. A node that is down or partitioned therefore delays pruning, and
can always catch up.

It discards the blocks that are `retain` below the last block that all nodes share. A node that joins starts from the
oldest retained block and its ledger.
"""

from bisect import bisect_left
from collections.abc import Sequence
from itertools import accumulate

from engine.base.duration import SECOND
from engine.declarations.decorators import hears
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.pow.protocol import notes
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.cluster import FoundBlock
from scenarios.pow.queries.run import PowRun

DEMO_RETAIN = 288  # as many blocks as a pruned Bitcoin node keeps
PRUNINGS_PER_WINDOW = 4  # attempts to prune while `retain` blocks are mined


class PowPruning(Scenario):
    """The observers of `ProofOfWork` that implement the `retain` parameter."""

    params: PowParams

    @hears(notes.Mined)
    def prune_old_blocks(self, sim: PowRun, noted: Noted[notes.Mined]) -> None:
        """Move the root of every node's block tree forward, and add the discarded blocks to the totals."""
        retain = self.params.retain
        if not retain or counters.MINED.value(sim) % max(1, retain // PRUNINGS_PER_WINDOW):
            return
        nodes = _present_nodes(sim)
        blocks = cluster.collect_blocks(sim)
        window = round(self.params.latency * SECOND)
        highest = _common_height(nodes) - retain
        tree = nodes[0].tree
        for index in reversed(_cut_points(blocks)):
            block = blocks[index]
            # `rival_share` needs the blocks that were found within `window` of each discarded one.
            is_old = block.height <= highest and block.time <= sim.now - window
            if is_old and self.can_be_root(sim, root := tree.block_at(block.height)):
                cluster.count_pruned(sim, blocks, index, window)
                for node in cluster.miners(sim):
                    node.forget_mined(root.height)
                for node in nodes:
                    node.prune(root)
                return

    def can_be_root(self, sim: PowRun, record: BlockRecord) -> bool:
        """Return whether the ancestors of `record` may be discarded. A subclass can add conditions."""
        return True

    @hears("join")
    def install_snapshot(self, sim: PowRun, noted: Noted) -> None:
        """Give a new node its chain at once: the genesis block or, after pruning, the root block and its ledger."""
        node, peer = cluster.miner(sim, noted.agent), _present_nodes(sim)[0]
        if peer.tree.root.height:
            node.start_from_snapshot(peer)
        node.init_chain()


def _present_nodes(sim: PowRun) -> list[Miner]:
    return [cluster.miner(sim, agent) for agent in sim.present()]


def _common_height(nodes: Sequence[Miner]) -> int:
    """Return the height of the last block that all `nodes` have on their active chain and have settled."""
    first = nodes[0].tree
    heights = range(first.root.height, min(node.settled_height() for node in nodes) + 1)

    def is_disputed(height: int) -> bool:
        return any(node.tree.id_at(height) != first.id_at(height) for node in nodes)

    return heights.start + bisect_left(heights, True, key=is_disputed) - 1


def _cut_points(blocks: Sequence[FoundBlock]) -> list[int]:
    """Return the indexes of the `blocks` that are higher than all earlier ones and lower than all later ones.

    No fork spans such a block, so the metrics of the blocks before it are final.
    """
    heights = [block.height for block in blocks]
    highest_until = list(accumulate(heights, max))
    lowest_from = list(accumulate(reversed(heights), min))[::-1]
    return [
        index
        for index in range(1, len(heights) - 1)
        if highest_until[index - 1] < heights[index] < lowest_from[index + 1]
    ]
