"""Bid processing (FIPA propose and refuse): how a manager collects bids and picks a winner."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scenarios.auction import allocation, awards, messages, notes
from scenarios.auction.bids import winner_and_price
from scenarios.auction.params import Task
from scenarios.auction.records import TaskRecord

if TYPE_CHECKING:
    from scenarios.auction.manager import Manager


def on_bid(manager: Manager, sender: int, answer: messages.Bid | messages.Refusal) -> None:
    """Record each contractor's first bid or refusal, and close the round when all have replied."""
    record = manager.tasks.get(answer.task)
    if record is None or not manager.acting:
        return
    if record.state != "bidding" or (answer.round, answer.step) != (record.round, record.step):
        if answer.round == record.unanswered_round:
            record.unanswered_round = 0
            widen_bid_window(manager)
        if isinstance(answer, messages.Bid) and sender != record.winner:
            record.late[sender] = answer.amount
            manager.ctx.note(notes.Late(answer.task, sender))
            manager.ctx.send(sender, messages.Rejection(*manager.message_header(record, answer.round)))
    elif sender in record.awaiting:
        del record.awaiting[sender]
        if isinstance(answer, messages.Refusal):
            record.refusals[sender] = answer
        else:
            record.bids[sender] = answer
            if not record.step:
                manager.ctx.note(notes.BidInTime())
        if not record.awaiting:
            close_bidding(manager, record)
    elif sender in record.bids or sender in record.refusals:
        manager.ctx.note(notes.Duplicate(answer.task, sender))


def widen_bid_window(manager: Manager) -> None:
    """Double the automatic time for bids, because a whole round was late. The leadership lease is the limit."""
    if not manager.params.window:
        manager.bid_window = min(2 * manager.bid_window, manager.leadership_lease)


def close_bidding(manager: Manager, record: TaskRecord) -> None:
    """End the round of bidding: award the task, advance the English clock, or retry."""
    if record.state != "bidding":
        return
    manager.ctx.cancel_timer(("close", record.task.id))
    if not record.step:
        if not record.bids and not record.refusals:
            record.unanswered_round = record.round
        outbid = [refusal for refusal in record.refusals.values() if refusal.exit is not None]
        record.missing = record.called - len(record.bids) - len(outbid)
    usable = {bidder: bid.amount for bidder, bid in record.bids.items() if may_win(manager, bidder, bid, record.task)}
    if not manager.is_leader:  # only the leader may award
        allocation.schedule_next_round(manager, record, "the manager's lease expired")
    elif not usable:
        handle_no_bids(manager, record)
    elif record.rule == "english":
        advance_price_clock(manager, record, list(usable))
    else:
        worst = allocation.price_at_step(manager, record.task, 0)
        awards.award_task(
            manager, record, *winner_and_price(usable, manager.trust, record.rule, worst, rising=manager.params.is_sale)
        )


def may_win(manager: Manager, bidder: int, bid: messages.Bid, task: Task) -> bool:
    """Return whether `bid` meets the reserve or ceiling price and `bidder` is not barred."""
    worst = allocation.price_at_step(manager, task, 0)
    if bid.amount < worst if manager.params.is_sale else bid.amount > worst:
        return False
    if bidder in manager.barred and manager.ctx.steady >= manager.barred[bidder]:
        del manager.barred[bidder]
        manager.trust[bidder] = awards.FAILURE_TRUST_FACTOR
    return bidder not in manager.barred


def advance_price_clock(manager: Manager, record: TaskRecord, bidders: list[int]) -> None:
    """Advance an English auction by one step while at least two of `bidders` remain and the price can still move.

    Bidders that drop out name their exit prices, so the last one pays the runner-up's limit. If all drop out at
    once, the best exit price wins.
    """
    remaining = [
        bidder for bidder in bidders if bidder not in record.refusals and record.bids[bidder].step == record.step
    ]
    is_lowest_price = not manager.params.is_sale and record.clock_price <= 0.0  # several may work for free
    if len(remaining) < 2 or is_lowest_price:
        exits = [(exit_price(manager, record, bidder), bidder) for bidder in bidders if bidder not in remaining]
        exits.sort(key=lambda item: (-item[0] if manager.params.is_sale else item[0], item[1]))
        ranking = [(record.clock_price, bidder) for bidder in sorted(remaining)] + exits
        awards.award_task(manager, record, ranking[0][1], ranking[min(1, len(ranking) - 1)][0])
        return
    record.refusals = {bidder: refusal for bidder, refusal in record.refusals.items() if bidder not in record.bids}
    for bidder in [bidder for bidder in record.bids if bidder not in remaining]:
        del record.bids[bidder]
        manager.ctx.send(bidder, messages.Rejection(*manager.message_header(record)))
    record.step += 1
    record.clock_price = allocation.price_at_step(manager, record.task, record.step)
    record.awaiting = dict.fromkeys(remaining)
    message = messages.Price(*manager.message_header(record), record.step, record.clock_price)
    for bidder in remaining:
        manager.ctx.send(bidder, message)
    manager.ctx.set_timer(("close", record.task.id), manager.bid_window)


def exit_price(manager: Manager, record: TaskRecord, bidder: int) -> float:
    """Return the exit price of `bidder`, clamped between the clock's last two prices."""
    previous_price = allocation.price_at_step(manager, record.task, record.step - 1)
    refusal = record.refusals.get(bidder)
    if refusal is None or refusal.exit is None:
        return previous_price
    return sorted((previous_price, refusal.exit, record.clock_price))[1]


def handle_no_bids(manager: Manager, record: TaskRecord) -> None:
    """End the task if it can never be awarded, or else schedule another round."""
    name = record.task.id
    refusals = record.refusals.values()
    allocation.reject_losers(manager, record)
    if len(refusals) >= record.called and all(refusal.never for refusal in refusals):
        allocation.end_task(manager, record, notes.Untaken(name, "no contractor has the required skill"))
    elif manager.params.reserve and len(record.bids) + len(refusals) >= record.called:
        allocation.end_task(manager, record, notes.Untaken(name, "no bid meets the reserve price"))
    else:
        full = len([1 for refusal in refusals if refusal.busy])  # an open bid also occupies a slot
        why = f"{full} of {record.called} {'has' if full == 1 else 'have'} no free slot" if full else "no bid arrived"
        allocation.schedule_next_round(manager, record, why)
