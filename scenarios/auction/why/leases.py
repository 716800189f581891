"""Explains the lease on an award: why it is not renewed, and what a failed award does to the winner's trust."""

from __future__ import annotations

from typing import TYPE_CHECKING, Any, NamedTuple

from engine.base.duration import SECOND, brief_duration, format_moment
from engine.base.plural import join_with_and
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, NORMAL_SLOWNESS, FaultKind
from engine.tools.explanation.reasons.fates import DELIVERED
from engine.views.stopped import STOP_KINDS
from scenarios.auction import cluster, contractor, messages, notes
from scenarios.auction.contractor import Contractor
from scenarios.auction.manager import BAR_LEASES, FAILURE_TRUST_FACTOR, MIN_TRUST, OVERDUE_FACTOR, Manager
from scenarios.auction.why import leadership
from scenarios.auction.why.rounds import FAILED_AWARDS
from scenarios.common.reason_facts import (
    arrival,
    clock_moment,
    faults_of,
    is_disturbed,
    last_delivered,
    latest_note,
    own_fault,
    sent_from,
    true_time,
)

if TYPE_CHECKING:
    from engine.runtime.trace.trace import Noted
    from engine.tools.explanation.reasons.evidence import Kinds, RunEvidence
    from engine.tools.explanation.reasons.fates import Fates
    from engine.tools.explanation.reasons.hooks import Points
    from scenarios.auction.params import AuctionParams
    from scenarios.auction.records import TaskRecord

MAX_LISTED_FAILURES = 2
REPORTS = (messages.Progress, messages.Result)


class TaskAward(NamedTuple):
    """The award of a `task` to its `holder` in one `round`."""

    task: str
    holder: int
    round: int

    def fates(self, evidence: RunEvidence, kinds: Kinds, **route: Any) -> Fates:
        """Return what became of this award's messages of these `kinds`. `route` has their `senders`, or `to`."""

        def is_about_award(message: messages.ToManager | messages.ToContractor) -> bool:
            return (message.task, message.round) == (self.task, self.round)

        records = [one.tasks[self.task] for one in cluster.managers(evidence.sim) if self.task in one.tasks]
        since = records[0].task.released if records else 0
        return evidence.fates(kinds, since=since, where=is_about_award, about=f"for {self.task}", **route)


def lease_length(params: AuctionParams) -> int:
    """Return how long a renewal lasts, in µs."""
    return round(params.lease * SECOND)


def overdue_rule() -> str:
    """State when a manager stops renewing a lease although the reports arrive."""
    return f"A manager stops renewing a lease after {OVERDUE_FACTOR} times the promised time, plus one lease."


def bar_rule(params: AuctionParams) -> str:
    """State how failed awards lead to a bar."""
    return (
        f"Each failed award multiplies trust by {FAILURE_TRUST_FACTOR:g}, and below {MIN_TRUST:.0%} a manager ignores "
        f"the bids for {brief_duration(BAR_LEASES * lease_length(params))}."
    )


# At the manager


def unrenewed_lease(evidence: RunEvidence, manager: Manager, record: TaskRecord, award: TaskAward, end: str) -> Points:
    """Yield why the lease of `award` was not renewed. `end` is a clause such as `it expired at t=5s`."""
    if record.overdue:
        yield from _overdue_work(evidence, manager, record, award, end)
        return
    holder, length = one_of(Contractor, evidence.sim, award.holder), manager.leases.length
    takeover = latest_note(evidence, notes.TookOver, lambda one: one.agent == manager.id)
    is_inherited = award.round // messages.ROUNDS_PER_TERM < manager.term
    start = max(true_time(evidence, manager, record.awarded), takeover.time if takeover else 0)
    renewals = award.fates(evidence, messages.Renewed, senders=[manager.id]).messages
    if renewals and renewals[-1].sent >= start + manager.first_lease_margin:
        yield (
            f"A lease ends {brief_duration(length)} after the last progress report. {manager.name} last renewed "
            f"{award.task} for {holder.name} at {format_moment(renewals[-1].sent)}, and {end}."
        )
    else:
        reply = "confirms the purchase" if manager.params.is_sale else "keeps reporting progress"
        action = (
            f"inherited {holder.name}'s award of {award.task}"
            if is_inherited
            else f"awarded {award.task} to {holder.name}"
        )
        yield (
            f"A first lease ends after {brief_duration(length + manager.first_lease_margin)} unless the winner "
            f"{reply}. "
            f"{manager.name} {action} at {format_moment(start)}, and {end}."
        )
    if not record.accepted:
        awards = award.fates(evidence, messages.Award, to=holder.id)
        if not awards.with_outcome(*DELIVERED):
            yield awards
            return
    since = true_time(evidence, holder, renewals[-1].message.sent) + 1 if renewals else start
    yield from _missing_reports(evidence, manager, award, since)


