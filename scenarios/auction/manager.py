"""The manager agent: its lifecycle, takeovers and replication. `allocation.py` has the Contract Net itself.

A new leader asks all contractors for their tasks. It does not announce old tasks until every lease that its
predecessor may have granted has expired.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, ClassVar

from engine.base.duration import seconds
from engine.display import AgentDisplay, Field
from engine.protocols.leases import Leases
from scenarios.auction import messages, notes, task_stream
from scenarios.auction.allocation import COPY_TIMER, TASK_TIMERS, TaskAllocator
from scenarios.auction.failover import WATCH_TIMER
from scenarios.auction.messages import ROUNDS_PER_TERM
from scenarios.auction.records import TaskRecord

ASK_TIMER = ("ask contractors", "")
TIMER_HANDLERS = {"beat": "send_heartbeats", "close": "close_bidding"}
"""The method of each timer whose name is not the name of its method."""


class Manager(TaskAllocator):
    """Either of a market's two managers. One leads; the other is its standby and keeps a copy of its records."""

    durable: ClassVar[tuple[str, ...]] = (
        "promised",
        "tasks",
        "trust",
        "barred",
        "finished",
        "unreplicated",
        "update_number",
        "discarded",
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "copies": "update_number",
        "settled": "old_leases_expiry",
        "uncopied": "unreplicated",
        "unheard": "awaiting_holdings",
    }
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

    # Lifecycle and timers

    def on_start(self) -> None:
        super().on_start()
        if self.unreplicated:
            self.ctx.set_timer(COPY_TIMER, self._window)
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
        action, task = name
        if action == "watch":
            self.check_election_timeout()
        elif action == "copy":
            self.retry_replication()
        elif self.acting:
            handler = getattr(self, TIMER_HANDLERS.get(action) or action.replace(" ", "_"))
            if task:
                handler(self.tasks[task])
            else:
                handler()

    def discard_old_tasks(self) -> None:
        """Discard old tasks, including unfinished ones, which a long outage has stranded."""
        for name, record in task_stream.discard_older(self.tasks, self.oldest).items():
            self.count_discarded(record.state)
            self.leases.release(name, record.winner)
            self.postponed.pop(name, None)
            self.unreplicated.pop(name, None)
            for timer in TASK_TIMERS:
                self.ctx.cancel_timer((timer, name))

    # Taking over and stepping down

    def after_lease_renewal(self, *, partner_is_stale: bool) -> None:
        """Announce the postponed tasks, and send all records to a stale partner."""
        if self.is_leader:
            waiting = self.postponed
            self.postponed = {}
            for name in waiting:
                self.announce(self.tasks[name])
        if partner_is_stale:
            self.send_copies(*self.tasks.values(), full=True)

    def after_stepping_down(self) -> None:
        """Stop all work that only the leader may do."""
        self.ctx.note(notes.SteppedDown(self.market, self.term))
        self.postponed = {}
        self.leases = Leases(self._lease)
        for name in list(self.ctx.timers):
            if name not in (WATCH_TIMER, COPY_TIMER):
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
        self.old_leases_expiry = now + self.takeover_delay
        for task in self.accept_arrived_tasks():
            self.tasks.setdefault(task.id, TaskRecord(task))
        for record in self.open:
            if record.state == "awarded":
                self.leases.grant(record.task.id, record.winner, now + self._window)
                record.accepted = True
            else:
                record.state = "waiting"
                record.next_round_at = self.old_leases_expiry
        self.ctx.note(notes.TookOver(self.market, self.term, len(self.open), seconds(self.takeover_delay)))
        self.awaiting_holdings = dict.fromkeys(self.ctx.peers("contractor"))
        self.ask_contractors()
        self.start_lease_timer()
        for record in sorted(self.open, key=lambda record: record.task.announcement_order()):
            self.announce(record)
        self.take_orders()

    @property
    def takeover_delay(self) -> int:
        """The longest time in µs that a lease from its predecessor can last after a takeover."""
        return self._lease + self._window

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
            if record and not record.has_ended and seal == self._payment_mac(name, sender, round, price):
                self.record_earlier_payment(record, sender, round, price)
        for name, round, price in holding.works:
            record = self.tasks.get(name)
            if record and record.state == "waiting" and round // ROUNDS_PER_TERM < self.term:
                record.winner = sender
                record.round = round
                record.price = price
                record.state = "awarded"
                record.accepted = True
                record.awarded = self.ctx.steady
                self.grant_lease(name, sender)
                self.ctx.cancel_timer(("announce", name))
        for name, round, price in holding.did:
            record = self.tasks.get(name)
            if record and (record.state == "awarded" or record.has_ended):
                self.on_result(sender, messages.Result(name, self.market, round))
            elif record and round // ROUNDS_PER_TERM < self.term:
                self.mark_done(record, sender, round, price)

    # Replication

    def retry_replication(self) -> None:
        """Resend unconfirmed records if the partner is responsive. If it has timed out, pay without it."""
        records = [self.tasks[name] for name in self.unreplicated]
        if not records or self.partner == self.id:
            return
        if self.acting and self._is_partner_gone():
            for record in records:
                self.pay_contractor(record)
        elif (
            self.ctx.steady - self.last_partner_ack if self.acting else self.time_since_heartbeat(self.market)
        ) < self._leadership_lease:
            self.send_copies(*records)
        self.ctx.set_timer(COPY_TIMER, self._window)

    def on_copied(self, sender: int, copied: messages.Copied) -> None:
        """Pay for the completed tasks whose records the partner has confirmed."""
        if sender == self.partner:
            for name in [name for name, number in self.unreplicated.items() if number == copied.number]:
                del self.unreplicated[name]
                self.pay_contractor(self.tasks[name])
            if not self.unreplicated:
                self.ctx.cancel_timer(COPY_TIMER)

    def on_update(self, sender: int, update: messages.Update) -> None:
        """As standby, copy the leader's records. As leader, adopt the tasks that only the partner knew."""
        is_current = update.term == self.term if self.acting else update.term >= self.promised_term(self.market)
        if sender != self.partner or not is_current or not all(map(self._is_valid_entry, update.entries)):
            return
        self.ctx.send(sender, messages.Copied(self.market, update.number))
        for entry in update.entries:
            if task_stream.is_older(entry.task.id, self.oldest):
                continue
            if not self.acting:
                self.apply_entry(entry)
                continue
            self.accept_task(entry.task, self.old_leases_expiry)  # the predecessor may have awarded it
            record = self.tasks[entry.task.id]
            if entry.state == "done" and entry.paid and not record.has_ended:
                self.record_earlier_payment(record, entry.winner, entry.round, entry.price)
        if update.full and not self.acting:
            self.stale = False
            copied = {entry.task.id for entry in update.entries}
            rest = [record for record in self.open if record.task.id not in copied]
            rest += [self.tasks[name] for name in self.unreplicated if self.tasks[name].paid]
            if rest:
                self.replicate_records(*rest)

    def _is_valid_entry(self, entry: messages.Entry) -> bool:
        """Return whether `entry` belongs to this market and, if it needs a winner, names a contractor."""
        is_free = entry.winner == -1 and entry.state not in ("awarded", "done") and not entry.paid
        return entry.task.market == self.market and (is_free or self.ctx.role_of(entry.winner) == "contractor")

    def apply_entry(self, entry: messages.Entry) -> None:
        """Apply the leader's `entry`, unless the local record is more advanced."""
        name = entry.task.id
        record = self.tasks.setdefault(entry.task.id, TaskRecord(entry.task))
        is_own_decision = (
            record.state == "done" == entry.state and not record.paid
        )  # an unreplicated decision of its own
        if (record.paid and not entry.paid) or (record.has_ended and not is_own_decision):
            return
        record.round = entry.round
        record.winner = entry.winner
        record.price = entry.price
        record.paid = entry.paid
        if is_own_decision:
            self.unreplicated.pop(name, None)
            return
        record.state = "waiting" if entry.state == "bidding" else entry.state
        record.tries = max(record.tries, entry.round % ROUNDS_PER_TERM)
        if entry.winner >= 0:
            self.trust[entry.winner] = entry.trust
        if record.has_ended:
            record.bids = {}
            record.refusals = {}
        if record.state == "done":
            self.finished.put(name, (entry.task, entry.winner))
