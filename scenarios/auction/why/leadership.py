"""Explains who leads a market: the leadership lease, the election of a standby, and the wait after a takeover."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import NEVER, SECOND, brief_duration, format_moment
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.tools.explanation.reasons.fates import DELIVERED
from engine.views.stopped import STOP_KINDS
from scenarios.auction import messages, notes, waiting
from scenarios.auction.manager import RENEW_DEADLINE_LEASES, Manager
from scenarios.auction.witness import HEARTBEATS_PER_LEASE, Witness
from scenarios.common.reason_facts import (
    arrival,
    clock_moment,
    faults_of,
    is_disturbed,
    latest_note,
    own_fault,
    to_disturbed_receivers,
    true_time,
)

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import RunEvidence
    from engine.tools.explanation.reasons.hooks import Points


def lease_rule(lease: int) -> str:
    """State what the leadership lease, of `lease` µs, allows."""
    return f"A manager leads for {brief_duration(lease)} from each heartbeat that its standby or the witness acks."


def silence_start(evidence: RunEvidence, voter: Witness, market: int) -> int:
    """Return the time (µs) from which `voter` counts the silence of the leader of `market`."""
    return true_time(evidence, voter, voter.last_heartbeat.get(market, voter.started))


def describe_silence(evidence: RunEvidence, voter: Witness, market: int) -> str:
    """Return a predicate such as `got its last heartbeat at t=5s`, about `voter` and the leader of `market`."""
    since = silence_start(evidence, voter, market)
    if market not in voter.last_heartbeat:
        return f"has had none since its start at {format_moment(since)}"
    beats = evidence.fates(messages.Heartbeat, since=0, to=voter.id, where=lambda beat: beat.market == market)
    is_heartbeat = any(arrival(beat) == since for beat in beats.with_outcome(*DELIVERED))  # a vote also counts as one
    return f"{'got its last heartbeat at' if is_heartbeat else 'has had none since'} {format_moment(since)}"


def no_leader(evidence: RunEvidence, managers: list[Manager]) -> Points:
    """Yield why a market has no working leader now, and what its election waits for."""
    sim = evidence.sim
    running = [one for one in managers if sim.lifecycle.is_up(one.id)]
    if not running:
        yield "Only a manager announces tasks and accepts results, and the witness cannot take over."
        stops = [own_fault(evidence, one.id, sim.now, *STOP_KINDS) for one in managers]
        yield " ".join([f"{stop}." for stop in stops if stop])
    elif renewing := waiting.renewing_manager(sim, managers) or _deaf_leader(evidence, running):
        yield from unrenewed_leadership(evidence, renewing)
    else:
        running.sort(key=lambda one: (not waiting.has_majority(sim, one), not one.acting))
        first = running[0]
        yield from unrenewed_leadership(evidence, first) if first.acting else standby(evidence, first)


def _deaf_leader(evidence: RunEvidence, running: list[Manager]) -> Manager | None:
    """Return the acting manager whose heartbeats still keep a voter from electing its standby, or None."""
    for manager in running:
        is_heard = any(
            not evidence.sim.network.blocks(manager.id, voter) and evidence.sim.lifecycle.is_up(voter)
            for voter in manager.voters
        )
        is_latest = all(one.term <= manager.term for one in running)
        if manager.acting and is_latest and is_heard and not manager.is_past_renew_deadline:
            return manager
    return None


def _renew_deadline_rule(manager: Manager) -> str:
    deadline = brief_duration(RENEW_DEADLINE_LEASES * manager.leadership_lease)
    return f"Heartbeats prevent an election, so a leader sends only probes after {deadline} without an ack."


def unrenewed_leadership(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield when the lease of the acting `manager` ends, and why no ack has renewed it."""
    lease = manager.params.leadership_lease + manager.granted_extension
    end = "lasts until" if manager.is_leader else "expired at"
    yield (
        f"{lease_rule(lease)} The lease of {manager.name} from {format_moment(_lease_start(evidence, manager))} {end} "
        f"{clock_moment(evidence, manager, manager.lease_expiry)}."
    )
    yield from missing_acks(evidence, manager)
    is_deaf = manager.unacked_heartbeats > HEARTBEATS_PER_LEASE and _deaf_leader(evidence, [manager])
    if manager.is_past_renew_deadline or is_deaf:
        yield (
            f"{_renew_deadline_rule(manager)} {manager.name} has had none for {manager.unacked_heartbeats:,} "
            "heartbeats."
        )


