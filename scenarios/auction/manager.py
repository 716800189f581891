"""The manager agent: its state, timers and takeovers. `allocation.py` has the Contract Net itself.

A new leader asks all contractors for their tasks. It does not announce old tasks until every lease that its
predecessor may have granted has expired.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.duration import seconds
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.leases import Leases
from scenarios.auction import allocation, awards, bidding, messages, notes, payment, replication, task_stream
from scenarios.auction.failover import WATCH_TIMER, LeaderCandidate
from scenarios.auction.late_replies import LateReplies
from scenarios.auction.messages import ROUNDS_PER_TERM
from scenarios.auction.params import AuctionParams, Task
from scenarios.auction.participant import Market
from scenarios.auction.records import TaskRecord

ASK_TIMER = ("ask contractors", "")


class Manager(LeaderCandidate, Market):
    """Either of a market's two managers. One leads; the other is its standby and keeps a copy of its records."""

    durable: ClassVar[tuple[str, ...]] = (
        *LeaderCandidate.durable,
        "tasks",
        "trust",
        "barred",
        "finished",
        "unreplicated",
        "update_number",
        "discarded",
    )

    def __init__(self, params: AuctionParams, market: int, first: bool) -> None:
        super().__init__(params, market, first)
        self.tasks: dict[str, TaskRecord] = {}
        self.leases: Leases[str] = Leases(self._lease)
        self.trust: dict[int, float] = {}
        self.barred: dict[int, int] = {}  # contractor → when its bar ends
        self.postponed: dict[str, None] = {}  # tasks that wait for the leadership lease, oldest first
        self.unreplicated: dict[str, int] = {}  # task → number of the update that the partner has not confirmed
        self.update_number = 0  # of the latest update sent to the partner
        self.awaiting_holdings: dict[int, None] = {}  # contractors that have not answered the takeover
        self.bid_window = self._window  # grows if the network is slower than the parameters say
        self.copy_timeout = self._window  # between resends of an update; it grows likewise
        self.late_copies = LateReplies(replication.LATE_COPIES)
        self.takeover_delay = 0  # µs from its takeover to `old_leases_expiry`
        self.old_leases_expiry = 0  # when all leases that the predecessor granted have expired

    def message_header(self, record: TaskRecord, round: int = 0) -> tuple[str, int, int, int]:
        """Return the first fields of every message to a contractor: task, market, round and term."""
        return record.task.id, self.market, round or record.round, self.term

    @property
    def is_single(self) -> bool:
        """Whether the partner has left or never existed."""
        return self.partner == self.id or self.ctx.has_left(self.partner)

    # Lifecycle and timers

    def on_start(self) -> None:
        super().on_start()
        if self.unreplicated:
            self.ctx.set_timer(replication.COPY_TIMER, self._window)
        if self.acting:
            self.take_orders()

    def on_restart(self) -> None:
        """Restart as a standby, because the partner may have taken over."""
        self.acting = False
        self.stale = True
        self.term = self.promised_term(self.market)
        self.drop_bidding()
        self.on_start()

    def accepts_sender(self, sender: int, message: Any) -> bool:
        return bool(message.market == self.market)

    def on_timer(self, name: Any) -> None:
        match name:
            case "watch", _:
                self.check_election_timeout()
            case "copy", _:
                self.retry_replication()
            case _ if not self.acting:
                pass  # the other timers belong to the leader
            case "beat", _:
                self.send_heartbeats()
            case "take orders", _:
                self.take_orders()
            case "ask contractors", _:
                self.ask_contractors()
            case "announce", task:
                allocation.announce(self, self.tasks[task])
            case "close", task:
                bidding.close_bidding(self, self.tasks[task])
            case "send award", task:
                awards.send_award(self, self.tasks[task])
            case "end leases", _:
                awards.end_leases(self)

    def discard_old_tasks(self) -> None:
        """Discard old tasks, including unfinished ones, which a long outage has stranded."""
        for name, record in task_stream.discard_older(self.tasks, self.oldest).items():
            self.count_discarded(record.state)
            self.leases.release(name, record.winner)
            self.postponed.pop(name, None)
            self.unreplicated.pop(name, None)
            for timer in allocation.TASK_TIMERS:
                self.ctx.cancel_timer((timer, name))

    # The Contract Net

    def accept_task(self, task: Task, not_before: int = 0) -> None:
        """Accept a new task, and announce it no earlier than `not_before` (µs of the local clock)."""
        if task.id not in self.tasks:
            self.tasks[task.id] = record = TaskRecord(task, next_round_at=not_before)
            if self.acting:
                allocation.announce(self, record)

    def take_orders(self) -> None:
        """Accept the tasks that have arrived, the most urgent first."""
        for task in sorted(self.accept_arrived_tasks(), key=Task.announcement_order):
            self.accept_task(task)
        self.set_arrival_timer()

    on_bid = on_refusal = bidding.on_bid
    on_progress = awards.on_progress
    on_result = awards.on_result

    # Taking over and stepping down

    def after_lease_renewal(self, *, partner_is_stale: bool) -> None:
        """Announce the postponed tasks, and send all records to a stale partner."""
        if not self.params.window:  # an extension covers a round trip, and may have begun or ended
            self.bid_window = min(max(self.bid_window, self.granted_extension), self.leadership_lease)
        self.copy_timeout = min(self.copy_timeout, self.leadership_lease)
        if self.is_leader:
            waiting = self.postponed
            self.postponed = {}
            for name in waiting:
                allocation.announce(self, self.tasks[name])
        if partner_is_stale:
            replication.send_copies(self, *self.tasks.values(), full=True)

    def after_stepping_down(self) -> None:
        """Stop all work that only the leader may do."""
        self.ctx.note(notes.SteppedDown(self.market, self.term))
        self.postponed = {}
        self.leases = Leases(self._lease)
        for name in list(self.ctx.timers):
            if name not in (WATCH_TIMER, replication.COPY_TIMER):
                self.ctx.cancel_timer(name)
        self.drop_bidding()

    def drop_bidding(self) -> None:
        """Return the tasks with an open round to the waiting state."""
        for record in self.tasks.values():
            if record.state == "bidding":
                record.state = "waiting"

    def after_takeover(self) -> None:
        """Start leading. Old tasks are not announced until all of the predecessor's leases have expired."""
        now = self.ctx.steady
        self.takeover_delay = self._lease + self.first_lease_margin
        self.old_leases_expiry = now + self.takeover_delay
        for task in self.accept_arrived_tasks():
            self.tasks.setdefault(task.id, TaskRecord(task))
        for record in self.open:
            if record.state == "awarded":
                self.leases.grant(record.task.id, record.winner, now + self.first_lease_margin)
                record.accepted = True
            else:
                record.state = "waiting"
                record.next_round_at = self.old_leases_expiry
        self.ctx.note(notes.TookOver(self.market, self.term, len(self.open), seconds(self.takeover_delay)))
        self.awaiting_holdings = dict.fromkeys(self.ctx.peers("contractor"))
        self.ask_contractors()
        awards.start_lease_timer(self)
        for record in sorted(self.open, key=lambda record: record.task.announcement_order()):
            allocation.announce(self, record)
        self.take_orders()

    @property
    def first_lease_margin(self) -> int:
        """The most µs by which the first lease of an award, its own or a predecessor's, is longer than a renewal."""
        return self._window + self.current_extension

    @property
    def open(self) -> list[TaskRecord]:
        """The tasks that have not ended."""
        return [record for record in self.tasks.values() if not record.has_ended]

    def count_tasks(self, state: str) -> int:
        """Return the number of tasks in `state`."""
        return sum([record.state == state for record in self.tasks.values()])

    def ask_contractors(self) -> None:
        """Ask contractors for their tasks, and repeat until all reply or the old leases have expired."""
        for contractor in self.awaiting_holdings:
            self.ctx.send(contractor, messages.Takeover(self.market, self.term))
        if self.awaiting_holdings and self.ctx.steady < self.old_leases_expiry:
            self.ctx.set_timer(ASK_TIMER, self._window)

    def on_holding(self, sender: int, holding: messages.Holding) -> None:
        """Merge a contractor's report of its tasks, except where this manager's own records contradict it."""
        if holding.term != self.term or not self.is_leader:
            return
        self.awaiting_holdings.pop(sender, None)
        for name, round, price, seal in holding.paid:
            record = self.tasks.get(name)
            if record and not record.has_ended and seal == payment.payment_mac(self, name, sender, round, price):
                payment.record_earlier_payment(self, record, sender, round, price)
        for name, round, price in holding.works:
            record = self.tasks.get(name)
            if record and record.state == "waiting" and round // ROUNDS_PER_TERM < self.term:
                record.winner = sender
                record.round = round
                record.price = price
                record.state = "awarded"
                record.accepted = True
                record.awarded = self.ctx.steady
                awards.grant_lease(self, name, sender)
                self.ctx.cancel_timer(("announce", name))
        for name, round, price in holding.did:
            record = self.tasks.get(name)
            if record and (record.state == "awarded" or record.has_ended):
                self.on_result(sender, messages.Result(name, self.market, round))
            elif record and round // ROUNDS_PER_TERM < self.term:
                awards.mark_done(self, record, sender, round, price)

    # Replication

    def retry_replication(self) -> None:
        """Resend unconfirmed records if the partner is responsive. If it has timed out, pay without it."""
        records = [self.tasks[name] for name in self.unreplicated]
        if not records or self.partner == self.id:
            return
        if self.acting and replication.is_partner_gone(self):
            for record in records:
                payment.pay_contractor(self, record)
        elif (
            self.ctx.steady - self.last_partner_ack if self.acting else self.time_since_heartbeat(self.market)
        ) < self.leadership_lease:
            replication.send_copies(self, *records)
        self.ctx.set_timer(replication.COPY_TIMER, self.copy_timeout)

    def on_copied(self, sender: int, copied: messages.Copied) -> None:
        """Pay for the completed tasks whose records the partner has confirmed."""
        if sender == self.partner:
            confirmed = [name for name, number in self.unreplicated.items() if number == copied.number]
            replication.adapt_copy_timeout(self, copied, is_useful=bool(confirmed))
            for name in confirmed:
                del self.unreplicated[name]
                payment.pay_contractor(self, self.tasks[name])
            if not self.unreplicated:
                self.ctx.cancel_timer(replication.COPY_TIMER)

    def on_update(self, sender: int, update: messages.Update) -> None:
        """As standby, copy the leader's records. As leader, adopt the tasks that only the partner knew."""
        is_current = update.term == self.term if self.acting else update.term >= self.promised_term(self.market)
        if sender != self.partner or not is_current:
            return
        if not all(replication.is_valid_entry(self, entry) for entry in update.entries):
            return
        self.ctx.send(sender, messages.Copied(self.market, update.number, update.sent))
        for entry in update.entries:
            if task_stream.is_older(entry.task.id, self.oldest):
                continue
            if not self.acting:
                replication.apply_entry(self, entry)
                continue
            self.accept_task(entry.task, self.old_leases_expiry)  # the predecessor may have awarded it
            record = self.tasks[entry.task.id]
            if entry.state == "done" and entry.paid and not record.has_ended:
                payment.record_earlier_payment(self, record, entry.winner, entry.round, entry.price)
        if update.full and not self.acting:
            self.stale = False
            copied = {entry.task.id for entry in update.entries}
            rest = [record for record in self.open if record.task.id not in copied]
            rest += [self.tasks[name] for name in self.unreplicated if self.tasks[name].paid]
            if rest:
                replication.replicate_records(self, *rest)

    # Labels and former names

    display = AgentDisplay(
        Field("role", "leader or standby of its market", "acting", lambda value, _: "leader" if value else "standby"),
        Field("term", "numbers the periods of leadership"),
        Field("leaseExpiry", "when its leadership lease ends", "lease_expiry", when=lambda agent: agent.acting),
        Field("waiting", "tasks not announced at the moment", lambda agent: agent.count_tasks("waiting")),
        Field("bidding", "tasks with an open round of bids", lambda agent: agent.count_tasks("bidding")),
        Field("awarded", "tasks that contractors are working on", lambda agent: agent.count_tasks("awarded")),
        Field(
            "distrusted",
            "contractors trusted less after failures",
            "trust",
            lambda value, formatter: formatter.text(
                {one: trust for one, trust in value.items() if trust < 1}, "agent: percent"
            ),
        ),
        Field("unreplicated", "records its partner has not confirmed", count=True),
        timers={
            "take orders": "next task arrival",
            "beat": "heartbeat interval",
            "watch": "election timeout",
            "end leases": "task lease expiry",
            "announce": "next announcement of {}",
            "close": "bid deadline for {}",
            "send award": "award retransmission for {}",
            "copy": "replication retry",
            "ask contractors": "task-status timeout",
        },
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "copies": "update_number",
        "settled": "old_leases_expiry",
        "uncopied": "unreplicated",
        "unheard": "awaiting_holdings",
    }
