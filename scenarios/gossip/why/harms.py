"""Says how faults delay or withhold updates, and which rules tolerate them."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.duration import NEVER, brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from engine.tools.explanation.reasons.fates import MessageOutcome
from engine.tools.explanation.reasons.harms import HarmPeriod, Measure
from engine.views.stopped import STOP_KINDS
from scenarios.common.reason_facts import describe_spans
from scenarios.gossip import cluster, notes, propagation
from scenarios.gossip.messages import Answer, Pull, Push
from scenarios.gossip.tally import Tracked, Version, tally_of
from scenarios.gossip.why import exchanges
from scenarios.gossip.why.attacks import describe_false_updates
from scenarios.gossip.why.obstacles import SILENCE_RULE, describe_obstacles
from scenarios.gossip.why.status import describe_progress, explain_spread

if TYPE_CHECKING:
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.hooks import Points

DELAYING_KINDS = (FaultKind.LATENCY, FaultKind.BANDWIDTH)


class _Spread(NamedTuple):
    """A `version`, when it was `published` (µs), and the notes of the other agents that have `received` it."""

    version: Version
    published: int
    received: list[Noted[Any]]


def explain_harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults of `period` have done its harm."""
    if period.harm.measure in (Measure.VIOLATION, Measure.FAILURES):
        yield from describe_false_updates(evidence, period.start, period.end, period.harm.invariant)
        return
    sim = evidence.sim
    update = None if period.is_over else _newest_missing_update(sim)
    obstacles = list(describe_obstacles(evidence, update, exchanges.lacking(sim, update))) if update else []
    # The obstacles have named the active freezes and partitions.
    named = (FaultKind.FREEZE, FaultKind.PARTITION) if obstacles else ()
    faults = [span for span in period.faults if span.start.time < period.end and (span.end or span.kind not in named)]
    effects = list(_explain_faults(evidence, faults, period.end))
    rules = [*obstacles, *[effect for effect in effects if isinstance(effect, str)]]
    if update is not None and not obstacles and _is_catching_up(update, faults):
        rules[1:] = [describe_progress(evidence, update)]
    yield from rules[:2]
    yield from list(_explain_outcome(evidence, period))[:1]
    yield from [effect for effect in effects if not isinstance(effect, str) and exchanges.if_disturbed(effect)]
    if update is not None:
        since = propagation.publication_time(update.receipts)
        yield from exchanges.if_disturbed(exchanges.deliveries(evidence, update, exchanges.lacking(sim, update), since))


def _is_catching_up(update: Tracked, faults: Sequence[FaultSpan]) -> bool:
    """Return whether all `faults` have ended, the last of them after the publication of `update`."""
    repaired = max([span.end_time for span in faults], default=NEVER)
    return propagation.publication_time(update.receipts) < repaired < NEVER


def _newest_missing_update(sim: Simulation) -> Tracked | None:
    """Return the followed update, or the version that supersedes it, or else any other that a live agent lacks."""
    followed, tracked = propagation.followed(sim), tally_of(sim).tracked[::-1]
    candidates = [followed, *tracked] if followed and not followed.is_superseded else tracked
    return next((update for update in candidates if exchanges.lacking(sim, update)), None)


def _explain_faults(evidence: RunEvidence, faults: list[FaultSpan], end: int) -> Iterator[str | Fates]:
    """Yield the rule by which each kind of the `faults` holds updates back, and the messages up to `end` (µs)."""
    sim = evidence.sim

    def of_kind(*kinds: FaultKind) -> list[FaultSpan]:
        return [span for span in faults if span.kind in kinds]

    for span in of_kind(FaultKind.PARTITION)[-1:]:
        if span.end is None:
            yield f"The partition has blocked the exchanges across it since {format_moment(span.start.time)}."
        else:
            yield (
                f"The partition blocked messages from {format_moment(span.start.time)} to "
                f"{format_moment(span.end_time)}. A heal sends nothing, so updates crossed only in later exchanges."
            )
        yield _traffic(evidence, span, end)
    for span in of_kind(FaultKind.LOSS)[-1:]:
        is_push = exchanges.current_mode(sim) == "push"
        mode_rule = "Only an agent that has an update pushes it." if is_push else "A pull needs a request and a reply."
        traffic = _traffic(evidence, span, end)
        lost = len(traffic.with_outcome(MessageOutcome.LOST))
        count = (
            f" The network lost {lost:,} of {plural(len(traffic.messages), 'message')} {traffic.about}." if lost else ""
        )
        yield f"{mode_rule} {exchanges.loss_rule(sim)}{count}"
    for span in of_kind(*DELAYING_KINDS)[-1:]:
        yield _delay_rule(sim)
        yield _traffic(evidence, span, end)
    if down := of_kind(*DOWN_KINDS, FaultKind.DEPARTURE):
        yield f"A stopped agent neither receives nor passes on updates. {describe_spans(evidence, down)}"
    if frozen := of_kind(FaultKind.FREEZE):
        yield f"A frozen agent reads its messages only when it thaws. {describe_spans(evidence, frozen)}"
    if slow := of_kind(FaultKind.SLOWDOWN):
        yield f"A slow agent starts fewer exchanges. {describe_spans(evidence, slow)}"
    if silent := [span for span in of_kind(FaultKind.BYZANTINE) if span.value == "silent"]:
        yield f"{SILENCE_RULE} {describe_spans(evidence, silent)}"


def _delay_rule(sim: Simulation) -> str:
    steps = {
        "push": "the delay of a push",
        "pull": "the delays of a request and its reply",
        "push-pull": "the delay of a push, or of a push and its reply",
    }
    return f"An update reaches the agents in several hops, and each hop takes {steps[exchanges.current_mode(sim)]}."