def _overdue_work(evidence: RunEvidence, manager: Manager, record: TaskRecord, award: TaskAward, end: str) -> Points:
    """Yield the rule for work that takes too long, and the holder's fault."""
    holder = one_of(Contractor, evidence.sim, award.holder)
    start = true_time(evidence, manager, record.awarded)
    if award.round // messages.ROUNDS_PER_TERM == manager.term:
        promised = brief_duration(min(holder.profile.work_time(record.task), record.task.longest_work()))
        facts = f"{holder.name} won {award.task} at {format_moment(start)} with a promise of {promised}"
    else:
        facts = f"{manager.name} inherited {award.task} and counted that time from {format_moment(start)}"
    yield f"{overdue_rule()} {facts}, and {end}."
    yield from delayed_work(evidence, award.holder, start)


def delayed_work(evidence: RunEvidence, holder: int, since: int) -> Points:
    """Yield the fault that has kept `holder` from finishing the work that it began at `since` (µs)."""
    attacks = faults_of(evidence, holder, since, FaultKind.BYZANTINE)
    if attacks and attacks[-1].value == "defaulter":
        yield f"As a defaulter, {evidence.names([holder])} underbids and reports progress, but never finishes."
    elif fault := own_fault(evidence, holder, since, FaultKind.SLOWDOWN, FaultKind.FREEZE):
        yield f"{fault}, but its bids promise its normal speed."


def _missing_reports(evidence: RunEvidence, manager: Manager, award: TaskAward, since: int) -> Points:
    """Yield why no report from the time `since` (µs) on has renewed the lease of `award`."""
    holder = award.holder
    reports = sent_from(award.fates(evidence, REPORTS, senders=[holder]), since)
    step = _latest_step(evidence, award)
    if not reports.messages and (slow := slow_reports(evidence, holder, since)):
        yield slow
    elif fault := own_fault(evidence, holder, step.time if step else since, *DOWN_KINDS):
        yield f"{fault}, and a crash loses the running tasks."
    elif not reports.messages and step and isinstance(step.data, notes.GaveUp):
        yield step
    else:
        if reports.with_outcome(*DELIVERED) and not manager.is_leader:
            yield f"Only a leader renews leases, and the leadership lease of {manager.name} had expired."
        yield reports


def slow_reports(evidence: RunEvidence, holder: int, since: int) -> str:
    """Say how a slowdown of `holder` has stretched its reports since the time `since` (µs), or return ""."""
    spans = faults_of(evidence, holder, since, FaultKind.SLOWDOWN)
    if not spans or not evidence.sim.lifecycle.is_up(holder):
        return ""
    interval = lease_length(evidence.sim.params) // contractor.REPORTS_PER_LEASE
    return (
        f"A contractor reports every {brief_duration(interval)}. "
        f"{own_fault(evidence, holder, since, FaultKind.SLOWDOWN)}, "
        f"which stretches that to {brief_duration(interval * spans[-1].value // NORMAL_SLOWNESS)}."
    )


def late_lease(evidence: RunEvidence, leader: Manager, record: TaskRecord) -> Points:
    """Yield why the lease on the task of `record` is about to expire."""
    name = record.task.id
    expiry = clock_moment(evidence, leader, leader.leases.held[name].expires)
    award = TaskAward(name, record.winner, record.round)
    yield from unrenewed_lease(evidence, leader, record, award, f"the lease ends at {expiry}")


def _failed_award(record: TaskRecord) -> TaskAward:
    """Return the award of `record` that has just failed."""
    assert record.failed_award is not None
    holder, round, _ = record.failed_award
    return TaskAward(record.task.id, holder, round)


