"""Fits the stages of a story into the rows of a folded Events pane. If the rows are few, stages share them."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from engine.base.tone import Tone
from engine.base.viewdata.panes import NarrationLine
from engine.base.viewdata.story_lines import brief_text, folded_text
from widgets.kit.glyphs import TONE
from widgets.kit.text import cells, clean, clip_lines, wrap

STAGE_GAP = "   "  # before the time of a sentence that follows another one in its row
MAX_STAGES_IN_ROW = 3
MARKS = {tone: TONE[tone] for tone in ("good", "warn", "bad")}  # the marks that need no legend

Folded = tuple[tuple[str, ...], tuple[int, ...]]
"""The wrapped text of a line, and the positions of the lines whose brief texts follow it in its only row."""


def mark_of(tone: Tone) -> str:
    """Return the mark before a sentence with this tone, or a space."""
    return MARKS.get(tone, " ")


class RowPacker:
    """Collects `lines` for `rows` of `width` cells, the most important first. Each is given by its position."""

    def __init__(
        self, lines: Sequence[NarrationLine], rows: int, width: int, format_time: Callable[[int], str]
    ) -> None:
        self._lines = lines
        self._rows = rows
        self._width = width
        self._format_time = format_time
        self._folded: dict[int, Folded] = {}
        self._chosen: set[int] = set()
        self._is_full = False
        self.capacity = rows * MAX_STAGES_IN_ROW
        """The most lines that can be shown."""

    def require(self, positions: Sequence[int]) -> None:
        """Add the first lines. If they do not all fit, leave out one after the first two, or else cut them."""
        wanted = list(dict.fromkeys(positions))
        choices = [wanted, *[[one for one in wanted if one != omitted] for omitted in reversed(wanted[2:])]]
        if any(map(self._add, choices)):
            return
        heights = dict.fromkeys(wanted[: self._rows], 1)
        for position in heights:
            heights[position] = min(len(self._brief(position)), 1 + self._rows - sum(heights.values()))
        self._folded = {one: (clip_lines(self._brief(one), heights[one], self._width), ()) for one in sorted(heights)}
        self._is_full = True

    def offer(self, positions: Sequence[int]) -> None:
        """Add each line that fits without a cut, if necessary in a shared row."""
        for position in positions[: self.capacity]:
            self._add([position])

    def offer_in_order(self, positions: Sequence[int]) -> None:
        """Add lines as `offer` does, up to the first one that does not fit."""
        for position in positions:
            if not self._add([position]):
                break

    def fill(self, positions: Sequence[int]) -> None:
        """Give the rows that are left to the first of these lines. The last one may be cut."""
        left = self._rows - _height(self._folded)
        spans = [(first, later[-1]) for first, (_, later) in self._folded.items() if later]
        for position in positions:
            if left <= 0 or self._is_full:
                break
            if position not in self._chosen and not any(first < position < last for first, last in spans):
                wrapped = clip_lines(self._whole(position), left, self._width)
                self._folded[position] = wrapped, ()
                self._chosen.add(position)
                left -= len(wrapped)

    def folded(self) -> dict[int, Folded]:
        """Return the lines that start a row, in order."""
        return dict(sorted(self._folded.items()))

    def _add(self, positions: Collection[int]) -> bool:
        """Add all of these lines if they fit, and return whether they do."""
        if self._chosen.issuperset(positions):
            return True
        chosen = self._chosen.union(positions)
        if self._is_full or len(chosen) > self.capacity or _height(folded := self._pack(sorted(chosen))) > self._rows:
            return False
        self._chosen, self._folded = chosen, folded
        return True

    def _pack(self, positions: Sequence[int]) -> dict[int, Folded]:
        """Shorten and join the lines, the oldest first, until they fit. The newest thus keep their own rows."""
        excess = sum([len(self._whole(position)) for position in positions]) - self._rows
        folded: dict[int, Folded] = {}
        first, room = 0, 0  # the line that starts the latest row, and the cells that are left in that row
        for position in positions:
            whole = self._whole(position)
            if excess <= 0:
                folded[position] = whole, ()
                continue
            brief = self._brief(position)
            line = self._lines[position]
            needed = cells(f"{STAGE_GAP}{self._format_time(line.time)} {mark_of(line.tone)}".rstrip() + f" {brief[0]}")
            if len(brief) == 1 and needed <= room and len(folded[first][1]) + 1 < MAX_STAGES_IN_ROW:
                folded[first] = self._brief(first), (*folded[first][1], position)
                room -= needed
                excess -= len(whole)
            else:
                folded[position] = brief if len(brief) < len(whole) else whole, ()
                first, room = position, self._width - cells(brief[0]) if len(brief) == 1 else 0
                excess -= len(whole) - len(folded[position][0])
        return folded

    def _whole(self, position: int) -> tuple[str, ...]:
        return wrap(clean(folded_text(self._lines[position])), self._width) or ("",)

    def _brief(self, position: int) -> tuple[str, ...]:
        return wrap(clean(brief_text(self._lines[position])), self._width) or ("",)


def _height(folded: dict[int, Folded]) -> int:
    return sum([len(wrapped) for wrapped, _ in folded.values()])