def _traffic(evidence: RunEvidence, span: FaultSpan, until: int) -> Fates:
    """Return the fates of the exchanges on the links of the fault `span`, while it lasted and up to `until` (µs)."""
    fates, end = evidence.fates((Push, Pull, Answer), since=span.start.time), min(span.end_time, until)
    has_link = span.target.blocks if span.kind is FaultKind.PARTITION else span.has_link
    messages = [one for one in fates.messages if one.sent < end and has_link(one.sender, one.receiver)]
    links = "" if span.target is None else "on the affected links "
    period = f"since {format_moment(fates.since)}"
    if end < evidence.sim.now:
        period = f"from {format_moment(fates.since)} to {format_moment(end)}"
    return exchanges.with_used_label(fates._replace(messages=messages, about=links + period, is_complete=True))


def _explain_outcome(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the update that fared worst in `period`: one that died out, never left, was skipped, or was slowest."""
    sim = evidence.sim
    yield from [one for one in evidence.notes(notes.Cold, period.start, period.end) if one.data.left][-1:]
    spreads = _spreads(evidence, period)
    stopped = {span.agent for span in period.faults if span.kind in STOP_KINDS}
    for spread in [one for one in spreads if not one.received and one.version.origin in stopped][:1]:
        yield (
            f"At first, only the publisher has an update. {sim.names[spread.version.origin]} published "
            f"{spread.version.label} at {format_moment(spread.published)}, and no other agent received it"
            f"{_until(sim, period)}."
        )
    newest = {spread.version.key: spread.version.version for spread in spreads}
    superseded = [spread for spread in spreads if spread.version.version < newest[spread.version.key]]
    involved = {agent for one in spreads for agent in (one.version.origin, *[note.agent for note in one.received])}
    others = len(involved.union(sim.present())) - 1  # some may have left since
    skipped = [spread for spread in superseded if 2 * _count_skips(spread, spreads) > others - len(spread.received)]
    if skipped and period.harm.measure is Measure.WORK and sim.params.protocol != "rumour":
        worst = min(skipped, key=lambda spread: len(spread.received))
        yield (
            "An agent skips a version if a newer one arrives first. "
            f"{_capitalized(worst.version.label)}, which {sim.names[worst.version.origin]} published at "
            f"{format_moment(worst.published)}, reached only "
            f"{len(worst.received):,} of {plural(others, 'other agent')}{_until(sim, period)}."
        )
    if received := [spread for spread in spreads if spread.received]:
        slowest = max(received, key=lambda spread: spread.received[-1].time - spread.published)
        last = slowest.received[-1]
        yield (
            f"{_capitalized(slowest.version.label)}, published at {format_moment(slowest.published)}, took "
            f"{brief_duration(last.time - slowest.published)} to reach {len(slowest.received):,} of "
            f"{plural(others, 'other agent')}. The last of them was {sim.names[last.agent]}."
        )


def _count_skips(spread: _Spread, spreads: Sequence[_Spread]) -> int:
    """Count the agents that have received a later version among `spreads`, but never that of `spread`."""
    version = spread.version
    later = [one for one in spreads if one.version.key == version.key and one.version.version > version.version]
    receivers = {note.agent for one in later for note in one.received}
    return len(receivers - {version.origin, *[note.agent for note in spread.received]})


def _spreads(evidence: RunEvidence, period: HarmPeriod) -> list[_Spread]:
    """Return the versions that were published or received in `period`, oldest first."""
    spreads: dict[Version, _Spread] = {}
    seen: set[tuple[Version, int]] = set()
    for noted in evidence.notes((notes.Rumour, notes.Heard), until=period.end):
        is_new = isinstance(noted.data, notes.Rumour)
        version = Version(noted.data.key, noted.data.version, noted.agent if is_new else noted.data.origin)
        if is_new:
            spreads[version] = _Spread(version, noted.time, [])
        elif version in spreads and (version, noted.agent) not in seen:
            spreads[version].received.append(noted)
        seen.add((version, noted.agent))
    return [
        one for one in spreads.values() if (one.received[-1].time if one.received else one.published) >= period.start
    ]


def _until(sim: Simulation, period: HarmPeriod) -> str:
    return f" by {format_moment(period.end)}" if period.end < sim.now else ""


def _capitalized(text: str) -> str:
    return text[0].upper() + text[1:]


def explain_tolerance(evidence: RunEvidence) -> Points:
    """Yield what holds an update back now, or else the rules by which updates spread despite the active faults."""
    sim = evidence.sim
    spans, update = sim.fault_log.spans, _newest_missing_update(sim)
    if update is not None:
        yield from explain_spread(evidence, update)
    elif spans.active(FaultKind.PARTITION, FaultKind.LOSS, *DELAYING_KINDS) and _have_converged(sim):
        yield "Every live agent already has the newest version of every update, so no exchange has anything to deliver."
    for span in spans.active(FaultKind.LOSS)[-1:]:
        yield from [exchanges.loss_rule(sim)] if update is None else []
        yield from exchanges.if_disturbed(_traffic(evidence, span, sim.now))
    if spans.active(*DELAYING_KINDS):
        yield _delay_rule(sim)
    if spans.active(*STOP_KINDS, FaultKind.SLOWDOWN) and update is None:
        yield f"Any agent that has an update can pass it on. {exchanges.exchange_rule(sim)}"
    if spans.active(FaultKind.DUPLICATE, FaultKind.REORDER):
        yield "An agent keeps the newest version that it has seen, so a repeated or late copy cannot replace it."
    if spans.active(FaultKind.SKEW, FaultKind.DRIFT):
        yield "Version numbers order the updates, so a wrong clock cannot make an old one win."


def _have_converged(sim: Simulation) -> bool:
    return cluster.all_informed(sim) and not any(cluster.divergent_keys(sim))
