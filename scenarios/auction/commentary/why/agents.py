"""Explains what each agent waits for, and what the others do about one that has stopped."""

from itertools import islice

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.runtime.observers.fault_kinds import DOWN_KINDS
from engine.tools.explanation.reasons.fates import Fates, MessageFate
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.auction.commentary.why import leadership, leases, rounds, status, trading
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.contractor import Contractor, Job
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.pricing import PRICE_RULES
from scenarios.auction.protocol.ranking import format_trust
from scenarios.auction.protocol.trader import Trader
from scenarios.auction.protocol.witness import Witness
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.reason_facts import (
    clock_moment,
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    sent_from,
)
from scenarios.common.silence import can_exchange


def running_agent(evidence: AuctionEvidence, agent: Agent) -> Points:
    """Yield what `agent` waits for, or why its row reads as it does."""
    if isinstance(agent, Manager):
        yield from _manager(evidence, agent)
    elif isinstance(agent, Witness):
        yield from _witness(evidence, agent)
    elif isinstance(agent, Contractor):
        yield from _contractor(evidence, agent)
    elif isinstance(agent, Trader):
        yield from trading.running_trader(evidence, agent)


def stopped_agent(evidence: AuctionEvidence, agent: Agent) -> Points:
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


def _manager(evidence: AuctionEvidence, manager: Manager) -> Points:
    if manager.leadership.acting and not waiting.working_leader(evidence.sim, [manager]):
        yield from leadership.unrenewed_leadership(evidence, manager)
        return
    yield from leadership.latest_decision(evidence, manager)
    if not manager.leadership.acting:
        yield from leadership.standby(evidence, manager)
        return
    yield from status.obstacles(evidence, manager)
    yield from status.unassigned_task(evidence, manager)
    for record in [one for one in manager.contract_net.open if one.state == "bidding"][:1]:
        yield from rounds.open_round(evidence, manager, record)
    yield from _held_payments(evidence, manager)
    yield leadership.leadership_lease(evidence, manager)


def _held_payments(evidence: AuctionEvidence, leader: Manager) -> Points:
    """Yield why `leader` holds back payments, if it cannot reach its standby."""
    records = [leader.tasks[name] for name in leader.replicator.unreplicated]
    unpaid = [record for record in records if record.state == "done" and not record.paid]
    if unpaid and not can_exchange(evidence.sim, leader.id, leader.leadership.partner):
        timeout = brief_duration(leader.leadership.partner_timeout(leader.ctx))
        since = clock_moment(evidence, leader, leader.leadership.last_partner_ack)
        yield by_rule(
            f"A leader pays once the other manager has a copy of the result, or after waiting {timeout} for its ack.",
            f"{leader.name} has waited since {since}, and holds back {plural(len(unpaid), 'payment')}.",
        )


def _witness(evidence: AuctionEvidence, witness: Witness) -> Points:
    markets = [managers[0].market for managers in waiting.managers_by_market(evidence.sim) if len(managers) > 1]
    market = max(markets, key=lambda one: witness.voter.time_since_heartbeat(witness.ctx, one), default=0)
    yield leadership.witness_vote(evidence, witness, market)
    leaders = [one.id for one in cluster.acting_managers(evidence.sim) if one.market == market]
    since = leadership.silence_start(evidence, witness, market)
    beats = evidence.fates(messages.Heartbeat, since=since, senders=leaders, to=witness.id)
    if is_disturbed(beats) or not any(map(evidence.sim.is_up, leaders)):
        yield beats


def _stopped_voter(evidence: AuctionEvidence, voter: Agent, since: int) -> Points:
    """Yield how the markets of a manager or the witness continue without it, since it stopped at `since` (µs)."""
    sim = evidence.sim
    markets = [one for one in waiting.managers_by_market(sim) if voter in one or not isinstance(voter, Manager)]
    for managers in markets[:1]:
        leader = waiting.working_leader(sim, managers)
        takeovers = [one for one in evidence.notes(notes.TookOver, since) if leader and one.agent == leader.id]
        if leader is None:
            yield from [point for point in leadership.no_leader(evidence, managers) if not _only_names(point, voter)]
        elif takeovers and isinstance(voter, Manager):
            yield takeovers[-1]
            yield from leadership.held_back(evidence, leader)
        else:
            yield by_rule(leadership.ACK_RULE, f"{leader.name} can renew its lease without {voter.name}.")
            yield from _held_payments(evidence, leader)


def _only_names(point: object, stopped: Agent) -> bool:
    """Return whether `point` would only say that the agent has `stopped`, which the answer has already said."""
    return isinstance(point, Fates) and list(point.senders) == [stopped.id] and not is_disturbed(point)


# Contractors


def _stopped_contractor(evidence: AuctionEvidence, contractor: Contractor, since: int) -> Points:
    """Yield what became of the tasks of a `contractor` that stopped at `since` (µs), and how rounds wait for it."""
    sim = evidence.sim
    leaders = [one for one in cluster.acting_managers(sim) if one.is_leader and sim.is_up(one.id)]
    held = [
        (one, task)
        for one in leaders
        for task, lease in one.contract_net.leases.held.items()
        if lease.holder == contractor.id
    ]
    for leader, task in held[:1]:
        yield from islice(leases.late_lease(evidence, leader, leader.tasks[task]), 1)
    if not held:
        yield from [note for note in leases.failures_of(evidence, contractor.id) if note.time >= since][-1:]
    for leader in leaders[:1]:
        facts = f"{leader.name} still asks {contractor.name}, so each round takes that long."
        yield by_rule(rounds.window_rule(leader.bidding.bid_window), facts)


