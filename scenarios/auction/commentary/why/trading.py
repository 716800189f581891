"""Explains the trades among neighbours, which have no manager."""

from engine.base.duration import brief_duration, format_moment
from engine.base.plural import abbreviate_list, plural
from engine.declarations.decorators import one_of
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.trace.trace import Noted
from engine.tools.explanation.reasons.fates import MessageFate, MessageOutcome
from engine.tools.explanation.reasons.hooks import Points
from engine.tools.explanation.reasons.statements import by_rule
from engine.views.stopped import STOP_KINDS, running
from scenarios.auction.protocol import messages, notes
from scenarios.auction.protocol.params import AuctionParams
from scenarios.auction.protocol.trader import MAX_FAILURES, OVERDUE_FACTOR, HeldTask, Trader
from scenarios.auction.queries.run import AuctionEvidence
from scenarios.common.reason_facts import (
    is_disturbed,
    latest_note,
    own_fault,
    sent_from,
)

TRADE_RULE = "A trader passes a task to the neighbour with the lowest quote, if that is below its own cost."
DISTRUST_RULE = f"An owner stops trading with a neighbour that has failed {MAX_FAILURES} of its tasks."
STOP_RULE = "No other trader takes over the tasks that a trader holds, or those that arrive at it."
SPEED_RULE = "Quotes state costs and not speed, so a slow trader still wins tasks."
HOLDER_FAULTS = (*STOP_KINDS, FaultKind.BYZANTINE, FaultKind.SLOWDOWN)


def quote_rule(params: AuctionParams) -> str:
    """State how long a trader waits for quotes."""
    window = brief_duration(params.reply_timeout)
    return f"A trader waits up to {window} for the quotes of its neighbours, and then decides without the rest."


def running_trader(evidence: AuctionEvidence, trader: Trader) -> Points:
    """Yield what `trader` does with each kind of task that it holds."""
    by_state = {held.state: held for held in reversed(trader.held.values())}
    if "giving" in by_state:
        yield from unanswered_transfer(evidence, trader, by_state["giving"])
    if "asking" in by_state:
        held = by_state["asking"]
        silent = evidence.names(set(held.asked) - set(held.quotes))
        yield by_rule(quote_rule(trader.params), f"For {held.task.id}, {trader.name} waits for {silent}.")
    if tasks := list(trader.running_tasks()):
        queued = sum([held.state == "settled" for held in trader.held.values()])
        rest = f", with {queued:,} more queued" if queued else ""
        rule = f"A trader runs the tasks for which it got no lower quote, {trader.params.capacity} at a time."
        yield by_rule(rule, f"{trader.name} runs {abbreviate_list(tasks)}{rest}.")
        if fault := own_fault(evidence, trader.id, evidence.sim.now, FaultKind.SLOWDOWN):
            yield by_rule(SPEED_RULE, f"{fault}.")
    elif "settled" in by_state:
        name = by_state["settled"].task.id
        yield f"{trader.name} lacks the skill for {name}, so it asks its neighbours again until the deadline."
    if not trader.held:
        yield by_rule(TRADE_RULE, f"{trader.name} holds no task now.")
        offers = evidence.fates(messages.Offer, since=0, to=trader.id)
        if offers.messages and _is_missed(evidence, offers.messages[-1]):
            delivered = [offer.sent + 1 for offer in offers.messages if not _is_missed(evidence, offer)]
            yield sent_from(offers, max(delivered, default=0))


def _is_missed(evidence: AuctionEvidence, message: MessageFate) -> bool:
    """Return whether a fault has lost or held `message`, or has made its round trip longer than a trader waits."""
    if message.outcome in (MessageOutcome.LATE, MessageOutcome.SLOW):
        return bool(2 * message.delay > evidence.sim.params.reply_timeout)
    return message.outcome not in (MessageOutcome.ARRIVED, MessageOutcome.IN_FLIGHT, MessageOutcome.INTERCEPTED)


def unanswered_transfer(evidence: AuctionEvidence, trader: Trader, held: HeldTask) -> Points:
    """Yield why the transfer of the task `held` has not ended."""
    name, since = held.task.id, held.task.released
    rule = "A trader cannot use a task until the receiver answers its handover."
    yield by_rule(rule, f"{trader.name} has sent {name} to {evidence.names([held.to])}.")
    about = f"for {name}"
    transfers = evidence.fates(
        messages.Transfer,
        since=since,
        senders=[trader.id],
        to=held.to,
        where=lambda one: one.task.id == name,
        about=about,
    )
    answers = evidence.fates(
        messages.Taken, since=since, senders=[held.to], to=trader.id, where=lambda one: one.task == name, about=about
    )
    yield from filter(is_disturbed, (transfers, answers))


