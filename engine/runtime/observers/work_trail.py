"""The readings of a run's work since a fault, which the application compares with those of the control run."""

from __future__ import annotations

from array import array
from bisect import bisect_right
from typing import NamedTuple

from engine.declarations.work import Work

MAX_STEPS = 4_000  # of the recent window


class WorkPoint(NamedTuple):
    """The event count and the `Work` of a run at one reading. Work that has no queue counts as `NO_QUEUE` waiting."""

    events: int
    done: int
    waiting: int


NO_QUEUE = -1
_FIELDS = len(WorkPoint._fields)


class WorkTrail:
    """The readings for `MAX_STEPS` after the start of each fault period.

    They are kept in arrays, which a checkpoint stores quickly.
    """

    def __init__(self) -> None:
        self._end = -1  # µs
        self._times = array("q")
        self._values = array("q")

    def start(self, time: int, step: int, events: int, work: Work | None) -> None:
        """Append the `work` just before a fault at `time`, and keep the readings at the next steps (both in µs)."""
        self._end = time + MAX_STEPS * step
        self.add(time, events, work)

    def add(self, time: int, events: int, work: Work | None) -> None:
        """Append a reading, unless the scenario measures no work or no fault is recent enough."""
        if work is not None and time <= self._end:
            self._times.append(time)
            self._values.extend(point_of(events, work))

    def at(self, time: int) -> WorkPoint | None:
        """Return the latest reading up to `time` (µs), or None if there is none."""
        end = _FIELDS * bisect_right(self._times, time)
        return WorkPoint(*self._values[end - _FIELDS : end]) if end else None


def point_of(events: int, work: Work) -> WorkPoint:
    """Return `work` in the form of a trail."""
    return WorkPoint(events, work.done, NO_QUEUE if work.waiting is None else work.waiting)
