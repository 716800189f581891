"""Explains who leads a market: the leadership lease, the election of a standby, and the wait after a takeover."""

from engine.base.duration import NEVER, brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import DELIVERED
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.leases import HEARTBEATS_PER_LEASE, MAJORITY, VOTERS
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.witness import Witness
from scenarios.auction.queries import cluster, waiting
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.reason_facts import (
    clock_moment,
    describe_spans,
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    to_disturbed_receivers,
    true_time,
)
from scenarios.common.silence import can_exchange

ACK_RULE = "A leader needs the acks of only its standby or the witness."


def silence_start(evidence: AuctionEvidence, agent: Manager | Witness, market: int) -> int:
    """Return the time (µs) from which `agent` counts the silence of the leader of `market`."""
    return true_time(evidence, agent, agent.voter.silent_since(market))


def describe_silence(evidence: AuctionEvidence, agent: Manager | Witness, market: int) -> str:
    """Say since when `agent` has had no heartbeat from the leader of `market`."""
    start = format_moment(silence_start(evidence, agent, market))
    if market not in agent.voter.last_heartbeat:
        return f"{agent.name} has had no heartbeat since its start at {start}."
    sender = "the other manager" if isinstance(agent, Manager) else "a manager"
    return f"{agent.name} last heard from {sender} at {start}."


def witness_vote(evidence: AuctionEvidence, witness: Witness, market: int) -> Statement:
    """State when `witness` votes for the standby of `market`."""
    rule = witness.voter.leadership_lease(witness.ctx).describe_vote()
    return by_rule(rule, describe_silence(evidence, witness, market))


def slowdown(evidence: AuctionEvidence, sender: int, since: int, delayed: str) -> str:
    """Say that a slowdown of the running `sender` since the time `since` (µs) delays some messages, or return ""."""
    fault = own_fault(evidence, sender, since, FaultKind.SLOWDOWN)
    return f"{fault}, which also delays its {delayed}." if fault and evidence.sim.is_up(sender) else ""


def no_leader(evidence: AuctionEvidence, managers: list[Manager]) -> Points:
    """Yield why a market has no working leader now, and what its election waits for."""
    sim = evidence.sim
    running = [one for one in managers if sim.is_up(one.id)]
    if not running:
        stops = [span for one in managers for span in faults_of(evidence, one.id, sim.now, *STOP_KINDS)]
        rule = "Only a manager announces tasks and accepts results, and the witness cannot take over."
        yield by_rule(rule, describe_spans(evidence, [span for span in stops if span.end is None]))
    elif renewing := waiting.renewing_manager(sim, managers) or _deaf_leader(evidence, running):
        yield from unrenewed_leadership(evidence, renewing)
    else:
        running.sort(key=lambda one: (not waiting.has_majority(sim, one), not one.leadership.acting))
        first = running[0]
        yield from _earlier_stops(evidence, first)
        yield from unrenewed_leadership(evidence, first) if first.leadership.acting else standby(evidence, first)


def _earlier_stops(evidence: AuctionEvidence, manager: Manager) -> Points:
    """Yield the stops of the voters of `manager`, if one that has ended makes up most of the time without a leader."""
    now = evidence.sim.now
    since = (
        _lease_start(evidence, manager)
        if manager.leadership.acting
        else silence_start(evidence, manager, manager.market)
    )
    stops = [
        span
        for one in (manager.id, *manager.leadership.voters)
        for span in faults_of(evidence, one, since, *STOP_KINDS)
    ]
    ended = [span for span in stops if span.end and span.end_time - span.start.time > now - span.end_time]
    if ended and len(stops) > 1:
        yield by_rule(
            f"A leader needs {MAJORITY} of the {VOTERS} votes of the managers and the witness.",
            describe_spans(evidence, stops),
        )


def _deaf_leader(evidence: AuctionEvidence, running: list[Manager]) -> Manager | None:
    """Return the acting manager whose heartbeats still keep a voter from electing its standby, or None."""
    for manager in running:
        is_heard = any(
            not evidence.sim.network.blocks(manager.id, voter) and evidence.sim.is_up(voter)
            for voter in manager.leadership.voters
        )
        is_latest = all(one.leadership.term <= manager.leadership.term for one in running)
        if (
            manager.leadership.acting
            and is_latest
            and is_heard
            and not manager.leadership.is_past_renew_deadline(manager.ctx)
        ):
            return manager
    return None


