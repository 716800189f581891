"""Map times to timeline columns, and choose the most important key event of each column."""

from bisect import bisect_left
from functools import lru_cache
from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.panes import KeyEvent
from widgets.kit.glyphs import DOT
from widgets.kit.text import cells, clean

RANKS: tuple[Tone, ...] = ("bad", "warn", "accent", "good", "plain", "dim")
"""Tones of key events, the most important first."""


class TimeScale(NamedTuple):
    """A linear scale from time 0 in the first of `width` columns to `span` (µs) in the last."""

    width: int
    span: int

    def column(self, time: int) -> int:
        """Return the column of `time` (µs)."""
        if self.width < 2 or self.span <= 0:
            return 0
        time = min(max(time, 0), self.span)
        return (2 * time * (self.width - 1) + self.span) // (2 * self.span)

    def time(self, column: int) -> int:
        """Return the time (µs) at the centre of `column`."""
        if self.width < 2:
            return 0
        steps = self.width - 1
        return (2 * min(max(column, 0), steps) * self.span + steps) // (2 * steps)

    def first_time(self, column: int) -> int:
        """Return the earliest time (µs) that is drawn in `column` or to its right."""
        if column <= 0 or self.span <= 0:
            return 0 if column <= 0 else 1
        if column >= self.width:
            return self.span + 1
        return -((1 - 2 * column) * self.span // (2 * (self.width - 1)))

    @property
    def step(self) -> int:
        """The duration of one column (µs), at least 1."""
        return max(1, self.span // max(1, self.width - 1))


class KeyEventIndex:
    """A branch's key events, grouped by importance so that a bar of any width can be filled quickly."""

    __slots__ = ("_groups",)

    def __init__(self, key_events: tuple[KeyEvent, ...]) -> None:
        by_tone: dict[Tone, list[KeyEvent]] = {}
        for mark in key_events:
            by_tone.setdefault(mark.tone, []).append(mark)
        self._groups = [(group, [mark.time for mark in group]) for tone in RANKS if (group := by_tone.get(tone))]

    def by_column(self, scale: TimeScale, start: int, end: int) -> dict[int, KeyEvent]:
        """Return each column's most important key event from `start` to `end` (µs, inclusive).

        The latest wins a tie.
        """
        visible: dict[int, KeyEvent] = {}
        edges = _column_start_times(scale)
        for group, times in self._groups:
            low, high = bisect_left(times, start), bisect_left(times, end + 1)
            if high - low <= scale.width:
                for mark in group[low:high][::-1]:
                    visible.setdefault(scale.column(mark.time), mark)
                continue
            for column in range(scale.column(times[low]), scale.column(times[high - 1]) + 1):
                if column not in visible:
                    last = bisect_left(times, edges[column + 1], low, high) - 1
                    if last >= low and times[last] >= edges[column]:
                        visible[column] = group[last]
        return visible


@lru_cache(maxsize=8)
def _column_start_times(scale: TimeScale) -> list[int]:
    """Return the earliest time of each column, and of the column after the last."""
    return [scale.first_time(column) for column in range(scale.width + 1)]


def single_cell(glyph: str) -> str:
    """Return `glyph`, or a dot if it is not exactly one cell wide."""
    glyph = clean(glyph)
    return glyph if cells(glyph) == 1 else DOT


def rank(tone: Tone) -> int:
    """Return the importance of `tone`, where 0 is the highest."""
    return RANKS.index(tone)
