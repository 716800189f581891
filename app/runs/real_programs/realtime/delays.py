"""Detects that a busy machine delays a real-time run: Swarmscope's event loop, or a thread of a program."""

import os
import sys
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import suppress
from pathlib import Path

SAMPLE_INTERVAL_S = 0.5  # between two readings of the programs' waiting times
WAITS_PER_SAMPLE = 2  # The waits of a thread add up, so a sample may hold this many of the longest tolerated delay.
NANOSECOND_S = 1e-9


def processor_waits(sessions: Collection[int]) -> dict[int, float]:
    """Return the seconds for which each thread in `sessions` has waited for a processor. Only Linux reports this."""
    waits = {}
    for folder in _thread_folders(sessions):
        with suppress(OSError, IndexError):  # It has exited, or the kernel keeps no such statistics.
            waits[int(folder.name)] = int((folder / "schedstat").read_bytes().split()[1]) * NANOSECOND_S
    return waits


def _thread_folders(sessions: Collection[int]) -> Iterator[Path]:
    for name in os.listdir("/proc") if sys.platform == "linux" else ():  # noqa: PTH208 - Path objects are slow
        with suppress(OSError):
            if name.isdigit() and os.getsid(int(name)) in sessions:
                yield from list(Path("/proc", name, "task").iterdir())


class DelayMonitor:
    """Watches a run from its creation on. `read_waits` returns the `processor_waits` of the run's programs."""

    def __init__(
        self,
        tolerance_s: float,
        read_waits: Callable[[], dict[int, float]],
        clock: Callable[[], float] = time.monotonic,
    ) -> None:
        self.is_late = False
        """Whether any delay has exceeded the tolerance."""
        self._tolerance_s = tolerance_s
        self._read_waits = read_waits
        self._clock = clock
        self._waits = read_waits()
        self._checked_at = self._sampled_at = clock()

    def check(self, slept_s: float, *, is_last: bool = False) -> None:
        """Measure the delays since the previous call. The event loop has meant to sleep for `slept_s` since then."""
        now = self._clock()
        self.is_late |= now - self._checked_at - slept_s > self._tolerance_s
        self._checked_at = now
        if not self.is_late and (is_last or now - self._sampled_at >= SAMPLE_INTERVAL_S):
            before, self._waits, self._sampled_at = self._waits, self._read_waits(), now
            longest = max([wait - before.get(thread, 0.0) for thread, wait in self._waits.items()], default=0.0)
            self.is_late = longest > WAITS_PER_SAMPLE * self._tolerance_s