def _renew_deadline_rule(manager: Manager) -> str:
    return manager.leadership.lease(manager.ctx).describe_renew_deadline()


def unrenewed_leadership(evidence: AuctionEvidence, manager: Manager) -> Points:
    """Yield when the lease of the acting `manager` ends, and why no ack has renewed it."""
    yield leadership_lease(evidence, manager)
    yield from missing_acks(evidence, manager)
    if manager.leadership.is_past_renew_deadline(manager.ctx):
        yield by_rule(_renew_deadline_rule(manager), f"{manager.name} has passed that limit.")
    elif manager.leadership.unacked_heartbeats > HEARTBEATS_PER_LEASE and _deaf_leader(evidence, [manager]):
        yield by_rule(_renew_deadline_rule(manager))


def _lease_start(evidence: AuctionEvidence, manager: Manager) -> int:
    """Return when `manager` sent the heartbeat or claim from which its latest leadership lease counts (µs)."""
    return true_time(evidence, manager, manager.leadership.granted_lease.start(manager.leadership.lease_expiry))


def missing_acks(evidence: AuctionEvidence, manager: Manager) -> Points:
    """Yield what became of the heartbeats that `manager` has sent since the start of its lease, and of their acks."""
    since = _lease_start(evidence, manager) + 1
    yield slowdown(evidence, manager.id, since, "heartbeats")
    yield to_disturbed_receivers(evidence.fates(messages.Heartbeat, since=since, senders=[manager.id]))
    acks = evidence.fates(messages.HeartbeatAck, since=since, to=manager.id)
    yield from filter(is_disturbed, [acks])


def _missing_heartbeats(evidence: AuctionEvidence, standby: Manager, since: int) -> Points:
    """Yield why no heartbeat has reached `standby` after the time `since` (µs)."""
    partner = one_of(Manager, evidence.sim, standby.leadership.partner)
    stop = latest_note(evidence, notes.StoppedRenewing, lambda one: one.agent == partner.id)
    is_probing = partner.leadership.acting and partner.leadership.is_past_renew_deadline(partner.ctx)
    if stop and is_probing and not evidence.sim.network.blocks(partner.id, standby.id):
        yield stop
    else:
        beats = evidence.fates(messages.Heartbeat, since=since, senders=[partner.id], to=standby.id)
        missed = [one for one in beats.messages if one.is_disturbed or evidence.sim.is_up(partner.id)]
        yield slowdown(evidence, partner.id, since, "heartbeats") or beats._replace(messages=missed)


def standby(evidence: AuctionEvidence, manager: Manager) -> Points:
    """Yield how long the standby `manager` waits for a heartbeat, and why its claims have not won."""
    since = silence_start(evidence, manager, manager.market)
    yield by_rule(
        f"A standby needs one more vote to lead, and requests it after {brief_duration(manager.election_timeout)} "
        "without a heartbeat.",
        describe_silence(evidence, manager, manager.market),
    )
    if manager.leadership.claimed_term and true_time(evidence, manager, manager.leadership.claimed_at) > since:
        yield from _failed_claims(evidence, manager, since)
    is_missed = evidence.sim.now - since > 2 * manager.params.leadership_lease.heartbeat_interval
    if is_missed or not can_exchange(evidence.sim, manager.id, manager.leadership.partner):
        yield from _missing_heartbeats(evidence, manager, since)


def _failed_claims(evidence: AuctionEvidence, manager: Manager, since: int) -> Points:
    """Yield why the claims of `manager` from the time `since` (µs) on have brought no vote."""
    sim = evidence.sim
    claims = evidence.fates(messages.Claim, since=since, senders=[manager.id])
    votes = evidence.fates(messages.Grant, since=since, to=manager.id)
    if is_disturbed(votes):
        yield votes
        return
    for witness in {one.receiver for one in claims.with_outcome(*DELIVERED)} - {manager.leadership.partner}:
        voter = one_of(Witness, sim, witness)
        if not votes.messages and not voter.voter.may_elect(voter.ctx, manager.market):
            yield witness_vote(evidence, voter, manager.market)
            return
    yield to_disturbed_receivers(claims)


