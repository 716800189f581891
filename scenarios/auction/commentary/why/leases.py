"""Explains the lease on an award: why it is not renewed, and what a failed award does to the winner's trust."""

from itertools import islice
from typing import Any, NamedTuple

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE, SOURCE
from engine.runtime.observers.fault_kinds import DOWN_KINDS, FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.evidence import Kinds
from engine.tools.explanation.reasons.fate_sentences import describe_fates
from engine.tools.explanation.reasons.fates import DELIVERED, Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.auction.commentary.why import leadership
from scenarios.auction.commentary.why.rounds import FAILED_AWARDS, failed_winner
from scenarios.auction.protocol import contractor, messages, notes
from scenarios.auction.protocol.contractor import Contractor
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.manager.reputation import FAILURE_TRUST_FACTOR, MIN_TRUST
from scenarios.auction.queries import cluster
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.reason_facts import (
    arrival,
    clock_moment,
    faults_of,
    is_disturbed,
    is_over,
    last_delivered,
    latest_note,
    own_fault,
    sent_from,
    true_time,
)

MAX_LISTED_FAILURES = 2
REPORTS = (messages.Progress, messages.Result)
RENEWAL_RULE = "Only a leader renews the lease on a task."
WORK_RULE = "A contractor works on a task only while its progress reports renew its lease."


class TaskAward(NamedTuple):
    """The award of a `task` to its `holder` in one `round`."""

    task: str
    holder: int
    round: int

    def fates(self, evidence: AuctionEvidence, kinds: Kinds, **route: Any) -> Fates:
        """Return what became of this award's messages of these `kinds`. `route` has their `senders`, or `to`."""

        def is_about_award(message: messages.ToManager | messages.ToContractor) -> bool:
            return (message.task, message.round) == (self.task, self.round)

        records = [one.tasks[self.task] for one in cluster.managers(evidence.sim) if self.task in one.tasks]
        since = records[0].task.released if records else 0
        return evidence.fates(kinds, since=since, where=is_about_award, about=f"for {self.task}", **route)


def bar_rule(manager: Manager) -> str:
    """State how failed awards lead to a bar."""
    return (
        f"Each failed award multiplies trust by {FAILURE_TRUST_FACTOR:g}, and below {MIN_TRUST:.0%} a manager ignores "
        f"the bids for {brief_duration(manager.reputation.bar_length)}."
    )


# At the manager


def unrenewed_lease(
    evidence: AuctionEvidence, manager: Manager, record: TaskRecord, award: TaskAward, end: str
) -> Points:
    """Yield why the lease of `award` was not renewed. `end` is a clause such as `it expired at t=5s`."""
    if record.overdue:
        yield from _overdue_work(evidence, manager, record, award, end)
        return
    holder, lease = one_of(Contractor, evidence.sim, award.holder), manager.params.task_lease
    extension = manager.leadership.current_extension(manager.ctx)
    takeover = latest_note(evidence, notes.TookOver, lambda one: one.agent == manager.id)
    is_inherited = award.round // messages.ROUNDS_PER_TERM < manager.leadership.term
    start = max(true_time(evidence, manager, record.awarded), takeover.time if takeover else 0)
    renewals = award.fates(evidence, messages.Renewed, senders=[manager.id]).messages
    if renewals and renewals[-1].sent >= start + lease.first_margin(extension):
        yield by_rule(
            lease.describe_at_manager(),
            f"{manager.name} last renewed {award.task} for {holder.name} at {format_moment(renewals[-1].sent)}, and "
            f"{end}.",
        )
    else:
        action = (
            f"inherited {holder.name}'s award of {award.task}"
            if is_inherited
            else f"awarded {award.task} to {holder.name}"
        )
        rule = lease.describe_first_at_manager(extension, is_sale=manager.params.is_sale)
        yield by_rule(rule, f"{manager.name} {action} at {format_moment(start)}, and {end}.")
    if not record.accepted:
        awards = award.fates(evidence, messages.Award, to=holder.id)
        if not awards.with_outcome(*DELIVERED):
            yield awards
            return
    since = true_time(evidence, holder, renewals[-1].message.sent) + 1 if renewals else start
    yield from _missing_reports(evidence, manager, award, since)


def _overdue_work(
    evidence: AuctionEvidence, manager: Manager, record: TaskRecord, award: TaskAward, end: str
) -> Points:
    """Yield the rule for work that takes too long, and the holder's fault."""
    holder = one_of(Contractor, evidence.sim, award.holder)
    start = true_time(evidence, manager, record.awarded)
    if award.round // messages.ROUNDS_PER_TERM == manager.leadership.term:
        promised = brief_duration(holder.profile.work_time(record.task))
        facts = f"{holder.name} won {award.task} at {format_moment(start)} with a promise of {promised}"
    else:
        facts = f"{manager.name} inherited {award.task} and counted that time from {format_moment(start)}"
    yield by_rule(manager.params.task_lease.describe_overdue(), f"{facts}, and {end}.")
    yield from delayed_work(evidence, award.holder, start)


