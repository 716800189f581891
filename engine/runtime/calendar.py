"""The calendar queue: virtual time and the pending events, ordered by (time, number).

Events are appended unsorted to buckets of 1,024 µs. A bucket is sorted when it is opened, and later additions to it are
inserted in order. The order equals a heap's, at half the cost: a push is one append, and one sort of a hundred tuples
is cheaper than a hundred pops.
"""

from bisect import bisect_left, bisect_right, insort
from collections.abc import Callable, Iterator
from heapq import heapify, heappop, heappush
from operator import itemgetter
from typing import Any

from engine.base.duration import NEVER
from engine.runtime.events import CAUSE, SENT, Event

BUCKET_BITS = 10


_MAX_PROCESSED = 1024  # processed events that may accumulate in the open bucket
_event_time = itemgetter(0)


class Calendar:
    """The virtual clock, the event counters and the pending events.

    `now` is virtual time in microseconds, `index` counts the processed events, and `number` all events ever added.
    `Context.send` appends to `buckets` directly, because it is the hot path.
    """

    __slots__ = (
        "_bucket_heap",
        "_not_sent",
        "_opened",
        "_out_of_order",
        "base",
        "buckets",
        "current",
        "index",
        "now",
        "number",
    )

    def __init__(self) -> None:
        self.now = 0
        self.index = 0
        self.number = 0
        self._not_sent = 0  # counted instead of sends, which are the hot path
        self.buckets: dict[int, list[Event]] = {}
        self._bucket_heap: list[int] = []
        self._out_of_order: set[int] = set()  # buckets whose events may not have been appended in number order
        self._opened = -1
        self.current: list[Event] = []  # the opened bucket, sorted
        self.base = 0  # position of the next event in `current`, minus `index`

    def __len__(self) -> int:
        return len(self.current) - self.position + sum(map(len, self.buckets.values()))

    def __bool__(self) -> bool:
        return self.position < len(self.current) or any(self.buckets.values())

    def __iter__(self) -> Iterator[Event]:
        """Yield the pending events in order."""
        yield from self.current[self.position :]
        for bucket in sorted(self.buckets):
            self.buckets[bucket].sort()
            yield from self.buckets[bucket]

    @property
    def position(self) -> int:
        """The position of the next event in `current`."""
        return self.base + self.index

    @property
    def earliest(self) -> int:
        """A time (µs) before which no pending event is due; NEVER if there is none."""
        if self.position < len(self.current):
            return self.now
        return self._bucket_heap[0] << BUCKET_BITS if self._bucket_heap else NEVER

    @property
    def sent(self) -> int:
        """Messages sent so far."""
        return self.number - self._not_sent

    def next_number(self) -> int:
        """Return a new event number that does not count as a send, for a duplicate or a resumed event."""
        self._not_sent += 1
        self.number += 1
        return self.number

    def schedule(self, due: int, target: int, source: int, kind: int, message: Any) -> Event:
        """Add and return a timer or start event, due at `due` (µs) and caused by the current event."""
        self._not_sent += 1
        self.number = number = self.number + 1
        event = (due, number, target, source, kind, message, self.index, self.now)
        bucket = self.buckets.get(due >> BUCKET_BITS)  # Timers often start a bucket, so an exception would be slower.
        if bucket is None:
            self.add(event)
        else:
            bucket.append(event)
        return event

    def add(self, event: Event) -> None:
        """Insert an event. Its time must not be before `now`."""
        bucket = event[0] >> BUCKET_BITS
        if bucket <= self._opened:
            insort(self.current, event, lo=self.position)
        elif bucket in self.buckets:
            self.buckets[bucket].append(event)
            if event[1] != self.number:  # a rescheduled event keeps its old number
                self._out_of_order.add(bucket)
        else:
            self.buckets[bucket] = [event]
            heappush(self._bucket_heap, bucket)

    def remove(self, event: Event) -> bool:
        """Remove a pending event. Return False if it is not pending."""
        bucket = event[0] >> BUCKET_BITS
        if bucket > self._opened:
            try:
                self.buckets.get(bucket, []).remove(event)
            except ValueError:
                return False
            return True
        current, start = self.current, self.position
        position = bisect_left(current, event, lo=start)
        if position == len(current) or current[position] != event:
            return False
        # The event loop may be iterating over this list with an end position that is now too large. Truncating the list
        # ends that iteration, and the loop calls `count_due` again.
        self.current = current[start:position] + current[position + 1 :]
        self.base = -self.index
        del current[start:]
        return True

    def rewrite_events(self, change: Callable[[Event], Event]) -> None:
        """Replace each pending event by `change(event)`, which must keep its time and number."""
        position = self.position
        self.current[position:] = [change(event) for event in self.current[position:]]
        for events in self.buckets.values():
            events[:] = [change(event) for event in events]

    def created_before(self, time: int) -> list[Event]:
        """Return the pending events that were created before `time` (µs), in no particular order."""
        groups = (self.current[self.position :], *self.buckets.values())
        return [event for events in groups for event in events if event[SENT] < time]

    def caused_by(self, index: int) -> list[Event]:
        """Return the pending events that the event `index` created, in no particular order."""
        groups = (self.current[self.position :], *self.buckets.values())
        return [event for events in groups for event in events if event[CAUSE] == index]

    def find(self, number: int) -> Event | None:
        """Return the pending event with this number, or None."""
        return next((event for event in self if event[1] == number), None)

    def next_time(self) -> int | None:
        """Return the time of the next event in µs, or None if none is pending."""
        while self.position >= len(self.current):
            if not self._bucket_heap:
                return None
            self._open_next_bucket()
        return self.current[self.position][0]

    def count_due(self, until: int) -> int:
        """Return how many events of the open bucket are due at or before `until` (µs), opening the next bucket if
        needed.

        Only the event loop may call this, and not while it iterates over `current`.
        """
        current, position = self.current, self.base + self.index
        if position > _MAX_PROCESSED and 2 * position > len(current):
            self._drop_processed()
            position = 0
        while position >= len(current):
            if not self._bucket_heap or self._bucket_heap[0] << BUCKET_BITS > until:
                return 0
            self._open_next_bucket()
            current, position = self.current, 0
        if current[-1][0] <= until:
            return len(current) - position
        return bisect_right(current, until, lo=position, key=_event_time) - position

    def _drop_processed(self) -> None:
        """Drop past events from `current`: zero-delay events would otherwise grow it without bound, and the event loop
        skips over it from the start."""
        del self.current[: self.position]
        self.base = -self.index

    def _open_next_bucket(self) -> None:
        """Open and sort the next bucket, which must exist."""
        self._opened = heappop(self._bucket_heap)
        self.current = self.buckets.pop(self._opened)
        if self._opened in self._out_of_order:
            self._out_of_order.remove(self._opened)
            self.current.sort()
        elif len(self.current) > 1:
            # The sort is stable, so events of the same time stay in number order. It is faster than comparing tuples.
            self.current.sort(key=_event_time)
        self.base = -self.index

    def state(self) -> dict[str, Any]:
        """Return the clock, the counters and the pending events for a checkpoint."""
        return {
            "now": self.now,
            "index": self.index,
            "number": self.number,
            "not sent": self._not_sent,
            "opened": self._opened,
            "current": self.current[self.position :],
            "buckets": {bucket: list(events) for bucket, events in self.buckets.items()},
        }

    def load(self, state: dict[str, Any]) -> None:
        """Restore the clock, the counters and the pending events from a checkpoint."""
        self.now, self.index, self.number = state["now"], state["index"], state["number"]
        self._not_sent, self._opened = state["not sent"], state["opened"]
        self.current = list(state["current"])
        self.base = -self.index
        self.buckets.clear()  # in place: contexts hold it
        self.buckets.update((bucket, list(events)) for bucket, events in state["buckets"].items())
        self._bucket_heap = list(self.buckets)
        self._out_of_order = set(self.buckets)
        heapify(self._bucket_heap)