def _contractor(evidence: AuctionEvidence, contractor: Contractor) -> Points:
    for job in sorted(contractor.jobs.values(), key=lambda job: -job.unanswered)[:1]:
        yield from _running_job(evidence, contractor, job)
    for job in [one for one in contractor.unpaid.values() if one.unanswered > 1][:1]:
        yield from _unpaid_job(evidence, contractor, job)
    is_barred = cluster.is_barred_anywhere(evidence.sim, contractor.id)
    idle = [] if contractor.jobs or contractor.valid_bids() or is_barred else list(_idle(evidence, contractor))
    if missed := [point for point in idle if isinstance(point, Fates) and is_disturbed(point)]:
        yield from missed if contractor.unpaid else idle  # its trust matters only for a bid that arrives
        return
    yield from _trust(evidence, contractor)
    for name in contractor.valid_bids()[:1]:
        yield from _open_bid(evidence, contractor, name)
    yield from idle


def _running_job(evidence: AuctionEvidence, contractor: Contractor, job: Job) -> Points:
    name = job.task.id
    end = "lasts until" if contractor.holds(name) else "ended at"
    yield by_rule(
        leases.WORK_RULE,
        f"{contractor.name} started {name} at {format_moment(job.started)}, and its lease {end} "
        f"{clock_moment(evidence, contractor, job.until)}.",
    )
    if slow := leadership.slowdown(evidence, contractor.id, evidence.sim.now, "progress reports"):
        yield slow
    elif job.unanswered:
        award = leases.TaskAward(name, contractor.id, job.round)
        confirmed = leases.last_confirmed_report(evidence, award)
        yield from leases.missing_renewals(evidence, award, job.started if confirmed is None else confirmed + 1)


def _unpaid_job(evidence: AuctionEvidence, contractor: Contractor, job: Job) -> Points:
    award = leases.TaskAward(job.task.id, contractor.id, job.round)
    rule = "A contractor resends a result until it is paid."
    yield by_rule(rule, f"{contractor.name} has no payment for {award.task} yet.")
    results = award.fates(evidence, messages.Result, senders=[contractor.id])
    yield from filter(is_disturbed, (results, award.fates(evidence, messages.Payment, to=contractor.id)))
    for leader in cluster.acting_managers(evidence.sim):
        if award.task in leader.replicator.unreplicated:
            yield from _held_payments(evidence, leader)


def _trust(evidence: AuctionEvidence, contractor: Contractor) -> Points:
    """Yield why a manager ignores or weights the bids of `contractor`, if one does."""
    for manager in cluster.acting_managers(evidence.sim):
        failures = leases.latest_failures(evidence, manager.id, contractor.id)
        trust = cluster.next_trust(manager, contractor.id)
        if cluster.is_barred(manager, contractor.id):
            end = clock_moment(evidence, manager, manager.reputation.barred[contractor.id])
            yield by_rule(leases.bar_rule(manager), f"{manager.name} bars {contractor.name} until {end}.")
            yield from failures[-1:]
            return
        if trust < 1 and PRICE_RULES[evidence.sim.current_params.rule].weights_bids:
            failed = f", after the failed award of {failures[-1].data.task}" if failures else ""
            facts = f"{manager.name} has a trust of {format_trust(trust)} in {contractor.name}{failed}."
            yield by_rule(manager.params.ranking.describe_trust(), facts)
            return


def _open_bid(evidence: AuctionEvidence, contractor: Contractor, name: str) -> Points:
    bid = contractor.open_bids[name]
    effect = "is binding" if contractor.params.is_sale else "holds a slot"
    yield by_rule(
        f"A bid {effect} until the award or the rejection arrives.",
        f"{contractor.name}'s bid for {name} expires at {clock_moment(evidence, contractor, bid.until)}.",
    )
    award = leases.TaskAward(name, contractor.id, bid.round)
    bids = award.fates(evidence, messages.Bid, senders=[contractor.id])
    answers = award.fates(evidence, (messages.Award, messages.Rejection), to=contractor.id)
    yield from filter(is_disturbed, (bids, answers))
    for manager in cluster.acting_managers(evidence.sim):
        record = manager.tasks.get(name)
        is_open = record and (record.state, record.round) == ("bidding", bid.round)
        if record and is_open and evidence.sim.is_up(manager.id):
            yield from rounds.open_round(evidence, manager, record)


def _idle(evidence: AuctionEvidence, contractor: Contractor) -> Points:
    """Yield why the latest calls for proposals have brought `contractor` no task."""
    sim, name = evidence.sim, contractor.name
    step = latest_note(evidence, (notes.GaveUp, notes.Began), lambda one: one.agent == contractor.id)
    if step and isinstance(step.data, notes.GaveUp) and step.time > sim.now - sim.meters.window:
        yield step
    if fault := own_fault(evidence, contractor.id, sim.now - sim.params.task_lease.length, *DOWN_KINDS):
        yield f"{fault}, and a crash loses the running tasks and open bids."
    if not any(waiting.working_leader(sim, managers) for managers in waiting.managers_by_market(sim)):
        yield by_rule("Only a leader announces tasks.", "No manager can renew its leadership lease now.")
        return
    replies = evidence.fates(rounds.REPLIES, since=0, senders=[contractor.id])
    since = replies.messages[-1].sent if replies.messages else 0
    facts = f"{name} {_last_reply(evidence, contractor, replies.messages[-1])}." if replies.messages else ""
    yield by_rule("A contractor gets a task only by winning a round.", facts)
    calls = evidence.fates(messages.Call, since=since, to=contractor.id)
    yield from islice(filter(is_disturbed, (calls, sent_from(replies, since))), 1)


def _last_reply(evidence: AuctionEvidence, contractor: Contractor, last: MessageFate) -> str:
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
