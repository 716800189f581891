"""The track of a lane, on which the trails of its messages move from the senders to the receivers."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter

from widgets.kit.glyphs import LOST
from widgets.kit.text import Line
from widgets.messages.traffic.trails import Trail

IDLE, BODY, TAIL, HEAD = "·", "━", "╺", "▶"
IDLE_END = "›"
_TAILS_PER_GLOW = 3  # in a busy lane; with more, the gaps that show the motion would run together


class LaneTrack:
    """A row of `width` cells, with the senders on the left."""

    def __init__(self, width: int, ink: str) -> None:
        self.width = max(1, width)
        self._ink = ink
        self._marks = [IDLE] * (self.width - 1) + [IDLE_END]
        self._inks = ["faint"] * self.width

    def cell_at(self, position: float) -> int:
        """Return the cell of a position from 0 to 1."""
        return min(self.width - 1, int(position * (self.width - 1) + 1e-9))

    def draw_trails(self, trails: Sequence[Trail], glow: int) -> None:
        """Light the cells of each trail, and mark its head and its tail."""
        for trail in sorted(trails, key=lambda trail: not trail.is_dropped):  # delivered messages are on top
            self._fill(self.cell_at(trail.tail), self.cell_at(trail.head), self._ink_of(trail))
        last_tails: dict[int, float] = {}
        for trail in trails:
            period = trail.message.sent * _TAILS_PER_GLOW // glow
            last_tails[period] = min(trail.tail, last_tails.get(period, 1.0))
        for tail in last_tails.values():
            self._marks[self.cell_at(tail)] = TAIL
        for trail in sorted(trails, key=_head_priority):
            cell = self.cell_at(trail.head)
            self._marks[cell] = LOST if trail.is_dropped and trail.has_stopped else HEAD
            self._inks[cell] = self._ink_of(trail)
        for cell in range(self.width - 1):
            if self._marks[cell] == LOST:  # many fonts draw it wider than a cell
                self._marks[cell + 1] = " "

    def draw_bar(self, share: float) -> None:
        """Light `share` (0 to 1) of the track, as the bar of a rate."""
        if share > 0:
            self._fill(0, self.cell_at(share), self._ink)
            self._marks[-1], self._inks[-1] = HEAD, self._ink

    def _ink_of(self, trail: Trail) -> str:
        return "bad" if trail.is_dropped else "warn" if trail.message.fate == "held" else self._ink

    def _fill(self, first: int, last: int, ink: str) -> None:
        self._marks[first : last + 1] = [BODY] * (last + 1 - first)
        self._inks[first : last + 1] = [ink] * (last + 1 - first)

    def line(self) -> Line:
        """Return the track with what has been drawn on it."""
        runs = groupby(zip(self._marks, self._inks, strict=True), key=itemgetter(1))
        return [("".join([mark for mark, _ in run]), ink) for ink, run in runs]


def _head_priority(trail: Trail) -> int:
    """Rank the heads that share a cell. A lane ends in an arrowhead if any of its messages arrived."""
    if trail.head < 1:
        return trail.is_dropped
    return 0 if trail.is_dropped else 1 if trail.message.fate == "held" else 2
