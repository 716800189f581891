"""Explains how the faults have done a measured harm, or by which rule the run tolerates them."""

from __future__ import annotations

from collections.abc import Iterator
from operator import attrgetter
from typing import TYPE_CHECKING, Any

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.runtime.observers.fault_kinds import HONEST, FaultKind
from engine.tools.explanation.reasons.fate_sentences import describe_own_fault
from engine.tools.explanation.reasons.fates import DELIVERED, MessageOutcome
from engine.tools.explanation.reasons.harms import Measure
from engine.views.stopped import STOP_KINDS
from scenarios.auction import cluster, messages, notes, waiting
from scenarios.auction.contractor import Contractor
from scenarios.auction.invariants import EXPIRED_TASKS, LOST_LEASES, REFUSED_TASKS, SHILLED_MONEY
from scenarios.auction.manager import Manager
from scenarios.auction.why import attacks, leadership, leases, rounds, status, trading
from scenarios.common.reason_facts import (
    arrival,
    faults_of,
    from_disturbed_senders,
    is_disturbed,
    own_fault,
    to_disturbed_receivers,
    true_time,
)

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import Kinds, RunEvidence
    from engine.tools.explanation.reasons.fates import Fates, MessageFate
    from engine.tools.explanation.reasons.harms import HarmPeriod
    from engine.tools.explanation.reasons.hooks import Points

MAX_FAILED_AWARDS = 2  # that one answer explains
AGENT_FAULTS = (*STOP_KINDS, FaultKind.SLOWDOWN, FaultKind.BYZANTINE)
DELAYED = (MessageOutcome.LATE, MessageOutcome.SLOW)
FAILURE_NOTES = {EXPIRED_TASKS: notes.Expired, REFUSED_TASKS: notes.Untaken}


