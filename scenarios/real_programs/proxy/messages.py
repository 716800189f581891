"""The record of a real message, and the packet that stands for it in the simulated network."""

from typing import Literal, NamedTuple

import msgspec
from msgspec import Struct

from engine.base.errors import CommandError
from engine.base.partial_json import CUT, read_container
from engine.protocols.wire import WireKind
from engine.protocols.wire.fields import as_id, as_object
from scenarios.real_programs.proxy.failures import Failure

Side = Literal["client", "server"]
Mark = Literal["", "delayed", "dropped", "duplicated", "failed"]

SIDES: tuple[Side, Side] = ("client", "server")
CLIENT, SERVER, PROXY = range(3)  # agent ids
MAX_CONTENT_CHARS = 2_000


class Message(Struct, frozen=True, kw_only=True, omit_defaults=True):
    """A real message, without credentials. A reply has the `method`, `operation` and `tool` of its request."""

    number: int
    kind: WireKind
    name: str  # a one-line description, such as `MCP tools/call search: result`
    content: str = ""  # the start of the message
    full_size: int = 0  # the bytes of the message, if `content` is not all of it
    has_attachment: bool = False  # whether the run gets an attachment with more than `content` and `headers`
    summary: str = ""  # the short form of the content, if all of that is in the attachment
    headers: dict[str, str] = {}
    caller: str = ""  # the name that the client which makes this request has given itself
    id: int | str | None = None  # of JSON-RPC
    method: str = ""
    operation: str = ""  # the current name of `method`
    tool: str = ""
    answers: int = 0  # the number of the request that this message answers
    cancels: int = 0  # the number of the request that this message withdraws
    advances: int = 0  # the number of the request whose progress this notification reports
    within: int = 0  # the number of the client's request during which the server sends this one
    continues: int = 0  # the number of the first round of the call whose question this request answers
    questions: tuple[tuple[str, str], ...] | None = None  # the methods and texts, if this reply asks for another round
    task: str = ""  # equal for the messages about one task
    task_state: str = ""  # the state that this message reports, such as `working`
    reason: str = ""  # why that task has failed
    violation: str = ""  # how the id or the encoding of this reply breaks the protocol
    stray: str = ""  # the start of a line on the server's standard output that is not an MCP message
    fingerprint: str = ""  # equal for requests in which one client asks for the same work
    signature: str = ""  # the same for the other requests, whose repetition does no harm
    work: str = ""  # the same for A2A messages with equal content, whatever their ids
    session: str = ""  # equal for the requests of one session that have a fingerprint
    is_unique: bool = False  # whether the fingerprint is an id that the sender uses only once
    may_overlap: bool = False  # whether an equal call that is still running is other work; false in old recordings
    hint: str = ""  # the annotation with which the server declares that the tool is safe to repeat
    is_subscription: bool = False  # whether this request needs no reply
    is_untimed: bool = False  # whether this request may wait for any time, as for a person's answer
    is_last: bool = False  # whether this reply completes its call
    is_failure: bool = False
    is_inconclusive: bool = False  # whether this failure leaves it unknown if the server did the work
    is_malformed: bool = False  # whether this reply is not strict JSON in UTF-8
    is_redirect: bool = False  # whether this reply sends its request elsewhere; older recordings have `is_failure`
    can_repeat: bool = True  # false for the body of an HTTP response
    is_exempt: bool = False  # whether the message has been forwarded already, so that no fault can apply

    @property
    def is_reply(self) -> bool:
        return self.kind in ("response", "error", "event")

    @property
    def is_poll(self) -> bool:
        """Whether the message asks for the state of a task, or answers that."""
        return self.operation in ("GetTask", "getRun", "tasks/get")

    @property
    def is_cut(self) -> bool:
        """Whether `content` is only the start of the message. Older recordings have no `full_size`."""
        return bool(self.full_size) or (len(self.content) == MAX_CONTENT_CHARS and self.content.endswith(CUT))

    @property
    def call_id(self) -> int | str | None:
        """The JSON-RPC id. Older recordings have it only in `content`."""
        return as_id(as_object(read_container(self.content)).get("id")) if self.id is None else self.id

    @property
    def attachment_key(self) -> str:
        return str(self.number)

    @property
    def subject(self) -> str:
        """The method with its tool, such as `tools/call search`."""
        return f"{self.method} {self.tool}".strip() or "message"

    def to_json(self) -> str:
        return msgspec.json.encode(self).decode()


class Packet(NamedTuple):
    """A message in the simulated network. Panes show the first field of a tuple as the message's kind."""

    label: str
    content: str
    message: Message
    mark: Mark
    first_attempt: int  # the number of the first request for the same work; 0 if the message asks for none
    failure: Failure | None = None  # if the proxy has sent this error in place of the message

    @classmethod
    def of(cls, message: Message, mark: Mark = "", first_attempt: int = 0) -> Packet:
        kind = message.kind if message.is_reply else message.method or "text"
        return cls(f"{mark} {kind}".strip(), message.content, message, mark, first_attempt)

    def marked(self, mark: Mark) -> Packet:
        return Packet.of(self.message, mark, self.first_attempt)


_DECODER = msgspec.json.Decoder(Message)


def read_message(text: str) -> Message:
    """Parse the result of `Message.to_json`. Raise CommandError."""
    try:
        return _DECODER.decode(text)
    except msgspec.DecodeError as error:
        raise CommandError(f"the message is invalid: {error}") from None


def other_side(side: int) -> int:
    """Return the id of the server for that of the client, and the reverse."""
    return CLIENT + SERVER - side
