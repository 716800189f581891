"""The notes that no correct agent records: summaries of the group, commands and Byzantine behaviour."""

from typing import NamedTuple

from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note
from scenarios.common.key_events import is_milestone
from scenarios.common.note_fields import REASON
from scenarios.pbft.protocol.messages import BATCH_NAME
from scenarios.pbft.protocol.notes import OWN_REQUEST, TIMESTAMP

# --- summaries of the group -----------------------------------------------------------------------


class TransferRequested(Note, CreatesItem):
    """The `pay` command gave a client a transfer to request."""

    payee: AgentId
    amount: int
    timestamp: int = 0  # of the request that will carry it
    is_queued: bool = False  # whether the client still waits for the result of an earlier request
    event_text = "{who} asks to pay {amount:,} to {payee}."
    tone = "accent"

    display = NoteDisplay(hidden=("timestamp", "is_queued"), about=OWN_REQUEST)

    def get_event_text(self) -> str:
        """Say so if the client cannot send the request yet."""
        if self.is_queued:
            return "{who} is busy and queues a request: pay {amount:,} to {payee}."
        return self.event_text


class JoinedAsNonMember(Note):
    """A replica joined the run, but not the group, which has `members` replicas."""

    members: int
    event_text = "{who} is not a member and ignores all messages: PBFT's group of {members:,} replicas is fixed."
    tone = "warn"


class Rejected(Note):
    """A rejection that the Events pane shows, which most are not. `count` is the total so far."""

    what: str
    claims: AgentId
    count: int
    event_text = "{who} rejected a forged or invalid {what} that claims to be from {claims} ({count} so far)."
    tone = "warn"

    display = NoteDisplay(
        Field("message", "the kind of the rejected message", "what"),
        Field("claimedSender", "the sender that the message names", "claims", "agent"),
        hidden=("count",),
    )

    def get_key_event(self) -> str:
        return "⊘ {who} rejected a {what}" if self.count == 1 else ""


class RequestKey(NamedTuple):
    """Identifies a request by the name of its client."""

    client: str
    timestamp: int


class Final(Note):
    """A quorum executed the same batch at `seq`. `what` summarizes its requests."""

    seq: int
    what: str
    count: int
    of: int
    digest: str = ""
    served: tuple[RequestKey, ...] = ()  # the new requests
    event_text = "Seq {seq} executed by a quorum: {what}."
    tone = "good"

    display = NoteDisplay(
        Field("requests", "the requests in the batch", "what"),
        label="executed-by-quorum",
        hidden=("count", "of", "digest", "served"),
        about=("request {served.timestamp} of {served.client}", BATCH_NAME),
    )

    def get_key_event(self) -> str:
        return "✓ seq {seq} executed" if is_milestone(self.seq) else ""


class ViewChange(Note):
    """The first replica sent a view-change for `view`, for the reason `why`; or its primary has received a quorum."""

    view: int
    primary: AgentId
    count: int
    why: str
    tone = "warn"

    display = NoteDisplay(Field("votes", "the view-change messages so far", "count"), REASON)

    def get_event_text(self) -> str:
        if self.why:
            return "{who} {why} and requests a view change to view {view} (primary {primary})."
        return "{primary} has the view-changes of {count} replicas for view {view}: a quorum for the new-view."

    def get_key_event(self) -> str:
        return "↻ {who} starts view change to {view}" if self.why else ""


class Stable(Note):
    """A checkpoint became stable for the first time at any replica."""

    seq: int
    quorum: int
    event_text = "Checkpoint {seq} is stable ({quorum} matching digests). Log truncated."

    display = NoteDisplay(label="checkpoint-stable")


# --- Byzantine behaviour --------------------------------------------------------------------------


class Equivocates(Note):
    """A primary assigned one sequence number to two different batches."""

    seq: int
    view: int
    first: bool  # the first time in this view
    event_text = "{who} equivocates: it sent the backups two different pre-prepares for seq {seq}."
    tone = "bad"

    display = NoteDisplay(hidden=("first",))

    def get_key_event(self) -> str:
        return "≠ {who} equivocates in view {view}" if self.first else ""


class Unfair(Note):
    """A primary began to ignore one client's requests."""

    client: AgentId
    event_text = "{who} censors {client}: it orders only the other clients' requests."
    key_event = "≠ {who} censors {client}"
    tone = "bad"

    display = NoteDisplay(label="client-ignored")


class TwoFaced(Note):
    """A client sent a second, different request with the same timestamp."""

    timestamp: int
    digest: str
    first: bool
    event_text = "{who} equivocates: it sent two different requests with timestamp {timestamp}."
    tone = "bad"

    display = NoteDisplay(
        TIMESTAMP,
        label="conflicting-request",
        hidden=("first",),
        about=OWN_REQUEST,
    )

    def get_key_event(self) -> str:
        return "≠ {who} sends conflicting requests" if self.first else ""
