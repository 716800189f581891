"""Says how faults fork the chain or slow its growth, and which rules tolerate them."""

import math
from collections.abc import Iterator

from engine.base.duration import SECOND, format_moment
from engine.base.plural import plural
from engine.declarations.work import ChainFork
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import describe_spans
from scenarios.pow.checks.invariants import DOUBLE_SPENDS, MISSED_BLOCKS
from scenarios.pow.commentary.why import delays, hash_power
from scenarios.pow.commentary.why.attacks import WITHHOLDER_RULE, explain_attack, explain_eclipse
from scenarios.pow.commentary.why.branches import explain_fork
from scenarios.pow.protocol import notes
from scenarios.pow.queries.cluster import canonical_chain, miner, miners, running_miners, total_hash_power
from scenarios.pow.queries.forks import competing_trees, latest_forks
from scenarios.pow.queries.run import PowEvidence, PowRun

POWER_KINDS = (*STOP_KINDS, FaultKind.DEPARTURE, FaultKind.SLOWDOWN)
"""The faults of a miner that reduce the hash power."""
LINK_KINDS = (*delays.DELAYING_KINDS, FaultKind.LOSS)


def explain_harm(evidence: PowEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults of `period` have done its harm."""
    sim, harm = evidence.sim, period.harm
    if harm.measure is Measure.VIOLATION:  # no fault or attack of this scenario violates an invariant
        return
    is_open_fork = harm.measure is Measure.FORK and not period.is_over
    attackers = [node for node in running_miners(sim) if node.public_tip is not None and node.hidden]
    if harm.kind == DOUBLE_SPENDS:
        yield from evidence.notes(notes.Defrauded, period.start, period.end)[-1:]
    elif harm.kind == MISSED_BLOCKS:
        victims = [] if period.is_over else [node for node in running_miners(sim) if node.eclipsed_by]
        yield from explain_eclipse(evidence, victims[0]) if victims else _describe_eclipses(evidence, period)
    elif is_open_fork and len(trees := competing_trees(sim)) > 1:
        yield from explain_fork(evidence, trees)
    elif is_open_fork and attackers:
        yield from explain_attack(evidence, attackers[0])
    elif harm.measure in (Measure.FORK, Measure.FAILURES):
        yield from _explain_past_fork(evidence, period)
    else:
        yield from _explain_slow_growth(evidence, period)


def _describe_eclipses(evidence: PowEvidence, period: HarmPeriod) -> Iterator[Statement]:
    for node in miners(evidence.sim):
        for span in delays.eclipses(evidence.sim, node.id, period.start, period.end)[-1:]:
            yield by_rule(delays.ECLIPSE_RULE, delays.describe_span(evidence, node.name, "eclipsed", span))


def _faults_of(period: HarmPeriod, *kinds: FaultKind) -> list[FaultSpan]:
    """Return the faults of these `kinds` that began before the end of `period`."""
    return [span for span in period.faults if span.kind in kinds and span.start.time < period.end]


# Forks


def _explain_past_fork(evidence: PowEvidence, period: HarmPeriod) -> Points:
    """Yield what kept the blocks apart, and then the deepest reorg."""
    if (fork := _first_fork(evidence.sim, period)) and fork.end:
        period = period._replace(end=min(period.end, fork.end))
    causes = [*_describe_partition(evidence, period), *_describe_eclipses(evidence, period)]
    for span in _faults_of(period, *LINK_KINDS)[-1:]:
        causes += _explain_bad_links(evidence, span, period.end)
    if len(causes) == 1 and any(span.end_time < period.end for span in _faults_of(period, FaultKind.PARTITION)):
        causes.append(by_rule(f"A heal sends no blocks. {delays.announcement_rule(evidence.sim)}"))
    yield from causes[:2]
    if reorgs := evidence.notes(notes.Reorg, period.start, period.end):
        yield max(reversed(reorgs), key=lambda reorg: reorg.data.depth)


def _first_fork(sim: PowRun, period: HarmPeriod) -> ChainFork | None:
    """Return the fork with which `period` starts, if it has ended. The start of `period` may be rounded down."""
    forks = latest_forks(sim) if period.harm.measure is Measure.FORK else ()
    ended = [fork for fork in forks if fork.end and fork.start < period.start + SECOND and period.start < fork.end]
    return max(ended, key=lambda fork: fork.end or 0, default=None)


def _describe_partition(evidence: PowEvidence, period: HarmPeriod) -> Iterator[Statement]:
    """Yield the longest partition of `period` that no block could cross."""
    spans = [span for span in _faults_of(period, FaultKind.PARTITION) if span.end_time > period.start]
    if spans := [span for span in spans if _stops_blocks(evidence.sim, span)]:
        span = max(spans, key=lambda one: min(one.end_time, period.end) - one.start.time)
        yield by_rule(hash_power.PARTITION_RULE, delays.describe_span(evidence, "The network", "partitioned", span))


def _stops_blocks(sim: PowRun, partition: FaultSpan) -> bool:
    first, second = partition.target.parts[:2]
    return delays.separates(sim, partition, min(first - second or first), min(second - first or second))


def _explain_bad_links(evidence: PowEvidence, span: FaultSpan, until: int) -> Iterator[Statement]:
    """Yield how the latency, bandwidth or loss of `span` has delayed the blocks up to `until` (µs)."""
    sim = evidence.sim
    if span.kind is not FaultKind.LOSS:
        yield by_rule(delays.relay_rule(sim), delays.describe_delaying_fault(evidence, [span]))
    elif sim.params.relay == "direct":
        yield by_rule(delays.announcement_rule(sim))
    else:
        yield by_rule(f"A node hears of a block from each peer that adopts it. {delays.retry_rule(miner(sim, 0))}")
    yield from delays.describe_pace(evidence, span, until)


# Growth


def _explain_slow_growth(evidence: PowEvidence, period: HarmPeriod) -> Points:
    """Yield which hash power was missing, or was spent on other branches."""
    sim = evidence.sim
    has_less_power = not period.is_over and total_hash_power(sim) < 1 and not math.isclose(total_hash_power(sim), 1)
    stops = [one for one in _faults_of(period, *POWER_KINDS) if one.end_time > period.start or one.is_brief]
    changes = [
        f"The share of {sim.names[change.agent]} changed to {change.data.percent:g}% at {format_moment(change.time)}."
        for change in evidence.notes(notes.Hashpower, period.start, period.end)[:1]
    ]
    if has_less_power or stops or changes:
        total = hash_power.describe_total_power(evidence) if has_less_power else ""
        yield by_rule(hash_power.RATE_RULE, total, describe_spans(evidence, stops), *changes)
    sides = [] if period.is_over else list(hash_power.describe_sides(evidence))
    yield from sides or _describe_partition(evidence, period)
    if withholders := [span for span in _faults_of(period, FaultKind.BYZANTINE) if span.value == "withholder"]:
        yield by_rule(WITHHOLDER_RULE, describe_spans(evidence, withholders))
    yield from _describe_eclipses(evidence, period)
    for span in _faults_of(period, *LINK_KINDS)[-1:]:
        yield from _explain_bad_links(evidence, span, period.end)
    yield from [] if sides else _describe_stale_blocks(evidence, period)
    if has_less_power and not sim.params.retarget:
        yield by_rule("With retarget=0, the difficulty does not adjust to the hash power.")


def _describe_stale_blocks(evidence: PowEvidence, period: HarmPeriod) -> Iterator[Statement]:
    chain = canonical_chain(evidence.sim)
    start, blocks = delays.blocks_between(evidence.sim, period.start, period.end)
    if wasted := sum([not chain.holds(block.id, block.height) for block in blocks]):
        yield by_rule(
            f"Only the branch with the {evidence.sim.params.fork_choice.words.most} counts.",
            f"It lacks {wasted:,} of the {plural(len(blocks), 'block')} found from {format_moment(start)} to "
            f"{format_moment(period.end)}.",
        )


# Faults without harm


def explain_tolerance(evidence: PowEvidence) -> Points:
    """Yield the rules by which the chain keeps growing despite the active faults."""
    sim, active = evidence.sim, evidence.active_faults
    if active(FaultKind.PARTITION):
        sides = list(hash_power.describe_sides(evidence))
        yield from sides or [by_rule("A node that lacks a block can get it from any peer that it still reaches.")]
    changes = [span.start.time for span in active() if span.noun == "hashpower"]
    yield from evidence.notes(notes.Hashpower, changes[-1])[-1:] if changes else []
    if changes or active(*POWER_KINDS):
        yield by_rule(hash_power.RATE_RULE, hash_power.describe_total_power(evidence))
    for span in active(*LINK_KINDS)[-1:]:
        yield from _explain_bad_links(evidence, span, sim.now)
    if active(FaultKind.DUPLICATE):
        yield by_rule("A node ignores a block or a transaction that it already has.")
    if active(FaultKind.REORDER):
        yield by_rule("A node keeps a block that arrives before its parent, and uses it when the parent arrives.")
    if active(FaultKind.SKEW, FaultKind.DRIFT):
        yield by_rule(delays.timestamp_rule(miner(sim, 0)))
    for span in [one for one in active(FaultKind.BYZANTINE) if sim.is_up(one.target)][-1:]:
        yield from explain_attack(evidence, miner(sim, span.target))
