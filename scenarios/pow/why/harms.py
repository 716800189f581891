"""Says how faults fork the chain or slow its growth, and which rules tolerate them."""

from __future__ import annotations

import math
from collections.abc import Iterator, Sequence
from itertools import pairwise
from typing import TYPE_CHECKING

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.work import ChainFork
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.tools.explanation.reasons.evidence import RunEvidence
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure
from engine.views.behaviours import active_attackers
from engine.views.stopped import STOP_KINDS
from scenarios.pow import notes
from scenarios.pow.chain import Block
from scenarios.pow.cluster import canonical_chain, found_blocks, miner, miners, running_miners, total_hash_power
from scenarios.pow.forks import competing_trees, latest_forks
from scenarios.pow.invariants import DOUBLE_SPENDS, MISSED_BLOCKS
from scenarios.pow.messages import GetData, Inv
from scenarios.pow.why import delays
from scenarios.pow.why.attacks import WITHHOLDER_RULE, explain_attack, explain_eclipse
from scenarios.pow.why.hash_power import describe_block_rate, describe_retargeting, describe_sides
from scenarios.pow.why.status import explain_fork

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.hooks import Points

POWER_KINDS = (*STOP_KINDS, FaultKind.DEPARTURE, FaultKind.SLOWDOWN)
"""The faults of a miner that reduce the hash power."""


def explain_harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults of `period` have done its harm."""
    harm = period.harm
    if harm.measure is Measure.VIOLATION:  # no fault or attack of this scenario violates an invariant
        return
    if harm.kind == DOUBLE_SPENDS:
        yield from evidence.notes(notes.Defrauded, period.start, period.end)[-1:]
    elif harm.kind == MISSED_BLOCKS:
        yield from _explain_eclipses(evidence, period)
    elif harm.measure is Measure.FORK and not period.is_over:
        yield from _explain_open_fork(evidence, period)
    elif harm.measure in (Measure.FORK, Measure.FAILURES):
        yield from _explain_past_fork(evidence, period)
    else:
        yield from _explain_slow_growth(evidence, period)


def _explain_eclipses(evidence: RunEvidence, period: HarmPeriod) -> Points:
    victims = [] if period.is_over else [node for node in running_miners(evidence.sim) if node.eclipsed_by]
    yield from explain_eclipse(evidence, victims[0]) if victims else _describe_eclipses(evidence, period)


def _describe_eclipses(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    for node in miners(evidence.sim):
        for span in delays.eclipses(evidence.sim, node.id, period.start, period.end)[-1:]:
            yield f"{delays.ECLIPSE_RULE} {delays.describe_span(evidence, node.name, 'eclipsed', span)}"


# Forks


def _explain_open_fork(evidence: RunEvidence, period: HarmPeriod) -> Points:
    sim = evidence.sim
    attackers = [node for node in running_miners(sim) if node.public_tip is not None and node.hidden]
    if len(trees := competing_trees(sim)) > 1:
        yield from explain_fork(evidence, trees)
    elif attackers:
        yield from explain_attack(evidence, attackers[0])
    else:
        yield from _explain_past_fork(evidence, period)


def _explain_past_fork(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield what kept the blocks apart, and then the deepest reorg."""
    fork = _first_fork(evidence.sim, period)
    causes = list(_describe_partitions(evidence, period))
    if causes and fork and fork.start < min([span.start.time for span in period.faults]):
        causes[0] += f" The chain had already forked at {format_moment(fork.start)}."
    causes += _describe_eclipses(evidence, period)
    causes += _explain_bad_links(evidence, period)
    if len(causes) == 1 and any(span.end for span in _faults_of(period, FaultKind.PARTITION)):
        causes.append(f"A heal itself sends no blocks. {delays.announcement_rule(evidence.sim)}")
    yield from causes[:2]
    reorgs = evidence.notes(notes.Reorg, period.start, min(period.end, fork.end) if fork and fork.end else period.end)
    if reorgs:
        yield max(reversed(reorgs), key=lambda reorg: reorg.data.depth)


def _first_fork(sim: Simulation, period: HarmPeriod) -> ChainFork | None:
    """Return the fork with which `period` starts, if it has ended. The start of `period` may be rounded down."""
    forks = latest_forks(sim) if period.harm.measure is Measure.FORK else ()
    ended = [fork for fork in forks if fork.end and fork.start < period.start + SECOND and period.start < fork.end]
    return max(ended, key=lambda fork: fork.end or 0, default=None)


