"""The versions of a key, and their causal order (§4.4)."""

from collections.abc import Iterable

from msgspec import Struct, field

from engine.declarations.display import Formatter
from engine.protocols.clocks import VectorClock


class Version(Struct, frozen=True):
    """The result of one write. A delete writes a tombstone, whose `value` is None.

    `clock` counts each client's writes to the key. `timestamp` (µs) comes from the writer's clock, and starts a
    tombstone's grace period. `written_at` is the true time, which clock skew does not affect. It orders siblings for
    the metrics, the checkers and the views. Both are above those of every version that this one descends from.
    """

    value: str | None
    writer: int
    clock: VectorClock[int]
    timestamp: int
    written_at: int

    def descends_from(self, other: Version) -> bool:
        """Return whether this version is `other` or a causal successor of it.

        Each write of a client descends from its previous one, so one entry of the clocks decides.
        """
        return self.clock.get(other.writer, 0) >= other.clock[other.writer]

    def display_text(self, formatter: Formatter) -> str:
        return f"{'tombstone' if self.value is None else self.value} by {formatter.agent(self.writer)}"


Versions = tuple[Version, ...]
"""Concurrent versions of one key, the oldest first. If there are several, they are called siblings."""


def reconcile(first: Versions, second: Versions) -> Versions:
    """Return the versions of both arguments, except those that another descends from (syntactic reconciliation)."""
    if first == second:
        return first
    kept = first
    for new in second:
        for old in kept:
            if old.descends_from(new):
                break
        else:
            concurrent = [old for old in kept if not new.descends_from(old)]
            kept = tuple(sorted([*concurrent, new], key=_write_order)) if concurrent else (new,)
    return kept


def reconcile_all(copies: Iterable[Versions]) -> Versions:
    """Reconcile any number of copies of a key."""
    result: Versions = ()
    for versions in copies:
        result = reconcile(result, versions) if result else versions
    return result


def is_stale(held: Versions, latest: Versions) -> bool:
    """Return whether a write in `latest` replaces a version in `held`, or is the first one for a replica with none.

    A replica that only lacks a concurrent write is not stale.
    """
    return any(version not in latest for version in held) if held else bool(latest)


def missing_versions(held: Versions, latest: Versions) -> Versions:
    """Return the versions in `latest` that are not in `held`."""
    return tuple([version for version in latest if version not in held])


def _write_order(version: Version) -> tuple[int, int]:
    return version.written_at, version.writer


def live_values(versions: Versions) -> list[str]:
    """Return the values of the versions that are not tombstones, the newest first."""
    return [version.value for version in reversed(versions) if version.value is not None]


def format_versions(versions: Versions, tombstone: str = "tombstone") -> str:
    """List the values of `versions`, the newest first."""
    return " and ".join([tombstone if version.value is None else version.value for version in reversed(versions)])


class CausalContext(Struct):
    """A summary of the versions of one key that a client has read or written. Its next write supersedes them."""

    clock: VectorClock[int] = field(default_factory=VectorClock)
    timestamp: int = 0
    written_at: int = 0

    def observe(self, versions: Versions) -> None:
        """Add `versions` to the context."""
        for version in versions:
            self.clock.merge(version.clock)
            self.timestamp = max(self.timestamp, version.timestamp)
            self.written_at = max(self.written_at, version.written_at)

    def new_version(self, value: str | None, writer: int, now: int, true_now: int) -> Version:
        """Return a version that descends from the context, and add it. `now` is the writer's clock in µs."""
        self.clock.tick(writer)
        self.timestamp = max(self.timestamp + 1, now)
        self.written_at = max(self.written_at + 1, true_now)
        return Version(value, writer, VectorClock(self.clock), self.timestamp, self.written_at)