def _lease_start(evidence: RunEvidence, manager: Manager) -> int:
    """Return when `manager` sent the heartbeat or claim from which its latest leadership lease counts (µs)."""
    lease = manager.params.leadership_lease + manager.granted_extension
    return true_time(evidence, manager, manager.lease_expiry - lease)


def missing_acks(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield what became of the heartbeats that `manager` has sent since the start of its lease, and of their acks."""
    since = _lease_start(evidence, manager) + 1
    if slow := _slow_heartbeats(evidence, manager, since):
        yield slow
    beats = evidence.fates(messages.Heartbeat, since=since, senders=[manager.id])
    yield to_disturbed_receivers(beats)
    acks = evidence.fates(
        messages.HeartbeatAck, since=beats.messages[0].sent if beats.messages else since, to=manager.id
    )
    if is_disturbed(acks):
        yield acks


def _slow_heartbeats(evidence: RunEvidence, manager: Manager, since: int) -> str:
    """Say how a slowdown has stretched the heartbeats of `manager` since the time `since` (µs), or return ""."""
    spans = faults_of(evidence, manager.id, since, FaultKind.SLOWDOWN)
    if not spans or not evidence.sim.lifecycle.is_up(manager.id):
        return ""
    interval = manager.params.leadership_lease // HEARTBEATS_PER_LEASE
    return (
        f"A leader sends a heartbeat every {brief_duration(interval)}. "
        f"{own_fault(evidence, manager.id, since, FaultKind.SLOWDOWN)}, which stretches that to "
        f"{brief_duration(interval * spans[-1].value // NORMAL_SLOWNESS)}."
    )


def _missing_heartbeats(evidence: RunEvidence, standby: Manager, since: int) -> Points:
    """Yield why no heartbeat has reached `standby` after the time `since` (µs)."""
    partner = one_of(Manager, evidence.sim, standby.partner)
    stops = [note for note in evidence.notes(notes.StoppedRenewing) if note.agent == partner.id]
    if (
        stops
        and partner.acting
        and partner.is_past_renew_deadline
        and not evidence.sim.network.blocks(partner.id, standby.id)
    ):
        yield stops[-1]
        return
    yield _slow_heartbeats(evidence, partner, since) or evidence.fates(
        messages.Heartbeat, since=since, senders=[partner.id], to=standby.id
    )


def standby(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield how long the standby `manager` waits for a heartbeat, and why its claims have not won."""
    since = silence_start(evidence, manager, manager.market)
    has_heard = manager.market in manager.last_heartbeat
    facts = describe_silence(evidence, manager, manager.market)
    interval = manager.params.leadership_lease // HEARTBEATS_PER_LEASE
    is_missed = evidence.sim.now - since > interval + 2 * round(manager.params.latency * SECOND)
    if has_heard and not is_missed:
        yield from _succession(evidence, manager)
    yield (
        "A standby needs a second vote to lead, and asks for it after its own timeout of "
        f"{brief_duration(manager.election_timeout)} without a heartbeat. {manager.name} {facts}."
    )
    if manager.claimed_term and true_time(evidence, manager, manager.claimed_at) > since:
        yield from _failed_claims(evidence, manager, since)
    if is_missed or not evidence.sim.lifecycle.is_up(manager.partner):
        yield from _missing_heartbeats(evidence, manager, since)
    if not has_heard and faults_of(evidence, manager.id, since, *DOWN_KINDS):
        yield "A manager restarts as a standby, because its partner may have taken over."
    elif manager.stale:
        yield f"The records of {manager.name} may be outdated, so its acks ask the leader for a full copy."


def _succession(evidence: RunEvidence, manager: Manager) -> Points:
    """Yield when the partner of the standby `manager` took over, if it has and still leads."""
    partner = one_of(Manager, evidence.sim, manager.partner)
    takeover = latest_note(evidence, notes.TookOver, lambda one: one.agent == partner.id)
    if takeover and partner.is_leader and evidence.sim.lifecycle.is_up(partner.id):
        yield (
            "A manager that restarts or sees a later term becomes the standby, and stays one while heartbeats arrive. "
            f"{partner.name} took over at {format_moment(takeover.time)}, and leads in term {partner.term}."
        )


def _failed_claims(evidence: RunEvidence, manager: Manager, since: int) -> Points:
    """Yield why the claims of `manager` from the time `since` (µs) on have brought no vote."""
    sim = evidence.sim
    claims = evidence.fates(messages.Claim, since=since, senders=[manager.id])
    votes = evidence.fates(messages.Grant, since=since, to=manager.id)
    if is_disturbed(votes):
        yield votes
        return
    for witness in {one.receiver for one in claims.with_outcome(*DELIVERED)} - {manager.partner}:
        voter = one_of(Witness, sim, witness)
        if not votes.messages and voter.time_since_heartbeat(manager.market) < voter.leadership_lease:
            yield (
                f"The witness votes only after {brief_duration(voter.leadership_lease)} without a heartbeat. "
                f"{voter.name} counts from {format_moment(silence_start(evidence, voter, manager.market))}."
            )
            return
    yield to_disturbed_receivers(claims)


def held_back(evidence: RunEvidence, leader: Manager) -> Points:
    """Yield why a new `leader` does not announce its old tasks yet, if it has any."""
    if held := waiting.held_back_tasks(leader):
        start = clock_moment(evidence, leader, leader.old_leases_expiry - leader.takeover_delay)
        yield (
            f"{_hold_rule(leader)} {leader.name} took over at {start}, and holds back {plural(len(held), 'task')} "
            f"until {clock_moment(evidence, leader, leader.old_leases_expiry)}."
        )


def _hold_rule(leader: Manager) -> str:
    delay = brief_duration(leader.takeover_delay)
    return f"A new leader announces no old task for {delay}, in case its predecessor has awarded it."


def healthy_leader(evidence: RunEvidence, leader: Manager) -> Points:
    """Yield why `leader` may lead."""
    if leader.lease_expiry >= NEVER:
        yield f"{leader.name} has no standby, so it leads without a lease."
    else:
        lease = leader.params.leadership_lease + leader.granted_extension
        yield (
            f"{lease_rule(lease)} The lease of {leader.name} lasts until "
            f"{clock_moment(evidence, leader, leader.lease_expiry)}."
        )


# Rules


def takeover(evidence: RunEvidence, note: Noted[notes.TookOver]) -> Points:
    """Give the rule of the election, why the heartbeats were missing, and the wait that followed."""
    manager = one_of(Manager, evidence.sim, note.agent)
    since = silence_start(evidence, manager, manager.market)
    start = "" if manager.market in manager.last_heartbeat else "its start at "
    yield (
        f"A standby can take over when it and a second voter have had no heartbeat for "
        f"{brief_duration(manager.leadership_lease)}. {manager.name} had none from {start}{format_moment(since)}, and "
        f"won the vote at {format_moment(note.time)}."
    )
    yield from _missing_heartbeats(evidence, manager, since)
    if held := waiting.held_back_tasks(manager):
        yield (
            f"{_hold_rule(manager)} That held back {plural(len(held), 'task')} until "
            f"{clock_moment(evidence, manager, manager.old_leases_expiry)}."
        )


def stopped_renewing(evidence: RunEvidence, note: Noted[notes.StoppedRenewing]) -> Points:
    """Give the rule of the renew deadline, and why the acks were missing."""
    manager = one_of(Manager, evidence.sim, note.agent)
    yield (
        f"{_renew_deadline_rule(manager)} The last lease of {manager.name} began at "
        f"{format_moment(_lease_start(evidence, manager))}, and it gave way at {format_moment(note.time)}."
    )
    yield from missing_acks(evidence, manager)


def step_down(evidence: RunEvidence, note: Noted[notes.SteppedDown]) -> Points:
    """Give the rule by which a leader became the standby, and why its partner could replace it."""
    manager, event = one_of(Manager, evidence.sim, note.agent), evidence.event(note.index)
    term, time = note.data.term, format_moment(note.time)
    if event is not None and isinstance(event[MESSAGE], messages.Claim):
        yield (
            f"A leader whose lease has expired votes for its standby. The lease of {manager.name} expired at "
            f"{clock_moment(evidence, manager, manager.lease_expiry)}, and it read the claim at {time}."
        )
    else:
        source = f" from {evidence.names([event[SOURCE]])}" if event else ""
        yield (
            "A leader steps down when it learns of a higher term. "
            f"{manager.name} heard of term {term}{source} at {time}."
        )
    if won := latest_note(evidence, notes.TookOver, lambda one: (one.agent, one.data.term) == (manager.partner, term)):
        yield won
    else:
        yield from missing_acks(evidence, manager)
