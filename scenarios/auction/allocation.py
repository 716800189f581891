"""The manager's side of the Contract Net: a task's announcements and its end.

See R. G. Smith, The contract net protocol, IEEE Trans. Computers C-29, 1980, and FIPA Contract Net SC00029H. A task
goes through rounds of bidding until it is done, its deadline passes, or all contractors refuse it for good. A manager
announces, awards, renews and pays only while it holds the leadership lease (`witness.py`).

`bidding.py` picks the winner of a round, `awards.py` supervises its work, and `payment.py` pays for it.

A manager checks a task's deadline when it announces the task, so a round that is open at the deadline can still award
it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from scenarios.auction import messages, notes, replication
from scenarios.auction.messages import ROUNDS_PER_TERM
from scenarios.auction.params import Task
from scenarios.auction.records import TaskRecord
from scenarios.auction.witness import HEARTBEATS_PER_LEASE

if TYPE_CHECKING:
    from scenarios.auction.manager import Manager

KEPT_BIDS = 6  # of an ended task, for the board
MAX_BACKOFF_WINDOWS = 8  # between two rounds for one task
TASK_TIMERS = ("announce", "close", "send award")


def announce(manager: Manager, record: TaskRecord) -> None:
    """Announce a waiting task, expire it if its deadline has passed, or postpone it."""
    now = manager.ctx.steady
    task = record.task
    until_deadline = task.deadline - manager.ctx.true_time
    if record.state != "waiting":
        return
    if now >= manager.lease_expiry:
        manager.postponed[task.id] = None
    elif until_deadline < 0:
        end_task(manager, record, notes.Expired(task.id, record.why or "no contractor started it before its deadline"))
    elif now >= record.next_round_at and (contractors := manager.ctx.peers("contractor")):
        start_round(manager, record, contractors)
    else:
        wait = (
            record.next_round_at - now
            if now < record.next_round_at
            else manager.params.leadership_lease // HEARTBEATS_PER_LEASE
        )
        manager.ctx.set_timer(("announce", task.id), max(1, min(wait, until_deadline + 1)))


def start_round(manager: Manager, record: TaskRecord, contractors: list[int]) -> None:
    """Start a round of bidding among `contractors`."""
    task = record.task
    record.state = "bidding"
    record.tries += 1
    record.round = manager.term * ROUNDS_PER_TERM + record.tries
    record.called = len(contractors)
    record.awaiting = dict.fromkeys(contractors)
    record.bids = {}
    record.refusals = {}
    record.late = {}
    record.rule = rule = manager.ctx.current_params.rule
    record.step = 0
    record.clock_price = price_at_step(manager, task, 0)
    price = record.clock_price if record.rule == "english" else None
    call = messages.Call(task, record.round, manager.term, record.called, (manager.id, manager.partner), price, rule)
    manager.ctx.note(notes.Announced(task.id, task.description(), manager.market, record.called))
    for contractor in contractors:
        manager.ctx.send(contractor, call)
    manager.ctx.set_timer(("close", task.id), manager.bid_window)


def price_at_step(manager: Manager, task: Task, steps: int) -> float:
    """Return the English clock's price after `steps`. At step 0 it is the worst acceptable price under any rule."""
    highest = manager.params.max_price(task)
    way = steps * (manager.params.increment * highest)
    return manager.params.reserve + way if manager.params.is_sale else max(0.0, highest - way)


def reject_losers(manager: Manager, record: TaskRecord, winner: int = -1) -> None:
    """Send rejections to all bidders of an open round except `winner`."""
    for bidder in record.bids:
        if record.state == "bidding" and bidder != winner:
            manager.ctx.send(bidder, messages.Rejection(*manager.message_header(record)))


def schedule_next_round(manager: Manager, record: TaskRecord, why: str) -> None:
    """Schedule another round, with exponential back-off."""
    record.state = "waiting"
    record.why = why
    pause = manager.params.reply_timeout * min(MAX_BACKOFF_WINDOWS, 1 << min(record.tries - 1, 10))
    record.next_round_at = manager.ctx.steady + min(pause, manager.leases.length)
    if record.tries == 1:
        manager.ctx.note(notes.Nobody(record.task.id, why))
    announce(manager, record)


def end_task(manager: Manager, record: TaskRecord, failure: notes.Expired | notes.Untaken | None = None) -> None:
    """End the task as done or, with a `failure` note, as expired or refused."""
    name = record.task.id
    if failure is None:
        record.state = "done"
        record.why = ""
        record.progress = 1.0
        manager.finished.put(name, (record.task, record.winner))
    else:
        record.state = "expired" if isinstance(failure, notes.Expired) else "refused"
        record.why = failure.why
        record.progress = 0.0
        manager.ctx.note(failure)
    manager.ctx.note(notes.Ended(name, record.state))
    for timer in TASK_TIMERS:
        manager.ctx.cancel_timer((timer, name))
    if len(record.bids) + len(record.refusals) > KEPT_BIDS:
        ranking = sorted(record.bids.items(), key=lambda item: item[1].amount, reverse=manager.params.is_sale)
        record.bids = dict(ranking[:KEPT_BIDS])
        record.refusals = {}
    replication.replicate_records(manager, record)
