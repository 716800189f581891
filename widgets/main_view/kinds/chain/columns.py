"""Assign the heights of a block tree to columns, and fold those at which no branch starts or ends."""

from collections.abc import Iterable
from typing import NamedTuple

from widgets.main_view.kinds.chain.order import OrderedTree

SELECTION_CONTEXT = 2  # heights on either side of the selected block that are never folded
_FOLD_WIDTH = 7
_RECENT_HEIGHTS = 5  # the newest heights are folded only to make room for a fork
_MIN_RECENT_HEIGHTS = 2
_MIN_FOLDED_HEIGHTS = 3
_MIN_FOLDED_WIDE_HEIGHTS = 2  # of tiles that are wider than a fold


class HeightColumn(NamedTuple):
    """A single height, or a range of heights that is folded into one column."""

    first: int
    last: int

    @property
    def folded_count(self) -> int:
        """The number of heights that are folded into this column, or 0 if it shows a single height."""
        return self.last - self.first + 1 if self.last > self.first else 0

    def width(self, pitch: int) -> int:
        """Return the distance to the next column, in cells, if that of a single height is `pitch`."""
        return _FOLD_WIDTH if self.folded_count else pitch


class Folding(NamedTuple):
    """The columns of a block tree. They may fold the forks of stale branches that end below `stale_from`."""

    columns: list[HeightColumn]
    stale_from: int = 0


class ColumnPlanner:
    """The ways to fold a block tree into `room` cells. The heights around the block `selected` are never folded."""

    def __init__(self, tree: OrderedTree, room: int, selected: str = "") -> None:
        heights = [block.height for block in tree.chain.blocks]
        self._room = room
        self._low, self._high = min(heights), max(heights)
        self._needed_until: dict[int, int] = {}
        """The heights that must not be folded, each with the end of the highest branch that needs it."""
        self._find_needed_heights(tree, selected)

    def back_to(self, height: int, pitch: int, *, keeps_stale: bool) -> Folding | None:
        """Return columns that fit the room from `height` on, or None if that is impossible.

        Old stale branches give way if necessary, unless the caller `keeps_stale`.
        """
        start = min(max(self._low, height), self._high)
        recent = max(_RECENT_HEIGHTS, self._room // pitch // 2, self._high - start + 1)
        return (
            self._fit(self._low, pitch, recent, keeps_stale=True)
            or self._fit(start, pitch, _RECENT_HEIGHTS, keeps_stale=True)
            or self._fit(start, pitch, _MIN_RECENT_HEIGHTS, keeps_stale=keeps_stale)
        )

    def scrolling(self, pitch: int) -> Folding:
        """Return columns that show all branches. The oldest may not fit the room."""
        recent = max(_RECENT_HEIGHTS, self._room // pitch // 2)
        folding = self._fit(self._low, pitch, recent, keeps_stale=True)
        return folding or Folding(self._columns(self._low, self._high - recent + 1, 0, pitch))

    def _fit(self, start: int, pitch: int, min_recent: int, *, keeps_stale: bool) -> Folding | None:
        """Return the folding with the most recent heights that fits from height `start` on, or None."""
        count = self._high - start + 1
        for recent in range(min(count, self._room // pitch), min(count, min_recent) - 1, -1):
            first_recent = self._high - recent + 1
            stale_from = 0 if keeps_stale else first_recent
            columns = self._columns(start, first_recent, stale_from, pitch)
            if sum([column.width(pitch) for column in columns]) <= self._room:
                return Folding(self._columns(self._low, first_recent, stale_from, pitch), stale_from)
        return None

    def _columns(self, start: int, first_recent: int, stale_from: int, pitch: int) -> list[HeightColumn]:
        """Return the columns from height `start` on. No height from `first_recent` on is folded."""
        shown = {height for height, end in self._needed_until.items() if height >= start and end >= stale_from}
        shown.update(range(max(start, first_recent), self._high + 1))
        min_folded = _MIN_FOLDED_WIDE_HEIGHTS if pitch > _FOLD_WIDTH else _MIN_FOLDED_HEIGHTS
        columns = []
        height = start
        for next_shown in sorted(shown):
            if next_shown - height >= min_folded:
                columns.append(HeightColumn(height, next_shown - 1))
                height = next_shown
            columns += [HeightColumn(value, value) for value in range(height, next_shown + 1)]
            height = next_shown + 1
        return columns

    def _find_needed_heights(self, tree: OrderedTree, selected: str) -> None:
        """Note the heights at which a branch starts, ends or changes its band, and those of tips and checkpoints."""
        chain = tree.chain
        for block in chain.blocks:
            end = self._high if block.id in tree.active else tree.top_height[block.id]
            parent = tree.parent.get(block.id)
            if parent is None or not tree.children[block.id]:
                self._need([block.height], end)
            if parent is None:
                continue
            is_change = parent.status != block.status or tree.band[parent.id] != tree.band[block.id]
            rivals = [child for child in tree.children[parent.id] if child is not block]
            if block.id in tree.active:  # a stale rival needs these heights itself, for as long as it is shown
                rivals = [child for child in rivals if child.id in tree.active]
            if is_change or (block.status != "canonical" and rivals):
                self._need([parent.height, block.height], end)
        marked = [*[tip.block for tip in chain.tips], *chain.justified, *chain.finalised]
        marked += [reorg.left for reorg in chain.reorganisations if reorg.is_recent]
        self._need([tree.blocks[key].height for key in marked if key in tree.blocks], self._high)
        if chain.checkpoint_every:
            self._need([chain.final], self._high)
        if block_selected := tree.blocks.get(selected):
            height = block_selected.height
            self._need(range(height - SELECTION_CONTEXT, height + SELECTION_CONTEXT + 1), self._high)

    def _need(self, heights: Iterable[int], end: int) -> None:
        for height in heights:
            if self._low <= height <= self._high:
                self._needed_until[height] = max(end, self._needed_until.get(height, 0))
