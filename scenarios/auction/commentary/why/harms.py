"""Explains how the faults have done a measured harm, or by which rule the run tolerates them."""

from operator import attrgetter
from typing import Any

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.judge.harms import HarmPeriod, Measure
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import DELIVERED, MessageFate, MessageOutcome
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.auction.checks.invariants import EXPIRED_TASKS, REFUSED_TASKS, SHILLED_MONEY
from scenarios.auction.commentary.why import agents, attacks, leadership, rounds, status, trading
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.quorum_reasons import delayed, sent_before
from scenarios.common.reason_facts import (
    arrival,
    faults_of,
    own_fault,
    true_time,
)
from scenarios.common.silence import is_separated

MAX_FAILED_AWARDS = 2  # that one answer explains
AGENT_FAULTS = (*STOP_KINDS, FaultKind.SLOWDOWN, FaultKind.BYZANTINE)
DRIFT_RULE = "Each side times a lease on its own clock, so the holder stops first only if both run at the same rate."
SPEED_RULE = "A manager chooses by price and not by speed, so a slow contractor still wins tasks."
DELAY_RULE = "A task starts only after its call for proposals, the replies and the award have crossed the network."
FAILURE_NOTES = {EXPIRED_TASKS: notes.Expired, REFUSED_TASKS: notes.Untaken}


