"""Explains rounds of bidding: how long they stay open, who wins, and why nobody does."""

from itertools import chain

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import join_with_and, plural
from engine.declarations.decorators import one_of
from engine.runtime.events import MESSAGE, SENT, TARGET, TIME
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import DELIVERED, MISSED, Fates
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import Statement, by_rule
from scenarios.auction.commentary.awards import RoundReasons, describe_failure
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.manager.agent import Manager
from scenarios.auction.protocol.manager.contract_net import KEPT_BIDS
from scenarios.auction.protocol.manager.records import TaskRecord
from scenarios.auction.protocol.pricing import ENGLISH, PRICE_RULES, SECOND_PRICE
from scenarios.auction.queries.run import AuctionEvidence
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

REPLIES = (messages.Bid, messages.Refusal)
FAILED_AWARDS = (notes.LeaseLost, notes.GivenBack)


def window_rule(window: int) -> str:
    """State how long a round stays open. `window` is in µs."""
    return f"A round stays open until all contractors have replied, or for {brief_duration(window)}."


def _window_from(evidence: AuctionEvidence, manager: Manager, task: str, start: int) -> int:
    """Return the µs that `manager` allowed for the replies about `task` that it requested at the time `start` (µs).

    Its window may have changed since then, so the present one counts only if the trace lacks the timer.
    """
    for event in chain(evidence.sim.trace.ring, manager.ctx.timers.values()):
        if event[SENT] == start and event[TARGET] == manager.id and event[MESSAGE] == ("close", task):
            return event[TIME] - start
    return manager.bidding.bid_window


def _latest_window(evidence: AuctionEvidence, manager: Manager, record: TaskRecord) -> int:
    """Return the µs that `manager` allowed for the open price step of `record`, or else for its latest round."""
    timer = manager.ctx.timers.get(("close", record.task.id))
    start = timer[SENT] if timer else true_time(evidence, manager, record.announced_at)
    return _window_from(evidence, manager, record.task.id, start)


def fake_bid(manager: Manager, *, is_past: bool = False) -> Statement:
    """State how `manager` profits as a shill, or how it did in an award that `is_past`."""
    fakes, keeps = ("faked", "kept") if is_past else ("fakes", "keeps")
    return by_rule(
        "Bids are sealed, so a winner cannot check the second price.",
        f"As a shill, {manager.name} {fakes} a second bid equal to the winning one, and {keeps} the difference.",
    )


def _price(manager: Manager, record: TaskRecord, reasons: RoundReasons) -> Statement:
    """State the rule that has set the price of `record`, with its calculation."""
    ranking, rule = manager.params.ranking, PRICE_RULES.get(record.rule)
    if rule is None:
        return Statement(f"The price of {record.task.id} was {record.price:.2f}.")
    if rule is ENGLISH:
        return by_rule(rule.describe(ranking), f"For {record.task.id}, that took {plural(record.step, 'step')}.")
    if rule.pays_own_bid:
        return by_rule(rule.describe(ranking))
    if rule.hides_price_source and manager.mode == "shill":
        return fake_bid(manager, is_past=True)
    if rule is SECOND_PRICE and record.price == manager.params.price_limit(record.task):
        return by_rule(SECOND_PRICE.describe_without_rival(ranking))
    return by_rule(rule.describe(ranking), f"Here that is {reasons.price_source()}.")


def _describe_replies(evidence: AuctionEvidence, record: TaskRecord) -> str:
    """Return a clause such as `3 had no free slot and c-04 did not reply in time`, about those that did not bid."""
    refusals = record.refusals.values()
    counts = {
        "had no free slot": sum([refusal.busy for refusal in refusals]),
        "lacked the skill": sum([refusal.never for refusal in refusals]),
        "declined the opening price": sum([refusal.exit is not None and not refusal.step for refusal in refusals]),
    }
    silent = f"{evidence.names(record.awaiting)} did not reply in time" if record.awaiting else ""
    return join_with_and([*[f"{count:,} {verb}" for verb, count in counts.items() if count], *filter(None, [silent])])


