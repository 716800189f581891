"""The time axis of a space-time diagram. Silence is folded: a stretch in which nothing happens, and nothing is on its
way, takes little room however long it lasts. So two seconds of waiting cost a few columns."""

from __future__ import annotations

import math
from bisect import bisect_right
from typing import NamedTuple

from engine.views.stage import SpaceTime

SILENT = 0.07  # of the window: a longer silence is folded
SEEN = 1.6  # times as long as that is a silence whose fold is seen
ROOMY = 110  # dots that the whole window needs; with fewer, less of it is shown
FLIGHT = 0.25  # of the window, for which a message on its way breaks the silence


class Fold(NamedTuple):
    """A silence, from one moment to another (µs)."""

    start: int
    end: int


class FoldedAxis:
    """Where each moment stands, in dots from the left; `now` is where now does."""

    __slots__ = ("_moments", "_places", "_scale", "first", "folds", "now", "time")

    def __init__(self, part: SpaceTime, now: int) -> None:
        window = part.window * min(1.0, now / ROOMY)
        self.time, self.now, self._scale = part.now, now, now / window
        self._moments, self._places = [part.now], [float(now)]
        self.folds: list[Fold] = []  # newest first
        longest = window * SILENT
        end = part.now  # of the stretch that comes next on the way back
        for start, stop in reversed(_busy(part, longest)):
            silence = end - stop
            if silence > longest:
                self._go_back(stop, longest * (1 + math.log(silence / longest) / 4))
                if silence > SEEN * longest:
                    self.folds.append(Fold(stop, end))
            else:
                self._go_back(stop, silence)
            self._go_back(start, stop - start)
            end = start
            if self._places[-1] < 0:
                break
        self._moments.reverse()
        self._places.reverse()
        self.first = self._moments[0]  # the earliest moment that is shown
        if self._places[0] < 0:
            at = bisect_right(self._places, 0.0)
            share = -self._places[at - 1] / (self._places[at] - self._places[at - 1])
            self.first = round(self._moments[at - 1] + share * (self._moments[at] - self._moments[at - 1]))

    def _go_back(self, moment: int, takes: float) -> None:
        if moment < self._moments[-1]:
            self._moments.append(moment)
            self._places.append(self._places[-1] - takes * self._scale)

    def at(self, moment: int) -> float:
        """Where a moment stands; those to come, and those before the first, follow as fast as time does."""
        if moment >= self.time:
            return self.now + (moment - self.time) * self._scale
        at = bisect_right(self._moments, moment) - 1
        if at < 0:
            return self._places[0] + (moment - self._moments[0]) * self._scale
        start, end = self._moments[at], self._moments[at + 1]
        return self._places[at] + (self._places[at + 1] - self._places[at]) * (moment - start) / (end - start)

    def is_folded(self, start: int, end: int) -> bool:
        """Whether all of this stretch lies in one fold."""
        return any(fold.start <= start and end <= fold.end for fold in self.folds)

    def stretches(self) -> list[tuple[int, int]]:
        """What is shown between the folds, newest first."""
        ends = [self.time, *[fold.start for fold in self.folds]]
        starts = [*[fold.end for fold in self.folds], self.first]
        return [(start, end) for start, end in zip(starts, ends, strict=True) if end > self.first]

    def width_of(self, span: float) -> float:
        """How many dots so many µs take where nothing is folded."""
        return span * self._scale


def _busy(part: SpaceTime, longest: float) -> list[tuple[int, int]]:
    """The stretches in which something other than upkeep happens, or is on its way, oldest first; those with no more
    than a short silence between them are one."""
    quiet = {one.kind for one in part.kinds if one.quiet}
    flight = round(part.window * FLIGHT)
    spans = [(one.sent, min(one.due, one.sent + flight, part.now)) for one in part.passages if one.kind not in quiet]
    spans += [(mark.time, mark.time) for mark in part.marks]
    found: list[tuple[int, int]] = []
    for start, end in sorted(spans):
        if found and start <= found[-1][1] + longest:
            if end > found[-1][1]:
                found[-1] = found[-1][0], end
        else:
            found.append((start, end))
    return found
