"""Explains what each agent waits for, and what the others do about one that has stopped."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and, plural
from engine.runtime.observers.fault_kinds import DOWN_KINDS
from engine.tools.explanation.reasons.fates import Fates
from engine.views.stopped import STOP_KINDS
from scenarios.auction import cluster, messages, notes, waiting
from scenarios.auction.contractor import Contractor, Job
from scenarios.auction.manager import PARTNER_TIMEOUT_LEASES, Manager
from scenarios.auction.trader import Trader
from scenarios.auction.why import leadership, leases, rounds, status, trading
from scenarios.auction.witness import Witness
from scenarios.common.reason_facts import (
    clock_moment,
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    sent_from,
)
from scenarios.common.silence import can_exchange

if TYPE_CHECKING:
    from engine.declarations.agent import Agent
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.fates import MessageFate
    from engine.tools.explanation.reasons.hooks import Points


def running_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield what `agent` waits for, or why its row reads as it does."""
    if isinstance(agent, Manager):
        yield from _acting_manager(evidence, agent) if agent.acting else leadership.standby(evidence, agent)
    elif isinstance(agent, Witness):
        yield from _witness(evidence, agent)
    elif isinstance(agent, Contractor):
        yield from _contractor(evidence, agent)
    elif isinstance(agent, Trader):
        yield from trading.running_trader(evidence, agent)


def stopped_agent(evidence: RunEvidence, agent: Agent) -> Points:
    """Yield what the others do about `agent`, which is down or frozen."""
    stops = faults_of(evidence, agent.id, evidence.sim.now, *STOP_KINDS)
    since = stops[0].start.time if stops else evidence.sim.now
    if isinstance(agent, Trader):
        yield from trading.stopped_trader(evidence, agent)
    elif isinstance(agent, Contractor):
        yield from _stopped_contractor(evidence, agent, since)
    else:
        yield from _stopped_voter(evidence, agent, since)


# Managers and the witness


def _acting_manager(evidence: RunEvidence, manager: Manager) -> Points:
    if not manager.is_leader or not waiting.working_leader(evidence.sim, [manager]):
        yield from leadership.unrenewed_leadership(evidence, manager)
        return
    yield from status.obstacles(evidence, manager)
    yield from status.unassigned_task(evidence, manager)
    for record in [one for one in manager.open if one.state == "bidding"][:1]:
        yield from rounds.open_round(evidence, manager, record)
    unpaid = [name for name in manager.replicator.unreplicated if _awaits_replication(manager, name)]
    if unpaid and not can_exchange(evidence.sim, manager.id, manager.partner):
        yield f"{_payment_rule(manager)} {manager.name} holds back {plural(len(unpaid), 'payment')}."
    counts = Counter([record.state for record in manager.open])
    states = join_with_and([f"{count:,} {state}" for state, count in counts.items()])
    if counts:
        yield (
            "A task stays open until its result arrives. "
            f"{manager.name} has {plural(counts.total(), 'open task')}: {states}."
        )
    else:
        yield f"{manager.name} announces each task when it arrives, and has no open task now."
    yield from leadership.healthy_leader(evidence, manager)


def _awaits_replication(manager: Manager, task: str) -> bool:
    return manager.tasks[task].state == "done" and not manager.tasks[task].paid


def _payment_rule(leader: Manager) -> str:
    timeout = brief_duration(PARTNER_TIMEOUT_LEASES * leader.leadership_lease)
    return f"A leader pays once its standby has a copy of the result, or has been silent for {timeout}."


def _witness(evidence: RunEvidence, witness: Witness) -> Points:
    markets = [managers[0].market for managers in waiting.managers_by_market(evidence.sim) if len(managers) > 1]
    market = max(markets, key=witness.time_since_heartbeat, default=0)
    since = leadership.silence_start(evidence, witness, market)
    yield (
        f"The witness votes for a standby only after {brief_duration(witness.leadership_lease)} without a heartbeat. "
        f"{witness.name} follows term {witness.promised_term(market)}, and "
        f"{leadership.describe_silence(evidence, witness, market)}."
    )
    beats = evidence.fates(messages.Heartbeat, since=since, to=witness.id, where=lambda beat: beat.market == market)
    if is_disturbed(beats):
        yield beats
    for manager in cluster.acting_managers(evidence.sim):
        if manager.market == market and not evidence.sim.lifecycle.is_up(manager.id):
            yield evidence.fates(messages.Heartbeat, since=since, senders=[manager.id], to=witness.id)


