"""The messages of PBFT.

Messages that are forwarded to third parties are signed even when the others use MACs: requests, which the primary
forwards; view-changes, which a new-view contains; and new-views, which replicas retransmit. Any other message counts
only at its direct receiver.
"""

from typing import Annotated, ClassVar

from msgspec import Meta, Struct

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.protocols.authentication import AUTHENTICATOR, Authenticated
from engine.protocols.replicated import REQUEST_NAME, Batch, Result, Snapshot
from engine.protocols.wellformed import Digest, Number
from scenarios.pbft.protocol import rules

NewViewNumber = Annotated[int, Meta(ge=1, lt=1 << 60)]
"""A view that a view change can lead to: any but view 0."""


VIEW = Field("view", "the view, which determines the primary (v)")
SEQ = Field("seq", "the sequence number of the batch (n)")
DIGEST = Field("digest", "the SHA-256 digest of the batch (d)")
REPLICA = Field("replica", "the replica that wrote the message (i)", format="agent")

BATCH_NAME = "batch {digest:.16}"
BATCHED_REQUESTS = "request {batch.timestamp} of {batch.client}"


class PrePrepare(Authenticated):
    """The primary assigns the sequence number `seq` to a batch of requests."""

    view: Number
    seq: Number
    digest: Digest
    batch: Batch
    replica: Number

    display = MessageDisplay(
        "PRE-PREPARE",
        VIEW,
        SEQ,
        DIGEST,
        Field("requests", "the batch of client requests (m)", "batch", count=True),
        Field("primary", "the replica that wrote the message", "replica", "agent"),
        AUTHENTICATOR,
        about=(BATCHED_REQUESTS, BATCH_NAME),
        rule="Accept it if it is from the primary of the current view, seq is between the watermarks, the batch "
        "matches the digest, and no other pre-prepare has this view and seq. Then multicast PREPARE (§4.2). "
        "Buffer one for a future view.",
        subject="for seq {seq}",
    )

    def display_text(self, formatter: Formatter) -> str:
        return f"seq {self.seq:,} in view {self.view}, digest {formatter.text(self.digest)}"


class Prepare(Authenticated):
    """A backup has accepted the pre-prepare with this view, sequence number and digest."""

    view: Number
    seq: Number
    digest: Digest
    replica: Number

    display = MessageDisplay(
        "PREPARE",
        VIEW,
        SEQ,
        DIGEST,
        REPLICA,
        AUTHENTICATOR,
        about=BATCH_NAME,
        rule="Log it if it is from a backup, the view is not old and seq is between the watermarks. With the "
        f"pre-prepare and {rules.PREPARE_MESSAGES} matching prepares, the batch is prepared: multicast COMMIT (§4.2).",
        subject="for seq {seq}",
    )


class Commit(Authenticated):
    """A replica has a prepared certificate: the pre-prepare and 2f matching prepares."""

    view: Number
    seq: Number
    digest: Digest
    replica: Number

    display = MessageDisplay(
        "COMMIT",
        VIEW,
        SEQ,
        DIGEST,
        REPLICA,
        AUTHENTICATOR,
        about=BATCH_NAME,
        rule="Log it if the view is not old and seq is between the watermarks. A prepared batch with "
        f"{rules.COMMIT} matching commits is committed-local: execute it after all lower sequence numbers, and reply "
        "to the clients (§4.2).",
        subject="for seq {seq}",
    )


class Reply(Authenticated):
    """The result of a client's request."""

    view: Number
    timestamp: Number
    client: Number
    replica: Number
    result: Result

    display = MessageDisplay(
        "REPLY",
        Field("result", "the result of the operation (r)"),
        Field("timestamp", "the timestamp of the request (t)"),
        Field("view", "the replica's view, from which the client learns the primary (v)"),
        Field("client", "the client of the request (c)", format="agent"),
        REPLICA,
        AUTHENTICATOR,
        about=REQUEST_NAME,
        rule=f"Accept the result once {rules.REPLY} different replicas have sent the same one for the pending "
        "request (§4.1).",
        subject="to request {timestamp}",
    )


class Checkpoint(Authenticated):
    """The digest of a replica's state after it executed `seq`."""

    seq: Number
    digest: Digest
    replica: Number

    display = MessageDisplay(
        "CHECKPOINT",
        Field("seq", "the last sequence number that the state includes (n)"),
        Field("stateDigest", "the SHA-256 digest of the state (d)", "digest"),
        REPLICA,
        AUTHENTICATOR,
        rule=f"With {rules.CHECKPOINT} matching checkpoints and that state, the checkpoint is stable: discard the log "
        f"up to seq and advance the watermarks (§4.3). With {rules.REPORT} for a state that the replica has not "
        "reached, make it the target of a state transfer.",
        subject="at seq {seq}",
    )


class StoredCheckpoint(Struct, frozen=True):
    """An element of a view-change's set C: a checkpoint that the replica stores."""

    seq: Number
    digest: Digest  # of the state

    def display_text(self, formatter: Formatter) -> str:
        return f"seq {self.seq:,}, state digest {formatter.text(self.digest)}"


class PrePrepared(Struct, frozen=True):
    """An element of a view-change's set Q: a batch that pre-prepared at the replica, and the latest view of that."""

    seq: Number
    view: Number
    digest: Digest

    def display_text(self, formatter: Formatter) -> str:
        return f"seq {self.seq:,} in view {self.view}, digest {formatter.text(self.digest)}"