def held_back(evidence: AuctionEvidence, leader: Manager) -> Points:
    """Yield why a new `leader` does not announce its old tasks yet, if it has any."""
    if held := waiting.held_back_tasks(leader):
        delay = brief_duration(leader.handover.takeover_delay)
        yield by_rule(
            f"A new leader announces no old task for {delay}, in case its predecessor has awarded it.",
            f"{leader.name} {'held' if evidence.is_past else 'holds'} back {plural(len(held), 'task')} until "
            f"{clock_moment(evidence, leader, leader.handover.old_leases_expiry)}.",
        )


def leadership_lease(evidence: AuctionEvidence, manager: Manager) -> Statement:
    """State until when the acting `manager` may lead."""
    if manager.leadership.lease_expiry >= NEVER:
        return by_rule("A manager without a standby leads without a lease.")
    end = "lasts until" if manager.is_leader else "expired at"
    return by_rule(
        manager.leadership.granted_lease.describe(),
        f"The lease of {manager.name} {end} {clock_moment(evidence, manager, manager.leadership.lease_expiry)}.",
    )


def latest_decision(evidence: AuctionEvidence, manager: Manager) -> Points:
    """Yield how `manager` got its present role, unless it has had that role from the start."""
    note = latest_note(evidence, (notes.TookOver, notes.SteppedDown), lambda one: one.agent == manager.id)
    crashes = faults_of(evidence, manager.id, note.time if note else 0, *DOWN_KINDS)
    if note and not crashes:
        yield note
    elif crashes and not manager.leadership.acting:
        partner = one_of(Manager, evidence.sim, manager.leadership.partner)
        leads = (
            f"{partner.name} leads in term {partner.leadership.term}."
            if cluster.is_leader(evidence.sim, partner)
            else ""
        )
        rule = "A manager restarts as a standby, because the other manager may have taken over."
        yield by_rule(rule, f"{manager.name} restarted at {format_moment(crashes[-1].end_time)}.", leads)


# Rules


def takeover(evidence: AuctionEvidence, note: Noted[notes.TookOver]) -> Points:
    """Give the rule of the election, why the heartbeats were missing, and the wait that followed."""
    manager = one_of(Manager, evidence.sim, note.agent)
    since = silence_start(evidence, manager, manager.market)
    start = "" if manager.market in manager.voter.last_heartbeat else "its start at "
    yield by_rule(
        manager.leadership.lease(manager.ctx).describe_takeover(),
        f"{manager.name} had no heartbeat after {start}{format_moment(since)}, and won the vote at "
        f"{format_moment(note.time)}.",
    )
    yield from _missing_heartbeats(evidence, manager, since)
    yield from held_back(evidence, manager)


def stopped_renewing(evidence: AuctionEvidence, note: Noted[notes.StoppedRenewing]) -> Points:
    """Give the rule of the renew deadline, and why the acks were missing."""
    manager = one_of(Manager, evidence.sim, note.agent)
    yield by_rule(
        _renew_deadline_rule(manager),
        f"{manager.name} had no ack for its heartbeats after {format_moment(_lease_start(evidence, manager))}, and "
        f"stopped them at {format_moment(note.time)}.",
    )
    yield from missing_acks(evidence, manager)


def step_down(evidence: AuctionEvidence, note: Noted[notes.SteppedDown]) -> Points:
    """Give the rule by which a leader became the standby, and why its partner could replace it."""
    manager, event = one_of(Manager, evidence.sim, note.agent), evidence.event(note.index)
    term, time = note.data.term, format_moment(note.time)
    if event is not None and isinstance(event[MESSAGE], messages.Claim):
        expiry = clock_moment(evidence, manager, manager.leadership.lease_expiry)
        yield by_rule(
            "A leader whose lease has expired votes for its standby, and steps down.",
            f"The lease of {manager.name} expired at {expiry}, and it read the vote request at {time}.",
        )
    elif event is not None and getattr(event[MESSAGE], "term", None) == term:
        rule = "A leader steps down when it learns of a higher term."
        yield by_rule(rule, f"{manager.name} heard of term {term} at {time}.")
    else:
        yield f"{manager.name} stepped down at {time}."
    if won := latest_note(
        evidence, notes.TookOver, lambda one: (one.agent, one.data.term) == (manager.leadership.partner, term)
    ):
        yield won
    else:
        yield from missing_acks(evidence, manager)
