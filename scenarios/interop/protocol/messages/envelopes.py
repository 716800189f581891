"""The envelopes that the protocols share: JSON-RPC 2.0, and plain HTTP requests."""

from typing import Any, ClassVar

from msgspec import Struct, json

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from engine.protocols.wire import WireSummary, decode, decode_http_request

TIMESTAMP = "2026-01-01T00:00:00Z"  # A run has no calendar, so every required timestamp has this value.

INVALID_REQUEST = -32600


RPC_ID = Field("id", "the JSON-RPC id, which matches a response to its request; a retry has a new one")
METHOD = Field("method", "the JSON-RPC method", summary=False)


class JsonRpc(Message, tag_field="jsonrpc", tag="2.0"):
    """A JSON-RPC 2.0 message."""


class StreamEvent(JsonRpc):
    """A response that is sent as a server-sent event. It has the id of the request that opened the stream."""


class ErrorObject(Struct, frozen=True):
    code: int
    message: str


class RpcError(JsonRpc):
    id: str
    error: ErrorObject

    display = MessageDisplay(
        "JSON-RPC error",
        Field("message", "the description of the error", "error.message"),
        Field("code", "the JSON-RPC error code", "error.code", lambda value, _: str(value)),
        RPC_ID,
        short_label="RPC error",
        rule="For an unknown task, the client forgets the task id, so that its next retry sends the order again. "
        "For an unknown session, an agent opens a new MCP session.",
        name="error",
    )


class HttpRequest(Message):
    """A request whose operation is given by its verb and path. Its fields, if it has any, are its body."""

    verb: ClassVar[str] = "GET"
    path: ClassVar[str]


def request_id(subject: str, attempt: int) -> str:
    """Return the JSON-RPC id of one attempt at `subject`. A retry has a new id, as MCP requires."""
    return f"{subject}/{attempt}"


def subject_of(rpc_id: str) -> str:
    """Return the subject of an id from `request_id`."""
    return rpc_id.partition("/")[0]


def body_of(message: Message) -> Any:
    """Return the JSON body of `message` as dicts and lists, or None if it has no body."""
    return json.decode(json.encode(message)) or None


def summarize(message: Message) -> WireSummary:
    """Summarize `message` with the decoders that also read real traffic."""
    if isinstance(message, HttpRequest):
        return decode_http_request(message.verb, message.path, body_of(message))
    return decode(body_of(message), streamed=isinstance(message, StreamEvent))
