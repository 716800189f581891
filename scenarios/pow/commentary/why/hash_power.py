"""Says how the hash power and the difficulty decide the growth of the chain."""

import math
from collections.abc import Collection, Iterator

from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.reason_facts import describe_spans, faults_of
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import hash_power_shares, miner, total_hash_power
from scenarios.pow.queries.forks import competing_trees, fork_height_of
from scenarios.pow.queries.run import PowEvidence, PowRun

RATE_RULE = "The block rate follows the hash power of the running miners."
PARTITION_RULE = "No block crosses the partition, so each side mines on its own branch."


def format_share(sim: PowRun, agents: Collection[int]) -> str:
    """Format the share that `agents` have in the hash power of the running miners."""
    shares = hash_power_shares(sim)
    return f"{100 * math.fsum([shares.get(agent, 0.0) for agent in agents]):.3g}%"


def describe_share(evidence: PowEvidence, node: Miner) -> Statement:
    """Say how often the running miner `node` finds a block."""
    if not node.power:
        return Statement(f"{node.name} has no hash power, so it only validates and relays blocks.")
    slowdowns = [span for span in faults_of(evidence, node.id, evidence.sim.now, FaultKind.SLOWDOWN) if not span.end]
    return by_rule(
        "A miner finds blocks at random, at a rate that follows its hash power.",
        f"{node.name} {'had' if evidence.is_past else 'has'} {format_share(evidence.sim, [node.id])} of the total.",
        describe_spans(evidence, slowdowns),
    )


def describe_total_power(evidence: PowEvidence) -> str:
    """Compare the hash power of the running miners with that at the start."""
    percent = 100 * total_hash_power(evidence.sim)
    return f"They {'had' if evidence.is_past else 'have'} {percent:,.4g}% of the initial total."


def explain_revenue(evidence: PowEvidence, node: Miner) -> Points:
    """Yield how the hash power of the running miner `node` decides its share of the blocks."""
    yield describe_share(evidence, node)
    if hash_power_shares(evidence.sim).get(node.id, 0) > 0.5:
        yield by_rule("With a majority of the hash power, a miner can outgrow any other branch, and so revert it.")


def partition_sides(sim: PowRun) -> list[list[int]]:
    """Return the sides between which an active partition lets no block pass; [] if there are none."""
    cuts, params = sim.network.cuts, sim.params
    if params.relay == "direct" and (params.topology != "mesh" or any(cut.one_way for cut in cuts)):
        return []  # direct relay needs no reply, and ignores the topology
    sides = sim.reachability().groups if cuts else []
    is_cut = any(cut.blocks(one[0], other[0]) for cut in cuts for one in sides[:2] for other in sides[:2])
    return sides if is_cut else []


def describe_sides(evidence: PowEvidence, agents: Collection[int] = ()) -> Iterator[Statement]:
    """Yield the branches on two sides of an active partition: those of the `agents`, and otherwise the largest.

    The lengths count from the first split, as in the block tree.
    """
    sim = evidence.sim
    sides = sorted(partition_sides(sim), key=lambda side: not any(agent in side for agent in agents))[:2]
    if not sides:
        return
    rule = PARTITION_RULE
    if any(cut.one_way for cut in sim.network.cuts):
        rule = "A download needs both directions, so no block crosses the one-way partition."
    trees = [max([miner(sim, agent) for agent in side], key=_public_rank).tree for side in sides]
    height = fork_height_of(competing_trees(sim) if len(competing_trees(sim)) > 1 else trees)
    names, shares = [sim.names[side[0]] for side in sides], [format_share(sim, side) for side in sides]
    lengths = [max(0, tree.tip.height - height) for tree in trees]
    branches = (
        f"Since height {height:,}, the best branch has {plural(lengths[0], 'block')} on the side of {names[0]} "
        f"({shares[0]} of the hash power), and {lengths[1]:,} on the side of {names[1]} ({shares[1]})."
    )
    yield by_rule(rule, branches if any(lengths) else "")


def _public_rank(node: Miner) -> tuple[bool, tuple[int, int]]:
    return node.public_tip is None, node.fork_choice.rank(node.tree.tip)
