"""Divide the visible blocks of a band into branches, and stack those in lanes so that no link crosses a branch."""

from collections import Counter, defaultdict
from collections.abc import Iterator, Mapping, Sequence
from typing import NamedTuple

from engine.base.viewdata.main_view import ChainBlock
from widgets.main_view.kinds.chain.order import OrderedTree

Lane = list[ChainBlock]
"""The blocks that are drawn in the same rows."""


class _Branch(NamedTuple):
    """Consecutive blocks in one lane, and the columns after which their links run."""

    blocks: list[ChainBlock]
    gaps: range


class LanePlanner:
    """The lanes of the blocks at the heights in `column_of`, which gives the index of each one's column."""

    def __init__(self, tree: OrderedTree, column_of: Mapping[int, int], blocks: Sequence[ChainBlock]) -> None:
        self._tree = tree
        self._column_of = column_of
        self.ancestor: dict[str, ChainBlock] = {}
        """The nearest ancestor of each of `blocks` in a visible column. It is the parent, except after a fold."""
        lowest = min(column_of, default=0)
        for block in blocks:
            ancestor = tree.parent.get(block.id)
            while ancestor is not None and ancestor.height > lowest and ancestor.height not in column_of:
                ancestor = tree.parent.get(ancestor.id)
            if ancestor is not None and ancestor.height in column_of:
                self.ancestor[block.id] = ancestor

    def lanes(self, blocks: Sequence[ChainBlock], limit: int, selected: str) -> list[Lane]:
        """Return up to `limit` lanes for `blocks`, from the top. The least important branches may be left out."""
        lanes = self._stack(self._branches(blocks, is_tight=False))
        if len(lanes) <= limit:
            return lanes
        lanes = []
        kept: set[str] = set()
        per_height: Counter[int] = Counter()
        for end in sorted(blocks, key=lambda block: self._importance(block, selected), reverse=True):
            added = list(self._path(end, kept))
            if not added or any(per_height[block.height] >= limit for block in added):
                continue
            trial = kept.union([block.id for block in added])
            stacked = self._stack(self._branches([block for block in blocks if block.id in trial], is_tight=True))
            if len(stacked) <= limit:
                lanes, kept = stacked, trial
                per_height.update([block.height for block in added])
        return lanes

    def _importance(self, block: ChainBlock, selected: str) -> tuple[int, ...]:
        tree = self._tree
        is_hidden = block.status == "hidden"
        is_canonical = block.status == "canonical"
        return block.id == selected, is_canonical, tree.is_live(block), is_hidden, block.id in tree.active, block.height

    def _path(self, end: ChainBlock, kept: set[str]) -> Iterator[ChainBlock]:
        """Yield `end` and its visible ancestors in its band, back to one that is `kept`."""
        band = self._tree.band
        block: ChainBlock | None = end
        while block is not None and block.id not in kept and band[block.id] == band[end.id]:
            yield block
            block = self.ancestor.get(block.id)

    def _branches(self, blocks: Sequence[ChainBlock], *, is_tight: bool) -> list[_Branch]:
        """Split `blocks` into branches. Unless room `is_tight`, withheld and invalid blocks leave the public ones."""
        children: defaultdict[str, list[ChainBlock]] = defaultdict(list)
        for block in blocks:
            if parent := self.ancestor.get(block.id):
                children[parent.id].append(block)
        branches = []
        placed: set[str] = set()
        for first in blocks:
            if first.id in placed:
                continue
            path = [first]
            while heirs := [child for child in children[path[-1].id] if is_tight or self._may_extend(path, child)]:
                path.append(max(heirs, key=self._straightness))
            placed.update([block.id for block in path])
            branches.append(_Branch(path, range(self._first_gap(first), self._column_of[path[-1].height] + 1)))
        return branches

    def _may_extend(self, path: list[ChainBlock], child: ChainBlock) -> bool:
        """Return whether `child` may stay in the lane of `path`. A withheld one may only in an attacker's lane."""
        if child.status == "hidden" and path[-1].status != "hidden":
            return path[0].by_attacker and (path[0].id in self.ancestor or path[0].status != "canonical")
        return child.status != "invalid"

    def _straightness(self, child: ChainBlock) -> tuple[int, ...]:
        """Rank the children of a block by their claim to its lane: the top active one, unless another is shared."""
        tree = self._tree
        return child.id in tree.active, tree.last_band[child.id], -tree.position[child.id]

    def _first_gap(self, block: ChainBlock) -> int:
        """Return the column after which the link to `block` starts, or −1 if it enters from the left edge."""
        if ancestor := self.ancestor.get(block.id):
            return self._column_of[ancestor.height]
        return -1 if block.id in self._tree.parent else self._column_of[block.height] - 1

    def _stack(self, branches: list[_Branch]) -> list[Lane]:
        """Put each branch as near to the first one as the tree's order allows."""
        if not branches:
            return []
        tree = self._tree
        branches = sorted(branches, key=lambda branch: tree.position[branch.blocks[-1].id])
        pivot = min(branches, key=lambda branch: (branch.gaps.start, branch.blocks[-1].id not in tree.active))
        index = branches.index(pivot)
        lanes: defaultdict[int, Lane] = defaultdict(list)
        used: defaultdict[int, list[int]] = defaultdict(list)  # the lanes that are in use at each gap
        for step, part in ((1, branches[index:]), (-1, branches[:index][::-1])):
            for branch in part:
                distance = max([step * lane + 1 for gap in branch.gaps for lane in used[gap]], default=0)
                lanes[step * distance] += branch.blocks
                for gap in branch.gaps:
                    used[gap].append(step * distance)
        return [lanes[lane] for lane in sorted(lanes)]
