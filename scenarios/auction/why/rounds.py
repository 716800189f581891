"""Explains rounds of bidding: how long they stay open, who wins, and why nobody does."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and, plural
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE
from engine.runtime.observers.fault_kinds import FaultKind
from engine.tools.explanation.reasons.fates import DELIVERED, MISSED
from scenarios.auction import messages, notes
from scenarios.auction.manager import KEPT_BIDS, Manager
from scenarios.auction.reasons import RoundReasons
from scenarios.common.reason_facts import (
    arrival,
    clock_moment,
    from_disturbed_senders,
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
    from scenarios.auction.params import AuctionParams
    from scenarios.auction.records import TaskRecord

REPLIES = (messages.Bid, messages.Refusal)
FAILED_AWARDS = (notes.LeaseLost, notes.GivenBack)


def window_rule(window: int) -> str:
    """State how long a round stays open. `window` is in µs."""
    return f"A round stays open until all contractors have replied, or for {brief_duration(window)}."


def slot_rule(params: AuctionParams) -> str:
    """State when a contractor refuses for lack of capacity."""
    slots = "only slot" if params.capacity == 1 else f"{params.capacity} slots"
    return f"A contractor refuses while its tasks and open bids fill its {slots}."


def price_rule(rule: str, params: AuctionParams) -> str:
    """State who wins under the pricing `rule`, and at which price."""
    if rule == "english":
        return f"The price {'rises' if params.is_sale else 'falls'} in steps until at most one bidder remains."
    best = "highest" if params.is_sale else "lowest"
    if rule == "first-price":
        return f"The {best} bid wins, and sets the price."
    limit = "reserve" if params.is_sale else "ceiling"
    return f"The {best} bid wins. The price is the runner-up's bid, or else the {limit}."


def describe_replies(evidence: RunEvidence, record: TaskRecord) -> str:
    """Return a clause such as `2 bid, 3 had no free slot and c-04 did not reply in time`."""
    refusals = record.refusals.values()
    if len(record.bids) == record.called > 1:
        return "all bid"
    counts = {
        "bid": len(record.bids),
        "had no free slot": sum([refusal.busy for refusal in refusals]),
        "lacked the skill": sum([refusal.never for refusal in refusals]),
    }
    silent = f"{evidence.names(record.awaiting)} did not reply in time" if record.awaiting else ""
    return join_with_and([*[f"{count:,} {verb}" for verb, count in counts.items() if count], *filter(None, [silent])])


def missing_replies(evidence: RunEvidence, manager: Manager, task: str, round: int, since: int) -> Points:
    """Yield what the faults did to the announcements and replies that a `round` from `since` (µs) did not get."""
    calls = evidence.fates(
        messages.Call,
        since=since,
        senders=[manager.id],
        where=lambda call: (call.task.id, call.round) == (task, round),
        about=f"for {task} at {format_moment(since)}",
    )
    replies = evidence.fates(
        REPLIES,
        since=since,
        to=manager.id,
        where=lambda reply: (reply.task, reply.round) == (task, round),
        about=f"for {task}",
    )
    end = since + manager.params.reply_timeout
    timely = {reply.sender for reply in replies.with_outcome(*DELIVERED) if arrival(reply) <= end}
    yield to_disturbed_receivers(calls._replace(messages=[one for one in calls.messages if one.receiver not in timely]))
    missing = [one for one in replies.messages if one.sender not in timely]
    is_full = all(isinstance(one.message, messages.Refusal) and one.message.busy for one in missing)
    blocked = (
        list(_slots_held_by_lost_bids(evidence, manager, {one.sender for one in missing}, since)) if is_full else []
    )
    yield from blocked or [from_disturbed_senders(replies._replace(messages=missing))]


def _slots_held_by_lost_bids(evidence: RunEvidence, manager: Manager, bidders: set[int], time: int) -> Points:
    """Yield why the `bidders` had no free slot at `time` (µs), if their earlier bids had been lost."""
    validity = manager.leases.length + manager.params.reply_timeout
    bids = evidence.fates(messages.Bid, since=max(0, time - validity), senders=bidders, to=manager.id)
    if lost := {one.sender for one in bids.with_outcome(*MISSED) if one.sent < time}:
        yield (
            f"A bid holds a slot until it is answered, or for {brief_duration(validity)}. {evidence.names(lost)} had "
            "no free slot either, after a bid that never arrived."
        )
        yield bids._replace(messages=[one for one in bids.messages if one.sender in lost], senders=sorted(lost))


def _missing_in_latest_round(evidence: RunEvidence, manager: Manager, record: TaskRecord) -> Points:
    name = record.task.id
    announced = latest_note(evidence, notes.Announced, lambda one: (one.agent, one.data.task) == (manager.id, name))
    if announced and record.awaiting and not record.step:
        yield from missing_replies(evidence, manager, name, record.round, announced.time)


def open_round(evidence: RunEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield whose replies the open round of `record` waits for."""
    if record.step:
        yield (
            f"The price moves when all remaining bidders have replied, or after {brief_duration(manager.bid_window)}. "
            f"{record.task.id} is at step {record.step}, and {manager.name} waits for "
            f"{evidence.names(record.awaiting)}."
        )
        return
    yield (
        f"{window_rule(manager.bid_window)} {manager.name} announced {record.task.id} at "
        f"{clock_moment(evidence, manager, record.announced_at)}, and waits for {evidence.names(record.awaiting)}."
    )
    yield from _missing_in_latest_round(evidence, manager, record)


