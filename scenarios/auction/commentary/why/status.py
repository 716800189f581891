"""Explains the status lines about a market that has a leader, and what holds up that leader's tasks now."""

from itertools import islice

from engine.base.duration import format_moment
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import STOP_KINDS
from scenarios.auction.commentary.why import leadership, leases, rounds
from scenarios.auction.protocol import messages
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.queries import waiting
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.reason_facts import is_disturbed, latest_note, true_time

NO_CONTRACTOR_RULE = "A task needs a bid, but a leader needs only the acks of its standby or the witness."


def no_contractor(evidence: AuctionEvidence, leader: Manager) -> Points:
    """Yield why a `leader` that reaches no contractor keeps its role, and what becomes of its rounds."""
    spans = evidence.sim.fault_log.spans.active(FaultKind.PARTITION, *STOP_KINDS)
    since = max([span.start.time for span in spans], default=0)
    yield by_rule(NO_CONTRACTOR_RULE, f"So {leader.name} keeps leading, and its tasks stay open.")
    calls = evidence.fates(messages.Call, since=since, senders=[leader.id])
    yield calls if is_disturbed(calls) else evidence.fates(rounds.REPLIES, since=since, to=leader.id)


def missing_replies(evidence: AuctionEvidence, leader: Manager, absent: list[int]) -> Points:
    """Yield why each round of `leader` lasts until its deadline."""
    fact = f"No reply of {evidence.names(absent)} can reach {leader.name} in that time."
    yield by_rule(rounds.window_rule(leader.bidding.bid_window), fact)
    yield by_rule("A manager calls on every contractor that has not left, because it cannot tell slow from crashed.")


def failed_award(evidence: AuctionEvidence, leader: Manager, record: TaskRecord) -> Points:
    """Yield why the earlier award of `record` failed, and why the task has no new winner yet."""
    if failure := latest_note(evidence, rounds.FAILED_AWARDS, lambda one: one.data.task == record.task.id):
        yield failure
    else:
        yield by_rule("A manager announces a task again when its lease expires, or when its winner returns it.")
    if record in waiting.held_back_tasks(leader):
        yield from leadership.held_back(evidence, leader)
    elif record.state != "awarded" and record.failed_award and record.round > record.failed_award[1] + 1:
        yield from islice(rounds.unawarded_task(evidence, leader, record), 1)


def obstacles(evidence: AuctionEvidence, leader: Manager) -> Points:
    """Yield what holds up the tasks of `leader` now, the most serious first."""
    yield from leadership.held_back(evidence, leader)
    for task, _ in list(waiting.late_leases(evidence.sim, leader))[:1]:
        yield from leases.late_lease(evidence, leader, leader.tasks[task])
    if record := _slowest_award(evidence, leader):
        start = true_time(evidence, leader, record.awarded)
        holder = evidence.names([record.winner])
        yield by_rule(
            leader.params.task_lease.describe_overdue(),
            f"{holder} has held {record.task.id} since {format_moment(start)}.",
        )
        yield from leases.delayed_work(evidence, record.winner, start)


def unassigned_task(evidence: AuctionEvidence, leader: Manager) -> Points:
    """Yield why the newest task that waits for another round has found no contractor."""
    held = waiting.held_back_tasks(leader)
    repeated = [one for one in leader.contract_net.open if one.state == "waiting" and one not in held]
    for record in repeated[-1:]:
        yield from rounds.unawarded_task(evidence, leader, record)


def _slowest_award(evidence: AuctionEvidence, leader: Manager) -> TaskRecord | None:
    """Return the oldest task whose winner keeps its lease, although the promised time has passed."""
    late = dict(waiting.late_leases(evidence.sim, leader))
    for record in leader.contract_net.open:
        bid = record.bids.get(record.winner)
        is_renewed = record.state == "awarded" and record.task.id not in late and not record.overdue
        if is_renewed and bid and leader.ctx.steady > record.awarded + bid.lasts + leader.bidding.bid_window:
            return record
    return None
