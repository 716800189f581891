"""Livelock detection: handlers that keep creating events with no delay, so that virtual time never advances.

The check runs at fixed event counts, so it is cheap and does not depend on how the run is divided into slices. It uses
the trace to find the first event of the current microsecond.
"""

from typing import Any

from engine.base.duration import NEVER, format_duration
from engine.runtime.events import TIME
from engine.runtime.trace.ring import CAPACITY
from engine.runtime.trace.trace import Trace

LIMIT = 1_000_000
"""The number of events within one microsecond that ends a run. An all-to-all broadcast of 1,000 agents has 999,000."""


class LivelockDetector:
    """Detects a livelock in one run. Call `check` when the event count reaches `next_check`."""

    def __init__(self, trace: Trace) -> None:
        self._trace = trace
        self._time = -1  # the virtual time at the last check
        self._events_before = 0  # the event count before the first event at that time
        self.next_check = CAPACITY
        self.error = ""
        """The error message after a livelock; otherwise empty."""

    def check(self, index: int, now: int) -> bool:
        """Check for progress after `index` events, at time `now` (µs). Return True if a livelock is newly detected."""
        if now != self._time:
            self._time, self._events_before = now, index - self._count_events_at_time(index, now)
        elif index - self._events_before >= LIMIT:
            self.error = f"livelock at {format_duration(now)}: {LIMIT:,} events happened within one microsecond"
            self.next_check = NEVER
            return True
        self.next_check = min(index + CAPACITY - index % CAPACITY, max(index + 1, self._events_before + LIMIT))
        return False

    def _count_events_at_time(self, index: int, now: int) -> int:
        """Count the latest events that happened at `now`, which differs from the time of the previous check."""
        ring = self._trace.ring
        for back in range(CAPACITY):
            event = ring.at(index - back)
            if event is None or event[TIME] != now:
                return back
        return CAPACITY

    def state(self) -> tuple[Any, ...]:
        """Return the detector's state for a checkpoint."""
        return self._time, self._events_before, self.next_check, self.error

    def load(self, state: tuple[Any, ...]) -> None:
        """Restore the detector's state from a checkpoint."""
        self._time, self._events_before, self.next_check, self.error = state
