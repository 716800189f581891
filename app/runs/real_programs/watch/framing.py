"""Splits a byte stream into lines or server-sent events, without changing a byte."""

import json
import re
from collections.abc import Iterator
from typing import Any, Literal, NamedTuple

from app.base.config.watch_limits import MAX_MESSAGE_BYTES

LINE_END = re.compile(rb"\n")
# A line feed at the start is the rest of a CRLF that was split between two reads.
EVENT_END = re.compile(rb"\A\n|(?:\r\n|\r(?!\n)|\n){2}")
MAX_SEPARATOR_BYTES = 4
OUTLINE_BYTES = 200

_ID = rb'"id"\s*:\s*(-?\d{1,18}|"[\w .:-]*")'


class StreamFrame(NamedTuple):
    """A message with its separator. One over the size limit comes as several parts, of which the last is `last`."""

    data: bytes
    kind: Literal["whole", "part", "last"] = "whole"
    outline: Any = None
    """In the last part, a small JSON-RPC message with the same id and method, if they could be found."""


class Splitter:
    """Collects chunks of bytes, and yields the frames that end in `separator`."""

    def __init__(self, separator: re.Pattern[bytes], limit: int = MAX_MESSAGE_BYTES) -> None:
        self._separator = separator
        self._limit = limit
        self._buffer = bytearray()
        self._head = b""  # the start of an oversized frame, while it is passed on

    def feed(self, chunk: bytes) -> Iterator[StreamFrame]:
        start = max(0, len(self._buffer) - MAX_SEPARATOR_BYTES)
        self._buffer += chunk
        while found := self._separator.search(self._buffer, start):
            yield self._complete(self._take(found.end()))
            start = 0
        if len(self._buffer) > (OUTLINE_BYTES if self._head else self._limit):
            self._head = self._head or bytes(self._buffer[:OUTLINE_BYTES])
            yield StreamFrame(self._take(max(0, len(self._buffer) - OUTLINE_BYTES)), "part")

    def finish(self) -> Iterator[StreamFrame]:
        """Yield what is left at the end of the stream."""
        if self._buffer:
            yield self._complete(self._take(len(self._buffer)))

    def _take(self, count: int) -> bytes:
        data = bytes(self._buffer[:count])
        del self._buffer[:count]
        return data

    def _complete(self, data: bytes) -> StreamFrame:
        head, self._head = self._head, b""
        if not head and len(data) <= self._limit:
            return StreamFrame(data)
        return StreamFrame(data, "last", _outline(head or data[:OUTLINE_BYTES], data[-OUTLINE_BYTES:]))


class Event(NamedTuple):
    """The fields of a server-sent event. Those of a comment are empty."""

    data: bytes
    name: str
    id: str
    retry_ms: int | None


def parse_event(event: bytes) -> Event:
    """Return the fields of a server-sent event."""
    lines = [line.partition(b":") for line in event.removeprefix(b"\xef\xbb\xbf").splitlines()]
    data = b"\n".join([value.removeprefix(b" ") for name, _, value in lines if name == b"data"]).strip()
    fields = {name: value.strip().decode(errors="replace") for name, _, value in lines if name != b"data"}
    retry = re.fullmatch(r"[0-9]{1,9}", fields.get(b"retry", ""))
    return Event(data, fields.get(b"event", ""), fields.get(b"id", ""), int(retry[0]) if retry else None)


def _outline(head: bytes, tail: bytes) -> dict[str, Any] | None:
    """Find the id and the method, which SDKs write before or after the large member."""
    envelope = re.split(rb'"(?:params|result|error)"', head, maxsplit=1)[0]
    found = re.search(_ID, envelope) or re.search(_ID + rb"[^{}]*}\s*$", tail)
    method = re.search(rb'"method"\s*:\s*"([\w/]+)"', envelope)
    if not (found or method):
        return None
    outline: dict[str, Any] = {"method": method[1].decode()} if method else {"result": {}}
    try:
        return outline | {"id": json.loads(found[1])} if found else outline
    except ValueError:
        return None
