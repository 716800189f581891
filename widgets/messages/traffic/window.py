"""The time that the numbers and the histories of the network view cover.

While the run plays, both end at the last *tick*: a whole number of real seconds after the last fault or repair. The
text therefore stays still between ticks, and depends only on the run, the moment and the speed.
"""

from bisect import bisect_left
from collections.abc import Sequence
from itertools import pairwise
from operator import attrgetter
from typing import NamedTuple

from engine.base.duration import NEVER, SECOND
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Passage

BARS = 10
"""The bars of a history. The window is at most as long as these."""
MIN_BARS_FOR_RATE = 2
"""A shorter window gives counts instead of rates."""

_HOURLY_LENGTH = 201 * SECOND  # from this length on, all rates are per hour, because one message would be 0.00/s
_DUE = attrgetter("due")


class RateWindow(NamedTuple):
    """The numbers count the messages that ended from `start` until before `end`. All times are virtual µs."""

    start: int
    end: int
    tick: int  # the end of the last bar
    bar: int  # the length of a bar: a real second, but no less than at the default speed
    changed_at: int  # the last fault or repair; messages that were sent before it do not count
    disturbed_at: int  # the start of the oldest active fault; NEVER if there is none, or if the run has recovered
    retained_from: int  # older messages are unknown
    is_truncated: bool  # whether the run is so busy that hardly a bar is retained

    @classmethod
    def of(cls, view: NetworkView, speed: float | None, *, is_playing: bool) -> RateWindow:
        """Return the window at `speed`, where None is max speed. That of a paused run includes the latest event."""
        period = max(1, round((speed or view.default_speed) * SECOND))
        bar = max(period, round(view.default_speed * SECOND))
        changed_at, retained_from = view.faults.changed_at, min(view.retained_from, view.now)
        is_truncated = retained_from > max(0, view.now - (MIN_BARS_FOR_RATE + 1) * bar)
        tick = view.now - (view.now - changed_at) % period if is_playing and not is_truncated else view.now + 1
        start = max(changed_at, _oldest_time(tick, bar, retained_from, is_truncated=is_truncated))
        end = tick if tick > start else view.now + 1
        disturbed_at = NEVER if view.faults.has_recovered else view.faults.active_since
        return cls(start, end, tick, bar, changed_at, disturbed_at, retained_from, is_truncated)

    @property
    def length(self) -> int:
        """The length in µs, which is at least 1."""
        return self.end - self.start

    @property
    def has_rates(self) -> bool:
        """Whether the window is long enough for rates, or else has all the messages that are retained."""
        is_full = self.is_truncated and self.start > self.changed_at and self.length > 1
        return is_full or self.length >= MIN_BARS_FOR_RATE * self.bar

    @property
    def bar_starts(self) -> range:
        """The time at which each bar starts, oldest first."""
        return range(self.tick - BARS * self.bar, self.tick, self.bar)

    def across_changes(self, bars: int) -> RateWindow:
        """Return the window of the last `bars`, including those before the last fault or repair."""
        oldest = _oldest_time(self.tick, self.bar, self.retained_from, is_truncated=self.is_truncated)
        start = max(oldest, self.tick - bars * self.bar)
        return self._replace(start=start, end=self.tick if self.tick > start else self.end, changed_at=0)

    def after(self, time: int) -> RateWindow:
        """Return the part of the window whose bars start after `time`."""
        return self._replace(start=max(self.start, self.tick - (self.tick - time - 1) // self.bar * self.bar))

    def select(self, ended: Sequence[Passage]) -> list[Passage]:
        """Return those of the `ended` messages that the numbers count."""
        changed_at = self.changed_at
        return [one for one in between(ended, self.start, self.end) if one.sent >= changed_at]

    def count_by_bar(self, ended: Sequence[Passage]) -> list[int]:
        """Return how many of the `ended` messages ended in each bar."""
        edges = [bisect_left(ended, time, key=_DUE) for time in (*self.bar_starts, self.tick)]
        return [end - start for start, end in pairwise(edges)]

    def format_amount(self, messages: int) -> str:
        """Format a number of messages in the window as a rate or a count, in at most five cells."""
        if not self.has_rates:
            return str(messages)
        unit, seconds = ("h", 3600) if self.length >= _HOURLY_LENGTH else ("s", 1)
        return f"{_format_rate(messages * seconds * SECOND / self.length)}/{unit}"


def _oldest_time(tick: int, bar: int, retained_from: int, *, is_truncated: bool) -> int:
    """Return the time (µs) from which the bars before `tick` have all their messages."""
    first_whole_bar = tick - (tick - retained_from) // bar * bar  # which stays still, unlike `retained_from`
    return max(first_whole_bar if retained_from and not is_truncated else retained_from, tick - BARS * bar)


def _format_rate(rate: float) -> str:
    """Format a rate in at most three cells."""
    if 0 < rate < 0.05:
        return f"{max(0.01, rate):.2f}".lstrip("0")
    if 0 < rate < 9.95:
        return f"{rate:.1f}"
    if rate < 999.5:
        return f"{rate:.0f}"
    return f"{rate / 1e3:.0f}k" if rate < 99_500 else f"{rate / 1e6:.1f}M".lstrip("0")


def between(ended: Sequence[Passage], start: int, end: int) -> Sequence[Passage]:
    """Return those of the `ended` messages, which are sorted by time, that ended from `start` until before `end`."""
    return ended[bisect_left(ended, start, key=_DUE) : bisect_left(ended, end, key=_DUE)]


def two_digit_duration(micros: int) -> str:
    """Format `micros` with about two digits, for a narrow label: `25ms`, `1.5s`, `20m`."""
    seconds = micros / SECOND
    if seconds < 0.0995:
        return f"{round(micros / 1000, 1):.2g}ms"
    if seconds < 1000:
        return f"{seconds:.2g}s" if seconds < 10 else f"{seconds:.0f}s"
    return f"{seconds / 60:.0f}m" if seconds < 36_000 else f"{seconds / 3600:.0f}h"
