"""A PBFT replica (Castro & Liskov, OSDI 1999, §4). Section numbers in this package refer to that paper.

Everything that a replica has voted for or executed is durable, as if each message were written to disk before it is
sent. A replica that crashes and restarts is therefore only slow, and never retracts a vote. It loses its pending
requests, its timers and its undelivered messages.

A replica has three timers:

- "progress" runs while it waits for a request to execute, and starts a view change.
- "new view" runs while it waits for a new-view, and starts the next view change.
- "retry" runs while it may be missing messages, and makes it send a status message.
"""

from collections.abc import Hashable
from typing import Any, ClassVar, NamedTuple

from engine.declarations.display import AgentDisplay, Field
from engine.protocols.authentication import Authenticated
from engine.protocols.quorums import Claims, value_with_quorum
from engine.protocols.replicated import (
    GENESIS,
    Bank,
    Batch,
    Executed,
    Request,
    Snapshot,
    digest_of,
    make_block,
    request_digest,
    short_digest,
)
from scenarios.pbft.protocol import former_names, notes, rules
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.chain import ExecutedChain
from scenarios.pbft.protocol.log import Slot
from scenarios.pbft.protocol.new_view import NewViewDecision, decide_new_view, is_consistent
from scenarios.pbft.protocol.params import PbftParams
from scenarios.pbft.protocol.participant import Participant

MAX_TIMEOUT_DOUBLINGS = 16
RETAINED_BLOCKS = 1024  # kept for display, beyond those that the protocol needs
MAX_CHECKPOINTS_PER_REPLICA = 64  # checkpoint messages above the stable checkpoint that are kept from one sender
MAX_VIEWS_AHEAD = 64  # votes for still later views are dropped; the replica first needs the new-view
MAX_EARLY_PRE_PREPARES = 64
RETRANSMIT_WINDOW = 32  # sequence numbers that are retransmitted in response to one status message


def timeout_after(params: PbftParams, attempts: int) -> int:
    """Return the view-change timeout in µs after this many `attempts` at a view change without progress.

    The help of the parameter `timeout` states this rule.
    """
    return params.timeout_us << min(max(0, attempts - 1), MAX_TIMEOUT_DOUBLINGS)