def delayed_work(evidence: AuctionEvidence, holder: int, since: int) -> Points:
    """Yield the fault that has kept `holder` from finishing the work that it began at `since` (µs)."""
    attacks = faults_of(evidence, holder, since, FaultKind.BYZANTINE)
    if attacks and attacks[-1].value == "defaulter":
        action = "underbids and reports progress, but never finishes"
        if is_over(evidence, attacks[-1]):
            action = "underbid and reported progress, but never finished"
        yield f"As a defaulter, {evidence.names([holder])} {action}."
    elif fault := own_fault(evidence, holder, since, FaultKind.SLOWDOWN, FaultKind.FREEZE):
        yield f"{fault}, but its bids promise its normal speed."


def _missing_reports(evidence: AuctionEvidence, manager: Manager, award: TaskAward, since: int) -> Points:
    """Yield why no report from the time `since` (µs) on has renewed the lease of `award`."""
    holder, step = award.holder, _latest_step(evidence, award)
    if fault := own_fault(evidence, holder, step.time if step else since, *DOWN_KINDS):
        yield f"{fault}, and a crash loses the running tasks."
        return
    all_reports = award.fates(evidence, REPORTS, senders=[holder])
    reports = sent_from(all_reports, since)
    if reports.messages:
        if reports.with_outcome(*DELIVERED) and not manager.is_leader:
            yield by_rule(RENEWAL_RULE, f"The leadership lease of {manager.name} had expired.")
        yield reports
    elif slow := leadership.slowdown(evidence, holder, since, "progress reports"):
        yield slow
    elif step and isinstance(step.data, notes.GaveUp):
        abandoned = f"{evidence.names([holder])} had abandoned {award.task} at {format_moment(step.time)}."
        yield f"{abandoned} {describe_fates(evidence, all_reports)}".rstrip()
    else:
        yield reports


def late_lease(evidence: AuctionEvidence, leader: Manager, record: TaskRecord) -> Points:
    """Yield why the lease on the task of `record` is about to expire."""
    name = record.task.id
    expiry = clock_moment(evidence, leader, leader.contract_net.leases.held[name].expires)
    award = TaskAward(name, record.winner, record.round)
    yield from unrenewed_lease(evidence, leader, record, award, f"the lease ends at {expiry}")


def _failed_award(record: TaskRecord) -> TaskAward:
    """Return the award of `record` that has just failed."""
    assert record.failed_award is not None
    holder, round, _ = record.failed_award
    return TaskAward(record.task.id, holder, round)


