"""Says why a miner's row reads as it does."""

from itertools import islice

from engine.base.duration import format_moment
from engine.base.plural import plural
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from scenarios.pow.commentary.why import branches, hash_power
from scenarios.pow.commentary.why.attacks import explain_eclipse
from scenarios.pow.protocol.chain import short_id
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import blocks_behind, canonical_chain
from scenarios.pow.queries.forks import found_at
from scenarios.pow.queries.run import PowEvidence


def explain_miner(evidence: PowEvidence, node: Miner) -> Points:
    """Yield why the running miner `node` has its tip."""
    sim = evidence.sim
    best = canonical_chain(sim)
    if node.eclipsed_by:
        yield from explain_eclipse(evidence, node)
    elif node.public_tip is not None:  # the answer has begun with its attack
        return
    elif node.tree.tip.id == best.tip.id:
        yield from _explain_leader(evidence, node)
    elif any(node.id in side and best.miner.id not in side for side in hash_power.partition_sides(sim)):
        yield from hash_power.describe_sides(evidence, [node.id, best.miner.id])
    elif node.downloader.pending_headers:
        headers = plural(len(node.downloader.pending_headers), "such header")
        yield by_rule("A node is syncing while it has headers without their blocks.", f"{node.name} has {headers}.")
        yield from branches.explain_lag(evidence, node, best.miner.tree, best.tip)
    else:
        yield branches.describe_lag(node, best.miner.tree, best.tip)
        yield from branches.explain_lag(evidence, node, best.miner.tree, best.tip)


def _explain_leader(evidence: PowEvidence, node: Miner) -> Points:
    """Yield the reason for a miner that has the canonical tip. Its latest reorg counts until it has a later block."""
    sim, tip = evidence.sim, node.tree.tip
    if node.reorgs and found_at(sim, tip) <= node.reorgs[-1].time:
        yield from islice(branches.explain_reorg(evidence, node, node.reorgs[-1]), 1)
    arrived = node.arrivals.get(tip.id)
    verb = "found" if tip.height and tip.body.miner == node.id else "received"
    when = "" if arrived is None else f", which it {verb} at {format_moment(arrived)}"
    block = f"{short_id(tip.id)} at height {tip.height:,}{when}" if tip.height else "only the genesis block"
    yield by_rule(branches.BUILD_RULE, f"{node.name} has {block}.")
    yield from list(hash_power.describe_sides(evidence, [node.id])) or [hash_power.describe_share(evidence, node)]


def explain_stopped_miner(evidence: PowEvidence, node: Miner) -> Points:
    """Yield how the chain grows without `node`."""
    sim = evidence.sim
    yield by_rule(hash_power.RATE_RULE, hash_power.describe_total_power(evidence))
    if behind := blocks_behind(sim, node):
        lag = f"{node.name} is {plural(behind, 'block')} behind the chain."
        yield by_rule("The others do not wait for a stopped miner.", lag)