class ViewChange(Authenticated):
    """A replica's request to move to `view`, with its last stable checkpoint and the sets C, P and Q.

    P holds whole pre-prepares, without authenticators, so that the new primary need not fetch their batches. The
    message carries no certificates, because a third party cannot check MACs. `new_view.py` has the decision procedure
    that makes this safe (Castro & Liskov 2002, §3.2.4).
    """

    view: NewViewNumber
    stable: Number
    checkpoints: tuple[StoredCheckpoint, ...]
    prepared: tuple[PrePrepare, ...]
    pre_prepared: tuple[PrePrepared, ...]
    replica: Number
    signed: ClassVar[bool] = True

    display = MessageDisplay(
        "VIEW-CHANGE",
        Field("newView", "the view that the replica wants to move to (v+1)", "view"),
        Field("stableCheckpoint", "the sequence number of its last stable checkpoint (h)", "stable"),
        Field("prepared", "the batches above it that prepared at the replica (P)", count=True),
        Field("prePrepared", "the batches above it that pre-prepared at the replica (Q)", "pre_prepared", count=True),
        Field("checkpoints", "the checkpoints that it stores (C)", count=True),
        REPLICA,
        AUTHENTICATOR,
        rule=f"Store it if it is valid and for a future view. Join a view change that {rules.JOIN} replicas have "
        f"started. With {rules.VIEW_CHANGE}, the new primary multicasts NEW-VIEW as soon as they determine its "
        "pre-prepares, and a backup starts its timer (§4.4, §4.5.2).",
        subject="to view {view}",
    )

    def display_text(self, formatter: Formatter) -> str:
        return f"{formatter.agent(self.replica)} for view {self.view}"


class NewView(Authenticated):
    """The new primary starts `view` with at least 2f+1 view-changes (V) and the pre-prepares derived from them (O).

    The signature of the new-view covers the pre-prepares.
    """

    view: NewViewNumber
    changes: tuple[ViewChange, ...]
    pre_prepares: tuple[PrePrepare, ...]
    replica: Number
    signed: ClassVar[bool] = True

    display = MessageDisplay(
        "NEW-VIEW",
        Field("view", "the view that starts (v+1)"),
        Field("viewChanges", "the view-change messages that justify it (V)", "changes", count=True),
        Field("prePrepares", "the batches that carry over into the new view (O)", "pre_prepares", count=True),
        Field("primary", "the new primary", "replica", "agent"),
        AUTHENTICATOR,
        rule=f"Check that it is from the new primary, has {rules.VIEW_CHANGE} valid view-changes, and that they lead "
        "to the same pre-prepares. Then enter the view, and multicast PREPARE for each pre-prepare (§4.4).",
        subject="for view {view}",
    )


class Status(Authenticated):
    """A stalled replica's progress, from which the others work out what to retransmit (Castro & Liskov 2002)."""

    view: Number
    changing: bool  # the view is pending
    stable: Number
    executed: Number
    settled: Number  # the sender is missing no votes of its view up to this sequence number
    replica: Number

    display = MessageDisplay(
        "STATUS",
        Field("view", "the sender's view"),
        Field("viewChanging", "the sender is waiting for the NEW-VIEW", "changing", optional=True),
        Field("lastExecuted", "the last sequence number that it executed", "executed"),
        Field("stableCheckpoint", "its last stable checkpoint", "stable"),
        Field("completeUpTo", "it lacks no votes up to this sequence number", "settled"),
        REPLICA,
        AUTHENTICATOR,
        rule="Retransmit what the sender lacks: the VIEW-CHANGE or NEW-VIEW, later checkpoints, executed "
        "batches, and this replica's own votes.",
        name=("status report", "status"),
        detail="at seq {executed}",
    )


class Committed(Authenticated):
    """A claim that `batch` committed with the sequence number `seq`. A replica executes it on f+1 matching claims."""

    seq: Number
    view: Number
    batch: Batch
    replica: Number

    display = MessageDisplay(
        "COMMITTED-BATCH",
        SEQ,
        Field("view", "the view in which the batch committed"),
        Field("requests", "the batch of client requests", "batch", count=True),
        REPLICA,
        AUTHENTICATOR,
        short_label="COMMITTED",
        about=BATCHED_REQUESTS,
        rule=f"Execute the batch, in sequence order, once {rules.REPORT} replicas have reported the same one.",
        name="missed batch",
        detail="for seq {seq}",
    )


class Fetch(Authenticated):
    """A lagging replica's request for the state at the checkpoint `seq`."""

    seq: Number
    replica: Number

    display = MessageDisplay(
        "FETCH-STATE",
        Field("checkpoint", "the sequence number of the checkpoint that the sender needs", "seq"),
        REPLICA,
        AUTHENTICATOR,
        rule="Send the state at that checkpoint, or at the stable checkpoint if that is later.",
        name=("request for state", "get state"),
        detail="at seq {seq}",
    )


class State(Authenticated):
    """The state at a checkpoint. The receiver installs it if f+1 replicas have reported the same digest."""

    snapshot: Snapshot
    replica: Number

    display = MessageDisplay(
        "STATE-TRANSFER",
        Field("checkpoint", "the sequence number of the checkpoint", "snapshot.seq"),
        Field("balances", "the accounts of the replicated service", "snapshot.balances", count=True, summary=False),
        REPLICA,
        AUTHENTICATOR,
        short_label="STATE",
        rule=f"Install the state if it is ahead of this replica and {rules.REPORT} replicas have reported its digest.",
        name=("state transfer", "state"),
        detail="at seq {snapshot.seq}",
    )