def status_interval(params: PbftParams) -> int:
    """Return the µs without progress after which a replica sends a status message."""
    return max(1, params.timeout_us // 2)


class Progress(NamedTuple):
    """A replica's position in the protocol. If it stays the same for a retry period, the replica has stalled."""

    view: int
    last_executed: int
    last_stable: int
    complete_up_to: int


class Replica(Participant):
    """A replica in a group of n = 3f+1. The group is fixed, so a replica that joins later ignores all messages."""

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
    display = AgentDisplay(
        Field("view", "its current view number (v)"),
        Field(
            "primary",
            f"the primary of that view, {rules.PRIMARY}",
            lambda agent: agent.primary_of(agent.view),
            "agent",
        ),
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
            "agent: _",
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

    # Events

    def on_restart(self) -> None:
        self.on_start()
        if self.is_member:
            self.catching_up = True
            for slot in self.log.values():
                if slot.view == self.view:
                    self.mark_assigned(slot.batch)
            self.check_view_change_quorum()
            self.send_status()
            self.schedule_retry()

    def on_message(self, sender: int, message: Any) -> None:
        """Authenticate a message and dispatch it to the handler for its type."""
        if not self.is_member:
            return
        if not self.is_authentic(message):
            self.record_rejection(message)
        elif isinstance(message, Request):  # the name `on_request` is reserved for the engine's request/response
            self.on_client_request(sender, message)
        else:
            super().on_message(sender, message)

    def on_timer(self, name: Hashable) -> None:
        if name == "retry":
            self.retry()
        elif name == ("new view" if self.view_pending else "progress"):
            self.start_view_change(self.view + 1)

    # Normal case (§4.2): requests

    def on_client_request(self, sender: int, request: Request) -> None:
        """Resend the reply to an executed request. Queue any other, and propose it or relay it to the primary."""
        last_timestamp = self.bank.last_timestamp(request.client)
        if request.timestamp <= last_timestamp:
            if request.timestamp == last_timestamp:
                self.send_reply(request.client)
            return
        self.enqueue(request)
        if self.is_primary:
            self.propose()
        elif sender == request.client and not self.view_pending:
            self.ctx.send(self.primary_of(self.view), request)

    def enqueue(self, request: Request) -> None:
        """Add `request` to the pending requests, and start the timers.

        It replaces its client's earlier request but goes to the back of the queue, so that a client cannot block the
        queue by sending new requests.
        """
        queued = self.pending_requests.get(request.client)
        if request.timestamp > max(self.bank.last_timestamp(request.client), queued.timestamp if queued else -1):
            self.pending_requests.pop(request.client, None)
            self.pending_requests[request.client] = request
        self.start_timers()

    @property
    def unassigned(self) -> list[Request]:
        """The pending requests that have no sequence number in this view."""
        return [
            request
            for request in self.pending_requests.values()
            if self.assigned.get(request.client, -1) < request.timestamp
        ]

    def mark_assigned(self, batch: Batch) -> None:
        """Record that the requests in `batch` have a sequence number in this view."""
        for request in batch:
            self.assigned[request.client] = max(request.timestamp, self.assigned.get(request.client, -1))

    # Normal case (§4.2): pre-prepare

    def propose(self) -> None:
        """As primary, assign sequence numbers to pending requests, up to the high watermark.

        With batching, requests that arrive while a batch is in progress wait for the next batch.
        """
        batch_size = self.params.batch
        while self.is_primary and (requests := self.ctx.choose("which requests", self.unassigned)):
            if self.seqno >= self.high_watermark:
                self.ctx.note(notes.HoldsBack())
                return
            if batch_size > 1 and self.seqno > self.last_executed:
                return
            batch = tuple(requests[:batch_size])
            self.seqno += 1
            self.mark_assigned(batch)
            message = m.PrePrepare(self.view, self.seqno, digest_of(batch), batch, self.id)
            self.accept_pre_prepare(self.multicast(message))

    def on_pre_prepare(self, sender: int, message: m.PrePrepare) -> None:
        """Accept the first valid pre-prepare for a sequence number. Buffer one that has overtaken its new-view."""
        if message.replica != self.primary_of(message.view) or message.replica == self.id:
            self.record_rejection(message)
        elif self.is_future_view(message.view):
            self.observe_view(message.view)
            if len(self.early_pre_prepares) < MAX_EARLY_PRE_PREPARES:
                self.early_pre_prepares.append(message)
        elif (
            message.view == self.view
            and self.last_stable < message.seq <= self.high_watermark
            and not self.has_accepted(message)
        ):
            if message.batch and self.has_valid_batch(message):
                self.accept_pre_prepare(message)
            else:
                self.record_rejection(message)

    def has_accepted(self, message: m.PrePrepare) -> bool:
        """Return whether the log has any pre-prepare with the view and sequence number of `message`."""
        return message.seq in self.log and self.log[message.seq].view == message.view

    def has_valid_batch(self, message: m.PrePrepare) -> bool:
        """Return whether the batch is within the size limit, matches the digest, and has only authentic requests."""
        return (
            len(message.batch) <= self.params.batch
            and message.digest == digest_of(message.batch)
            and all(map(self.is_authentic, message.batch))
        )

    def accept_pre_prepare(self, message: m.PrePrepare) -> None:
        """Log a pre-prepare and, as a backup, multicast the matching prepare."""
        self.slot(message.seq).log_pre_prepare(message)
        self.ctx.note(notes.Accepts(message.seq, message.view, short_digest(message.digest)))
        self.complete_up_to = min(self.complete_up_to, message.seq - 1)
        self.highest_seen = max(self.highest_seen, message.seq)
        for request in message.batch:
            self.enqueue(request)
        if self.primary_of(message.view) != self.id:
            prepare = m.Prepare(message.view, message.seq, message.digest, self.id)
            self.log_prepare(prepare)
            self.multicast(prepare)
        self.check_certificates(message.seq)

    # Normal case (§4.2): prepare and commit

    def on_prepare(self, sender: int, message: m.Prepare) -> None:
        """Log a backup's prepare. The primary sends none, because its pre-prepare is its vote."""
        if message.replica == self.primary_of(message.view):
            self.record_rejection(message)
        elif self.admit_vote(message):
            self.log_prepare(message)
            self.check_certificates(message.seq)

    def log_prepare(self, message: m.Prepare) -> None:
        """Add a prepare to the log. f+1 matching prepares show that their sequence number is in use."""
        prepares = self.slot(message.seq).prepares
        prepares.add(message.view, message.digest, message.replica)
        if message.seq > self.highest_seen and prepares.count(message.view, message.digest) >= self._quorums.report:
            self.highest_seen = message.seq

    def on_commit(self, sender: int, message: m.Commit) -> None:
        """Log a commit, even if its batch has not prepared here yet."""
        if self.admit_vote(message):
            self.slot(message.seq).commits.add(message.view, message.digest, message.replica)
            self.check_certificates(message.seq)

    def admit_vote(self, vote: m.Prepare | m.Commit) -> bool:
        """Return whether a vote is between the watermarks and for this view or a near future one. Observe its view."""
        if not self.last_stable < vote.seq <= self.high_watermark:
            return False
        self.observe_view(vote.view)
        return 0 <= vote.view - self.view <= MAX_VIEWS_AHEAD

    def check_certificates(self, seq: int) -> None:
        """Multicast a commit once `seq` is prepared, and execute it once it is committed-local.

        Prepared means the pre-prepare and 2f matching prepares. Committed-local means prepared, and 2f+1 commits.
        """
        slot = self.log[seq]
        if self.view_pending or slot.view != self.view or slot.pre_prepare is None:
            return
        if not slot.prepared:
            if 1 + slot.prepares.count(*slot.vote_key()) < self._quorums.prepare:
                return
            slot.prepared = True
            slot.last_prepared = slot.pre_prepare.but(auth=b"")
            slot.commits.add(slot.view, slot.digest, self.id)
            self.multicast(m.Commit(slot.view, seq, slot.digest, self.id))
        if not slot.committed and slot.commits.count(*slot.vote_key()) >= self._quorums.commit:
            slot.committed = True
            self.execute_committed()

    # Normal case (§4.2): execution

    def execute_committed(self) -> None:
        """Execute committed batches in order, up to the first gap."""
        while (slot := self.log.get(self.last_executed + 1)) is not None and slot.committed:
            self.execute(slot.batch, slot.view)
        self.propose()

    def execute(self, batch: Batch, view: int, *, by_votes: bool = True) -> None:
        """Execute `batch` as the next sequence number, skipping requests that were executed before, and reply.

        `by_votes` is False if the replica learned of the commit from f+1 claims instead of its own certificate.
        """
        new_requests = self.bank.execute(batch)
        block = make_block(self.last_executed + 1, self.head, batch)
        self.last_executed = block.seq
        self.head = block.id
        self.chain.append(Executed(block, view, self.ctx.true_time, by_votes))
        self.dequeue_executed()
        summaries = [
            (request.client, request.timestamp, short_digest(request_digest(request))) for request in new_requests
        ]
        self.ctx.note(
            notes.Executed(
                block.seq, view, block.name, short_digest(block.parent), short_digest(block.digest), tuple(summaries)
            )
        )
        for request in new_requests:
            self.send_reply(request.client)
        if self.params.has_checkpoint(self.last_executed):
            self.take_checkpoint(self.bank.snapshot(self.last_executed, self.head))

    def send_reply(self, client: int) -> None:
        """Send `client` the result of its last executed request."""
        timestamp, result = self.bank.replies[client]
        reply = m.Reply(self.view, timestamp, client, self.id, result)
        self.ctx.send(client, self.with_authentication(reply, (self.ctx.name_of(client),)))

    def dequeue_executed(self) -> None:
        """Remove executed requests from the queue, and restart the "progress" timer if its request was among them.

        The timer belongs to the oldest request, so that a primary cannot serve some clients and starve others
        (Castro & Liskov 2002, on liveness).
        """
        for client, request in list(self.pending_requests.items()):
            if request.timestamp <= self.bank.last_timestamp(client):
                del self.pending_requests[client]
        self.commit_claims.pop(self.last_executed, None)
        client, timestamp = self.timed_request
        timed = self.pending_requests.get(client)
        if not self.view_pending and (timed is None or timed.timestamp != timestamp):
            self.view_change_attempts = 0
            self.ctx.cancel_timer("progress")
            self.start_timers()

    # Checkpoints and garbage collection (§4.3)

    def take_checkpoint(self, snapshot: Snapshot) -> None:
        """Store `snapshot` and multicast its digest."""
        self.snapshots[snapshot.seq] = snapshot
        self.multicast(m.Checkpoint(snapshot.seq, snapshot.digest(), self.id))
        self.count_checkpoint(self.id, snapshot.seq, snapshot.digest())

    def on_checkpoint(self, sender: int, message: m.Checkpoint) -> None:
        if self.params.has_checkpoint(message.seq):
            self.count_checkpoint(message.replica, message.seq, message.digest)
        else:
            self.record_rejection(message)

    def count_checkpoint(self, replica: int, seq: int, digest: bytes) -> None:
        """Record that `replica` reports the state `digest` at `seq`, and act on f+1 or 2f+1 matching reports.

        Only first-hand reports count, because a third party cannot check MACs.
        """
        if seq <= self.last_stable:
            return
        self.checkpoints.add(seq, replica, digest)
        matching = len(self.checkpoints.who(seq, digest))
        if seq > self.last_executed:
            if matching >= self._quorums.report:
                self.set_fetch_target(seq, digest)
            self.checkpoints.keep(MAX_CHECKPOINTS_PER_REPLICA, replica)
        elif matching >= self._quorums.checkpoint and seq in self.snapshots and self.snapshots[seq].digest() == digest:
            self.mark_stable(seq)

    def mark_stable(self, seq: int) -> None:
        """Advance the low watermark to the checkpoint `seq`, and discard older log entries and checkpoints."""
        self.last_stable = seq
        self.log = {number: slot for number, slot in self.log.items() if number > seq}
        self.snapshots = {number: snapshot for number, snapshot in self.snapshots.items() if number >= seq}
        self.checkpoints = self.checkpoints.after(seq)
        self.commit_claims = self.commit_claims.after(seq)
        del self.chain[: -(RETAINED_BLOCKS + 2 * self.params.checkpoint_interval)]
        self.ctx.note(notes.CutsLog(seq))
        self.propose()  # the requests that were waiting for the watermarks to advance

    # View changes (§4.4); new_view.py has the decision procedure

    def start_view_change(self, view: int, *, joins: bool = False) -> None:
        """Leave the current view and multicast a view-change for `view`.

        `joins` is True if the cause is f+1 view-changes from other replicas rather than a timeout.
        """
        previous_view = self.view
        self.view = view
        self.view_pending = True
        self.view_change_attempts += 1
        for timer in ("progress", "new view"):
            self.ctx.cancel_timer(timer)
        message = self.with_authentication(self.make_view_change())
        self.own_view_change = self.view_changes[self.id] = message
        self.ctx.note(notes.WantsView(view, previous_view, joins))
        self.multicast(message)
        self.schedule_retry()
        self.check_view_change_quorum()

    def make_view_change(self) -> m.ViewChange:
        """Return an unsigned view-change for the pending view, with the sets C, P and Q."""
        slots = sorted(self.log.items())
        c = [m.StoredCheckpoint(seq, snapshot.digest()) for seq, snapshot in sorted(self.snapshots.items())]
        p = [slot.last_prepared for _, slot in slots if slot.last_prepared is not None]
        q = [
            m.PrePrepared(seq, view, digest)
            for seq, slot in slots
            for digest, view in sorted(slot.pre_prepared.items())
        ]
        return m.ViewChange(self.view, self.last_stable, tuple(c), tuple(p), tuple(q), self.id)

    def on_view_change(self, sender: int, message: m.ViewChange) -> None:
        """Store the latest valid view-change of each replica, and join a view change that f+1 replicas have started."""
        stored = self.view_changes.get(message.replica)
        if not self.is_future_view(message.view) or (stored is not None and stored.view >= message.view):
            return
        if not self.is_valid_view_change(message):
            self.record_rejection(message)
            return
        self.view_changes[message.replica] = message
        if message.view > self.view:
            # §4.5.2: f+1 view-changes for later views include a correct replica's, so join the smallest of those views.
            views = sorted([change.view for change in self.view_changes.values() if change.view > self.view])
            if len(views) >= self._quorums.join:
                self.start_view_change(views[0], joins=True)
        self.check_view_change_quorum()

    def is_valid_view_change(self, change: m.ViewChange) -> bool:
        """Return whether `change` is consistent and every request in its set P is authentic."""
        requests = [request for entry in change.prepared for request in entry.batch]
        return is_consistent(change, self.params) and all(map(self.is_authentic, requests))

    def check_view_change_quorum(self) -> None:
        """Act on 2f+1 view-changes: the new primary sends the new-view, and any other replica starts its timer."""
        if not self.view_pending:
            return
        changes = tuple([change for _, change in sorted(self.view_changes.items()) if change.view == self.view])
        if len(changes) >= self._quorums.view_change and self.primary_of(self.view) == self.id:
            self.ctx.note(notes.HoldsQuorum(self.view, len(changes)))
            decision = decide_new_view(changes, self.params)
            if decision is not None:
                message = m.NewView(self.view, changes, self.new_view_pre_prepares(self.view, decision), self.id)
                self.ctx.note(notes.NewView(self.view, len(message.pre_prepares)))
                self.enter_view(self.multicast(message), decision)
                return
        # A replica that has moved on to a later view counts too: its view-change for this view may have been lost.
        supporters = sum([change.view >= self.view for change in self.view_changes.values()])
        if supporters >= self._quorums.view_change and "new view" not in self.ctx.timers:
            self.ctx.set_timer("new view", self.view_change_timeout())

    def new_view_pre_prepares(self, view: int, decision: NewViewDecision) -> tuple[m.PrePrepare, ...]:
        """Return the set O: the pre-prepares with which `view` starts."""
        numbered = enumerate(decision.batches, decision.checkpoint + 1)
        primary = self.primary_of(view)
        return tuple([m.PrePrepare(view, seq, digest_of(batch), batch, primary) for seq, batch in numbered])

    def on_new_view(self, sender: int, message: m.NewView) -> None:
        """Enter the new view if running the decision procedure on its view-changes gives the same set O."""
        if not self.is_future_view(message.view):
            return
        authors = {change.replica for change in message.changes if change.view == message.view}
        decision = None
        if (
            message.replica == self.primary_of(message.view)
            and self._quorums.view_change <= len(authors) == len(message.changes)
            and all(self.is_authentic(change) and self.is_valid_view_change(change) for change in message.changes)
        ):
            decision = decide_new_view(message.changes, self.params)
        if decision is None or message.pre_prepares != self.new_view_pre_prepares(message.view, decision):
            self.record_rejection(message)
        else:
            self.enter_view(message, decision)

    def enter_view(self, message: m.NewView, decision: NewViewDecision) -> None:
        """Activate the new view. Accept the pre-prepares in O, and then those that overtook the new-view."""
        self.view = message.view
        self.view_pending = False
        self.new_view = message
        for timer in ("progress", "new view", "retry"):
            self.ctx.cancel_timer(timer)
        for slot in self.log.values():
            slot.enter_view(message.view)
        self.log = {seq: slot for seq, slot in self.log.items() if not slot.is_empty}
        self.view_changes = {
            replica: change for replica, change in self.view_changes.items() if change.view > self.view
        }
        self.assigned = {}
        self.complete_up_to = 0
        self.seqno = self.highest_seen = decision.checkpoint + len(decision.batches)

        for change in message.changes:
            for checkpoint in change.checkpoints:
                self.count_checkpoint(change.replica, checkpoint.seq, checkpoint.digest)
        self.set_fetch_target(decision.checkpoint, decision.digest)

        for pre_prepare in message.pre_prepares:
            if pre_prepare.seq > self.last_stable:
                self.mark_assigned(pre_prepare.batch)
                self.accept_pre_prepare(pre_prepare)
        early, self.early_pre_prepares = self.early_pre_prepares, []
        for pre_prepare in early:
            self.on_pre_prepare(pre_prepare.replica, pre_prepare)

        self.propose()
        self.start_timers()
        if self.is_missing_votes():
            self.schedule_retry()

    # Retransmission (end of §4.4; status messages of TOCS 2002): asking

    def retry(self) -> None:
        """Handle the "retry" timer: send a status message if stalled, and fetch the state if behind a checkpoint."""
        is_behind = self.fetch_target is not None and self.fetch_target[0] > self.last_stable
        if not (self.view_pending or self.pending_requests or self.catching_up or is_behind or self.is_missing_votes()):
            return
        if self.progress_at_retry == self.progress() or self.catching_up:
            if self.progress_at_retry.last_executed == self.last_executed:
                self.catching_up = False
            self.send_status()
            if self.view_pending and self.own_view_change is not None:
                for other in self.others:
                    if other not in self.view_changes or self.view_changes[other].view < self.view:
                        self.retransmit(other, self.own_view_change)
        if is_behind:
            self.fetch_state()
        self.schedule_retry()

    def send_status(self) -> None:
        """Multicast this replica's progress."""
        self.executed_at_status = self.last_executed
        complete = min(self.update_complete_up_to(), self.last_executed)
        self.multicast(m.Status(self.view, self.view_pending, self.last_stable, self.last_executed, complete, self.id))

    # Retransmission: answering

    def on_status(self, sender: int, message: m.Status) -> None:
        """Retransmit what the sender is missing: the view, checkpoints, committed batches and votes."""
        to = message.replica
        if to == self.id:
            return
        view_message = self.own_view_change if self.view_pending else self.new_view
        if view_message is not None and (message.view < self.view or (message.view == self.view and message.changing)):
            self.retransmit(to, view_message)
        for seq in sorted(self.snapshots):
            if seq > message.stable:
                self.retransmit(to, m.Checkpoint(seq, self.snapshots[seq].digest(), self.id))
        self.retransmit_batches(to, after=max(message.executed, self.last_stable))
        if message.view == self.view and not self.view_pending and not message.changing:
            self.retransmit_votes(to, after=max(message.settled, self.last_stable))

    def retransmit_batches(self, to: int, after: int) -> None:
        """Send the replica `to` the executed batches that directly follow the sequence number `after`."""
        if not self.chain:
            return
        start = after + 1 - self.chain[0].block.seq
        if start >= 0:
            for entry in self.chain[start : start + RETRANSMIT_WINDOW]:
                self.retransmit(to, m.Committed(entry.block.seq, entry.view, entry.block.batch, self.id))

    def retransmit_votes(self, to: int, after: int) -> None:
        """Send the replica `to` this replica's votes of the current view for the sequence numbers above `after`."""
        for seq in range(after + 1, min(self.highest_seen, after + RETRANSMIT_WINDOW) + 1):
            slot = self.log.get(seq)
            if slot is None or slot.view != self.view or slot.pre_prepare is None:
                continue
            vote = (slot.view, seq, slot.digest, self.id)
            self.retransmit(to, slot.pre_prepare if self.is_primary else m.Prepare(*vote))
            if slot.prepared:
                self.retransmit(to, m.Commit(*vote))

    # Retransmission: catching up batch by batch

    def on_committed(self, sender: int, message: m.Committed) -> None:
        """Record a claim that a batch has committed, and ask for more after executing a whole window."""
        if len(message.batch) > self.params.batch:
            self.record_rejection(message)
        elif self.last_executed < message.seq <= self.last_executed + RETRANSMIT_WINDOW:
            self.commit_claims.add(message.seq, message.replica, message)
            executed_before = self.last_executed
            self.execute_claimed()
            if self.last_executed > executed_before and self.last_executed % RETRANSMIT_WINDOW == 0:
                self.send_status()

    def execute_claimed(self) -> None:
        """Execute batches in order while the next one is committed-local or has f+1 matching claims."""
        self.execute_committed()
        while claims := self.commit_claims.get(self.last_executed + 1):
            batch = value_with_quorum([claim.batch for claim in claims.values()], self._quorums.report)
            if batch is None:
                return
            view = next(claim.view for claim in claims.values() if claim.batch == batch)
            self.execute(batch, view, by_votes=False)
            self.execute_committed()

    # State transfer

    def set_fetch_target(self, seq: int, digest: bytes) -> None:
        """Make the checkpoint `seq` the target of state transfer, if it is the latest one known.

        f+1 replicas have reported `digest`, so it is correct whatever they reported before or report later.
        """
        if seq > self.last_executed and (self.fetch_target is None or seq > self.fetch_target[0]):
            self.fetch_target = (seq, digest)
            self.schedule_retry()
            # Fetch at once only if stalled. Otherwise the checkpoint messages may just have arrived early.
            if self.executed_at_status == self.last_executed:
                self.fetch_state()

    def fetch_state(self) -> None:
        """Request the target checkpoint from a replica that reported it, a different one each time."""
        assert self.fetch_target is not None
        seq, digest = self.fetch_target
        sources = [replica for replica in self.checkpoints.who(seq, digest) if replica != self.id]
        if seq > self.last_executed and sources:
            self.fetch_count += 1
            self.ctx.send(sources[self.fetch_count % len(sources)], self.with_authentication(m.Fetch(seq, self.id)))

    def on_fetch(self, sender: int, message: m.Fetch) -> None:
        """Send the requested checkpoint, or the stable one if that is later."""
        snapshot = self.snapshots.get(max(message.seq, self.last_stable))
        if snapshot is not None and message.replica != self.id:
            self.retransmit(message.replica, m.State(snapshot, self.id))

    def on_state(self, sender: int, message: m.State) -> None:
        """Install a checkpoint if f+1 replicas, and so a correct one, have reported its digest."""
        snapshot = message.snapshot
        if snapshot.seq <= self.last_executed:
            return
        checkpoint = (snapshot.seq, snapshot.digest())
        if checkpoint != self.fetch_target and len(self.checkpoints.who(*checkpoint)) < self._quorums.report:
            self.record_rejection(message)
            return
        self.ctx.note(notes.CatchesUp(snapshot.seq, self.last_executed, message.replica))
        self.last_executed = snapshot.seq
        self.head = snapshot.head
        self.bank.restore(snapshot)
        self.chain.clear()
        self.dequeue_executed()
        self.take_checkpoint(snapshot)
        self.execute_claimed()
        self.send_status()

    # Timers (§4.5.2)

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
        return timeout_after(self.params, self.view_change_attempts)

    def schedule_retry(self) -> None:
        """Start the "retry" timer unless it is running, and record the current progress."""
        if "retry" not in self.ctx.timers:
            self.progress_at_retry = self.progress()
            self.ctx.set_timer("retry", status_interval(self.params))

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

    def multicast[M: Authenticated](self, message: M) -> M:
        """Authenticate `message`, send it to all other replicas, and return it as sent."""
        message = self.with_authentication(message)
        message_ids = [self.ctx.send(other, message) for other in self.others]
        self.ctx.note(notes.Multicast(type(message), len(message_ids) - message_ids.count(0)))
        return message

    def retransmit(self, to: int, message: Authenticated) -> None:
        """Send the replica `to` a message that it is missing."""
        self.ctx.note(notes.SendsAgain())
        self.ctx.send(to, self.with_authentication(message))

    renamed_attributes = former_names.REPLICA