def stopped_trader(evidence: AuctionEvidence, trader: Trader) -> Points:
    """Yield what happens to the tasks of a `trader` that is down or frozen."""
    yield by_rule(STOP_RULE, f"{trader.name} holds {abbreviate_list(list(trader.held))}." if trader.held else "")
    yield by_rule(quote_rule(trader.params))


def obstacles(evidence: AuctionEvidence) -> Points:
    """Yield what holds up the traders' tasks now."""
    for trader in running(evidence.sim, Trader):
        for held in trader.held.values():
            if held.state == "giving" and held.tries > 1:
                yield from unanswered_transfer(evidence, trader, held)
                return


def faulty_traders(evidence: AuctionEvidence, since: int) -> Points:
    """Yield how each kind of fault of a trader, and then the network, has delayed tasks since `since` (µs)."""
    for kinds, rule in ((STOP_KINDS, STOP_RULE), ((FaultKind.SLOWDOWN,), SPEED_RULE)):
        if spans := evidence.sim.fault_log.spans.between(since, evidence.sim.now, *kinds):
            yield by_rule(rule, f"{own_fault(evidence, spans[0].target, since, *kinds)}.")
    for kind in (messages.Offer, messages.Quote):
        fates = evidence.fates(kind, since=since)
        if any(_is_missed(evidence, message) for message in fates.messages):
            yield by_rule(quote_rule(evidence.sim.params), "Without a lower quote, it keeps the task in its own queue.")
            yield fates
            return


# Rules


def trade(evidence: AuctionEvidence, note: Noted[notes.Traded]) -> Points:
    """Give the rule of a trade, and the attack that may have won it."""
    fault = own_fault(evidence, note.data.to, note.time, FaultKind.BYZANTINE)
    yield by_rule(TRADE_RULE, fault and f"{fault}.")
    if note.data.is_tie:
        yield by_rule(f"Of two equal quotes, {evidence.sim.params.ranking.describe_tie()}.")


def distrust(evidence: AuctionEvidence, note: Noted[notes.Distrusts]) -> Points:
    """Give the rule by which an owner stops trading with a neighbour."""
    yield by_rule(f"{DISTRUST_RULE} Each completed task cancels one failure.")
    if end := latest_note(evidence, (notes.Expired, notes.Untaken), lambda one: one.data.task == note.data.task):
        yield end


def late_quote(evidence: AuctionEvidence, note: Noted[notes.Late]) -> Points:
    """Give the rule by which a quote came too late."""
    name, bidder = note.data.task, note.data.bidder
    yield by_rule(quote_rule(evidence.sim.params))
    yield evidence.fates(
        messages.Quote,
        since=0,
        senders=[bidder],
        to=note.agent,
        where=lambda one: one.task == name,
        about=f"for {name}",
    )


def refused_task(evidence: AuctionEvidence, note: Noted[notes.Untaken]) -> Points:
    """Give the rule by which the last holder of a task refused it."""
    order = one_of(Trader, evidence.sim, note.agent).tasks[note.data.task]
    rule = "A trader that lacks a task's skill refuses the task if no neighbour takes it."
    yield by_rule(rule, f"{evidence.names([order.by])} found none to {order.task.needs} for {order.task.id}.")


def expired_task(evidence: AuctionEvidence, note: Noted[notes.Expired]) -> Points:
    """Give the rule by which a task expired at its holder, or its owner stopped waiting."""
    owner = one_of(Trader, evidence.sim, note.agent)
    order = owner.tasks[note.data.task]
    task, holder = order.task, order.by if order.by >= 0 else order.holder
    deadline = format_moment(task.deadline)
    if order.by >= 0:
        rule = f"A trader runs {plural(owner.params.capacity, 'task')} at a time, and queues the rest."
        yield by_rule(rule, f"{evidence.names([holder])} had not started {task.id} by its deadline at {deadline}.")
    else:
        yield by_rule(
            f"After the deadline, an owner waits {OVERDUE_FACTOR} times the longest work, plus "
            f"{brief_duration(owner.params.reply_timeout)}, for a result.",
            f"{task.id} was due at {deadline}, and {owner.name} gave up at {format_moment(note.time)}.",
        )
    if holder >= 0 and (fault := own_fault(evidence, holder, task.released, *HOLDER_FAULTS)):
        yield f"Its last holder {fault}."
    yield evidence.fates(
        messages.Delivery, since=task.released, where=lambda one: one.task == task, about=f"for {task.id}"
    )