def lost_lease(evidence: AuctionEvidence, note: Noted[notes.LeaseLost]) -> Points:
    """Give the rule by which a manager ended a lease, and why no report had renewed it."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task
    partner, record = one_of(Manager, evidence.sim, manager.leadership.partner), manager.tasks[name]
    award, time = _failed_award(record), format_moment(note.time)
    freezes = faults_of(evidence, manager.id, note.time, FaultKind.FREEZE)
    if freezes and freezes[-1].start.time < note.time:
        frozen = own_fault(evidence, manager.id, note.time, FaultKind.FREEZE)
        rule = manager.params.task_lease.describe_unrenewed()
        yield by_rule(rule, f"{frozen}, and its timer for {name} fired at the thaw.")
    elif not manager.is_leader and not record.overdue and not faults_of(evidence, award.holder, note.time, *STOP_KINDS):
        expiry = clock_moment(evidence, manager, manager.leadership.lease_expiry)
        yield by_rule(
            RENEWAL_RULE,
            f"The leadership of {manager.name} expired at {expiry}, and "
            f"the lease of {evidence.names([award.holder])} on {name} at {time}.",
        )
        yield from islice(leadership.missing_acks(evidence, manager), 2)
    else:
        end = f"the lease ended at {time}{_circumstance(evidence, manager, award)}"
        yield from unrenewed_lease(evidence, manager, record, award, end)
    if partner.leadership.acting and partner.leadership.term > manager.leadership.term:
        yield f"Only the stale record of {manager.name} changed, because {partner.name} had taken over."


def _circumstance(evidence: AuctionEvidence, manager: Manager, award: TaskAward) -> str:
    """Return a suffix with what happened to the holder of `award` during its last lease, if anything did."""
    sim, holder = evidence.sim, award.holder
    since = sim.now - manager.contract_net.leases.length
    if faults := faults_of(evidence, holder, since, *STOP_KINDS, FaultKind.SLOWDOWN):
        return f", after {sim.names[holder]}'s {faults[-1].noun}"
    return (
        ", in a partition" if sim.network.blocks(holder, manager.id) or sim.network.blocks(manager.id, holder) else ""
    )


def _latest_step(evidence: AuctionEvidence, award: TaskAward) -> Noted[Any] | None:
    """Return the note in which the holder of `award` last started or abandoned its task, or None."""
    steps = (notes.Began, notes.GaveUp)
    return latest_note(evidence, steps, lambda one: (one.agent, one.data.task) == (award.holder, award.task))


def returned_task(evidence: AuctionEvidence, note: Noted[notes.GivenBack]) -> Points:
    """Give the rule by which a winner returned its award."""
    manager, winner = one_of(Manager, evidence.sim, note.agent), one_of(Contractor, evidence.sim, note.data.by)
    record = manager.tasks[note.data.task]
    award, awarded = _failed_award(record), true_time(evidence, manager, record.awarded)
    if note.data.why == contractor.EXPIRED_BID_REASON:
        yield from _expired_bid(evidence, manager, award)
        return
    if note.data.why == contractor.NO_SLOT_REASON:
        yield by_rule(
            f"A winner returns an award if it already runs as many tasks as its capacity of {manager.params.capacity}.",
            f"{winner.name} was full when it got {award.task}, which was awarded at {format_moment(awarded)}.",
        )
    elif not winner.profile.can_do(record.task):
        yield _missing_skill(winner.name, award.task)
    else:
        yield f"{winner.name} returned {award.task} at {format_moment(note.time)}."
    if any(span.value == "overbidder" for span in faults_of(evidence, winner.id, awarded, FaultKind.BYZANTINE)):
        yield f"As an overbidder, {winner.name} underbid for every task, even without a free slot or the skill."


def _expired_bid(evidence: AuctionEvidence, manager: Manager, award: TaskAward) -> Points:
    """Yield why the winner had no open bid when it got `award`."""
    bids = award.fates(evidence, messages.Bid, senders=[award.holder]).messages
    awards = award.fates(evidence, messages.Award, to=award.holder)
    delivered = last_delivered(awards)
    rule = "A contractor returns an award for which it has no open bid."
    if not bids or delivered is None:
        yield by_rule(rule)
    elif fault := own_fault(evidence, award.holder, bids[-1].sent, *DOWN_KINDS):
        yield by_rule(rule, f"{fault}, and a crash loses the open bids.")
    elif rejection := last_delivered(award.fates(evidence, messages.Rejection, to=award.holder)):
        yield by_rule(
            rule, f"A bid rejection had closed its bid for {award.task} at {format_moment(arrival(rejection))}."
        )
    else:
        validity = brief_duration(manager.params.task_lease.first_length(delivered.message.extension))
        yield by_rule(
            f"A bid is binding for {validity}, and a later award is returned.",
            f"{evidence.names([award.holder])} bid for {award.task} at {format_moment(bids[-1].sent)}, and got the "
            f"award at {format_moment(arrival(delivered))}.",
        )
        yield from filter(is_disturbed, [awards])


def _missing_skill(winner: str, task: str) -> Statement:
    rule = "A manager cannot check a bidder's skills."
    return by_rule(rule, f"{winner} bid for {task} without its skill, and failed at the end.")


def lowered_trust(evidence: AuctionEvidence, note: Noted[notes.TrustLowered]) -> Points:
    """Give the rule of trust, and the failure that led to it."""
    yield by_rule(bar_rule(one_of(Manager, evidence.sim, note.agent)))
    if failure := latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == note.data.task):
        yield failure


def bar(evidence: AuctionEvidence, note: Noted[notes.Barred]) -> Points:
    """Give the rule of the bar, and the awards that had failed."""
    barred = note.data.contractor
    failures = latest_failures(evidence, note.agent, barred)
    listed = join_with_and([f"{one.data.task} at {format_moment(one.time)}" for one in failures])
    facts = f"{evidence.names([barred])} failed {listed}, which left {note.data.trust:.0%}." if failures else ""
    yield by_rule(bar_rule(one_of(Manager, evidence.sim, note.agent)), facts)
    yield from failures[-1:]


def failures_of(evidence: AuctionEvidence, winner: int) -> list[Noted[Any]]:
    """Return the notes about the failed awards of `winner`, oldest first."""
    return [note for note in evidence.notes(FAILED_AWARDS) if failed_winner(note) == winner]


def latest_failures(evidence: AuctionEvidence, manager: int, winner: int) -> list[Noted[Any]]:
    """Return the latest failed awards for which `manager` itself has lowered its trust in `winner`, oldest first."""
    return [note for note in failures_of(evidence, winner) if note.agent == manager][-MAX_LISTED_FAILURES:]


# At the contractor


def abandoned_task(evidence: AuctionEvidence, note: Noted[notes.GaveUp]) -> Points:
    """Give the rule by which a contractor stopped working on a task."""
    name, why, worker = note.data.task, note.data.why, evidence.names([note.agent])
    began = latest_note(evidence, notes.Began, lambda one: (one.agent, one.data.task) == (note.agent, name))
    if why == contractor.LATER_AWARD_REASON:
        rule = "A contractor runs a task only under its latest award."
        yield by_rule(rule, f"{worker} won {name} again while it still ran it.")
    elif why not in (contractor.CANCEL_REASON, contractor.EXPIRED_LEASE_REASON):
        profile = one_of(Contractor, evidence.sim, note.agent).profile
        tasks = [manager.tasks[name].task for manager in cluster.managers(evidence.sim) if name in manager.tasks]
        if tasks and not profile.can_do(tasks[0]):
            yield _missing_skill(worker, name)
        else:
            yield f"{worker} stopped working on {name} at {format_moment(note.time)}."
    elif began is None:
        yield by_rule(WORK_RULE)
    elif why == contractor.CANCEL_REASON:
        yield from _cancelled_award(evidence, note, began)
    else:
        yield from _expired_at_contractor(evidence, note, began)


def _cancelled_award(evidence: AuctionEvidence, note: Noted[notes.GaveUp], began: Noted[notes.Began]) -> Points:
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
    yield by_rule("A manager cancels the work if a report comes from a contractor that no longer holds the lease.")
    yield from failures[-1:]


def _expired_at_contractor(evidence: AuctionEvidence, note: Noted[notes.GaveUp], began: Noted[notes.Began]) -> Points:
    """Yield why the lease on the work that `began` has expired by the contractor's own clock."""
    worker, name = one_of(Contractor, evidence.sim, note.agent), note.data.task
    award, lease = TaskAward(name, worker.id, began.data.round), worker.params.task_lease
    confirmed = last_confirmed_report(evidence, award)
    steps = [f"sent that report on {name} at {format_moment(confirmed)}"] if confirmed else []
    rule = lease.describe_at_contractor()
    if delivered := last_delivered(award.fates(evidence, messages.Award, to=worker.id)):
        bid = true_time(evidence, worker, delivered.message.sent)
        extension = delivered.message.extension
        if confirmed is None or lease.expiry(confirmed) < bid + lease.first_length(extension):
            rule = lease.describe_first_at_contractor(extension)
            steps = [f"bid for {name} at {format_moment(bid)}"]
    steps.append(f"stopped at {format_moment(note.time)}")
    yield by_rule(rule, f"{worker.name} {', and '.join(steps)}.")
    yield from missing_renewals(evidence, award, began.time if confirmed is None else confirmed + 1)