def failed_winner(note: Noted[notes.LeaseLost | notes.GivenBack]) -> int:
    """Return the contractor whose award has failed."""
    return note.data.holder if isinstance(note.data, notes.LeaseLost) else note.data.by


def _round_fates(
    evidence: AuctionEvidence, task: str, round: int, since: int, bidders: list[int] | None
) -> list[Fates]:
    """Return what became of the calls and the replies of one `round`. Without `bidders`, all contractors count."""
    about = f"for {task}"
    return [
        evidence.fates(
            messages.Call,
            since=since,
            to=bidders,
            where=lambda one: (one.task.id, one.round) == (task, round),
            about=about,
        ),
        evidence.fates(
            REPLIES, since=since, senders=bidders, where=lambda one: (one.task, one.round) == (task, round), about=about
        ),
    ]


def missing_replies(evidence: AuctionEvidence, manager: Manager, record: TaskRecord, round: int, since: int) -> Points:
    """Yield what the faults did to the calls and replies that a `round` from `since` (µs) did not get."""
    calls, replies = _round_fates(evidence, record.task.id, round, since, None)
    end = since + _window_from(evidence, manager, record.task.id, since)
    timely = {reply.sender for reply in replies.with_outcome(*DELIVERED) if arrival(reply) <= end}
    yield to_disturbed_receivers(calls._replace(messages=[one for one in calls.messages if one.receiver not in timely]))
    missing = [one for one in replies.messages if one.sender not in timely]
    is_full = all(isinstance(one.message, messages.Refusal) and one.message.busy for one in missing)
    blocked = (
        list(_slots_held_by_lost_bids(evidence, manager, {one.sender for one in missing}, since)) if is_full else []
    )
    yield from blocked or [from_disturbed_senders(replies._replace(messages=missing))]


def _slots_held_by_lost_bids(evidence: AuctionEvidence, manager: Manager, bidders: set[int], time: int) -> Points:
    """Yield why the `bidders` had no free slot at `time` (µs), if their earlier bids had been lost."""
    validity = manager.params.task_lease.first_length()
    bids = evidence.fates(messages.Bid, since=max(0, time - validity), senders=bidders, to=manager.id)
    if lost := {one.sender for one in bids.with_outcome(*MISSED) if one.sent < time}:
        rule = f"A bid holds a slot until it is answered, or for {brief_duration(validity)}."
        yield by_rule(rule, f"{evidence.names(lost)} had no free slot either, after a bid that never arrived.")
        yield bids._replace(messages=[one for one in bids.messages if one.sender in lost], senders=sorted(lost))


def _missing_in_latest_round(evidence: AuctionEvidence, manager: Manager, record: TaskRecord) -> Points:
    name = record.task.id
    announced = latest_note(evidence, notes.Announced, lambda one: (one.agent, one.data.task) == (manager.id, name))
    if announced and record.awaiting and not record.step:
        yield from missing_replies(evidence, manager, record, record.round, announced.time)


