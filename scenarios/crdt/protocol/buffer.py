"""The deltas or operations that a replica keeps for retransmission."""

from collections.abc import Iterable

from msgspec import Struct, field

from engine.protocols.clocks import VectorClock
from scenarios.crdt.protocol.clocks import Clock, includes

MAX_BUFFERED = 256


class SendBuffer[T](Struct):
    """The latest changes to a replica, oldest first, each with the clock entries that it advanced."""

    changes: list[tuple[Clock, T]] = []
    discarded: VectorClock[int] = field(default_factory=VectorClock)  # counts the updates that are no longer here

    def append(self, advanced: Clock, change: T) -> None:
        """Add a change. If the buffer is full, discard the oldest."""
        self.changes.append((advanced, change))
        if len(self.changes) > MAX_BUFFERED:
            self._discard_oldest()

    def since(self, clock: Clock) -> list[T] | None:
        """Return the changes that a replica with `clock` lacks, or None if some of them were discarded."""
        if not includes(clock, self.discarded):
            return None
        return [change for advanced, change in self.changes if not includes(clock, advanced)]

    def discard_acknowledged(self, clocks: Iterable[Clock]) -> None:
        """Discard the oldest changes that all `clocks` count. A replica that needs the whole state is ignored."""
        served = [clock for clock in clocks if includes(clock, self.discarded)]
        while served and self.changes:
            for clock in served:
                if not includes(clock, self.changes[0][0]):
                    return
            self._discard_oldest()

    def _discard_oldest(self) -> None:
        advanced, _ = self.changes.pop(0)
        self.discarded.merge(advanced)
