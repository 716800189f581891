"""Chooses the windows that the detectors read, so that the analysis of a long run stays cheap.

The choice depends only on the events, so a run always has the same findings.
"""

from typing import NamedTuple

from engine.analysis.window import LOST, TIMER, Window

FULLY_READ = 4_096  # events at the start of a run
MAX_SHARE = 1 / 32  # of the later events that are read in the long run
MAX_CREDIT = 8_192  # events that can be read in a row after a quiet period
ROUTINE_INTERVAL = 64  # windows after which one is read even if nothing has changed
WINDOWS_AFTER_CHANGE = 3
LATE_RATIO = 2  # a message is late if it takes this multiple of the median delay
RATE_RATIO = 2


class WindowSummary(NamedTuple):
    """The result of a quick pass over a window: its duration in µs, and the numbers of its unusual messages."""

    duration: int
    late: int
    undelivered: int

    def differs_from(self, other: WindowSummary) -> bool:
        """Return whether the difference is too large to be chance."""
        shorter, longer = sorted((self.duration, other.duration))
        counts = ((self.late, other.late), (self.undelivered, other.undelivered))
        return longer > RATE_RATIO * shorter or any(
            max(pair) > 3 * min(pair) + (4 if min(pair) else 0) for pair in counts
        )


class WindowSampler:
    """Selects all early windows, then those that differ from the last one read, and a few routine ones."""

    def __init__(self) -> None:
        self._credit = float(MAX_CREDIT)
        self._skipped = 0
        self._to_read = 0  # windows that are still to be read after a change
        self._late_delay = 0
        self._last_read: WindowSummary | None = None

    def selects(self, window: Window) -> bool:
        """Return whether the detectors should read `window`. Call this for every window, in order."""
        size = len(window.events)
        if window.end.event > FULLY_READ:
            self._credit = min(MAX_CREDIT, self._credit + MAX_SHARE * size)
            if self._credit < size or not self._is_due(window):
                self._skipped += 1
                return False
            self._credit -= size
        self._skipped = 0
        self._late_delay = LATE_RATIO * window.typical_delay
        self._last_read = self._summarize(window)
        return True

    def _is_due(self, window: Window) -> bool:
        if self._to_read:
            self._to_read -= 1
            return True
        if self._last_read is None or self._summarize(window).differs_from(self._last_read):
            self._to_read = WINDOWS_AFTER_CHANGE - 1
            return True
        return self._skipped >= ROUTINE_INTERVAL

    def _summarize(self, window: Window) -> WindowSummary:
        limit = self._late_delay
        unusual = [
            kind
            for time, _, _, _, kind, _, _, sent in window.events
            if kind < TIMER and (kind >= LOST or time - sent > limit)
        ]
        undelivered = sum([kind >= LOST for kind in unusual])
        return WindowSummary(window.end.time - window.start.time, len(unusual) - undelivered, undelivered)