def open_round(evidence: AuctionEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield whose replies the open round of `record` waits for."""
    name, waits = record.task.id, f"waits for {evidence.names(record.awaiting)}"
    window = _latest_window(evidence, manager, record)
    if record.step:
        rule = f"The price moves when all remaining bidders have replied, or after {brief_duration(window)}."
        yield by_rule(rule, f"{name} is at step {record.step}, and {manager.name} {waits}.")
    else:
        start = clock_moment(evidence, manager, record.announced_at)
        yield by_rule(window_rule(window), f"{manager.name} announced {name} at {start}, and {waits}.")
        yield from _missing_in_latest_round(evidence, manager, record)


def round_without_award(evidence: AuctionEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield why the latest round of `record`, which has closed, had no winner."""
    round = f"the round for {record.task.id} at {clock_moment(evidence, manager, record.announced_at)}"
    if record.valid_bids:
        yield by_rule("Only a leader awards tasks.", f"The lease of {manager.name} expired during {round}.")
        return
    ranking, limit = manager.params.ranking, manager.params.price_limit(record.task)
    if barred := record.bids.keys() & manager.reputation.barred.keys():
        rule = f"A manager ignores the bids of barred contractors, here {evidence.names(barred)}."
    elif not all(ranking.meets(bid.amount, limit) for bid in record.bids.values()):
        rule = ranking.describe_limit()
    elif any(refusal.busy for refusal in record.refusals.values()):
        slots = "only slot" if manager.params.capacity == 1 else f"{manager.params.capacity} slots"
        rule = f"A contractor refuses while its tasks and open bids fill its {slots}."
    else:
        rule = "" if record.bids else window_rule(_latest_window(evidence, manager, record))
    replies = _describe_replies(evidence, record)
    yield by_rule(rule, replies and f"In {round}, {replies}.")
    yield from _missing_in_latest_round(evidence, manager, record)


def unawarded_task(evidence: AuctionEvidence, manager: Manager, record: TaskRecord) -> Points:
    """Yield why the open task of `record` has no winner now."""
    if record.state == "bidding":
        yield from open_round(evidence, manager, record)
    elif record.called and record.winner not in record.bids:
        yield from round_without_award(evidence, manager, record)


# Rules


def no_winner(evidence: AuctionEvidence, note: Noted[notes.Nobody]) -> Points:
    """Give the rule by which the first round of a task had no winner."""
    manager = one_of(Manager, evidence.sim, note.agent)
    yield from round_without_award(evidence, manager, manager.tasks[note.data.task])


def award(evidence: AuctionEvidence, note: Noted[notes.Awarded]) -> Points:
    """Give the pricing rule, the weighting of bids, and the wait for missing replies."""
    manager = one_of(Manager, evidence.sim, note.agent)
    record = manager.tasks[note.data.task]
    reasons = RoundReasons(evidence.sim, record)
    yield _price(manager, record, reasons)
    for bidder in [one for one in (*reasons.ranking[1::-1], *reasons.passed_over()) if one in record.trust][:1]:
        yield by_rule(
            manager.params.ranking.describe_trust(),
            f"{evidence.names([bidder])}'s bid counted as {reasons.amount(bidder):.2f} {reasons.adjustment(bidder)}.",
        )
    if not record.step and (record.awaiting or len(record.bids) == 1 < record.called):
        rule = window_rule(_latest_window(evidence, manager, record)) if record.awaiting else ""
        yield by_rule(rule, f"Of {plural(record.called, 'contractor')}, {_describe_replies(evidence, record)}.")
    if failure := latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == note.data.task):
        yield failure


