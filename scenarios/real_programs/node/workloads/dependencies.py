"""Infers the dependencies between transactions from what they read, as Elle does (Kingsbury and Alvaro 2020).

Every written value is unique, so each read identifies its writer. A transaction of unknown outcome has committed if
another one read its write.
"""

from collections.abc import Iterator, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from scenarios.real_programs.node.calls import Call, Violation, violation
from scenarios.real_programs.node.protocol import brief
from scenarios.real_programs.node.workloads.isolation import Edge, order_edges
from scenarios.real_programs.node.workloads.models import Order


class Read(NamedTuple):
    """A read by the transaction at position `reader`. A register's value is a tuple of at most one element."""

    reader: int
    key: int
    values: tuple[Any, ...]
    own_writes: tuple[int, ...]  # what the transaction had written to the key before


class TransactionHistory:
    """The reads and writes of a history. A subclass knows how the versions of a key are ordered."""

    def __init__(self, calls: Sequence[Call]) -> None:
        self.calls = calls
        self.writers: dict[int, dict[int, int]] = {}  # key → value → position of its transaction
        self.writes: dict[tuple[int, int], list[int]] = {}  # (position, key) → values in order
        self.reads: list[Read] = []
        for index, call in enumerate(calls):
            for function, key, value in (call.reply if call.outcome == "ok" else call.request)["txn"]:
                if function != "r":
                    self.writers.setdefault(key, {})[value] = index
                    self.writes.setdefault((index, key), []).append(value)
                elif call.outcome == "ok":
                    self.reads.append(Read(index, key, self.as_values(value), tuple(self.writes.get((index, key), ()))))

    def as_values(self, result: Any) -> tuple[Any, ...]:
        """Return the result of a read as a tuple of written values."""
        raise NotImplementedError

    def external_values(self, read: Read) -> tuple[Any, ...] | None:
        """Return what `read` saw of other transactions, or None if it does not show that."""
        raise NotImplementedError

    def edges(self, read_order: Order | None) -> Iterator[Edge]:
        """Yield the dependencies, given that transactions see ever newer versions in `read_order`.

        Call this only if there is no garbage read.
        """
        raise NotImplementedError

    @cached_property
    def committed(self) -> set[int]:
        """The positions of the transactions that were acknowledged, or whose writes were read and that did not fail."""
        observed = {self.writers[read.key][value] for read in self.reads for value in read.values}
        return {
            index
            for index, call in enumerate(self.calls)
            if call.outcome == "ok" or (index in observed and call.outcome != "failed")
        }

    def anomalies(self) -> Iterator[Violation]:
        """Yield the anomalies that need no cycle search. After a garbage read, the others are not looked for."""
        for read in self.reads:
            for value in read.values:
                if type(value) is not int or value not in self.writers.get(read.key, ()):
                    yield self._violation(
                        "garbage read", f"key {read.key} has {brief(value)}, which nobody wrote", read
                    )
                    return
        yield from self._future_reads()
        yield from self._invalid_versions()
        yield from self._dirty_reads()
        yield from self._internal_anomalies()
        yield from self._lost_updates()

    def _invalid_versions(self) -> Iterator[Violation]:
        yield from ()

    def _violation(self, anomaly: str, text: str, read: Read, *others: int) -> Violation:
        return violation(anomaly, text, [self.calls[index] for index in (read.reader, *others)])

    def _future_reads(self) -> Iterator[Violation]:
        for read in self.reads:
            later_writes = self.writes.get((read.reader, read.key), [])[len(read.own_writes) :]
            if any(value in read.values for value in later_writes):
                yield self._violation("G1c", f"a transaction read its own later write to key {read.key}", read)

    def _dirty_reads(self) -> Iterator[Violation]:
        for read in self.reads:
            for value in read.values:
                writer = self.writers[read.key][value]
                if self.calls[writer].outcome == "failed":
                    yield self._violation(
                        "G1a", f"key {read.key} has {value} from an aborted transaction", read, writer
                    )
            for value in (self.external_values(read) or ())[-1:]:
                writer = self.writers[read.key][value]
                if writer != read.reader and self.writes[writer, read.key][-1] != value:
                    text = f"a read of key {read.key} ends with {value}, an intermediate write of another transaction"
                    yield self._violation("G1b", text, read, writer)

    def _internal_anomalies(self) -> Iterator[Violation]:
        first_seen: dict[tuple[int, int], tuple[Any, ...]] = {}
        for read in self.reads:
            seen = self.external_values(read)
            if read.own_writes and read.values[-1:] != read.own_writes[-1:]:
                yield self._violation("internal", f"a transaction did not read its own write to key {read.key}", read)
            elif seen is not None and first_seen.setdefault((read.reader, read.key), seen) != seen:
                yield self._violation("internal", f"key {read.key} changed between two reads of one transaction", read)

    def _lost_updates(self) -> Iterator[Violation]:
        updaters: dict[tuple[int, tuple[Any, ...]], int] = {}
        for read in self.reads:
            seen = self.external_values(read)
            if seen is not None and (read.reader, read.key) in self.writes:
                other = updaters.setdefault((read.key, seen), read.reader)
                if other != read.reader:
                    text = f"two transactions read the same version of key {read.key}, and both updated it"
                    yield self._violation("lost update", text, read, other)