def harm(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield how the faults have done the harm of `period`."""
    kind = period.harm.kind
    if period.harm.measure is Measure.VIOLATION:
        yield from _violation(evidence, period)
    elif kind == SHILLED_MONEY:
        shills = [span.target for span in period.faults if span.value == "shill"]
        for manager in [one for one in cluster.managers(evidence.sim) if one.id in shills][:1]:
            yield rounds.fake_bid(manager)
    elif kind in FAILURE_NOTES and (ends := evidence.notes(FAILURE_NOTES[kind], period.start, period.end)):
        yield _ended_task(evidence, ends[-1], period)
        yield from _cheats(evidence, period)
    elif evidence.sim.params.is_peer_trading:
        yield from _cheats(evidence, period)
        yield from () if period.is_over else trading.obstacles(evidence)
        yield from trading.faulty_traders(evidence, period.start)
    else:
        present = [] if period.is_over else list(_present_obstacles(evidence))
        if present and period.harm.measure is Measure.OUTAGE:
            yield from _takeovers(evidence, period) or _lapsed_leadership(evidence, period)
        yield from present or _past_obstacles(evidence, period)


def _ended_task(evidence: AuctionEvidence, end: Noted[Any], period: HarmPeriod) -> Statement | Noted[Any]:
    """Return the `end` of a task. If the status line also reports a failed award, return only its deadline.

    The answer then has no room for the details, which would take a second seek.
    """
    manager = evidence.sim.agents[end.agent]
    if isinstance(manager, Manager) and isinstance(end.data, notes.Expired) and end.data.task in manager.tasks:
        is_joined = not period.is_over and any(record.failed_award for record in manager.contract_net.open)
        return rounds.missed_deadline(evidence, end, manager.tasks[end.data.task]) if is_joined else end
    return end


def _violation(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield the attack, or the clock, that has let an invariant fail."""
    sim = evidence.sim
    modes = {"within-capacity": "greedy", "paid-for-results": "pretender"}
    for span in period.faults:
        if span.kind is FaultKind.BYZANTINE and span.value == modes.get(period.harm.invariant):
            yield attacks.describe_mode(sim.agents[span.target], span.value)
            return
    drifts = [span.target for span in period.faults if span.kind is FaultKind.DRIFT]
    if drifts and period.harm.invariant in ("one-award", "one-manager"):
        yield by_rule(DRIFT_RULE, f"The rate differed at {evidence.names(set(drifts))}.")
        yield from evidence.notes(
            notes.LeaseLost if period.harm.invariant == "one-award" else notes.TookOver, period.start, period.end
        )[-1:]


def _cheats(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield how each Byzantine mode of a contractor or trader in `period` works."""
    cheats = {span.value: span.target for span in period.faults if span.kind is FaultKind.BYZANTINE}
    for mode, agent in cheats.items():
        yield attacks.describe_mode(evidence.sim.agents[agent], mode)


def _present_obstacles(evidence: AuctionEvidence) -> Points:
    for managers in waiting.managers_by_market(evidence.sim):
        if leader := waiting.working_leader(evidence.sim, managers):
            if waiting.held_back_tasks(leader):
                yield from [note for note in evidence.notes(notes.TookOver) if note.agent == leader.id][-1:]
            yield from status.obstacles(evidence, leader)
        else:
            yield from leadership.no_leader(evidence, managers)


def _past_obstacles(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield what has delayed tasks in `period`, the longest kinds of delay first."""
    takeovers, failures = _takeovers(evidence, period), _failed_awards(evidence, period)
    if not takeovers:
        yield from _lapsed_leadership(evidence, period)
    yield from sorted([*takeovers, *failures], key=attrgetter("serial"))
    if not failures:
        yield from _cheats(evidence, period)
        yield from _slow_work(evidence, period)
    if not takeovers or any(
        isinstance(evidence.sim.agents[span.agent], Contractor) for span in period.faults if span.agent is not None
    ):
        yield from _slow_rounds(evidence, period)


def _takeovers(evidence: AuctionEvidence, period: HarmPeriod) -> list[Noted[Any]]:
    return evidence.notes(notes.TookOver, period.start, period.end)[-1:]


def _failed_awards(evidence: AuctionEvidence, period: HarmPeriod) -> list[Noted[Any]]:
    """Return the latest failed awards of `period`, one for each combination of faults of their winners."""
    by_faults: dict[frozenset[FaultKind], Noted[Any]] = {}
    for note in evidence.notes(rounds.FAILED_AWARDS, period.start, period.end):
        spans = faults_of(evidence, rounds.failed_winner(note), period.start, *AGENT_FAULTS)
        faults = frozenset([span.kind for span in spans if span.start.time <= note.time])
        by_faults.pop(faults, None)
        by_faults[faults] = note
    return list(by_faults.values())[-MAX_FAILED_AWARDS:]


def _lapsed_leadership(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield the longest time in `period` for which a leader that kept its role could not act."""
    sim = evidence.sim
    lease = sim.params.leadership_lease
    acks = evidence.fates(
        messages.HeartbeatAck, since=max(0, period.start - lease.length), where=lambda ack: not ack.is_probe
    )
    lapses = []
    for manager in cluster.managers(sim):
        own = sorted([one for one in acks.with_outcome(*DELIVERED) if one.receiver == manager.id], key=arrival)
        if own and (stop := own_fault(evidence, manager.id, period.start, FaultKind.FREEZE)):
            yield by_rule("Only the leader announces tasks and accepts results.", f"{stop}, and no standby took over.")
            return
        expiry = 0
        for ack in own:
            end = true_time(evidence, manager, lease.extended(ack.message.extension).expiry(ack.message.sent))
            if 0 < expiry < arrival(ack) < end and expiry < period.end:
                lapses.append((arrival(ack) - expiry, expiry, manager.id))
            expiry = max(expiry, end) if arrival(ack) < end else expiry
    if lapses:
        duration, start, lapsed = max(lapses)
        yield by_rule(
            lease.describe(),
            f"{sim.names[lapsed]} had no lease from {format_moment(start)} to {format_moment(start + duration)}, so it "
            "could announce and award nothing.",
        )


def _slow_work(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield the task whose work a slow or frozen contractor has delayed the most."""
    starts = {(one.agent, one.data.task): one for one in evidence.notes(notes.Began, until=period.end)}
    delays = []
    for done in evidence.notes(notes.Delivered, period.start):
        began = starts.get((done.agent, done.data.task))
        if began and (delay := done.time - began.time - began.data.lasts) > 0:
            delays.append((delay, began.data.lasts, done.agent, done.data.task))
    if delays:
        delay, promised, agent, task = max(delays)
        took = f"{brief_duration(promised + delay)} for {task}, instead of the promised {brief_duration(promised)}"
        yield by_rule(SPEED_RULE, f"{evidence.names([agent])} took {took}.")


def _slow_rounds(evidence: AuctionEvidence, period: HarmPeriod) -> Points:
    """Yield how missing or late replies have lengthened the rounds of `period`."""
    window = evidence.sim.params.reply_timeout
    calls = sent_before(evidence.fates(messages.Call, since=period.start), period.end + 1)
    replies = sent_before(evidence.fates(rounds.REPLIES, since=period.start), period.end + 1)
    all_rounds = {(call.message.task.id, call.message.round) for call in calls.messages}
    absent = {
        (one.message.task.id, one.message.round, one.receiver) for one in calls.messages if _is_absent(one, window)
    }
    absent |= {(one.message.task, one.message.round, one.sender) for one in replies.messages if _is_absent(one, window)}
    since = format_moment(calls.since)
    if short := {(task, round) for task, round, _ in absent} & all_rounds:
        silent = {contractor for _, _, contractor in absent}
        who = f" from {evidence.names(silent)}" if len(silent) == 1 else ""
        yield by_rule(
            _window_rule(evidence),
            f"{len(short):,} of {plural(len(all_rounds), 'round')} since {since} waited for a missing reply{who}.",
        )
    elif late := [*delayed(calls), *delayed(replies)]:
        longest = brief_duration(max([one.delay for one in late]))
        yield by_rule(DELAY_RULE, f"Since {since}, one such message has taken up to {longest}.")


def _is_absent(message: MessageFate, window: int) -> bool:
    """Return whether `message` was lost, or held for longer than a `window` of bidding (µs)."""
    if message.outcome is MessageOutcome.LATE:
        return message.delay > window and message.fault is not None and message.fault.kind is FaultKind.FREEZE
    return message.outcome not in (*DELIVERED, MessageOutcome.IN_FLIGHT, MessageOutcome.SLOW)


def _window_rule(evidence: AuctionEvidence) -> str:
    windows = [manager.bidding.bid_window for manager in cluster.acting_managers(evidence.sim)]
    return rounds.window_rule(max(windows, default=evidence.sim.params.reply_timeout))


def _window_growth(evidence: AuctionEvidence) -> str:
    limits = [manager.leadership_lease for manager in cluster.acting_managers(evidence.sim)]
    limit = max(limits, default=evidence.sim.params.leadership_lease.length)
    return f"That time doubles if all replies are late, up to {brief_duration(limit)}."


def no_harm(evidence: AuctionEvidence) -> Points:
    """Yield the rule that meets each kind of fault that the question is about."""
    for span in {span.kind: span for span in evidence.active_faults()}.values():
        yield from _effect(evidence, span)


def _effect(evidence: AuctionEvidence, span: FaultSpan) -> Points:
    """Yield the rule that meets the fault `span`, whichever other faults the run has."""
    sim, kind = evidence.sim, span.kind
    if kind is FaultKind.BYZANTINE:
        yield from attacks.attack(evidence, sim.agents[span.target])
    elif kind in STOP_KINDS:
        yield from agents.stopped_agent(evidence, sim.agents[span.target])
    elif kind is FaultKind.SKEW:
        yield by_rule("Agents time leases and timeouts on monotonic clocks, which a skew does not move.")
    elif kind is FaultKind.DUPLICATE:
        yield by_rule("Each message names its task and round, so a second copy changes no award and no payment.")
    elif sim.params.is_peer_trading:
        yield by_rule(trading.SPEED_RULE if kind is FaultKind.SLOWDOWN else trading.quote_rule(sim.params))
    elif kind is FaultKind.DRIFT:
        yield by_rule(DRIFT_RULE)
    elif kind is FaultKind.SLOWDOWN and isinstance(sim.agents[span.target], Contractor):
        yield by_rule(SPEED_RULE, leadership.slowdown(evidence, span.target, sim.now, "progress reports"))
    elif kind is FaultKind.SLOWDOWN:
        yield by_rule(sim.params.leadership_lease.describe(), "A slowdown delays heartbeats and acks.")
    elif kind is FaultKind.PARTITION:
        yield from _partition(evidence)
    elif kind is FaultKind.LOSS:
        yield by_rule(_window_rule(evidence), "Lost awards and results are resent.")
    elif kind in (FaultKind.LATENCY, FaultKind.BANDWIDTH, FaultKind.REORDER):
        yield by_rule(DELAY_RULE)
        yield by_rule(_window_rule(evidence), "" if sim.params.window else _window_growth(evidence))


def _partition(evidence: AuctionEvidence) -> Points:
    """Yield which contractors a partition separates from a leader, or why the market has none."""
    sim = evidence.sim
    for managers in waiting.managers_by_market(sim):
        if (leader := waiting.working_leader(sim, managers)) is None:
            yield from leadership.no_leader(evidence, managers)
            continue
        if cut := [one.id for one in cluster.workers(sim) if is_separated(sim, leader.id, one.id)]:
            yield by_rule(_window_rule(evidence), f"{leader.name} can get no reply from {evidence.names(cut)}.")
        yield by_rule(leadership.ACK_RULE, f"{leader.name} can still renew its lease.")
