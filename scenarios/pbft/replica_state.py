"""A replica's state variables, timers and ways to send.

Everything that a replica has voted for or executed is durable, as if each message were written to disk before it is
sent. A replica that crashes and restarts is therefore only slow, and never retracts a vote. It loses its pending
requests, its timers and its undelivered messages.

A replica has three timers:

- "progress" runs while it waits for a request to execute, and starts a view change.
- "new view" runs while it waits for a new-view, and starts the next view change.
- "retry" runs while it may be missing messages, and makes it send a status message.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import ClassVar, NamedTuple

from engine.declarations.display import AgentDisplay, Field
from engine.protocols.authentication import Authenticated
from engine.protocols.quorums import Claims
from engine.protocols.replicated import GENESIS, Bank, Executed, Request, Snapshot
from scenarios.pbft import messages as m
from scenarios.pbft import notes
from scenarios.pbft.chain import ExecutedChain
from scenarios.pbft.log import Slot
from scenarios.pbft.params import PbftParams
from scenarios.pbft.participant import M, Participant

MAX_TIMEOUT_DOUBLINGS = 16


class Progress(NamedTuple):
    """A replica's position in the protocol. If it stays the same for a retry period, the replica has stalled."""

    view: int
    last_executed: int
    last_stable: int
    complete_up_to: int


