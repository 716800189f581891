"""Says how the hash power and the difficulty decide the growth of the chain."""

from __future__ import annotations

import math
from collections.abc import Collection, Iterator
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import NORMAL_SLOWNESS, FaultKind
from engine.simulation import Simulation
from scenarios.pow.chain import expected_hashes
from scenarios.pow.cluster import canonical_chain, found_blocks, hash_power_shares, running_miners, total_hash_power
from scenarios.pow.miner import Miner

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def format_share(sim: Simulation, agents: Collection[int]) -> str:
    """Format the share that `agents` have in the hash power of the running miners."""
    shares = hash_power_shares(sim)
    return f"{100 * math.fsum([shares.get(agent, 0.0) for agent in agents]):.3g}%"


def mean_search_time(node: Miner, power: float) -> int:
    """Return the mean time (µs) in which `power`, a share of the initial hash power, finds a block on `node`'s tip."""
    difficulty = expected_hashes(node.tree.tip.next_target) / expected_hashes(node.rules.target)
    return round(node.rules.interval * difficulty / power)


def describe_search(evidence: RunEvidence, node: Miner) -> str:
    """Say how long the running miner `node` needs for a block."""
    if not node.power:
        return f"{node.name} has no hash power, so it only validates and relays blocks."
    slowness = node.ctx.slowness / NORMAL_SLOWNESS
    mean = brief_duration(mean_search_time(node, node.power / slowness))
    pace = "" if slowness == 1 else f" and {slowness:g}× the usual time for each hash"
    return (
        f"A block takes {expected_hashes(node.tree.tip.next_target):,} hashes on average. With "
        f"{format_share(evidence.sim, [node.id])} of the hash power{pace}, {node.name} needs {mean} for that many."
    )


def describe_block_rate(evidence: RunEvidence) -> str:
    """Say how the hash power of the running miners sets the time between blocks."""
    sim = evidence.sim
    power, node = total_hash_power(sim), canonical_chain(sim).miner
    if not power:
        return "Only hashing finds blocks, and no running miner has any hash power."
    mean, usual = (brief_duration(time) for time in (mean_search_time(node, power), node.rules.interval))
    have, takes = ("had", "took") if evidence.is_past else ("have", "takes")
    return (
        f"The block rate follows the hash power. The running miners {have} {100 * power:,.4g}% of the initial "
        f"total, so a block {takes} {mean} on average{'' if mean == usual else f' instead of {usual}'}."
    )


def describe_retargeting(sim: Simulation) -> str:
    """Say when the difficulty adjusts to a change of the hash power."""
    period = sim.params.retarget
    if not period:
        return "With retarget=0, the difficulty does not adjust to the hash power."
    height = (canonical_chain(sim).tip.height // period + 1) * period
    return f"The difficulty adjusts every {plural(period, 'block')}, next at height {height:,}."


def explain_revenue(evidence: RunEvidence, node: Miner) -> Points:
    """Yield how the hash power of the running miner `node` decides its share of the blocks."""
    sim = evidence.sim
    yield describe_search(evidence, node)
    others = total_hash_power(sim) - node.power * NORMAL_SLOWNESS / node.ctx.slowness
    if any(other.power for other in running_miners(sim) if other is not node):
        mean = brief_duration(mean_search_time(node, others))
        yield f"The first miner to find a block extends the chain. The others together need {mean} on average."
    if hash_power_shares(sim).get(node.id, 0) > 0.5:
        yield "With a majority of the hash power, a miner can outgrow any other branch, and so revert its blocks."


def partition_sides(sim: Simulation) -> list[list[int]]:
    """Return the sides between which an active partition lets no block pass; [] if there are none."""
    cuts, params = sim.network.cuts, sim.params
    if params.relay == "direct" and (params.topology != "mesh" or any(cut.one_way for cut in cuts)):
        return []  # direct relay needs no reply, and ignores the topology
    sides = sim.reachability().groups if cuts else []
    return sides if len(sides) > 1 else []


def describe_sides(evidence: RunEvidence, agents: Collection[int] = ()) -> Iterator[str]:
    """Yield what two sides of an active partition have found: those of the `agents`, and otherwise the largest."""
    sim = evidence.sim
    sides = partition_sides(sim)
    if not sides:
        return
    start = sim.fault_log.spans.active(FaultKind.PARTITION)[-1].start.time
    finders = [block.miner for block in found_blocks(sim) if block.time >= start]
    first, second = sorted(sides, key=lambda side: not any(agent in side for agent in agents))[:2]
    first_count, second_count = (sum([finder in side for finder in finders]) for side in (first, second))
    if any(cut.one_way for cut in sim.network.cuts):
        rule = "A download needs both directions, so no block crosses the one-way partition."
    else:
        rule = "No block crosses the partition, so each side mines on its own branch."
    yield (
        f"{rule} Since {format_moment(start)}, the side of {sim.names[first[0]]} ({format_share(sim, first)} of the "
        f"hash power) has found {plural(first_count, 'block')}, and that of {sim.names[second[0]]} "
        f"({format_share(sim, second)}) has found {second_count:,}."
    )
