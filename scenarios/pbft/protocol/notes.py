"""The notes of a PBFT run. Replicas and clients record their own steps; `checks/` adds group summaries."""

from __future__ import annotations

from typing import NamedTuple

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.common.key_events import is_milestone
from scenarios.common.note_fields import REASON
from scenarios.pbft.protocol import rules
from scenarios.pbft.protocol.messages import BATCH_NAME

OWN_REQUEST = "request {timestamp} of {who}"

# --- clients --------------------------------------------------------------------------------------


class Asked(Note, CreatesItem):
    """A client sent a new request."""

    timestamp: int
    digest: str

    display = NoteDisplay(
        Field("timestamp", "numbers the client's requests (t)"),
        label="request-sent",
        about=OWN_REQUEST,
        history="{who} sends request {timestamp}.",
    )


class AsksAll(Note):
    """A client's retransmission timer expired."""

    timestamp: int
    event_text = "{who} timed out on request {timestamp} and resends it to all replicas."
    tone = "warn"

    display = NoteDisplay(
        Field("timestamp", "numbers the client's requests (t)"), label="request-resent", about=OWN_REQUEST
    )


class Answered(Note):
    """A client received enough matching replies."""

    timestamp: int
    result: str
    waited: int  # the request's latency in µs
    late: bool  # the latency exceeded the client's timeout

    display = NoteDisplay(
        Field("timestamp", "numbers the client's requests (t)"),
        Field("latency", f"from the request to {rules.REPLY} matching replies", "waited", "duration"),
        about=OWN_REQUEST,
        history=f"{{who}} has {rules.REPLY} matching replies: {{result}}.",
    )

    def get_event_text(self) -> str:
        """Report only refused and late requests."""
        if self.result != "paid":
            return "Request {timestamp} from {who} returned: {result}."
        if self.late:
            return f"Request {{timestamp}} from {{who}} completed after {brief_duration(self.waited)}."
        return ""

    def get_tone(self) -> Tone:
        return "good" if self.result == "paid" else "warn"


# --- replicas -------------------------------------------------------------------------------------


class Accepts(Note):
    """A replica accepted a pre-prepare."""

    number: int  # not named `seq`, because the Why trace looks for that field to find the event that executed a batch
    view: int
    digest: str

    display = NoteDisplay(Field("seq", "the sequence number of the batch", "number"), label="pre-prepared")


class Executed(Note):
    """A replica executed a batch. `requests` has the client, timestamp and digest of each request that was new."""

    seq: int
    view: int
    block: str
    parent: str
    digest: str
    requests: tuple[tuple[int, int, str], ...]

    display = NoteDisplay(Field("requests", "the requests in the batch that were new", count=True))


class WantsView(Note):
    """A replica left the view `before` and sent a view-change. `joins` is True if enough others did so first."""

    view: int
    before: int
    joins: bool

    display = NoteDisplay(
        Field("newView", "the view that it asks for", "view"),
        Field("oldView", "the view that it leaves", "before"),
        Field("followsOthers", f"{rules.JOIN} other replicas asked first", "joins"),
        label="view-change-sent",
    )


class HoldsQuorum(Quiet):
    """The primary of the pending `view` holds `count` view-changes for it, which is a quorum."""

    view: int
    count: int


class NewView(Note):
    """A new primary sent its new-view, which carries over `kept` sequence numbers."""

    view: int
    kept: int
    key_event = "♛ view {view}, primary {who}"
    tone = "accent"

    display = NoteDisplay(Field("carriedOver", "the sequence numbers taken from earlier views", "kept"))

    def get_event_text(self) -> str:
        if not self.kept:
            return "View {view} started with primary {who}."
        return f"View {{view}} started with primary {{who}}, which re-proposes {plural(self.kept, 'sequence number')}."


class CutsLog(Note):
    """A checkpoint became stable at a replica, which truncated its log."""

    seq: int

    display = NoteDisplay(label="log-truncated")


class CatchesUp(Note):
    """A replica that had executed up to `before` installed the checkpoint `seq`."""

    seq: int
    before: int
    source: AgentId
    event_text = "State transfer: {who} fetched checkpoint {seq} from {source}, skipping ahead from seq {before}."
    key_event = "↥ state transfer to {who}, seq {seq}"
    tone = "accent"

    display = NoteDisplay(
        Field("lastExecuted", "the last sequence number that it had executed", "before"), label="state-transferred"
    )


class Multicast(Quiet):
    """A replica sent `copies` copies of a message of the type `what`, not counting retransmissions."""

    what: type
    copies: int


class SendsAgain(Quiet):
    """A replica retransmitted a message."""


class HoldsBack(Quiet):
    """The primary has pending requests but has reached the high watermark."""


class Rejects(Quiet):
    """An agent discarded a forged or invalid message of the kind `what`, whose claimed sender is `claims`."""

    what: str
    claims: AgentId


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
        Field("timestamp", "numbers the client's requests (t)"),
        label="conflicting-request",
        hidden=("first",),
        about=OWN_REQUEST,
    )

    def get_key_event(self) -> str:
        return "≠ {who} sends conflicting requests" if self.first else ""
