"""The forks of the chain: the branches that nodes follow now, and when earlier forks began and ended."""

from engine.declarations.work import ChainFork
from engine.views.memoize import memoize
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.tree import BlockTree
from scenarios.pow.queries.cluster import CanonicalChain, canonical_chain, miner, miners, running_miners
from scenarios.pow.queries.run import PowRun

ENDED_FORKS = "ended forks"  # a table of the latest ones by their start, with the last reorg and the deepest one
REMEMBERED_FORKS = 64


def latest_forks(sim: PowRun) -> tuple[ChainFork, ...]:
    """Return the forks that have ended lately, and the current one if there is one."""
    forks = [ChainFork(start, end, depth) for start, (end, depth) in sim.meters.tables.get(ENDED_FORKS, {}).items()]
    if len(trees := competing_trees(sim)) > 1:
        height = fork_height_of(trees) + 1
        first_blocks = {tree.id_at(height): tree.block_at(height) for tree in trees if tree.id_at(height)}
        found = sorted([found_at(sim, record) for record in first_blocks.values()])
        forks += [ChainFork(start) for start in found[1:2]]
    return tuple(forks)


@memoize()
def public_chain(sim: PowRun) -> CanonicalChain:
    """Return the canonical chain, with the blocks that a private miner has published on top of it.

    The canonical chain leaves out the tip of such a miner, although its published blocks are only in flight.
    """
    chain = canonical_chain(sim)
    for node in running_miners(sim):
        if node.public_tip is not None and node.tree.is_active(chain.tip):
            published = node.tree.block_at(node.tree.tip.height - len(node.hidden))
            if published.height > chain.tip.height:
                chain = CanonicalChain(node, published)
    return chain


def fork_length(sim: PowRun) -> int:
    """Return the blocks of the longest branch since the last common one, or 0 if no running node is on a fork.

    The block tree's longest bar has this length, so a private branch counts too.
    """
    canonical = public_chain(sim)
    trees = {node.tree.tip.id: node.tree for node in miners(sim) if sim.is_up(node.id)}
    rivals = [tree for tree in trees.values() if not canonical.holds(tree.tip.id, tree.tip.height)]
    if not rivals:
        return 0
    common_height = min(canonical.tip.height, fork_height_of([canonical.miner.tree, *rivals]))
    return max(canonical.tip.height, *[tree.tip.height for tree in rivals]) - common_height


def record_end_of_fork(sim: PowRun, node: Miner, depth: int) -> None:
    """Record that `node` has left a fork in its latest reorg, which reverted `depth` blocks."""
    tree, forks = node.tree, sim.meters.tables.setdefault(ENDED_FORKS, {})
    *_, first_reverted = tree.ancestors(tree.records[node.reorgs[-1].left], depth)
    rival = tree.block_at(min(first_reverted.height, tree.tip.height))
    start = max(found_at(sim, first_reverted), found_at(sim, rival))
    _, deepest = forks.get(start, (0, 0))
    forks[start] = sim.now, max(deepest, depth)
    if len(forks) > REMEMBERED_FORKS:
        del forks[next(iter(forks))]


@memoize()
def competing_trees(sim: PowRun) -> list[BlockTree]:
    """Return one tree for each public tip of a running node, omitting tips that another one extends."""
    tips = {node.tree.tip.id: node.tree for node in miners(sim) if sim.is_up(node.id) and node.public_tip is None}
    trees = list(tips.values())
    return [tree for tree in trees if not any(other.is_active(tree.tip) for other in trees if other is not tree)]


def fork_height_of(trees: list[BlockTree]) -> int:
    """Return the last height at which all active chains agree."""
    height = min([tree.tip.height for tree in trees])
    while height and len({tree.id_at(height) for tree in trees}) > 1:
        height -= 1
    return height


def branch_lengths(trees: list[BlockTree]) -> list[int]:
    """Return the blocks of each active chain since the last common one, the longest first."""
    fork_height = fork_height_of(trees)
    return sorted([tree.tip.height - fork_height for tree in trees], reverse=True)


def found_at(sim: PowRun, record: BlockRecord) -> int:
    """Return the time (µs) at which a block was mined. Its timestamp, which may be skewed, stands in for an old one."""
    finder = record.body.miner  # unverified: a block can name any miner
    known = miner(sim, finder).mined_blocks.get(record.id) if 0 <= finder < len(sim.agents) else None
    return known[0] if known else min(record.times[-1], sim.now)