def _lease_without_leader(evidence: RunEvidence, manager: Manager, award: TaskAward) -> Points:
    """Yield why `manager`, whose leadership lease has expired, could not renew the lease of `award`."""
    yield (
        f"Only a leader renews a task's lease of {brief_duration(manager.leases.length)}. The leadership of "
        f"{manager.name} expired at {clock_moment(evidence, manager, manager.lease_expiry)}, and the lease of "
        f"{evidence.names([award.holder])} on {award.task} at {format_moment(evidence.sim.now)}."
    )
    yield from leadership.missing_acks(evidence, manager)


def lost_lease(evidence: RunEvidence, note: Noted[notes.LeaseLost]) -> Points:
    """Give the rule by which a manager ended a lease, and why no report had renewed it."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task
    record = manager.tasks[name]
    award = _failed_award(record)
    freezes = faults_of(evidence, manager.id, note.time, FaultKind.FREEZE)
    if freezes and freezes[-1].start.time < note.time:
        frozen = own_fault(evidence, manager.id, note.time, FaultKind.FREEZE)
        rule = f"A manager ends a lease that it has not renewed for {brief_duration(manager.leases.length)}."
        points: Points = [f"{rule} {frozen}, and its timer for {name} fired at the thaw."]
    elif not manager.is_leader and not record.overdue and not faults_of(evidence, award.holder, note.time, *STOP_KINDS):
        points = _lease_without_leader(evidence, manager, award)
    else:
        end = f"the lease ended at {format_moment(note.time)}{_circumstance(evidence, manager, award)}"
        points = unrenewed_lease(evidence, manager, record, award, end)
    first, *details = points
    yield from (first, *_outcome_elsewhere(evidence, manager, name), *details)


def _circumstance(evidence: RunEvidence, manager: Manager, award: TaskAward) -> str:
    """Return a suffix with what happened to the holder of `award` during its last lease, if anything did."""
    sim, holder = evidence.sim, award.holder
    since = sim.now - manager.leases.length
    if faults := faults_of(evidence, holder, since, *STOP_KINDS) or faults_of(
        evidence, holder, since, FaultKind.SLOWDOWN
    ):
        return f", after {sim.names[holder]}'s {faults[0].noun}"
    if sim.network.blocks(holder, manager.id) or sim.network.blocks(manager.id, holder):
        return ", in a partition"
    step = _latest_step(evidence, award)
    has_given_up = step is not None and isinstance(step.data, notes.GaveUp) and step.time < since
    return f", after {sim.names[holder]} had given up" if has_given_up else ""


def _latest_step(evidence: RunEvidence, award: TaskAward) -> Noted[Any] | None:
    """Return the note in which the holder of `award` last started or abandoned its task, or None."""
    steps = (notes.Began, notes.GaveUp)
    return latest_note(evidence, steps, lambda one: (one.agent, one.data.task) == (award.holder, award.task))


def _outcome_elsewhere(evidence: RunEvidence, manager: Manager, task: str) -> Points:
    """Say that the record of `manager` is stale, if its partner has taken over."""
    partner = one_of(Manager, evidence.sim, manager.partner)
    if partner.term <= manager.term or not partner.acting:
        return
    paid = latest_note(evidence, notes.Paid, lambda one: (one.agent, one.data.task) == (partner.id, task))
    outcome = f", and paid {evidence.names([paid.data.to])} for {task} at {format_moment(paid.time)}" if paid else ""
    yield (
        f"Only the stale record of {manager.name} changed. "
        f"{partner.name} had taken over in term {partner.term}{outcome}."
    )


def returned_task(evidence: RunEvidence, note: Noted[notes.GivenBack]) -> Points:
    """Give the rule by which a winner returned its award."""
    manager, winner = one_of(Manager, evidence.sim, note.agent), one_of(Contractor, evidence.sim, note.data.by)
    record, params = manager.tasks[note.data.task], manager.params
    award = _failed_award(record)
    awarded = true_time(evidence, manager, record.awarded)
    if note.data.why == contractor.NO_SLOT_REASON:
        yield (
            f"A winner returns an award if it already runs as many tasks as its capacity of {params.capacity}. "
            f"{winner.name} was full when it got {award.task}, which was awarded at {format_moment(awarded)}."
        )
    elif note.data.why != contractor.EXPIRED_BID_REASON:
        yield _missing_skill(winner.name, award.task)
    else:
        yield from _expired_bid(evidence, manager, award)
        return
    if any(span.value == "overbidder" for span in faults_of(evidence, winner.id, awarded, FaultKind.BYZANTINE)):
        yield f"As an overbidder, {winner.name} underbids for every task, even without a free slot or the skill."


def _expired_bid(evidence: RunEvidence, manager: Manager, award: TaskAward) -> Points:
    """Yield why the winner had no open bid when it got `award`."""
    winner = evidence.names([award.holder])
    bids = award.fates(evidence, messages.Bid, senders=[award.holder]).messages
    awards = award.fates(evidence, messages.Award, to=award.holder)
    rejections = award.fates(evidence, messages.Rejection, to=award.holder).with_outcome(*DELIVERED)
    delivered, validity = last_delivered(awards), manager.leases.length + manager.params.reply_timeout
    rule = "A contractor returns an award for which it has no open bid."
    if not bids or delivered is None:
        yield rule
    elif fault := own_fault(evidence, award.holder, bids[-1].sent, *DOWN_KINDS):
        yield f"{rule} {fault}, and a crash loses the open bids."
    elif closed := [arrival(one) for one in rejections if arrival(one) >= bids[-1].sent]:
        yield f"{rule} A rejection had closed {winner}'s bid for {award.task} at {format_moment(min(closed))}."
    elif arrival(delivered) - bids[-1].sent >= validity:
        yield (
            f"A bid is binding for {brief_duration(validity)}, and a later award is returned. {winner} bid for "
            f"{award.task} at {format_moment(bids[-1].sent)}, and got the award at {format_moment(arrival(delivered))}."
        )
        yield awards
    else:
        yield rule


def _missing_skill(winner: str, task: str) -> str:
    return (
        f"A manager cannot check a bidder's skills. {winner} bid for {task} without its skill, and failed at the end."
    )


def lowered_trust(evidence: RunEvidence, note: Noted[notes.TrustLowered]) -> Points:
    """Give the rule of trust, and the failure that led to it."""
    yield bar_rule(evidence.sim.params)
    if failure := latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == note.data.task):
        yield failure


def bar(evidence: RunEvidence, note: Noted[notes.Barred]) -> Points:
    """Give the rule of the bar, and the awards that had failed."""
    barred = note.data.contractor
    failures = latest_failures(evidence, note.agent, barred)
    listed = join_with_and([f"{one.data.task} at {format_moment(one.time)}" for one in failures])
    facts = f" {evidence.names([barred])} failed {listed}, which left {note.data.trust:.0%}." if failures else ""
    yield bar_rule(evidence.sim.params) + facts
    yield from failures[-1:]


def failures_of(evidence: RunEvidence, winner: int) -> list[Noted[Any]]:
    """Return the notes about the failed awards of `winner`, oldest first."""
    return [note for note in evidence.notes(FAILED_AWARDS) if failed_winner(note) == winner]


def latest_failures(evidence: RunEvidence, manager: int, winner: int) -> list[Noted[Any]]:
    """Return the latest failed awards for which `manager` itself has lowered its trust in `winner`, oldest first."""
    return [note for note in failures_of(evidence, winner) if note.agent == manager][-MAX_LISTED_FAILURES:]


def failed_winner(note: Noted[notes.LeaseLost | notes.GivenBack]) -> int:
    """Return the contractor whose award has failed."""
    return note.data.holder if isinstance(note.data, notes.LeaseLost) else note.data.by


# At the contractor


def abandoned_task(evidence: RunEvidence, note: Noted[notes.GaveUp]) -> Points:
    """Give the rule by which a contractor stopped working on a task."""
    name, why, worker = note.data.task, note.data.why, evidence.names([note.agent])
    starts = [one for one in evidence.notes(notes.Began) if (one.agent, one.data.task) == (note.agent, name)]
    if why == contractor.LATER_AWARD_REASON:
        yield f"A contractor runs a task only under its latest award. {worker} won {name} again while it still ran it."
    elif why not in (contractor.CANCEL_REASON, contractor.EXPIRED_LEASE_REASON):
        yield _missing_skill(worker, name)
    elif not starts:
        yield "A contractor works on a task only while the manager renews its lease."
    elif why == contractor.CANCEL_REASON:
        yield from _cancelled_award(evidence, note, starts[-1])
    else:
        yield from _expired_at_contractor(evidence, note, starts[-1])


def _cancelled_award(evidence: RunEvidence, note: Noted[notes.GaveUp], began: Noted[notes.Began]) -> Points:
    """Yield why a manager has cancelled the work that `began`."""
    event, name = evidence.event(note.index), note.data.task
    if event is None:
        return
    manager = one_of(Manager, evidence.sim, event[SOURCE])
    record, award = manager.tasks.get(name), TaskAward(name, note.agent, event[MESSAGE].round)
    if record and record.overdue and record.is_awarded_to(award.holder, award.round):
        yield from _overdue_work(
            evidence, manager, record, award, f"the cancellation arrived at {format_moment(note.time)}"
        )
        return
    failures = [one for one in failures_of(evidence, note.agent) if one.data.task == name and one.time >= began.time]
    facts = f" {manager.name} had taken {name} back at {format_moment(failures[-1].time)}." if failures else ""
    yield f"A manager cancels the work if a report comes from a contractor that no longer holds the lease.{facts}"
    yield from failures[-1:]


def _expired_at_contractor(evidence: RunEvidence, note: Noted[notes.GaveUp], began: Noted[notes.Began]) -> Points:
    """Yield why the lease on the work that `began` has expired by the contractor's own clock."""
    worker, name = one_of(Contractor, evidence.sim, note.agent), note.data.task
    award, length = TaskAward(name, worker.id, began.data.round), lease_length(worker.params)
    confirmed = last_confirmed_report(evidence, award)
    since = began.time if confirmed is None else confirmed
    start = f"started {name}" if confirmed is None else f"sent its last confirmed report on {name}"
    yield (
        f"A contractor stops when its lease ends, which each renewal extends to {brief_duration(length)}. "
        f"{worker.name} {start} at "
        f"{format_moment(since)}, and stopped at {format_moment(note.time)}."
    )
    yield from missing_renewals(evidence, award, since if confirmed is None else since + 1)


