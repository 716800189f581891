"""Logical clocks, which order events without physical time."""

from collections.abc import Hashable, Mapping

from msgspec import Struct


class LamportClock(Struct):
    """A counter that gives a cause a smaller timestamp than its effects. The converse does not hold.

    L. Lamport, Time, Clocks, and the Ordering of Events in a Distributed System, CACM 21(7), 1978.

    Attributes:
        time: The latest timestamp.
    """

    time: int = 0

    def tick(self, heard: int = 0) -> int:
        """Advance the clock and return the new timestamp. `heard` is the timestamp of a received message, if any."""
        self.time = max(self.time, heard) + 1
        return self.time


class VectorClock[K: Hashable](dict[K, int]):
    """The number of known events of each host (C. Fidge 1988; F. Mattern 1989).

    One clock is before another exactly if its event happened before the other's.
    """

    def tick(self, host: K) -> None:
        """Count an event of `host`."""
        self[host] = self.get(host, 0) + 1

    def merge(self, other: Mapping[K, int]) -> None:
        """Take the element-wise maximum with `other`, the clock of a received message."""
        for host, count in other.items():
            if count > self.get(host, 0):
                self[host] = count

    def is_before(self, other: Mapping[K, int]) -> bool:
        """Return whether this clock happened before `other`."""
        return self != other and all(count <= other.get(host, 0) for host, count in self.items())