class ListHistory(TransactionHistory):
    """A history of appends to lists. The longest read of a key gives the order of its versions."""

    def as_values(self, result: Any) -> tuple[Any, ...]:
        return tuple(result or ())

    def external_values(self, read: Read) -> tuple[Any, ...] | None:
        length = len(read.values) - len(read.own_writes)
        return read.values[:length] if length >= 0 and read.values[length:] == read.own_writes else None

    def _longest_reads(self) -> dict[int, Read]:
        return {read.key: read for read in sorted(self.reads, key=lambda read: len(read.values))}

    def _invalid_versions(self) -> Iterator[Violation]:
        longest = self._longest_reads()
        for read in self.reads:
            other = longest[read.key]
            if len(set(read.values)) < len(read.values):
                yield self._violation("duplicate element", f"key {read.key} has an element twice", read)
            elif other.values[: len(read.values)] != read.values:
                text = f"key {read.key} was read as {brief(read.values)} and as {brief(other.values)}"
                yield self._violation("incompatible order", text, read, other.reader)
        for read in longest.values():
            yield from self._reordered_appends(read)

    def _reordered_appends(self, read: Read) -> Iterator[Violation]:
        """Yield the transactions whose appends are not in `read` in the order in which they were made."""
        appends: dict[int, list[int]] = {}
        for value in read.values:
            appends.setdefault(self.writers[read.key][value], []).append(value)
        for writer, found in appends.items():
            written = self.writes[writer, read.key]
            if found != written[: len(found)]:
                text = f"a transaction appended {brief(written)} to key {read.key}, but the list has {brief(found)}"
                yield self._violation("incompatible order", text, read, writer)

    def _internal_anomalies(self) -> Iterator[Violation]:
        for read in self.reads:
            if self.external_values(read) is None:
                yield self._violation("internal", f"a transaction did not read its own appends to key {read.key}", read)
        yield from super()._internal_anomalies()

    def _without_aborted(self, key: int, values: tuple[Any, ...]) -> tuple[Any, ...]:
        return tuple([value for value in values if self.writers[key][value] in self.committed])

    def edges(self, read_order: Order | None) -> Iterator[Edge]:
        orders = {key: self._without_aborted(key, read.values) for key, read in self._longest_reads().items()}
        later_writers = {  # of committed appends that no read has seen; they follow all that were seen
            key: [
                writer
                for value, writer in self.writers.get(key, {}).items()
                if value not in order and writer in self.committed
            ]
            for key, order in orders.items()
        }
        for read in self.reads:  # where dirty reads are allowed, the longest read may have been rolled back
            values = self._without_aborted(read.key, read.values)
            if orders[read.key][: len(values)] != values:
                later_writers[read.key] = []

        def next_writers(key: int, length: int) -> list[int]:
            return [self.writers[key][orders[key][length]]] if length < len(orders[key]) else later_writers[key]

        for key, order in orders.items():
            for length, value in enumerate(order, 1):
                for writer in next_writers(key, length):
                    yield Edge(self.writers[key][value], writer, "ww", key)
        for read in self.reads:
            seen = self.external_values(read)
            if seen:
                yield Edge(self.writers[read.key][seen[-1]], read.reader, "wr", read.key)
            for writer in () if seen is None else next_writers(read.key, len(seen)):
                yield Edge(read.reader, writer, "rw", read.key)


