"""Limits the number of clusters that run at once, so that they do not delay each other."""

import threading
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass

DECREASE_FACTOR = 0.6


@dataclass(eq=False)
class Slot:
    """The permission to run one test. If it `is_exclusive`, no other test runs at the same time."""

    is_exclusive: bool = False
    is_starting: bool = True
    is_late: bool = False
    was_shared: bool = False
    """Whether another test has run at the same time."""
    decreases: int = 0
    """How often the limit had been lowered when this test started."""


class Throttle:
    """Admits up to `most` tests at once. A late test lowers the limit; each test that is on time raises it by one.

    Only one test starts at a time, because starting its processes costs more than running them.
    """

    def __init__(self, most: int) -> None:
        self.most = most
        self.limit = most
        self.peak = 0
        """The largest number of tests that have run at once."""
        self._running: list[Slot] = []
        self._waiting: deque[Slot] = deque()
        self._decreases = 0
        self._changed = threading.Condition()

    @property
    def running(self) -> int:
        return len(self._running)

    @contextmanager
    def admit(self, *, is_urgent: bool = False, is_exclusive: bool = False) -> Iterator[Slot]:
        """Wait until a test may start, and hold its slot during the block. An urgent test goes first."""
        slot = Slot(is_exclusive)
        with self._changed:
            (self._waiting.appendleft if is_urgent else self._waiting.append)(slot)
            self._changed.wait_for(lambda: self._can_start(slot))
            self._waiting.remove(slot)
            self._running.append(slot)
            slot.decreases = self._decreases
            self.peak = max(self.peak, self.running)
            for other in self._running:
                other.was_shared |= self.running > 1
        try:
            yield slot
        finally:
            with self._changed:
                self._running.remove(slot)
                if not (slot.is_late or slot.is_starting):
                    self.limit = min(self.most, self.limit + 1)
                self._changed.notify_all()

    def report_started(self, slot: Slot) -> None:
        """Record that the processes of a test have started."""
        with self._changed:
            slot.is_starting = False
            self._changed.notify_all()

    def report_late(self, slot: Slot) -> None:
        """Record that a test is late. Tests that started before the latest decrease do not cause another one."""
        with self._changed:
            slot.is_late = True
            if slot.decreases == self._decreases:
                self._decreases += 1
                self.limit = max(1, int(DECREASE_FACTOR * min(self.limit, self.running)))

    def _can_start(self, slot: Slot) -> bool:
        if self._waiting[0] is not slot or any(other.is_starting or other.is_exclusive for other in self._running):
            return False
        return self.running < (1 if slot.is_exclusive else self.limit)
