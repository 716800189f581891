"""Finds the blocks of the canonical chain that have yet to reach a miner."""

from __future__ import annotations

from itertools import takewhile

from engine.views.memoize import memoize
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import found_at
from scenarios.pow.queries.run import PowRun


def missing_since(sim: PowRun, node: Miner) -> list[int]:
    """Return when each canonical block that `node` lacks was mined (µs), newest first."""
    chain, tree = cluster.canonical_chain(sim), node.tree
    if chain.tip.id in tree.records:
        return []
    blocks = chain.miner.tree.ancestors(chain.tip, max(0, chain.tip.height - tree.root.height))
    return [found_at(sim, block) for block in takewhile(lambda block: block.id not in tree.records, blocks)]


@memoize()
def open_deliveries(sim: PowRun) -> list[int]:
    """Return the times of `missing_since` for all running miners."""
    return [time for node in cluster.running_miners(sim) for time in missing_since(sim, node)]
