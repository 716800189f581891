"""The notes in which replicas and clients record their own steps."""

from engine.base.duration import brief_duration
from engine.base.plural import plural
from engine.base.tone import Tone
from engine.declarations.display import Field, NoteDisplay
from engine.declarations.item_roles import CreatesItem
from engine.declarations.notes import AgentId, Note, Quiet
from scenarios.pbft.protocol import rules

OWN_REQUEST = "request {timestamp} of {who}"
TIMESTAMP = Field("timestamp", "numbers the client's requests (t)")

# --- clients --------------------------------------------------------------------------------------


class Asked(Note, CreatesItem):
    """A client sent a new request."""

    timestamp: int
    digest: str

    display = NoteDisplay(
        TIMESTAMP,
        label="request-sent",
        about=OWN_REQUEST,
        history="{who} sends request {timestamp}.",
    )


class AsksAll(Note):
    """A client's retransmission timer expired."""

    timestamp: int
    event_text = "{who} timed out on request {timestamp} and resends it to all replicas."
    tone = "warn"

    display = NoteDisplay(TIMESTAMP, label="request-resent", about=OWN_REQUEST)


class Answered(Note):
    """A client received enough matching replies."""

    timestamp: int
    result: str
    waited: int  # the request's latency in µs
    late: bool  # the latency exceeded the client's timeout

    display = NoteDisplay(
        TIMESTAMP,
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