def _describe_partitions(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    """Yield what the sides of the longest partition of `period` have mined."""
    sim = evidence.sim
    spans = [span for span in _faults_of(period, FaultKind.PARTITION) if _separates_all(sim, span)]
    if not spans:
        return
    span = max(spans, key=lambda one: min(one.end_time, period.end) - one.start.time)
    end = min(span.end_time, period.end)
    finders = [block.miner for block in found_blocks(sim) if span.start.time <= block.time <= end]
    first, second = span.target.parts[:2]
    first_count, second_count = (sum([finder in side for finder in finders]) for side in (first, second))
    yield (
        f"No block crosses a partition, so each side mines on its own branch. From {format_moment(span.start.time)} "
        f"to {format_moment(end)}, the side of {sim.names[min(first)]} found {plural(first_count, 'block')}, and that "
        f"of {sim.names[min(second)]} found {second_count:,}."
    )


def _separates_all(sim: Simulation, span: FaultSpan) -> bool:
    """Return whether every miner is on exactly one side of the partition `span`, and no block can cross it."""
    sides = span.target.parts
    is_complete = all(sum([agent in side for side in sides]) == 1 for agent in sim.present())
    return is_complete and not (span.target.one_way and sim.params.relay == "direct")


def _explain_bad_links(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    """Yield how latency or loss has delayed the blocks during `period`."""
    sim = evidence.sim
    for span in _faults_of(period, FaultKind.LATENCY, FaultKind.LOSS, FaultKind.BANDWIDTH)[-1:]:
        if span.kind is FaultKind.LATENCY:
            yield from _describe_slow_relay(sim, span, span.start.time)
        elif span.kind is FaultKind.LOSS:
            yield _describe_repair_of_loss(sim)
        yield from delays.describe_pace(evidence, span, period.end)


def _describe_slow_relay(sim: Simulation, span: FaultSpan, since: int) -> Iterator[str]:
    """Yield the relay time since `since` (µs) on one link of the fault `span`, if any still joins two miners."""
    links = [link for link in span.target or pairwise(sim.present()) if sim.lifecycle.left.isdisjoint(link)]
    if links:
        sender, receiver = min(links)
        yield delays.describe_relay_time(sim, sender, miner(sim, receiver), since)


def _describe_repair_of_loss(sim: Simulation) -> str:
    if sim.params.relay == "direct":
        return delays.announcement_rule(sim)
    return f"A node hears of a block from each peer that adopts it. {delays.retry_rule(miner(sim, 0))}"


def _faults_of(period: HarmPeriod, *kinds: FaultKind) -> list[FaultSpan]:
    """Return the faults of these `kinds` that began before the end of `period`."""
    return [span for span in period.faults if span.kind in kinds and span.start.time < period.end]


# Growth


def _explain_slow_growth(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield which hash power was missing, or was spent on other branches."""
    sim = evidence.sim
    has_less_power = not period.is_over and total_hash_power(sim) < 1 and not math.isclose(total_hash_power(sim), 1)
    if has_less_power:
        yield describe_block_rate(evidence)
    else:
        yield from _describe_missing_power(evidence, period)
    sides = [] if period.is_over else list(describe_sides(evidence))
    yield from sides or _describe_partitions(evidence, period)
    if any(span.value == "withholder" for span in _faults_of(period, FaultKind.BYZANTINE)):
        yield f"{WITHHOLDER_RULE} So its hash power adds nothing to the chain."
    yield from _describe_eclipses(evidence, period)
    yield from list(_explain_bad_links(evidence, period))[:1]
    yield from _describe_stale_blocks(evidence, period)
    if has_less_power:
        yield describe_retargeting(sim)


def _describe_missing_power(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    """Yield the miners whose stops or slowdowns have cost the most time, and the first change of hash power."""
    sim = evidence.sim
    groups: dict[tuple[object, ...], list[FaultSpan]] = {}
    for span in _faults_of(period, *POWER_KINDS):
        if span.end_time > period.start or span.kind is FaultKind.DEPARTURE:
            groups.setdefault((span.kind, span.value, span.start.time, span.end_time), []).append(span)

    def lost_time(spans: Sequence[FaultSpan]) -> int:
        return len(spans) * (min(spans[0].end_time, period.end) - spans[0].start.time)

    worst = sorted(groups.values(), key=lost_time, reverse=True)[:2]
    if faults := [f"{describe_own_fault(evidence, [span.target for span in spans], spans[0])}." for spans in worst]:
        yield f"The block rate follows the hash power of the running miners. {' '.join(faults)}"
    for change in evidence.notes(notes.Hashpower, period.start, period.end)[:1]:
        yield (
            f"The block rate follows the total hash power. That changed at {format_moment(change.time)}, when "
            f"{sim.names[change.agent]} got a share of {change.data.percent:g}%."
        )


def _describe_stale_blocks(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    sim = evidence.sim
    chain = canonical_chain(sim)
    blocks = [block for block in found_blocks(sim) if period.start < block.time <= period.end]
    if wasted := sum([not chain.holds(block.id, block.height) for block in blocks]):
        yield (
            f"Only the branch with the most work counts. It lacks {wasted:,} of the {plural(len(blocks), 'block')} "
            f"found from {format_moment(period.start)} to {format_moment(period.end)}."
        )


# Faults without harm


def explain_tolerance(evidence: RunEvidence) -> Points:
    """Yield the rules by which the chain keeps growing despite the active faults."""
    sim = evidence.sim
    spans = sim.fault_log.spans
    yield from describe_sides(evidence)
    if spans.active(*POWER_KINDS) or not math.isclose(total_hash_power(sim), 1):
        yield describe_block_rate(evidence)
    for span in spans.active(FaultKind.LATENCY)[-1:]:
        yield from _describe_slow_relay(sim, span, sim.now)
        yield from delays.describe_pace(evidence, span, sim.now)
    for span in spans.active(FaultKind.LOSS)[-1:]:
        yield _describe_repair_of_loss(sim)
        yield evidence.fates((Inv, GetData, Block), since=span.start.time)
    if spans.active(FaultKind.DUPLICATE):
        yield "A node ignores a block or a transaction that it already has."
    if spans.active(FaultKind.REORDER):
        yield "A node keeps a block that arrives before its parent, and uses it when the parent arrives."
    if spans.active(FaultKind.SKEW, FaultKind.DRIFT):
        yield from _describe_clocks(evidence)
    for attacker in active_attackers(sim)[:1]:
        yield from explain_attack(evidence, miner(sim, attacker.id))


def _describe_clocks(evidence: RunEvidence) -> Iterator[str]:
    nodes = running_miners(evidence.sim)
    if clocks := [node.ctx.now for node in nodes]:
        yield f"{delays.timestamp_rule(nodes[0])} The clocks differ by {brief_duration(max(clocks) - min(clocks))}."
