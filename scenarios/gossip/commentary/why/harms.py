"""Says how faults delay or withhold updates, and which rules tolerate them."""

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from engine.base.duration import NEVER, format_moment
from engine.base.plural import plural
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip.commentary.why import exchanges
from scenarios.gossip.commentary.why.attacks import describe_false_updates
from scenarios.gossip.commentary.why.obstacles import describe_obstacles
from scenarios.gossip.commentary.why.status import describe_progress
from scenarios.gossip.protocol import notes, precedence
from scenarios.gossip.protocol.stopping import stop_rule
from scenarios.gossip.queries import cluster, observed, propagation
from scenarios.gossip.queries.run import GossipEvidence, GossipRun
from scenarios.gossip.queries.tally import Tracked, Version, tally_of

OBSTACLE_KINDS = (*DOWN_KINDS, FaultKind.FREEZE, FaultKind.PARTITION)
"""The faults that `describe_obstacles` names while they keep an update from an agent."""


class _Spread(NamedTuple):
    """A `version`, when it was `published` (µs), and when each other agent has first `received` it."""

    version: Version
    published: int
    received: dict[int, int]


def explain_harm(evidence: GossipEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults of `period` have done its harm."""
    if period.harm.measure in (Measure.VIOLATION, Measure.FAILURES):
        yield from describe_false_updates(evidence, period.start, period.end, period.harm.invariant)
        return
    sim = evidence.sim
    update = None if period.is_over else _newest_missing_update(sim)
    obstacles = list(describe_obstacles(evidence, update, exchanges.lacking(sim, update))) if update else []
    named = OBSTACLE_KINDS if obstacles else ()
    faults = [span for span in period.faults if span.start.time < period.end and (span.end or span.kind not in named)]
    yield from [*obstacles, *_explain_faults(evidence, faults)][:2]
    if update is not None and not obstacles and _is_catching_up(update, faults):
        yield describe_progress(evidence, update)
    elif not obstacles:
        yield from _explain_worst_spread(evidence, period)


def _is_catching_up(update: Tracked, faults: Sequence[FaultSpan]) -> bool:
    """Return whether all `faults` have ended, the last of them after the publication of `update`."""
    repaired = max([span.end_time for span in faults], default=NEVER)
    return propagation.publication_time(update.receipts) < repaired < NEVER


def _newest_missing_update(sim: GossipRun) -> Tracked | None:
    """Return the followed update, or the version that supersedes it, or else any other that a live agent lacks."""
    followed, tracked = propagation.followed(sim), tally_of(sim).tracked[::-1]
    candidates = [followed, *tracked] if followed and not followed.is_superseded else tracked
    return next((update for update in candidates if exchanges.lacking(sim, update)), None)


def _explain_faults(evidence: GossipEvidence, faults: Sequence[FaultSpan]) -> Iterator[Statement]:
    """Yield the rule by which each kind of the `faults` holds updates back."""
    sim = evidence.sim

    def of_kind(*kinds: FaultKind) -> list[FaultSpan]:
        return [span for span in faults if span.kind in kinds]

    for span in of_kind(FaultKind.PARTITION)[-1:]:
        evidence.named_faults.add(span.start.event)
        start = format_moment(span.start.time)
        if span.end is None:
            exception = ", unless they come to distrust them" if sim.params.trust else ""
            rule = f"Agents keep choosing peers across a partition{exception}."
            yield by_rule(rule, f"It has blocked those exchanges since {start}.")
        else:
            period = f"from {start} to {format_moment(span.end_time)}"
            yield by_rule(exchanges.HEAL_RULE, f"The partition blocked the exchanges across it {period}.")
    if of_kind(FaultKind.LOSS):
        yield by_rule(exchanges.loss_rule(sim))
    if of_kind(FaultKind.LATENCY, FaultKind.BANDWIDTH):
        yield by_rule("An update spreads in several hops, and each hop takes the delay of at least one message.")
    if down := of_kind(*DOWN_KINDS, FaultKind.DEPARTURE):
        yield by_rule("A stopped agent neither receives nor passes on updates.", describe_spans(evidence, down))
    if frozen := of_kind(FaultKind.FREEZE):
        yield by_rule(exchanges.FREEZE_RULE, describe_spans(evidence, frozen))
    if slow := of_kind(FaultKind.SLOWDOWN):
        yield by_rule(exchanges.SLOWDOWN_RULE, describe_spans(evidence, slow))
    if silent := [span for span in of_kind(FaultKind.BYZANTINE) if span.value == "silent"]:
        yield by_rule(exchanges.SILENCE_RULE, describe_spans(evidence, silent))


def _explain_worst_spread(evidence: GossipEvidence, period: HarmPeriod) -> Points:
    """Yield a rumour that died out in `period`, or else the version for which the agents waited longest in total."""
    sim = evidence.sim
    if cold := [one for one in evidence.notes(observed.Cold, period.start, period.end) if one.data.left]:
        yield cold[-1]
        return
    spreads = _spreads(evidence, period)
    others = len({agent for one in spreads for agent in (one.version.origin, *one.received)}.union(sim.present())) - 1

    def waiting_time(spread: _Spread) -> int:
        return sum(spread.received.values()) + (others - len(spread.received)) * period.end - others * spread.published

    for worst in sorted(spreads, key=waiting_time)[-1:]:
        key, number, origin = worst.version
        later = [one for one in spreads if one.version.key == key and precedence.is_older(number, one.version.version)]
        label = f"version {number} of update {key}" if later else worst.version.label
        start = f"{sim.names[origin]} published {label} at {format_moment(worst.published)}."
        if len(worst.received) == others > 0:
            yield f"{start} It reached the last agent at {format_moment(max(worst.received.values()))}."
            continue
        is_skipped = any(one.received.keys() - worst.received.keys() - {origin} for one in later)
        rule = "An agent skips a version if a newer one arrives first." if is_skipped else ""
        count = f"{len(worst.received):,} of {plural(others, 'other agent')}"
        yield by_rule(rule, start, f"By {format_moment(period.end)}, it had reached {count}.")


def _spreads(evidence: GossipEvidence, period: HarmPeriod) -> list[_Spread]:
    """Return the versions that were published or received in `period`, oldest first."""
    spreads: dict[Version, _Spread] = {}
    for noted in evidence.notes((notes.Rumour, notes.Heard), until=period.end):
        is_new = isinstance(noted.data, notes.Rumour)
        version = Version(noted.data.key, noted.data.version, noted.agent if is_new else noted.data.origin)
        if is_new:
            spreads[version] = _Spread(version, noted.time, {})
        elif version in spreads and noted.agent != version.origin:
            spreads[version].received.setdefault(noted.agent, noted.time)
    return [one for one in spreads.values() if max([one.published, *one.received.values()]) >= period.start]


def explain_tolerance(evidence: GossipEvidence) -> Points:
    """Yield the rules by which updates spread despite the active faults, and how far the newest update has come."""
    sim, spans = evidence.sim, evidence.active_faults()
    update = _newest_missing_update(sim)
    awake = [agent for agent in exchanges.lacking(sim, update) if sim.is_up(agent)] if update else []
    obstacles = list(describe_obstacles(evidence, update, awake)) if update else []
    if obstacles and any(span.kind in OBSTACLE_KINDS for span in spans):
        yield from obstacles
    elif rules := list(_explain_faults(evidence, spans)):
        yield from rules
        if update and awake and not obstacles:
            yield describe_progress(evidence, update).facts
        elif cluster.all_informed(sim) and not any(cluster.divergent_keys(sim)):
            yield "Every live agent already has the newest version of every update."
    counts_duplicates = sim.params.protocol == "rumour" and stop_rule(sim.current_params).counts_duplicates
    if counts_duplicates and evidence.active_faults(FaultKind.DUPLICATE):
        yield by_rule(exchanges.RECOUNT_RULE)
    elif evidence.active_faults(FaultKind.DUPLICATE, FaultKind.REORDER):
        yield by_rule(exchanges.COPY_RULE)
    if evidence.active_faults(FaultKind.SKEW, FaultKind.DRIFT):
        if sim.params.death_certificates and sim.params.certificate_ttl:
            yield by_rule(exchanges.expiry_rule(sim), "So a clock that is ahead can bring a deleted update back.")
        yield by_rule(precedence.CLOCK_RULE)
