"""Finds the blocks of the canonical chain that have yet to reach a miner."""

from itertools import takewhile

from engine.base.duration import SECOND
from engine.views.memoize import memoize
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster
from scenarios.pow.queries.forks import found_at, public_chain
from scenarios.pow.queries.run import PowRun

LATE_AFTER_DELAYS = 12  # message delays; a block needs three for each hop
MAX_USUAL_LAG = 4  # blocks; a miner that lacks more stands out, however new they are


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
    tip = cluster.canonical_chain(sim).tip.id
    behind = [node for node in cluster.running_miners(sim) if tip not in node.tree.records]
    return [time for node in behind for time in missing_since(sim, node)]


def follows_best_chain(sim: PowRun, node: Miner) -> bool:
    """Return whether the tip of `node` is on the canonical chain. As in Agents, it may lack blocks in flight."""
    missing = missing_since(sim, node)
    oldest = min(missing, default=sim.now)
    is_old = sim.now - oldest > LATE_AFTER_DELAYS * sim.params.latency * SECOND
    is_late = len(missing) > MAX_USUAL_LAG or (is_old and sim.fault_log.spans.between(oldest, sim.now))
    return not is_late and public_chain(sim).holds(node.tree.tip.id, node.tree.tip.height)