def last_confirmed_report(evidence: AuctionEvidence, award: TaskAward) -> int | None:
    """Return when the holder of `award` sent the last report whose renewal has reached it (µs), or None."""
    holder = one_of(Contractor, evidence.sim, award.holder)
    renewals = award.fates(evidence, messages.Renewed, to=holder.id).with_outcome(*DELIVERED)
    return max([true_time(evidence, holder, one.message.sent) for one in renewals], default=None)


def missing_renewals(evidence: AuctionEvidence, award: TaskAward, since: int) -> Points:
    """Yield why the reports that the holder of `award` has sent from the time `since` (µs) on brought no renewal."""
    reports = sent_from(award.fates(evidence, messages.Progress, senders=[award.holder]), since)
    if not reports.messages:
        yield leadership.slowdown(evidence, award.holder, since, "progress reports") or reports
        return
    renewals = award.fates(evidence, messages.Renewed, to=award.holder)
    answered = [one for one in renewals.messages if one.message.sent >= reports.messages[0].message.sent]
    yield from filter(is_disturbed, (reports, sent_from(renewals._replace(messages=answered), since)))
    receivers = {report.receiver for report in reports.with_outcome(*DELIVERED)}
    has_leader = any(cluster.is_leader(evidence.sim, evidence.sim.agents[one]) for one in receivers)
    if receivers and not answered and not has_leader:
        yield by_rule(RENEWAL_RULE, f"The reports reached only {evidence.names(receivers)}, which did not lead.")


def completed_task(evidence: AuctionEvidence, note: Noted[notes.Delivered]) -> Points:
    """Say how long a task waited and ran."""
    name, worker = note.data.task, evidence.names([note.agent])
    if began := latest_note(evidence, notes.Began, lambda one: (one.agent, one.data.task) == (note.agent, name)):
        yield (
            f"{worker} started {name} at {format_moment(began.time)}, {brief_duration(max(0, note.data.waited))} after "
            f"the task had arrived, and took {brief_duration(note.time - began.time)}."
        )
        yield from delayed_work(evidence, note.agent, began.time)