class ReplicaState(Participant):
    """The state and the helpers that all parts of the replica share."""

    durable: ClassVar[tuple[str, ...]] = (
        "view",
        "view_pending",
        "view_change_attempts",
        "last_stable",
        "log",
        "seqno",
        "last_executed",
        "head",
        "bank",
        "snapshots",
        "checkpoints",
        "view_changes",
        "own_view_change",
        "new_view",
        "chain",
        "highest_seen",
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "asked": "executed_at_status",
        "attempts": "view_change_attempts",
        "catching": "catching_up",
        "changes": "view_changes",
        "changing": "view_pending",
        "claims": "commit_claims",
        "early": "early_pre_prepares",
        "executed": "last_executed",
        "fetched_from": "fetch_count",
        "noticed": "progress_at_retry",
        "own_change": "own_view_change",
        "sequence": "seqno",
        "settled": "complete_up_to",
        "stable": "last_stable",
        "target": "fetch_target",
        "timed": "timed_request",
        "waiting": "pending_requests",
    }
    display = AgentDisplay(
        Field("view", "its current view number (v)"),
        Field("primary", "the primary of that view, v mod n", lambda agent: agent.primary_of(agent.view), "agent"),
        Field("viewChanging", "whether it awaits the NEW-VIEW", "view_pending"),
        Field("seqno", "the last sequence number that it assigned"),
        Field("lastExecuted", "the last sequence number that it executed", "last_executed"),
        Field("lowWatermark", "its last stable checkpoint (h)", "last_stable"),
        Field("highWatermark", "the highest seq that it accepts (H)", lambda agent: agent.high_watermark),
        Field("log", "sequence numbers with logged messages", count=True),
        Field("pendingRequests", "client requests not executed yet", "pending_requests", count=True),
        Field(
            "viewChanges",
            "the view that each replica last asked for",
            lambda agent: {replica: change.view for replica, change in agent.view_changes.items()},
            "agent:",
        ),
        timers={"progress": "view-change timeout", "new view": "NEW-VIEW timeout", "retry": "status interval"},
    )

    def __init__(self, params: PbftParams) -> None:
        super().__init__(params)
        self.view = 0
        self.view_pending = False  # it has sent a view-change for `view` and waits for the new-view
        self.view_change_attempts = 0  # view changes since a view last made progress
        self.last_stable = 0  # the last stable checkpoint, which is the low watermark h
        self.log: dict[int, Slot] = {}
        self.seqno = 0  # the last sequence number that it assigned as primary
        self.last_executed = 0
        self.head = GENESIS  # id of the last executed block
        self.bank = Bank()  # the service state, and the last reply to each client
        self.chain: list[Executed] = ExecutedChain()
        self.snapshots: dict[int, Snapshot] = {}  # its own checkpoints
        self.checkpoints: Claims[bytes] = Claims()  # state digests from checkpoint messages
        self.view_changes: dict[int, m.ViewChange] = {}  # the latest from each replica
        self.own_view_change: m.ViewChange | None = None
        self.new_view: m.NewView | None = None  # the message that started its last active view
        self.pending_requests: dict[int, Request] = {}  # client → unexecuted request, oldest first
        self.timed_request: tuple[int, int] = (-1, 0)  # client and timestamp that the "progress" timer runs for
        self.assigned: dict[int, int] = {}  # client → its latest timestamp that has a sequence number in this view
        self.early_pre_prepares: list[m.PrePrepare] = []  # for views that are not active yet
        self.commit_claims: Claims[m.Committed] = Claims()
        self.fetch_target: tuple[int, bytes] | None = None  # a later checkpoint that f+1 replicas have reported
        self.catching_up = False  # other replicas seem to be ahead
        self.highest_seen = 0  # the highest sequence number known to be in use
        self.progress_at_retry = Progress(0, 0, 0, 0)  # when the "retry" timer was set
        self.complete_up_to = 0  # the last result of `update_complete_up_to`
        self.fetch_count = 0  # rotates fetches among the replicas that have the state
        self.executed_at_status = -1  # `last_executed` when it last sent a status message

    @property
    def others(self) -> list[int]:
        """The ids of the other replicas."""
        return [other for other in range(self.n) if other != self.id]

    @property
    def is_member(self) -> bool:
        """Whether this is one of the n replicas of the group."""
        return self.id < self.n

    def primary_of(self, view: int) -> int:
        """Return the primary of `view`: p = v mod n."""
        return view % self.n

    @property
    def is_primary(self) -> bool:
        """Whether the current view is active and this replica is its primary."""
        return not self.view_pending and self.primary_of(self.view) == self.id

    def is_future_view(self, view: int) -> bool:
        """Return whether `view` has yet to become active at this replica."""
        return view > self.view or (view == self.view and self.view_pending)

    @property
    def high_watermark(self) -> int:
        """The highest acceptable sequence number, H = h + L. Without checkpoints it advances with execution."""
        if self.params.checkpoint_interval:
            return self.last_stable + self.params.log_size
        carried_over = self.new_view.pre_prepares if self.new_view is not None else ()
        return max(self.last_executed, carried_over[-1].seq if carried_over else 0) + self.params.log_size

    def slot(self, seq: int) -> Slot:
        """Return the log entry for `seq`, creating it if necessary."""
        slot = self.log.get(seq)
        if slot is None:
            slot = self.log[seq] = Slot()
            self.schedule_retry()
        return slot

    # Timers

    def start_timers(self) -> None:
        """Start the "retry" and "progress" timers if they are needed and not running.

        In the paper only backups time requests. Here the primary does too: if too few backups can still vote in this
        view, none of them may be waiting for a request.
        """
        if self.pending_requests or self.catching_up:
            self.schedule_retry()
        if self.pending_requests and not self.view_pending and "progress" not in self.ctx.timers:
            oldest = next(iter(self.pending_requests.values()))
            if self.ctx.choose("start view-change timer", True):
                self.timed_request = (oldest.client, oldest.timestamp)
                self.ctx.set_timer("progress", self.view_change_timeout())

    def view_change_timeout(self) -> int:
        """Return the timeout in µs, which doubles with each consecutive failed view change (§4.5.2)."""
        return self.params.timeout_us << min(max(0, self.view_change_attempts - 1), MAX_TIMEOUT_DOUBLINGS)

    def schedule_retry(self) -> None:
        """Start the "retry" timer unless it is running, and record the current progress."""
        if "retry" not in self.ctx.timers:
            self.progress_at_retry = self.progress()
            self.ctx.set_timer("retry", max(1, self.params.timeout_us // 2))

    def observe_view(self, view: int) -> None:
        """Start catching up if a message is from a later view than this replica's."""
        if view > self.view:
            self.catching_up = True
            self.schedule_retry()

    # Progress

    def progress(self) -> Progress:
        return Progress(self.view, self.last_executed, self.last_stable, self.update_complete_up_to())

    def is_missing_votes(self) -> bool:
        """Return whether any sequence number in use still lacks votes of the current view."""
        return self.update_complete_up_to() < self.highest_seen

    def update_complete_up_to(self) -> int:
        """Advance and return the sequence number up to which no votes of the current view are missing.

        A batch that pre-prepared in this view must commit in this view even if it was executed earlier: other replicas
        may need this replica's commit, which it can send only after it has the prepares.
        """
        seq = max(self.last_stable, self.complete_up_to)
        while seq < self.highest_seen:
            slot = self.log.get(seq + 1)
            pre_prepared = slot is not None and slot.pre_prepare is not None
            if (slot is None or not slot.committed) and (pre_prepared or seq >= self.last_executed):
                break
            seq += 1
        self.complete_up_to = seq
        return seq

    # Sending

    def multicast(self, message: M) -> M:
        """Authenticate `message`, send it to all other replicas, and return it as sent."""
        message = self.with_authentication(message)
        message_ids = [self.ctx.send(other, message) for other in self.others]
        self.ctx.note(notes.Multicast(type(message), len(message_ids) - message_ids.count(0)))
        return message

    def retransmit(self, to: int, message: Authenticated) -> None:
        """Send the replica `to` a message that it is missing."""
        self.ctx.note(notes.SendsAgain())
        self.ctx.send(to, self.with_authentication(message))
