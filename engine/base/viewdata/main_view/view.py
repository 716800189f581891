"""The main view as a whole."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal

from msgspec import Struct
from msgspec.structs import replace

from engine.base.viewdata.main_view.part import MainViewPart
from engine.base.viewdata.passages import Cause

MainViewHeight = int | Sequence[int] | Literal["low", "usual", "high", "tall"]
"""The rows that a main view needs, or several heights that it can fill. Each of the words selects the default."""
MAX_HEIGHT = 200
LARGE_ROWS, LARGE_CELLS = 19, 2400  # a pane with both shows what a smaller one shows only while it is zoomed
WIDE_COLUMNS = 110
ROWS_FOR_LARGE_PARTS = 8  # beyond the greatest `height`


def at_least(rows: int) -> range:
    """Return the heights of a view that needs `rows` rows, and shows more with each further row."""
    return range(min(rows, MAX_HEIGHT), MAX_HEIGHT + 1)


class StageView(Struct, frozen=True):
    """The main view of a scenario.

    The first part is the primary picture and gets the remaining space. The others are placed beside or below it, and
    the last ones are dropped first if they do not fit.
    """

    title: str
    parts: tuple[MainViewPart, ...]
    wide: bool = True  # has no effect; scenarios of earlier releases set it
    causes: tuple[Cause, ...] = ()  # the causal trace of the selection; set by the engine, not by the scenario
    height: MainViewHeight = "usual"  # read once, when the screen opens, so that the layout does not change in a run
    zoomed_parts: tuple[MainViewPart, ...] = ()  # if there are any, they replace `parts` while the pane is zoomed
    zoomed_title: str = ""  # the title above `zoomed_parts`; default: `title`
    draws_messages: bool = False  # if true, a small Messages pane has only lanes, and no picture
    large_parts: tuple[MainViewPart, ...] = ()  # they replace `parts` in a large pane; default: `zoomed_parts`
    wide_parts: tuple[MainViewPart, ...] = ()  # if there are any, they replace `parts` in a wide pane that is not large

    def zoomed(self) -> StageView:
        """Return the view for a zoomed pane."""
        return self._with_parts(self.zoomed_parts or self.parts, self.zoomed_title or self.title)

    def for_pane(self, width: int, height: int) -> StageView:
        """Return the view for a pane that is not zoomed, and has `height` rows of `width` cells."""
        if height < LARGE_ROWS or width * height < LARGE_CELLS:
            is_wide = self.wide_parts and width >= WIDE_COLUMNS
            return self._with_parts(self.wide_parts, self.title) if is_wide else self
        if not self.large_parts:
            return self.zoomed()
        has_room = height >= max(self.useful_heights(), default=0) + ROWS_FOR_LARGE_PARTS
        return self._with_parts(self.large_parts, self.title) if has_room else self

    def _with_parts(self, parts: tuple[MainViewPart, ...], title: str) -> StageView:
        return replace(self, title=title, parts=parts, zoomed_parts=(), large_parts=(), wide_parts=())

    def useful_heights(self) -> tuple[int, ...]:
        """Return the heights that `height` names, in ascending order; none for the default.

        Raises:
            ValueError: if one of them is not a positive whole number.
        """
        if isinstance(self.height, str):
            return ()
        heights: Sequence[object] = self.height[:MAX_HEIGHT] if isinstance(self.height, Sequence) else (self.height,)
        valid = [rows for rows in heights if type(rows) is int and rows > 0]
        if len(valid) < len(heights):
            raise ValueError(f"height must be a number of rows, such as 12, or a tuple of them, not {self.height!r}")
        return tuple(sorted(valid))
