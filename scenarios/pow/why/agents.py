"""Says why a miner's row reads as it does."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import format_moment
from engine.base.plural import plural
from scenarios.pow.chain import short_id
from scenarios.pow.cluster import blocks_behind, canonical_chain, double_spenders, running_miners
from scenarios.pow.forks import competing_trees
from scenarios.pow.miner import Miner
from scenarios.pow.why.attacks import explain_eclipse
from scenarios.pow.why.delays import explain_download
from scenarios.pow.why.hash_power import describe_block_rate, describe_search, describe_sides, partition_sides
from scenarios.pow.why.status import describe_lag, explain_first_missing_block, explain_other_branch, explain_slow_links

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def explain_miner(evidence: RunEvidence, node: Miner) -> Points:
    """Yield why the running miner `node` has its tip."""
    sim = evidence.sim
    best = canonical_chain(sim)
    if node.eclipsed_by:
        yield from explain_eclipse(evidence, node)
    elif node.public_tip is not None:  # the answer has begun with its attack
        yield from [] if node.id in double_spenders(sim) else [describe_search(evidence, node)]
    elif node.tree.tip.id == best.tip.id:
        yield from _explain_leader(evidence, node)
    elif any(node.id in side and best.miner.id not in side for side in partition_sides(sim)):
        yield from describe_sides(evidence, [node.id, best.miner.id])
        yield describe_lag(evidence, node, best.miner.tree, best.tip)
    elif node.downloader.pending_headers:
        headers = plural(len(node.downloader.pending_headers), "such header")
        yield f"A node is syncing while it has headers without their blocks. {node.name} has {headers}."
        yield from explain_first_missing_block(evidence, node, best.miner.tree, best.tip)
        yield from explain_download(evidence, node)
    else:
        yield from explain_other_branch(evidence, node, best.miner.tree, best.tip)


def _explain_leader(evidence: RunEvidence, node: Miner) -> Points:
    """Yield the reason for a miner that has the canonical tip."""
    sim, tip = evidence.sim, node.tree.tip
    if not tip.height:
        yield f"{node.name} has no block yet but the genesis block, so it follows that."
    else:
        arrived = node.arrivals.get(tip.id)
        verb = "found" if tip.body.miner == node.id else "received"
        when = "" if arrived is None else f", which it {verb} at {format_moment(arrived)}"
        yield (
            f"A node follows the block with the most work that it has. {node.name} has {short_id(tip.id)} at height "
            f"{tip.height:,}{when}."
        )
    yield from describe_sides(evidence, [node.id])
    rivals = [one for one in running_miners(sim) if one.tree in competing_trees(sim) and one.tree.tip.id != tip.id]
    if rivals:
        yield from explain_slow_links(evidence, node, rivals[0])
    yield describe_search(evidence, node)


def explain_stopped_miner(evidence: RunEvidence, node: Miner) -> Points:
    """Yield how the chain grows without `node`, and how it catches up."""
    sim = evidence.sim
    yield describe_block_rate(evidence)
    if behind := blocks_behind(sim, node):
        if sim.lifecycle.is_frozen(node.id):
            rule = "After a thaw, it reads the messages that have waited, and fetches what it lacks."
        else:
            rule = "After a restart, it asks a peer for the missing headers, and then for their blocks."
        yield f"No miner waits for {node.name}, whose tip is {plural(behind, 'block')} below that of the chain. {rule}"