def _stopped_voter(evidence: RunEvidence, voter: Agent, since: int) -> Points:
    """Yield how the markets of a manager or the witness continue without it, since it stopped at `since` (µs)."""
    sim = evidence.sim
    markets = [one for one in waiting.managers_by_market(sim) if voter in one or not isinstance(voter, Manager)]
    for managers in markets[:1]:
        leader = waiting.working_leader(sim, managers)
        if leader is None:
            yield from [point for point in leadership.no_leader(evidence, managers) if not _only_names(point, voter)]
            continue
        takeovers = [one for one in evidence.notes(notes.TookOver, since) if one.agent == leader.id]
        if takeovers and isinstance(voter, Manager):
            yield (
                f"A standby takes over when it and the witness have had no heartbeat for "
                f"{brief_duration(leader.leadership_lease)}. "
                f"{leader.name} did so at {format_moment(takeovers[-1].time)}, "
                f"and leads in term {leader.term}."
            )
            yield from leadership.held_back(evidence, leader)
            continue
        yield f"A leader needs the acks of only one voter. {leader.name} renews its lease without {voter.name}."
        if isinstance(voter, Manager):
            yield _payment_rule(leader)


def _only_names(point: object, stopped: Agent) -> bool:
    """Return whether `point` would only say that the agent has `stopped`, which the answer has already said."""
    return isinstance(point, Fates) and list(point.senders) == [stopped.id] and not is_disturbed(point)


# Contractors


def _stopped_contractor(evidence: RunEvidence, contractor: Contractor, since: int) -> Points:
    """Yield what became of the tasks of a `contractor` that stopped at `since` (µs), and how rounds wait for it."""
    leaders = [
        one for one in cluster.acting_managers(evidence.sim) if one.is_leader and evidence.sim.lifecycle.is_up(one.id)
    ]
    held = [(one, task) for one in leaders for task, lease in one.leases.held.items() if lease.holder == contractor.id]
    for leader, task in held[:1]:
        yield next(iter(leases.late_lease(evidence, leader, leader.tasks[task])))
    if not held:
        yield from [note for note in leases.failures_of(evidence, contractor.id) if note.time >= since][-1:]
    for leader in leaders[:1]:
        yield (
            f"{rounds.window_rule(leader.bid_window)} {leader.name} still asks {contractor.name}, so each round waits "
            "that long."
        )


def _contractor(evidence: RunEvidence, contractor: Contractor) -> Points:
    for job in sorted(contractor.jobs.values(), key=lambda job: -job.unanswered)[:1]:
        yield from _running_job(evidence, contractor, job)
    for job in [one for one in contractor.unpaid.values() if one.unanswered > 1][:1]:
        yield from _unpaid_job(evidence, contractor, job)
    is_barred = any(one.ctx.steady < one.barred.get(contractor.id, 0) for one in cluster.acting_managers(evidence.sim))
    idle = [] if contractor.jobs or contractor.valid_bids() or is_barred else list(_idle(evidence, contractor))
    if missed := [point for point in idle if isinstance(point, Fates) and is_disturbed(point)]:
        yield from missed if contractor.unpaid else idle  # its trust matters only for a bid that arrives
        return
    yield from _trust(evidence, contractor)
    for name in contractor.valid_bids()[:1]:
        yield from _open_bid(evidence, contractor, name)
    yield from idle


def _running_job(evidence: RunEvidence, contractor: Contractor, job: Job) -> Points:
    name = job.task.id
    end = "lasts until" if contractor.holds(name) else "ended at"
    yield (
        f"A contractor works while its reports renew its lease. {contractor.name} started {name}, "
        f"{brief_duration(job.lasts)} of work, at {format_moment(job.started)}, and its lease {end} "
        f"{clock_moment(evidence, contractor, job.until)}."
    )
    if slow := leases.slow_reports(evidence, contractor.id, evidence.sim.now):
        yield slow
    elif job.unanswered:
        award = leases.TaskAward(name, contractor.id, job.round)
        confirmed = leases.last_confirmed_report(evidence, award)
        yield from leases.missing_renewals(evidence, award, job.started if confirmed is None else confirmed + 1)


def _unpaid_job(evidence: RunEvidence, contractor: Contractor, job: Job) -> Points:
    name = job.task.id
    award = leases.TaskAward(name, contractor.id, job.round)
    results = award.fates(evidence, messages.Result, senders=[contractor.id])
    sent = (
        f" first sent the result of {name} at {format_moment(results.messages[0].sent)}"
        if results.messages and results.is_complete
        else f" has no payment for {name} yet"
    )
    yield f"A contractor resends a result until it is paid. {contractor.name}{sent}."
    yield from filter(is_disturbed, (results, award.fates(evidence, messages.Payment, to=contractor.id)))
    for leader in cluster.acting_managers(evidence.sim):
        if name in leader.tasks and _awaits_replication(leader, name):
            yield _payment_rule(leader)


