"""The session guarantees for registers (Terry et al., Session Guarantees for Weakly Consistent Replicated Data, 1994).

Two writes are ordered by the `version` that clients pass to `ctx.returned`, or else if one ended before the other
started. No violation is reported if neither applies, or if a read without a version returns a value that was written
more than once. A value that no client wrote is the initial one, which is older than every write. There is no verdict
if a read returns a version with a value that was not written at that version.
"""

from typing import Any, Literal, NamedTuple

from engine.base.bounded import Recent
from engine.checkers.checker import Anomaly, Checker
from engine.checkers.models import REGISTER_CALLS
from engine.checkers.operations import Operation

SessionGuarantee = Literal["read-your-writes", "monotonic-reads", "monotonic-writes", "writes-follow-reads"]

MAX_TABLE_ENTRIES = 4096

_REQUIREMENTS: dict[SessionGuarantee, str] = {
    "read-your-writes": "read after a write by the same client",
    "monotonic-reads": "second read after a client had read a written value",
    "monotonic-writes": "pair of writes by one client whose order versions or reads reveal",
    "writes-follow-reads": "write after a read whose order versions or later reads reveal",
}


class Observation(NamedTuple):
    """A value that a client wrote or read, with its version and the write that produced it (None if initial)."""

    write: Operation | None
    version: int | None
    value: Any


