"""The track of a lane: its label stays still, and the trails of its messages pass through it."""

from __future__ import annotations

from collections.abc import Sequence
from itertools import groupby
from operator import itemgetter

from engine.base.tone import Health
from widgets.kit import glyphs
from widgets.kit.text import Line, cells
from widgets.messages.traffic.flows import is_in_flight
from widgets.messages.traffic.trails import LOSS_POSITION, Trail

IDLE, BODY, TAIL, HEAD = "·", "━", "╺", "▶"
IDLE_END, AWAITING_END = "›", "▷"
HELD = glyphs.HEALTH[Health.FROZEN]
_MIRRORED = str.maketrans({IDLE_END: "‹", AWAITING_END: "◁", TAIL: "╸", HEAD: "◀"})
_TAILS_PER_GLOW = 3  # in a busy lane; with more, the gaps that show the motion would run together


class LaneTrack:
    """A row of `width` cells from the senders to the receivers, who are on the left if it `is_reversed`."""

    def __init__(self, width: int, label: str, ink: str, *, is_reversed: bool = False) -> None:
        self.width = max(1, width)
        self._ink = ink
        self._is_reversed = is_reversed
        self._marks = [IDLE] * (self.width - 1) + [IDLE_END]  # by cell, from the senders on
        self._inks = ["faint"] * self.width
        # A wide character takes its first cell, and leaves the second one empty.
        text = [part for character in label for part in [character, ""][: cells(character)]]
        first = (self.width - 1 - len(text)) // 2
        self._label_end = first + len(text)
        self._text = dict(enumerate(text[::-1] if is_reversed else text, first))

    @property
    def loss_position(self) -> float:
        """Where a lost message stops: half-way, or else just after the label, which would hide its mark."""
        return max(LOSS_POSITION, self._label_end / max(1, self.width - 1))

    def cell_at(self, position: float) -> int:
        """Return the cell of a position from 0 to 1, counted from the senders."""
        return min(self.width - 1, int(position * (self.width - 1) + 1e-9))

    def column_of(self, position: float) -> int:
        """Return the column of a position from 0 to 1, counted from the left."""
        return self.width - 1 - self.cell_at(position) if self._is_reversed else self.cell_at(position)

    def draw_trails(self, trails: Sequence[Trail], glow: int) -> None:
        """Light the cells of each trail, and mark its head and its tail."""
        for trail in sorted(trails, key=lambda trail: not trail.is_dropped):  # delivered messages are on top
            self._fill(self.cell_at(trail.tail), self.cell_at(trail.head), "bad" if trail.is_dropped else self._ink)
        last_tails: dict[int, float] = {}
        for trail in trails:
            period = trail.message.sent * _TAILS_PER_GLOW // glow
            last_tails[period] = min(trail.tail, last_tails.get(period, 1.0))
        for tail in last_tails.values():
            self._marks[self.cell_at(tail)] = TAIL
        if any(is_in_flight(trail.message) for trail in trails):  # the label may hide the whole trail
            self._marks[-1], self._inks[-1] = AWAITING_END, self._ink
        for trail in sorted(trails, key=_head_priority):
            cell = self.cell_at(trail.head)
            self._marks[cell], self._inks[cell] = _head_mark(trail, self._ink)

    def draw_bar(self, share: float) -> None:
        """Light `share` (0 to 1) of the track, as the bar of a rate."""
        if share > 0:
            self._fill(0, self.cell_at(share), self._ink)
            self._marks[-1], self._inks[-1] = HEAD, self._ink

    def _fill(self, first: int, last: int, ink: str) -> None:
        self._marks[first : last + 1] = [BODY] * (last + 1 - first)
        self._inks[first : last + 1] = [ink] * (last + 1 - first)

    def line(self, *, is_silent: bool) -> Line:
        """Return the track, with its label over the trails. The label of a lane that `is_silent` is darker."""
        marks = [mark.translate(_MIRRORED) for mark in self._marks] if self._is_reversed else self._marks
        row = list(zip(marks, self._inks, strict=True))
        for cell, character in self._text.items():
            row[cell] = character, f"{self._ink}~3" if is_silent else self._text_ink(cell)
        runs = groupby(reversed(row) if self._is_reversed else row, key=itemgetter(1))
        return [("".join([character for character, _ in run]), ink) for ink, run in runs]

    def _text_ink(self, cell: int) -> str:
        mark = self._marks[cell]
        if mark == HEAD:
            return f"{self._inks[cell]}!/{self._inks[cell]}~2"
        return f"{self._ink}~2" if mark == IDLE else f"{self._inks[cell]}!"


def _head_mark(trail: Trail, ink: str) -> tuple[str, str]:
    """Return the glyph and the ink of a trail's head: an arrowhead, unless the message was dropped or is held."""
    if trail.is_dropped:
        return glyphs.LOST if trail.has_stopped else HEAD, "bad"
    return (HELD, "warn") if trail.message.fate == "held" else (HEAD, ink)


def _head_priority(trail: Trail) -> int:
    """Rank the heads that share a cell. A lane ends in an arrowhead if any of its messages arrived."""
    if trail.head < 1:
        return trail.is_dropped
    return 0 if trail.is_dropped else 1 if trail.message.fate == "held" else 2