def last_confirmed_report(evidence: RunEvidence, award: TaskAward) -> int | None:
    """Return when the holder of `award` sent the last report whose renewal has reached it (µs), or None."""
    holder = one_of(Contractor, evidence.sim, award.holder)
    renewals = award.fates(evidence, messages.Renewed, to=holder.id).with_outcome(*DELIVERED)
    return max([true_time(evidence, holder, one.message.sent) for one in renewals], default=None)


def missing_renewals(evidence: RunEvidence, award: TaskAward, since: int) -> Points:
    """Yield why the reports that the holder of `award` has sent from the time `since` (µs) on brought no renewal."""
    reports = sent_from(award.fates(evidence, messages.Progress, senders=[award.holder]), since)
    if not reports.messages:
        yield slow_reports(evidence, award.holder, since) or reports
        return
    renewals = award.fates(evidence, messages.Renewed, to=award.holder)
    answered = [
        one for one in renewals.messages if any(one.message.sent == report.message.sent for report in reports.messages)
    ]
    yield from filter(is_disturbed, (reports, sent_from(renewals._replace(messages=answered), since)))
    receivers = {report.receiver for report in reports.with_outcome(*DELIVERED)}
    if (
        receivers
        and not answered
        and not any(cluster.is_leader(evidence.sim, evidence.sim.agents[one]) for one in receivers)
    ):
        yield (
            "Only a leader renews leases. "
            f"The reports reached only {evidence.names(receivers)}, which had no leadership lease."
        )


def completed_task(evidence: RunEvidence, note: Noted[notes.Delivered]) -> Points:
    """Say how long a task waited and ran."""
    name, worker = note.data.task, evidence.names([note.agent])
    if began := latest_note(evidence, notes.Began, lambda one: (one.agent, one.data.task) == (note.agent, name)):
        yield (
            f"At its normal speed, {worker} needs {brief_duration(began.data.lasts)} for {name}. It started at "
            f"{format_moment(began.time)}, {brief_duration(max(0, note.data.waited))} after the task had arrived, and "
            f"finished at {format_moment(note.time)}."
        )
        if fault := own_fault(evidence, note.agent, began.time, FaultKind.SLOWDOWN, FaultKind.FREEZE):
            yield f"{fault}."
