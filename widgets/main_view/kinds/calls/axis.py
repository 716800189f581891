"""The time axis that the visible calls share, and their bars."""

from bisect import bisect_left
from collections.abc import Sequence
from itertools import pairwise

from engine.base.viewdata.main_view import CallRow
from widgets.kit.call_status import STATUS
from widgets.kit.text import Line, cells, format_seconds

Span = tuple[int, int]


class CallAxis:
    """Maps the times of `rows` to `width` cells.

    Calls often take milliseconds and are seconds apart. The pauses in which none is in progress are therefore
    shortened, until they fill at most half of the axis.
    """

    def __init__(self, rows: Sequence[CallRow], now: int, width: int) -> None:
        self._width = width
        self._now = now
        busy = _merged(sorted([_span(row, now) for row in rows]))
        self._start, self._end = (busy[0][0], busy[-1][1]) if busy else (0, 0)
        pauses = [(earlier[1], later[0]) for earlier, later in pairwise(busy)]
        busy_time = sum([end - start for start, end in busy])
        longest = max(1, busy_time // max(1, len(pauses)))
        is_mostly_idle = self._end - self._start > 2 * busy_time
        self._pause_ends: list[int] = []
        self._omitted = [0]  # the time that is left out before each of those
        for start, end in pauses if is_mostly_idle else ():
            if end - start > longest:
                self._pause_ends.append(end)
                self._omitted.append(self._omitted[-1] + end - start - longest)
        self._length = max(1, self._end - self._start - self._omitted[-1])

    @property
    def is_shortened(self) -> bool:
        return bool(self._pause_ends)

    def heading(self) -> Line:
        """Return the first and the last time, with a line between them that is dotted if pauses are shortened."""
        for places in (2, 1, 0):
            first, last = (f"{format_seconds(time, places)}s" for time in (self._start, self._end))
            if (rest := self._width - cells(first + last)) >= 1 + places:
                return [(first, "dim"), (("┈" if self.is_shortened else "─") * rest, "faint"), (last, "dim")]
        return []

    def bar(self, row: CallRow) -> Line:
        """Return the bar of `row`, to the nearest half cell. That of an unfinished call is dashed."""
        ink = STATUS[row.status][1]
        halves = 2 * self._width
        first = min(self._half_cell(row.start), halves - 1)
        last = max(first + 1, self._half_cell(self._now if row.end is None else row.end))  # exclusive
        indent = (" " * (first // 2), "plain")
        length = (last + 1) // 2 - first // 2
        if row.end is None:
            return [indent, ("┄" * length, ink)]
        if row.status == "sent":
            return [indent, ("·", ink)]
        glyphs = ["━"] * length
        if first % 2:
            glyphs[0] = "╺"
        if last % 2:
            glyphs[-1] = "╸"
        return [indent, ("".join(glyphs), ink)]

    def _half_cell(self, time: int) -> int:
        time = min(time, self._end)
        elapsed = time - self._start - self._omitted[bisect_left(self._pause_ends, time + 1)]
        return max(0, round(2 * self._width * elapsed / self._length))


def _span(row: CallRow, now: int) -> Span:
    """Return the time that `row` needs on the axis. A call that may never end does not stretch it."""
    if row.end is not None:
        return row.start, max(row.start, row.end)
    return row.start, max(row.start, now) if row.status == "pending" else row.start


def _merged(spans: list[Span]) -> list[Span]:
    """Join the sorted `spans` that overlap."""
    merged: list[Span] = []
    for start, end in spans:
        if merged and start <= merged[-1][1]:
            merged[-1] = merged[-1][0], max(merged[-1][1], end)
        else:
            merged.append((start, end))
    return merged