def round_without_award(evidence: RunEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield why the latest round of `record`, which has closed, had no winner."""
    start = clock_moment(evidence, manager, record.announced_at)
    is_full = any(refusal.busy for refusal in record.refusals.values())
    if record.valid_bids:
        yield (
            f"Only a manager with a valid leadership lease may award. That of {manager.name} had expired when the "
            f"round for {record.task.id} from {start} closed."
        )
        return
    if barred := record.bids.keys() & manager.barred.keys():
        rule = f"A manager ignores the bids of barred contractors, here {evidence.names(barred)}."
    elif record.bids:
        rule = f"A manager ignores bids {'below the reserve' if manager.params.is_sale else 'above the ceiling'}."
    else:
        rule = slot_rule(manager.params) if is_full else window_rule(manager.bid_window)
    replies = describe_replies(evidence, record)
    yield f"{rule} In the round for {record.task.id} at {start}, {replies}." if replies else rule
    yield from _missing_in_latest_round(evidence, manager, record)


def unawarded_task(evidence: RunEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield why the open task of `record` has no winner now."""
    if record.state == "bidding":
        yield from open_round(evidence, manager, record)
    elif record.called and record.winner not in record.bids:
        yield from round_without_award(evidence, manager, record)


# Rules


def no_winner(evidence: RunEvidence, note: Noted[notes.Nobody]) -> Points:
    """Give the rule by which the first round of a task had no winner."""
    manager = one_of(Manager, evidence.sim, note.agent)
    yield from round_without_award(evidence, manager, manager.tasks[note.data.task])


def award(evidence: RunEvidence, note: Noted[notes.Awarded]) -> Points:
    """Give the pricing rule, the wait for missing replies, and the failure of an earlier award."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task
    record = manager.tasks[name]
    replies = "" if record.step else f" Of {plural(record.called, 'contractor')}, {describe_replies(evidence, record)}."
    steps = f" For {name}, that took {plural(record.step, 'step')}." if record.step else ""
    yield price_rule(note.data.rule, manager.params) + replies + steps
    if failure := latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == name):
        yield failure
    reasons = RoundReasons(record, manager.params, evidence.sim.name_of)
    if distrusted := record.trust.keys() & {*reasons.ranking[:2], *reasons.passed_over()}:
        verb = "multiplies" if note.data.sold else "divides"
        yield (
            f"A manager {verb} each bid by its trust, which failed awards had lowered for {evidence.names(distrusted)}."
        )
    if record.awaiting and not record.step:
        start = true_time(evidence, manager, record.announced_at)
        yield (
            f"A round waits for every reply until its bid window closes. This one was open from {format_moment(start)} "
            f"to {format_moment(note.time)}."
        )
        yield from _missing_in_latest_round(evidence, manager, record)


def repeated_announcement(evidence: RunEvidence, note: Noted[notes.Announced]) -> Points:
    """Give the rule by which a task was announced again: a failed award, a takeover, or a round without a winner."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task

    def is_earlier_step(other: Noted[notes.Announced | notes.LeaseLost | notes.GivenBack | notes.TookOver]) -> bool:
        is_about_task = isinstance(other.data, notes.TookOver) or other.data.task == name
        return other.serial < note.serial and other.agent == manager.id and is_about_task

    earlier = latest_note(evidence, (notes.Announced, notes.TookOver, *FAILED_AWARDS), is_earlier_step)
    if earlier is None:
        return
    if isinstance(earlier.data, FAILED_AWARDS):
        yield earlier
    elif isinstance(earlier.data, notes.TookOver):
        yield (
            "A new leader announces old tasks only after the leases of its predecessor have expired. "
            f"{manager.name} took over at {format_moment(earlier.time)}, and waited {earlier.data.wait:g}s."
        )
        yield earlier
    else:
        record = manager.tasks[name]
        yield (
            f"A manager repeats a round that has no winner. The round for {name} at {format_moment(earlier.time)} "
            f"had none: {record.why}."
        )
        yield from missing_replies(evidence, manager, name, record.round - 1, earlier.time)


def late_bid(evidence: RunEvidence, note: Noted[notes.Late]) -> Points:
    """Give the rule by which a bid came too late, and where its time went."""
    manager, event = one_of(Manager, evidence.sim, note.agent), evidence.event(note.index)
    name, bidder = note.data.task, note.data.bidder
    if event is None:
        return
    round, record = event[MESSAGE].round, manager.tasks[name]
    if (record.state, record.round) == ("bidding", round):  # only an English auction has late bids in an open round
        yield (
            f"A manager rejects a bid that arrives after the price has moved. {evidence.names([bidder])}'s bid for "
            f"step {event[MESSAGE].step} arrived at {format_moment(note.time)}, when {name} was at step {record.step}."
        )
        return
    calls = evidence.fates(
        messages.Call,
        since=0,
        to=bidder,
        where=lambda call: (call.task.id, call.round) == (name, round),
        about=f"for {name}",
    )
    asked = f" was asked at {format_moment(calls.messages[0].sent)}, and its" if calls.messages else "'s"
    yield (
        f"A manager rejects a bid that arrives after its round has closed. {evidence.names([bidder])}{asked} bid "
        f"for {name} arrived at {format_moment(note.time)}."
    )
    yield window_rule(manager.bid_window)
    bids = evidence.fates(
        messages.Bid,
        since=0,
        senders=[bidder],
        where=lambda bid: (bid.task, bid.round) == (name, round),
        about=f"for {name}",
    )
    if evidence.sim.agents[bidder].mode == "late":
        yield f"In the mode late, {evidence.names([bidder])} holds each bid back for longer than that."
    else:
        yield from filter(is_disturbed, (calls, bids))


def duplicate_bid(evidence: RunEvidence, note: Noted[notes.Duplicate]) -> Points:
    """Give the rule by which a second bid is ignored."""
    bidder, agent = note.data.bidder, evidence.sim.agents[note.agent]
    period = "step" if isinstance(agent, Manager) and agent.tasks[note.data.task].rule == "english" else "round"
    yield f"Only the first reply of {evidence.names([bidder])} in each {period} counts, so it cannot change its bid."
    if fault := own_fault(evidence, bidder, note.time, FaultKind.BYZANTINE):
        yield f"{fault}."


def refused_task(evidence: RunEvidence, note: Noted[notes.Untaken]) -> Points:
    """Give the rule by which a manager gave up on a task at once."""
    manager = one_of(Manager, evidence.sim, note.agent)
    task, params = manager.tasks[note.data.task].task, manager.params
    if params.is_sale:
        yield (
            f"An item stays unsold if all bidders reply, and no valid bid meets the reserve of {params.reserve:.2f}."
        )
    else:
        yield (
            f"A manager ends a task if every contractor refuses it for good. {task.id} needs the skill {task.needs}, "
            f"and each contractor has only {plural(params.skills, 'skill')}."
        )


def expired_task(evidence: RunEvidence, note: Noted[notes.Expired]) -> Points:
    """Give the rule of the deadline, and what had kept the task from being done."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task
    record = manager.tasks[name]
    task = record.task
    yield (
        f"A manager announces a task only within {brief_duration(task.deadline - task.released)} of its arrival. "
        f"{name} arrived at {format_moment(task.released)}, and was still open at {format_moment(note.time)}, "
        f"after {plural(record.tries, 'round')}."
    )
    if failure := latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == name):
        yield failure
    takeovers = evidence.notes(notes.TookOver, since=task.released)
    takeovers = [one for one in takeovers if one.agent in (manager.id, manager.partner)]
    has_discarded_refusals = record.called - len(record.awaiting) > KEPT_BIDS  # see `end_task`
    if has_discarded_refusals and not (record.bids or record.refusals or takeovers):
        yield f"Every reply in the last round for {name} was a refusal."
        yield from _missing_in_latest_round(evidence, manager, record)
    elif record.called and record.winner not in record.bids and (record.refusals or record.awaiting):
        yield from round_without_award(evidence, manager, record)
    elif takeovers:
        yield takeovers[-1]
