"""The Maelstrom protocol: one JSON message per line, with `src`, `dest` and `body`."""

import json
from collections.abc import Collection
from enum import IntEnum
from functools import lru_cache
from typing import Any, NamedTuple

import msgspec

from engine.base.errors import CommandError, abbreviate
from engine.base.printable import clean
from scenarios.real_programs.node.params import SERVICES, NodeParams

Body = dict[str, Any]

SETUP_CLIENT = "c0"  # the sender of `init` and `topology`; it is not an agent
MAX_TYPE_CHARS = 40
MAX_QUOTED_CHARS = 120
MAX_SUMMARIZED_CHARS = 10_000  # a longer body is not parsed for a summary
MAX_BURST_LINES = 500  # in one `burst` command
MAX_OUTPUT_BYTES = 300_000_000  # from all nodes together; the run and its recording keep every line
TOO_MUCH_OUTPUT = (
    f"the nodes wrote more than {MAX_OUTPUT_BYTES // 1_000_000} MB, which is the limit; lower --rate or --time-limit"
)
LOG_ADVICE = "standard output is only for messages, so write logs to standard error"
_BOOKKEEPING = ("type", "msg_id", "in_reply_to")


class ErrorCode(IntEnum):
    """The definite errors: the request had no effect and never will. After any other code, the outcome is unknown."""

    NODE_NOT_FOUND = 1
    NOT_SUPPORTED = 10
    TEMPORARILY_UNAVAILABLE = 11
    MALFORMED_REQUEST = 12
    ABORT = 14
    KEY_DOES_NOT_EXIST = 20
    KEY_ALREADY_EXISTS = 21
    PRECONDITION_FAILED = 22
    TXN_CONFLICT = 30


DEFINITE_ERRORS = tuple(map(int, ErrorCode))


class Packet(NamedTuple):
    """A message in the simulated network. Panes show the first field of a tuple as the message's kind.

    `src` is the sender that the message claims, which differs from the real one when a node forwards a request.
    """

    type: str
    body: str | Body  # JSON text, unless the `edit` command has replaced it
    src: str

    @property
    def body_text(self) -> str:
        return self.body if isinstance(self.body, str) else to_json(self.body)

    def read_body(self) -> Body:
        """Return the body, or an empty one if `edit` has made it invalid."""
        try:
            return _BODY.decode(self.body_text)
        except msgspec.DecodeError, RecursionError:
            return {}

    def format_summary(self) -> str:
        """Return the text that `summary_of` shows instead of the tuple's items."""
        text = self.body_text
        body = self.read_body() if len(text) <= MAX_SUMMARIZED_CHARS else {}
        return describe_body({**body, "type": self.type}) if body else f"{self.type} {shorten(text)}"

    def exported_fields(self) -> Body:
        """Return the fields for exports, with the body as an object instead of JSON text."""
        return {"type": self.type, "body": self.read_body() or self.body, "src": self.src}

    def line_for(self, dest: str, message_id: int | None = None) -> str:
        """Return the line that the program called `dest` reads. Maelstrom adds a `message_id` to each."""
        _, body, src = self
        start = "{" if message_id is None else f'{{"id":{message_id},'
        return f'{start}"src":{_quoted(src)},"dest":"{dest}","body":{body if type(body) is str else to_json(body)}}}'


class Output(msgspec.Struct, frozen=True, gc=False):
    """A line that a program wrote."""

    dest: str
    in_reply_to: Any
    packet: Packet


class _Envelope(msgspec.Struct, gc=False):
    src: str
    dest: str
    body: msgspec.Raw


class _Header(msgspec.Struct, gc=False):
    type: Any = None
    in_reply_to: Any = None


_ENVELOPE = msgspec.json.Decoder(_Envelope)
_HEADER = msgspec.json.Decoder(_Header)
_BODY = msgspec.json.Decoder(Body)
_CANONICAL = json.JSONEncoder(sort_keys=True, separators=(",", ":"))


@lru_cache(maxsize=2 * MAX_BURST_LINES)  # a line is validated, and then executed as a command
def read_output(line: str) -> Output:
    """Parse a program's `line`. Raise CommandError with a phrase such as `is not JSON`."""
    try:
        envelope = _ENVELOPE.decode(line)
        text = str(envelope.body, "utf-8")
        if "\r" in text or "\n" in text:
            text = text.replace("\r", " ").replace("\n", " ")
        if text[0] != "{":
            raise CommandError("is not a message (its body is not an object)")
        header = _HEADER.decode(envelope.body)
    except msgspec.ValidationError as error:
        raise CommandError(f"is not a message with src, dest and body ({error})") from None
    except msgspec.DecodeError:
        raise CommandError("is not JSON") from None
    except RecursionError:
        raise CommandError("is nested too deeply") from None
    kind = header.type
    label = _label(kind[:MAX_TYPE_CHARS]) if kind and isinstance(kind, str) else "message"
    return Output(envelope.dest, header.in_reply_to, Packet(label, text, envelope.src))


_label = lru_cache(maxsize=256)(clean)


@lru_cache(maxsize=256)
def _quoted(name: str) -> str:
    return to_json(name)


def unexpected_field(reply: Body, fields: Collection[str]) -> str:
    """Return why Maelstrom rejects a `reply` whose schema has only `fields` and the ids, or an empty string."""
    if "msg_id" in reply and type(reply["msg_id"]) is not int:
        return "the field msg_id is invalid (it must be an integer, or be omitted)"
    extra = [name for name in reply if name not in fields and name not in _BOOKKEEPING]
    return f"Maelstrom does not allow the field {brief(extra[0])} in this reply" if extra else ""


def packet_from(src: str, body: Body) -> Packet:
    """Return the message that a client or a service sends."""
    return Packet(body["type"], to_json(body), src)


def error_body(code: ErrorCode, text: str) -> Body:
    return {"type": "error", "code": int(code), "text": text}


def to_json(value: Any) -> str:
    return msgspec.json.encode(value).decode()


def canonical(value: Any) -> str:
    """Return a text that is equal for equal JSON values. Unlike in Python, `true` differs from `1`."""
    return str(value) if type(value) is int else _CANONICAL.encode(value)


def shorten(text: str, limit: int = MAX_QUOTED_CHARS) -> str:
    """Return a program's `text`, safe to print and at most `limit` characters long."""
    return clean(abbreviate(text, limit))


def brief(value: Any) -> str:
    """Return a program's JSON `value` as a short text."""
    return shorten(to_json(value))


def describe_body(body: Body) -> str:
    """Return the type and the fields of `body` without its message ids, as in `read key=3`."""
    fields = [f"{shorten(name)}={brief(value)}" for name, value in body.items() if name not in _BOOKKEEPING]
    return shorten(" ".join([str(body.get("type")), *fields]), 200)


@lru_cache(maxsize=8)
def addresses(params: NodeParams) -> dict[str, int]:
    """Return the id of each agent by name."""
    return {name: index for index, name in enumerate([*params.node_names, *params.client_names, *SERVICES])}
