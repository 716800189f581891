"""Finds the blocks that have yet to reach a miner."""

from __future__ import annotations

from itertools import takewhile

from engine.base.duration import SECOND
from engine.views.memoize import memoize
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import competing_trees, found_at, public_chain
from scenarios.pow.queries.run import PowRun

LATE_AFTER_DELAYS = 12  # message delays; a block needs three for each hop
MAX_USUAL_LAG = 4  # blocks; a miner that lacks more stands out, however new they are


def _missing_blocks(node: Miner, source: BlockTree, tip: BlockRecord) -> list[BlockRecord]:
    """Return the blocks that `node` lacks of the branch of `source` that ends at `tip`, newest first."""
    tree = node.tree
    if tip.id in tree.records:
        return []
    blocks = source.ancestors(tip, max(0, tip.height - tree.root.height))
    return list(takewhile(lambda block: block.id not in tree.records, blocks))


def missing_since(sim: PowRun, node: Miner) -> list[int]:
    """Return when each canonical block that `node` lacks was mined (µs), newest first."""
    chain = cluster.canonical_chain(sim)
    return [found_at(sim, block) for block in _missing_blocks(node, chain.miner.tree, chain.tip)]


@memoize()
def open_deliveries(sim: PowRun) -> list[int]:
    """Return the times of `missing_since` for all running miners."""
    return [time for node in cluster.running_miners(sim) for time in missing_since(sim, node)]


@memoize()
def open_deliveries_with_forks(sim: PowRun) -> list[int]:
    """Return the `open_deliveries`, and those of the blocks on rival branches that have met a fault.

    Without a fault, a miner may never get a block that loses a tie, because its peers relay only their own chains.
    """
    chain = cluster.canonical_chain(sim)
    rivals = [tree for tree in competing_trees(sim) if not chain.holds(tree.tip.id, tree.tip.height)]
    missing = {
        (node.id, block.id): found_at(sim, block)
        for tree in rivals
        for node in cluster.running_miners(sim)
        for block in _missing_blocks(node, tree, tree.tip)
        if not chain.holds(block.id, block.height)
    }
    delayed = {time for time in set(missing.values()) if sim.fault_log.spans.between(time, sim.now)}
    return open_deliveries(sim) + [time for time in missing.values() if time in delayed]


def follows_best_chain(sim: PowRun, node: Miner) -> bool:
    """Return whether the tip of `node` is on the canonical chain. As in Agents, it may lack blocks in flight."""
    missing = missing_since(sim, node)
    oldest = min(missing, default=sim.now)
    is_old = sim.now - oldest > LATE_AFTER_DELAYS * sim.params.latency * SECOND
    is_late = len(missing) > MAX_USUAL_LAG or (is_old and sim.fault_log.spans.between(oldest, sim.now))
    return not is_late and public_chain(sim).holds(node.tree.tip.id, node.tree.tip.height)