class SessionChecker(Checker):
    """A checker of one session guarantee."""

    def __init__(self, guarantee: SessionGuarantee) -> None:
        self.guarantee = guarantee
        # By key and value
        self.writes: Recent[tuple[str, Any], Operation] = Recent(MAX_TABLE_ENTRIES)
        self.is_repeated: Recent[tuple[str, Any], bool] = Recent(MAX_TABLE_ENTRIES)
        # By key
        self.initial_values: Recent[str, Any] = Recent(MAX_TABLE_ENTRIES)  # the first read that no write explains
        self.is_written: Recent[str, bool] = Recent(MAX_TABLE_ENTRIES)
        self.other_calls: Recent[str, str] = Recent(MAX_TABLE_ENTRIES)  # an operation that a register does not have
        self.highest_version: Recent[str, int] = Recent(MAX_TABLE_ENTRIES)  # of the writes that have returned
        # By key and version. Concurrent writes may share a version, and a read may return before its write does.
        self.writes_at: Recent[tuple[str, int], list[Operation]] = Recent(MAX_TABLE_ENTRIES)
        self.unmatched_reads: Recent[tuple[str, int], dict[Any, Operation]] = Recent(MAX_TABLE_ENTRIES)  # by value
        # By the operation number of a write
        self.read_before_write: Recent[int, Observation] = Recent(MAX_TABLE_ENTRIES)
        # By client and key
        self.last_write: Recent[tuple[int, str], Observation] = Recent(MAX_TABLE_ENTRIES)
        self.last_read: Recent[tuple[int, str], Observation] = Recent(MAX_TABLE_ENTRIES)
        self.unexplained_read = ""
        """Why there is no verdict, after a read whose value is neither the initial one nor that of a write."""

    @property
    def requirement(self) -> str:
        return _REQUIREMENTS[self.guarantee]

    @property
    def inconclusive(self) -> str:
        if self.other_calls and not self.compared:
            return _unknown_call(next(iter(self.other_calls.values())))
        mismatches = (
            _wrong_version(read)
            for key_and_version, reads in self.unmatched_reads.items()
            for read in reads.values()
            if any(self._contradicts(read, write) for write in self.writes_at.get(key_and_version, ()))
        )
        return self.unexplained_read or next(mismatches, "")

    def verdict(self) -> Anomaly | str:
        return self.inconclusive

    def on_invoke(self, operation: Operation) -> None:
        key = operation.key
        if operation.call not in REGISTER_CALLS:
            self.other_calls.is_new(key, operation.call)
        elif operation.call != "read":
            value = _written_value(operation)
            if value is None or (key, value) in self.writes or value == self.initial_values.get(key):
                self.is_repeated.put((key, value), True)
            self.writes.put((key, value), operation)
            self.is_written.put(key, True)
            last_read = self.last_read.get((operation.client, key))
            if last_read is not None:
                self.read_before_write.put(operation.number, last_read)

    def on_complete(self, operation: Operation) -> Anomaly | None:
        if operation.status != "returned":
            return None
        session = operation.client, operation.key
        last_write = self.last_write.get(session)
        last_read = self.last_read.get(session)
        if operation.call == "read":
            current = self._observe(operation)
            if current is None:
                return None
            self.last_read.put(session, current)
            self._match_read(operation, current.write)
            reason = self._check_read(current, last_write, last_read)
            if reason and current.write is None and current.version is None and current.value is not None:
                reason += f", and no client wrote {current.value}"
        elif operation.call == "write" or (operation.call == "cas" and operation.result is True):
            current = Observation(operation, operation.version, _written_value(operation))
            self.last_write.put(session, current)
            self._match_write(operation)
            reason = self._check_write(current, last_write, last_read)
        else:
            return None
        return Anomaly(operation, reason) if reason else None

    def _observe(self, read: Operation) -> Observation | None:
        """Return what `read` has observed, or None if its place in the order of the writes is unknown."""
        key, value = read.key, read.result
        write = self.writes.get((key, value))
        if write is not None:
            is_ambiguous = (key, value) in self.is_repeated
        elif value is not None and len(self.writes) == MAX_TABLE_ENTRIES:  # Its write may have been evicted.
            is_ambiguous = True
        elif key in self.other_calls and (value is not None or key in self.is_written):
            is_ambiguous = True
            if read.version is None:
                self.unexplained_read = _unknown_call(self.other_calls[key])
        else:
            is_ambiguous = False
            if not self._may_be_initial(read) and (read.version is None or key in self.is_written):
                self.unexplained_read = f"no client wrote the value of “{read}”; record every write with ctx.invoked"
        return None if is_ambiguous and read.version is None else Observation(write, read.version, value)

    def _match_read(self, read: Operation, write: Operation | None) -> None:
        """Check that the value of `read`, which `write` wrote, belongs to its version, or else wait for its write."""
        key, value, version = read.key, read.result, read.version
        if version is None or value in map(_written_value, self.writes_at.get((key, version), ())):
            return
        self.unmatched_reads.is_new((key, version), {})
        self.unmatched_reads[key, version].setdefault(value, read)
        # A store may number its reads too, so that no write has the version of the read.
        if write is None or write.version is None or (key, value) in self.is_repeated:
            return
        if write.version < self.highest_version.get(key, write.version) <= version:
            self.unexplained_read = _wrong_version(read)

    def _match_write(self, write: Operation) -> None:
        """Record the version of `write`, which explains the reads that have returned it with the same value."""
        key, version = write.key, write.version
        if version is None:
            return
        self.writes_at.is_new((key, version), [])
        self.writes_at[key, version].append(write)
        self.unmatched_reads.get((key, version), {}).pop(_written_value(write), None)
        self.highest_version.put(key, max(version, self.highest_version.get(key, version)))

    def _contradicts(self, read: Operation, write: Operation) -> bool:
        """Return whether `read` is wrong, given that it has the version of `write` but another value.

        It may be right if another client's write of that value has not returned, because the two may share the version.
        """
        source = self.writes.get((read.key, read.result))
        return source is None or source.status == "returned" or source.client == write.client

    def _may_be_initial(self, read: Operation) -> bool:
        """Return whether the result of `read`, which no client wrote, can be the initial value of its key."""
        if read.result is not None:
            self.initial_values.is_new(read.key, read.result)
            if self.initial_values[read.key] != read.result:
                return False
        own = self.last_write.get((read.client, read.key))
        return own is None or own.version is None or read.version is None or read.version < own.version

    def _check_read(self, current: Observation, last_write: Observation | None, last_read: Observation | None) -> str:
        """Return why reading `current` violates the guarantee, or an empty string."""
        if self.guarantee == "read-your-writes":
            if last_write is not None and self._compare(current, last_write):
                return f"although it had since written {last_write.value}"
        elif last_read is None:
            return ""
        elif self.guarantee == "monotonic-reads":
            if self._compare(current, last_read):
                return f"although it had already read the newer value {last_read.value}"
        elif current.version is None and current.write is not None and last_read.write is not None:
            # Without versions, only reads reveal the order in which writes took effect.
            if self.guarantee == "monotonic-writes":
                if current.write.client == last_read.write.client and self._compare(current, last_read):
                    return f"after reading {last_read.value}, which the same writer wrote later"
            elif (dependency := self.read_before_write.get(last_read.write.number)) is not None:
                self.compared += dependency.write is not None
                if dependency.write == current.write:
                    return f"after reading {last_read.value}, whose writer had already read {current.value}"
        return ""

    def _check_write(self, current: Observation, last_write: Observation | None, last_read: Observation | None) -> str:
        """Return why writing `current` violates the guarantee, or an empty string."""
        previous = {"monotonic-writes": last_write, "writes-follow-reads": last_read}.get(self.guarantee)
        if previous is None or current.version is None or previous.version is None:
            return ""
        self.compared += 1
        if current.version > previous.version:
            return ""
        verb = "written" if self.guarantee == "monotonic-writes" else "read"
        return f"which took effect before {previous.value}, a value that the client had already {verb}"

    def _compare(self, current: Observation, earlier: Observation) -> bool:
        """Count a comparison, and return whether `current` is known to come from an older write than `earlier`."""
        if current.version is not None and earlier.version is not None:
            self.compared += 1
            return current.version < earlier.version
        if earlier.write is None:  # No value is older than the initial one.
            return False
        self.compared += 1
        if current.write is None:
            return True
        return 0 <= current.write.returned <= earlier.write.invoked and current.write.number < earlier.write.number


def _unknown_call(call: str) -> str:
    return f"it cannot check the operation {call!r}; record operations as read, write or cas"


def _wrong_version(read: Operation) -> str:
    return (
        f"the value of “{read}” was not written at its version {read.version}; "
        "check that the store returns each value with its own version"
    )


def _written_value(operation: Operation) -> Any:
    return operation.argument if operation.call == "write" else operation.argument[1]
