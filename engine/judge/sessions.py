"""The session guarantees (Terry et al., Session Guarantees for Weakly Consistent Replicated Data, 1994), for registers.

Which of two writes is the earlier one is known where the service numbers them, by the `version` that clients give to
`ctx.returned`; else where one had ended before the other began. Where neither tells, nothing is held against anybody.
Nor is it where, without versions, a value is read that was written more than once.
"""

from __future__ import annotations

from typing import Any, Literal, NamedTuple

from engine.judge.judges import Judge, Misfit
from engine.judge.operations import Operation
from engine.protocols.bounded import Recent

Session = Literal["read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"]

REMEMBERED = 4096  # writes; and clients, with a key each


class Seen(NamedTuple):
    """The write that a client has made or read, None for the value at first, and its version."""

    write: Operation | None
    version: int | None
    value: Any


class Sessions(Judge):
    """Watches over one of the four."""

    def __init__(self, promise: Session) -> None:
        self.promise = promise
        self.writes: Recent[tuple[str, Any], Operation] = Recent(REMEMBERED)  # by key and value
        self.repeated: Recent[tuple[str, Any], bool] = Recent(REMEMBERED)  # those written more than once
        self.bases: Recent[int, Seen] = Recent(REMEMBERED)  # what its client had read before a write, by its number
        self.written: Recent[tuple[int, str], Seen] = Recent(REMEMBERED)  # by client and key: its last write
        self.read: Recent[tuple[int, str], Seen] = Recent(REMEMBERED)  # and what it has read last

    def begins(self, operation: Operation) -> None:
        if operation.call in ("write", "cas"):
            what = operation.key, _value(operation)
            if what[1] is None or self.writes.get(what) is not None:
                self.repeated.put(what, True)
            self.writes.put(what, operation)
            base = self.read.get((operation.client, operation.key))
            if base is not None:
                self.bases.put(operation.number, base)

    def ends(self, operation: Operation) -> Misfit | None:
        if operation.fate != "returned":
            return None
        whose = operation.client, operation.key
        written, read = self.written.get(whose), self.read.get(whose)
        if operation.call == "read":
            what = operation.key, operation.result
            write = self.writes.get(what)
            is_forgotten = write is None and operation.result is not None
            if operation.version is None and (is_forgotten or self.repeated.get(what)):
                return None
            now = Seen(write, operation.version, operation.result)
            self.read.put(whose, now)
            return self._judge_read(operation, now, written, read)
        if operation.call == "write" or operation.result is True:
            now = Seen(operation, operation.version, _value(operation))
            self.written.put(whose, now)
            return self._judge_write(operation, now, written, read)
        return None

    def _judge_read(self, operation: Operation, now: Seen, written: Seen | None, read: Seen | None) -> Misfit | None:
        if self.promise == "read-your-writes":
            if written is not None and _is_earlier(now, written):
                return Misfit(operation, f"though it had written {written.value} since")
        elif read is None:
            return None
        elif self.promise == "monotonic-reads":
            if _is_earlier(now, read):
                return Misfit(operation, f"though it had read {read.value} before, which is newer")
        elif now.version is None and now.write is not None and read.write is not None:
            # Nobody says in which order the writes took effect, but for what is read.
            if self.promise == "monotonic-writes":
                if now.write.client == read.write.client and _is_earlier(now, read):
                    return Misfit(operation, f"after {read.value}, which the same client wrote later")
            elif (base := self.bases.get(read.write.number)) is not None and base.write == now.write:
                return Misfit(operation, f"after {read.value}, which was written by one who had read {now.value}")
        return None

    def _judge_write(self, operation: Operation, now: Seen, written: Seen | None, read: Seen | None) -> Misfit | None:
        before = {"monotonic-writes": written, "writes-follow-reads": read}.get(self.promise)
        if before is None or now.version is None or before.version is None or now.version > before.version:
            return None
        did = "written" if self.promise == "monotonic-writes" else "read"
        return Misfit(operation, f"which took effect before {before.value}, though its client had {did} that before")


def _value(operation: Operation) -> Any:
    return operation.argument if operation.call == "write" else operation.argument[1]


def _is_earlier(one: Seen, other: Seen) -> bool:
    """Whether one is known to be the earlier write."""
    if one.version is not None and other.version is not None:
        return one.version < other.version
    if one.write is None or other.write is None:
        return other.write is not None
    return 0 <= one.write.returned <= other.write.invoked and one.write.number < other.write.number