def _trust(evidence: RunEvidence, contractor: Contractor) -> Points:
    """Yield why a manager ignores or weights the bids of `contractor`, if one does."""
    for manager in cluster.acting_managers(evidence.sim):
        failures = leases.latest_failures(evidence, manager.id, contractor.id)
        counts = Counter([one.data.task for one in failures])
        tasks = join_with_and([task if count == 1 else f"{count} awards of {task}" for task, count in counts.items()])
        failed = f" {manager.name} counts {tasks} as failed." if failures else ""
        if manager.ctx.steady < manager.barred.get(contractor.id, 0):
            end = clock_moment(evidence, manager, manager.barred[contractor.id])
            yield f"{leases.bar_rule(manager.params)} {contractor.name} is barred until {end}.{failed}"
            yield from failures[-1:]
            return
        trust = cluster.next_trust(manager, contractor.id)
        if trust < 1 and evidence.sim.current_params.rule != "english":
            verb = "multiplies" if manager.params.is_sale else "divides"
            yield (
                f"{manager.name} {verb} the bids of {contractor.name} by a trust of {round(100 * trust, 1):g}%, so it "
                f"wins less often.{failed}"
            )
            return


def _open_bid(evidence: RunEvidence, contractor: Contractor, name: str) -> Points:
    bid = contractor.open_bids[name]
    effect = "is binding" if contractor.params.is_sale else "holds a slot"
    yield (
        f"A bid {effect} until the award or the rejection arrives. {contractor.name}'s bid for {name} expires at "
        f"{clock_moment(evidence, contractor, bid.until)}."
    )
    award = leases.TaskAward(name, contractor.id, bid.round)
    bids = award.fates(evidence, messages.Bid, senders=[contractor.id])
    yield from filter(
        is_disturbed, (bids, award.fates(evidence, (messages.Award, messages.Rejection), to=contractor.id))
    )
    for manager in cluster.acting_managers(evidence.sim):
        record = manager.tasks.get(name)
        if (
            record
            and (record.state, record.round) == ("bidding", bid.round)
            and evidence.sim.lifecycle.is_up(manager.id)
        ):
            yield from rounds.open_round(evidence, manager, record)


def _idle(evidence: RunEvidence, contractor: Contractor) -> Points:
    """Yield why the latest announcements have brought `contractor` no task."""
    sim, name = evidence.sim, contractor.name
    calls = evidence.fates(messages.Call, since=0, to=contractor.id)
    replies = evidence.fates(rounds.REPLIES, since=0, senders=[contractor.id])
    if not replies.messages:
        yield (
            f"A contractor bids only in reply to an announcement, and {name} has answered none since "
            f"{format_moment(replies.since)}."
        )
        yield calls
        return
    last = replies.messages[-1]
    yield f"A contractor gets a task only by winning a round. {name} {_last_reply(evidence, contractor, last)}."
    missed = sent_from(calls, last.sent)
    if is_disturbed(missed):
        yield missed
    elif is_disturbed(latest := sent_from(replies, last.sent)):
        yield latest
    restarts = faults_of(evidence, contractor.id, sim.now - leases.lease_length(sim.params), *DOWN_KINDS)
    if restarts:
        yield (
            f"{own_fault(evidence, contractor.id, 0, *DOWN_KINDS)}, and a crash loses the running tasks and open bids."
        )
    gave_up = latest_note(evidence, (notes.GaveUp, notes.Began), lambda one: one.agent == contractor.id)
    if gave_up and isinstance(gave_up.data, notes.GaveUp) and gave_up.time > sim.now - sim.meters.window:
        yield gave_up
    for managers in waiting.managers_by_market(sim):
        if not waiting.working_leader(sim, managers):
            yield (
                f"Only a leader announces tasks, and the market of {managers[0].name} has none that can renew its "
                "lease."
            )
            return


def _last_reply(evidence: RunEvidence, contractor: Contractor, last: MessageFate) -> str:
    """Return a clause about the `last` reply of `contractor`, and the outcome of that round."""
    reply, time = last.message, format_moment(last.sent)
    if isinstance(reply, messages.Refusal):
        return f"last refused {reply.task} at {time} ({reply.why})"
    award = latest_note(
        evidence, notes.Awarded, lambda one: (one.data.task, one.data.round) == (reply.task, reply.round)
    )
    outcome = (
        f", and {'it' if award.data.to == contractor.id else evidence.names([award.data.to])} won" if award else ""
    )
    return f"last bid {reply.amount:.2f} for {reply.task} at {time}{outcome}"