class RegisterHistory(TransactionHistory):
    """A history of writes to registers. A version is identified by its key and its writer; None wrote the initial null.

    Only part of the version order is known: the initial null comes first, and a write follows the version that its
    transaction read. With a `read_order`, each transaction also starts from a version that is at least as new as those
    that earlier ones left. Elle calls these options `wfr-keys?`, `sequential-keys?` and `linearizable-keys?`.
    """

    def as_values(self, result: Any) -> tuple[Any, ...]:
        return () if result is None else (result,)

    def external_values(self, read: Read) -> tuple[Any, ...] | None:
        return None if read.own_writes else read.values

    def edges(self, read_order: Order | None) -> Iterator[Edge]:
        readers: dict[int, dict[int | None, list[int]]] = {key: {} for key in self.writers}  # by key and version
        for read in self.reads:
            if not read.own_writes and read.key in self.writers and not self._is_intermediate(read):
                version = self.writers[read.key][read.values[0]] if read.values else None
                readers[read.key].setdefault(version, []).append(read.reader)
                if version is not None:
                    yield Edge(version, read.reader, "wr", read.key)
        yield from self._overwritten_reads()
        for key, by_version in readers.items():
            for (older, newer), premise in self._version_order(key, by_version, read_order).items():
                if older is not None:
                    yield Edge(older, newer, "ww", key, premise)
                for reader in by_version.get(older, ()):
                    yield Edge(reader, newer, "rw", key, premise)

    def _overwritten_reads(self) -> Iterator[Edge]:
        """Yield the write dependencies of interleaved transactions, whose reads show no version that the order has.

        Such a read returns an intermediate write, or follows a write of its own transaction. A later write of that
        transaction still overwrites the value. The reverse does not hold: weak models let a read miss an own write.
        """
        for read in self.reads:
            is_overwritten = len(self.writes.get((read.reader, read.key), ())) > len(read.own_writes)
            if read.values and is_overwritten and (read.own_writes or self._is_intermediate(read)):
                value = read.values[0]
                yield Edge(self.writers[read.key][value], read.reader, "ww", read.key, overwritten=value)

    def _is_intermediate(self, read: Read) -> bool:
        return any(self.writes[self.writers[read.key][value], read.key][-1] != value for value in read.values)

    def _version_order(
        self, key: int, readers: dict[int | None, list[int]], read_order: Order | None
    ) -> dict[tuple[int | None, int], Edge | None]:
        """Return pairs of an older and a newer version of `key`, each with the order edge that it needs, if any."""
        writers = {writer: writer for writer in self.writers[key].values() if writer in self.committed}
        pairs: dict[tuple[int | None, int], Edge | None] = {(None, writer): None for writer in writers}
        seen = {reader: version for version, group in readers.items() for reader in group}
        for version, group in readers.items():
            pairs |= {(version, reader): None for reader in group if reader in writers}
        if read_order:
            first, last = {**writers, **seen}, {**seen, **writers}  # the versions of each transaction
            positions = sorted(first)
            for edge in order_edges([self.calls[position] for position in positions], read_order):
                premise = Edge(positions[edge.source], positions[edge.target], edge.kind)
                older, newer = last[premise.source], first[premise.target]
                if newer is not None and older != newer:  # a late read of null already precedes every write
                    pairs.setdefault((older, newer), premise)
        return pairs


class ZeroRegisterHistory(RegisterHistory):
    """A history of registers in which a read may return a placeholder instead of the initial null."""

    def as_values(self, result: Any) -> tuple[Any, ...]:
        return () if is_placeholder(result) else super().as_values(result)


def is_placeholder(result: Any) -> bool:
    """Return whether `result` is 0, which a Go map has for a missing key, or -1. Clients write values from 1."""
    return type(result) is int and result in (0, -1)