def repeated_announcement(evidence: AuctionEvidence, note: Noted[notes.Announced]) -> Points:
    """Give the rule by which a task was announced again: a failed award, a takeover, or a round without a winner."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task

    def is_earlier_step(other: Noted[notes.Announced | notes.LeaseLost | notes.GivenBack | notes.TookOver]) -> bool:
        is_about_task = isinstance(other.data, notes.TookOver) or other.data.task == name
        return other.serial < note.serial and other.agent == manager.id and is_about_task

    earlier = latest_note(evidence, (notes.Announced, notes.TookOver, *FAILED_AWARDS), is_earlier_step)
    if earlier is None:
        return
    time = format_moment(earlier.time)
    if isinstance(earlier.data, FAILED_AWARDS):
        yield earlier
    elif isinstance(earlier.data, notes.TookOver):
        rule = "A new leader announces old tasks only after the leases of its predecessor have expired."
        yield by_rule(rule, f"{manager.name} took over at {time}, and waited {earlier.data.wait:g}s.")
    else:
        record = manager.tasks[name]
        rule = "A manager repeats a round that has no winner."
        yield by_rule(rule, f"The round for {name} at {time} had none: {describe_failure(evidence.sim, record)}.")
        yield from missing_replies(evidence, manager, record, record.round - 1, earlier.time)


def late_bid(evidence: AuctionEvidence, note: Noted[notes.Late]) -> Points:
    """Give the rule by which a bid came too late, and where its time went."""
    manager, event = one_of(Manager, evidence.sim, note.agent), evidence.event(note.index)
    if event is None:
        return
    name, bidder, time = note.data.task, evidence.sim.agents[note.data.bidder], format_moment(note.time)
    round, record = event[MESSAGE].round, manager.tasks[name]
    if (record.state, record.round) == ("bidding", round):  # only an English auction has late bids in an open round
        yield by_rule(
            "A manager rejects a bid that arrives after the price has moved.",
            f"{bidder.name}'s bid for step {event[MESSAGE].step} arrived at {time}, when {name} was at step "
            f"{record.step}.",
        )
        return
    calls, bids = _round_fates(evidence, name, round, 0, [bidder.id])
    asked = f" was asked at {format_moment(calls.messages[0].sent)}, and its" if calls.messages else "'s"
    window = (
        _window_from(evidence, manager, name, calls.messages[0].sent) if calls.messages else manager.bidding.bid_window
    )
    yield by_rule(window_rule(window), f"{bidder.name}{asked} bid for {name} arrived at {time}.")
    if bidder.mode == "late":
        yield f"In the mode late, {bidder.name} held each bid back for longer than that."
    else:
        yield from filter(is_disturbed, (calls, bids))


def duplicate_bid(evidence: AuctionEvidence, note: Noted[notes.Duplicate]) -> Points:
    """Give the rule by which a second bid is ignored."""
    agent = evidence.sim.agents[note.agent]
    period = "step" if isinstance(agent, Manager) and agent.tasks[note.data.task].rule == "english" else "round"
    fault = own_fault(evidence, note.data.bidder, note.time, FaultKind.BYZANTINE)
    yield by_rule(
        f"Only a bidder's first reply in each {period} counts, so it cannot change its bid.", fault and f"{fault}."
    )


def refused_task(evidence: AuctionEvidence, note: Noted[notes.Untaken]) -> Points:
    """Give the rule by which a manager gave up on a task at once."""
    manager = one_of(Manager, evidence.sim, note.agent)
    task, params = manager.tasks[note.data.task].task, manager.params
    if params.is_sale:
        yield by_rule(f"An item stays unsold if no valid bid meets the reserve price of {params.reserve:.2f}.")
    else:
        yield by_rule(
            "A manager ends a task if every contractor refuses it for good.",
            f"{task.id} needs the skill {task.needs}, and each contractor has only {plural(params.skills, 'skill')}.",
        )


def missed_deadline(evidence: AuctionEvidence, note: Noted[notes.Expired], record: TaskRecord) -> Statement:
    """State the rule by which the task of `record` expired in `note`, which may be long ago."""
    task = record.task
    failure = latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == task.id)
    return by_rule(
        f"A manager announces a task only within {brief_duration(task.deadline - task.released)} of its arrival.",
        f"{task.id} arrived at {format_moment(task.released)}, and was still open at {format_moment(note.time)}, "
        f"after {plural(record.tries, 'round')}.",
        f"Its award to {evidence.names([failed_winner(failure)])} had failed." if failure else "",
    )


def expired_task(evidence: AuctionEvidence, note: Noted[notes.Expired]) -> Points:
    """Give the rule of the deadline, and what had kept the task from being done."""
    manager, name = one_of(Manager, evidence.sim, note.agent), note.data.task
    record = manager.tasks[name]
    yield missed_deadline(evidence, note, record)
    failure = latest_note(evidence, FAILED_AWARDS, lambda one: one.data.task == name)
    takeovers = evidence.notes(notes.TookOver, since=record.task.released)
    takeovers = [one for one in takeovers if one.agent in (manager.id, manager.leadership.partner)]
    has_discarded_refusals = record.called - len(record.awaiting) > KEPT_BIDS  # see `end_task`
    if has_discarded_refusals and not (record.bids or record.refusals or takeovers):
        yield f"Every reply in the last round for {name} was a refusal."
        yield from _missing_in_latest_round(evidence, manager, record)
    elif record.called and record.winner not in record.bids and (record.refusals or record.awaiting):
        yield from round_without_award(evidence, manager, record)
    else:
        yield from [failure] if failure else takeovers[-1:]