def harm(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults have done the harm of `period`."""
    kind = period.harm.kind
    if period.harm.measure is Measure.VIOLATION:
        yield from _violation(evidence, period)
    elif kind == SHILLED_MONEY:
        shills = [span.target for span in period.faults if span.value == "shill"]
        for manager in [one for one in cluster.managers(evidence.sim) if one.id in shills][:1]:
            yield from attacks.shill(evidence, manager)
    elif kind in FAILURE_NOTES and (ends := evidence.notes(FAILURE_NOTES[kind], period.start, period.end)):
        yield ends[-1]
        yield from _failed_awards(evidence, period, rounds.FAILED_AWARDS)[-1:]
    elif kind == LOST_LEASES and (failures := _failed_awards(evidence, period, notes.LeaseLost)):
        takeovers = _takeovers(evidence, period) if len(failures) == 1 else []
        yield from sorted([*takeovers, *failures], key=attrgetter("serial"))
    elif evidence.sim.params.is_peer_trading:
        yield from _cheats(evidence, period)
        yield from () if period.is_over else trading.obstacles(evidence)
        yield from trading.faulty_traders(evidence, period.start)
    else:
        present = [] if period.is_over else list(_present_obstacles(evidence))
        yield from present or _past_obstacles(evidence, period)


def _violation(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the attack, or the clock, that has let an invariant fail."""
    sim = evidence.sim
    modes = {"within-capacity": "greedy", "paid-for-results": "pretender"}
    for span in period.faults:
        if span.kind is FaultKind.BYZANTINE and span.value == modes.get(period.harm.invariant):
            yield attacks.describe_mode(sim.agents[span.target], span.value)
            yield f"{describe_own_fault(evidence, [span.target], span)}."
            return
    drifts = [span.target for span in period.faults if span.kind is FaultKind.DRIFT]
    if drifts and period.harm.invariant in ("one-award", "one-manager"):
        yield (
            "Each side times a lease on its own clock, so the holder stops first only if both clocks run at the same "
            f"rate. The rate differed at {evidence.names(set(drifts))}."
        )
        yield from evidence.notes(
            notes.LeaseLost if period.harm.invariant == "one-award" else notes.TookOver, period.start, period.end
        )[-1:]


def _cheats(evidence: RunEvidence, period: HarmPeriod) -> Iterator[str]:
    """Yield how each Byzantine mode of a contractor or trader in `period` works."""
    cheats = {span.value: span.target for span in period.faults if span.kind is FaultKind.BYZANTINE}
    for mode, agent in cheats.items():
        yield attacks.describe_mode(evidence.sim.agents[agent], mode)


def _present_obstacles(evidence: RunEvidence) -> Points:
    for managers in waiting.managers_by_market(evidence.sim):
        if leader := waiting.working_leader(evidence.sim, managers):
            yield from status.obstacles(evidence, leader)
            if waiting.held_back_tasks(leader):
                yield from [note for note in evidence.notes(notes.TookOver) if note.agent == leader.id][-1:]
        else:
            yield from leadership.no_leader(evidence, managers)


def _past_obstacles(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield what has delayed tasks in `period`, the longest kinds of delay first."""
    takeovers, failures = _takeovers(evidence, period), _failed_awards(evidence, period, rounds.FAILED_AWARDS)
    if not takeovers:
        yield from _lapsed_leadership(evidence, period)
    yield from sorted([*takeovers, *failures], key=attrgetter("serial"))
    if not failures:
        yield from _cheats(evidence, period)
        yield from _slow_work(evidence, period)
    if not takeovers or any(
        isinstance(evidence.sim.agents[span.agent], Contractor) for span in period.faults if span.agent is not None
    ):
        yield from _slow_rounds(evidence, period, with_details=not (takeovers or failures))


def _takeovers(evidence: RunEvidence, period: HarmPeriod) -> list[Noted[Any]]:
    return evidence.notes(notes.TookOver, period.start, period.end)[-1:]


def _failed_awards(evidence: RunEvidence, period: HarmPeriod, kinds: Kinds) -> list[Noted[Any]]:
    """Return the latest failed awards of `period`, one for each combination of faults of their winners."""
    by_faults: dict[frozenset[FaultKind], Noted[Any]] = {}
    for note in evidence.notes(kinds, period.start, period.end):
        spans = faults_of(evidence, leases.failed_winner(note), period.start, *AGENT_FAULTS)
        faults = frozenset([span.kind for span in spans if span.start.time <= note.time])
        by_faults.pop(faults, None)
        by_faults[faults] = note
    return list(by_faults.values())[-MAX_FAILED_AWARDS:]


def _during(fates: Fates, period: HarmPeriod, now: int) -> Fates:
    """Return the part of `fates` that was sent before the end of `period`."""
    if period.end >= now:
        return fates
    messages = [message for message in fates.messages if message.sent <= period.end]
    about = f"between {format_moment(fates.since)} and {format_moment(period.end)}"
    return fates._replace(messages=messages, about=about, is_complete=True)


def _lapsed_leadership(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the longest time in `period` for which a leader that kept its role could not act."""
    sim = evidence.sim
    lease = sim.params.leadership_lease
    acks = evidence.fates(messages.HeartbeatAck, since=max(0, period.start - lease), where=lambda ack: not ack.is_probe)
    lapses = []
    for manager in cluster.managers(sim):
        own = sorted([one for one in acks.with_outcome(*DELIVERED) if one.receiver == manager.id], key=arrival)
        if own and (stop := own_fault(evidence, manager.id, period.start, FaultKind.FREEZE)):
            yield f"Only the leader announces tasks and accepts results. {stop}, and no standby took over."
            return
        expiry = 0
        for ack in own:
            end = true_time(evidence, manager, ack.message.sent + lease + ack.message.extension)
            if 0 < expiry < arrival(ack) < end and expiry < period.end:
                lapses.append((arrival(ack) - expiry, expiry, manager.id))
            expiry = max(expiry, end) if arrival(ack) < end else expiry
    if lapses:
        duration, start, lapsed = max(lapses)
        yield (
            f"{leadership.lease_rule(lease)} {sim.names[lapsed]} had no lease from {format_moment(start)} to "
            f"{format_moment(start + duration)}, so it could announce and award nothing."
        )
        beats = evidence.fates((messages.Heartbeat, messages.HeartbeatAck), since=max(0, start - lease))
        yield _during(beats, period._replace(end=start + duration), sim.now)


def _slow_work(evidence: RunEvidence, period: HarmPeriod) -> Points:
    """Yield the task whose work a slow or frozen contractor has delayed the most."""
    starts = {(one.agent, one.data.task): one for one in evidence.notes(notes.Began, until=period.end)}
    delays = []
    for done in evidence.notes(notes.Delivered, period.start):
        began = starts.get((done.agent, done.data.task))
        if began and (delay := done.time - began.time - began.data.lasts) > 0:
            delays.append((delay, began.data.lasts, done.agent, done.data.task))
    if delays:
        delay, promised, agent, task = max(delays)
        yield (
            f"A manager chooses by price and not by speed. {evidence.names([agent])} took "
            f"{brief_duration(promised + delay)} for {task}, instead of the promised {brief_duration(promised)}."
        )


def _slow_rounds(evidence: RunEvidence, period: HarmPeriod, *, with_details: bool) -> Points:
    """Yield how missing or late replies have lengthened the rounds of `period`."""
    sim, window = evidence.sim, evidence.sim.params.reply_timeout
    calls = _during(evidence.fates(messages.Call, since=period.start), period, sim.now)
    replies = _during(evidence.fates(rounds.REPLIES, since=period.start), period, sim.now)
    all_rounds = {(call.message.task.id, call.message.round) for call in calls.messages}
    absent = {
        (one.message.task.id, one.message.round, one.receiver) for one in calls.messages if _is_absent(one, window)
    }
    absent |= {(one.message.task, one.message.round, one.sender) for one in replies.messages if _is_absent(one, window)}
    since = format_moment(calls.since)
    if short := {(task, round) for task, round, _ in absent} & all_rounds:
        silent = {contractor for _, _, contractor in absent}
        who = f" from {evidence.names(silent)}" if len(silent) == 1 else ""
        yield (
            f"{rounds.window_rule(max([one.bid_window for one in cluster.acting_managers(sim)]))} "
            f"{len(short):,} of {plural(len(all_rounds), 'round')} since {since} waited for a missing reply{who}."
        )
    elif late := [*calls.with_outcome(*DELAYED), *replies.with_outcome(*DELAYED)]:
        yield (
            "A task starts only after its announcement, the replies and the award have crossed the network. Since "
            f"{since}, one such message has taken up to {brief_duration(max([one.delay for one in late]))}."
        )
    if with_details:
        if short:
            yield to_disturbed_receivers(calls) if is_disturbed(calls) else from_disturbed_senders(replies)
        yield from evidence.notes(notes.Nobody, period.start, period.end)[-1:]


def _is_absent(message: MessageFate, window: int) -> bool:
    """Return whether `message` was lost, or held for longer than a `window` of bidding (µs)."""
    if message.outcome is MessageOutcome.LATE:
        return message.delay > window and message.fault is not None and message.fault.kind is FaultKind.FREEZE
    return message.outcome not in (*DELIVERED, MessageOutcome.IN_FLIGHT, MessageOutcome.SLOW)


def no_harm(evidence: RunEvidence) -> Points:
    """Yield the rule that tolerates each kind of active fault."""
    for span in evidence.sim.fault_log.spans.active():
        agent = None if span.agent is None else evidence.sim.agents[span.agent]
        if agent is not None and span.kind is FaultKind.BYZANTINE and agent.mode != HONEST:
            yield from list(attacks.attack(evidence, agent))[:1]
        else:
            yield _tolerance(evidence, span.kind, agent)


def _tolerance(evidence: RunEvidence, kind: FaultKind, agent: Any) -> str:
    """State the rule that tolerates a fault of this `kind`, which `agent` or the network has, or return ""."""
    sim, params = evidence.sim, evidence.sim.params
    window = brief_duration(params.reply_timeout)
    if kind is FaultKind.SKEW:
        return "Agents time leases and timeouts on monotonic clocks, and never compare the readings of two clocks."
    if kind is FaultKind.DUPLICATE and sim.current_params.rule != "english":
        return "Each message names its task and round, so a second copy changes no award and no payment."
    if params.is_peer_trading:
        return trading.quote_rule(evidence) if kind in (*STOP_KINDS, FaultKind.PARTITION, FaultKind.LOSS) else ""
    if not all(waiting.working_leader(sim, managers) for managers in waiting.managers_by_market(sim)):
        return ""
    if kind is FaultKind.LATENCY and not params.window:
        return f"A round waits {window} for bids, and a manager doubles that time if all replies of a round are late."
    if kind is FaultKind.LOSS:
        return (
            f"A round closes after {window} without the missing bids. Awards and results are resent, and a lease of "
            f"{brief_duration(leases.lease_length(params))} outlasts a lost report."
        )
    if kind in STOP_KINDS and isinstance(agent, Contractor):
        return f"{rounds.window_rule(params.reply_timeout)} The other contractors then win the tasks."
    if kind in STOP_KINDS:
        return "A market needs only one manager and a second voter, which can be its standby or the witness."
    if kind is FaultKind.PARTITION:
        return (
            f"A leader needs the acks of only one voter, and closes a round after {window} with the bids that it has."
        )
    if kind is FaultKind.SLOWDOWN and not (isinstance(agent, Manager) and agent.acting):
        if not isinstance(agent, Contractor):
            return "A leader needs the acks of only one voter, so one slow voter does not delay its lease."
        return f"A slow contractor delays a round by at most {window}, and otherwise only the tasks that it wins."
    return ""
