"""Order the blocks of a block tree from top to bottom, and assign them to the bands of a partition's sides.

The order is that of a depth-first traversal, so the tree can be drawn in it without a crossing. The branches of an open
fork keep their order, whichever leads. The winner moves up only after the fork has ended and its reorg is old.
"""

from collections import defaultdict

from engine.base.viewdata.main_view import Chain, ChainBlock, ChainSide
from widgets.main_view.kinds.chain.forks import find_fork


class OrderedTree:
    """The structure of a block tree, at any size. Its sets and dictionaries hold the ids of blocks."""

    def __init__(self, chain: Chain) -> None:
        self.chain = chain
        self.blocks = {block.id: block for block in chain.blocks}
        self.parent: dict[str, ChainBlock] = {}
        self.children: dict[str, list[ChainBlock]] = {block.id: [] for block in chain.blocks}
        for block in chain.blocks:
            parent = self.blocks.get(block.parent)
            if parent is not None and parent.height < block.height:
                self.parent[block.id] = parent
                self.children[parent.id].append(block)
        self.fork = find_fork(chain, self.blocks)
        contenders = self.fork.contenders if self.fork else ()
        self.followed = {block.id for contender in contenders for block in contender.blocks}
        """The blocks since the fork that are on some agent's chain."""
        self.reverted = self._recently_reverted()
        self.active = self.followed | self.reverted
        """The blocks that are canonical, followed, withheld or recently reverted, and their ancestors."""
        self.top_height = {block.id: block.height for block in chain.blocks}
        """The greatest height among each block and its descendants."""
        self._summarize_subtrees()
        self.sides = chain.sides or _sides_from_tips(chain)
        self.band = dict.fromkeys(self.blocks, 0)
        """The index of the side in whose rows each block is drawn."""
        self.last_band = self.band.copy()
        """The last side that builds on each block. It exceeds `band` for a block that several sides share."""
        self._unclaimed: set[str] = set()  # no side builds on them
        if self.sides:
            self._assign_bands()
        self.position = self._traverse()
        """The place of each block in the order from top to bottom."""

    def is_live(self, block: ChainBlock) -> bool:
        """Return whether `block` is public and on some agent's chain."""
        return block.status == "canonical" or (block.status == "stale" and block.id in self.followed)

    def neighbour(self, key: str, dx: int, dy: int) -> str:
        """Return the id of the block next to block `key`: its parent, a child, or a block of the same height.

        Return `key` if there is no block in direction (dx, dy), and the canonical tip if `key` is not a block.
        """
        blocks = self.chain.blocks
        current = self.blocks.get(key)
        if current is None:
            return max(blocks, key=lambda block: (block.status == "canonical", block.height)).id if blocks else ""
        if dx < 0:
            return self.parent.get(key, current).id
        if dx > 0:
            return max(self.children[key], key=lambda child: child.status == "canonical", default=current).id
        column = [block.id for block in blocks if block.height == current.height]
        column.sort(key=lambda block: (self.band[block], self.position[block]))
        index = column.index(key) + dy
        return column[index] if 0 <= index < len(column) else key

    def _recently_reverted(self) -> set[str]:
        """Return the blocks that a recent reorg reverted, and that no agent follows."""
        reverted = set()
        for reorg in self.chain.reorganisations:
            block = self.blocks.get(reorg.left)
            for _ in range(reorg.depth if reorg.is_recent else 0):
                if block is None or self.is_live(block):
                    break
                reverted.add(block.id)
                block = self.parent.get(block.id)
        return reverted

    def _summarize_subtrees(self) -> None:
        """Pass `active` and `top_height` on from each block to its parent."""
        for block in reversed(self.chain.blocks):
            if block.status in ("canonical", "hidden"):
                self.active.add(block.id)
            if parent := self.parent.get(block.id):
                self.top_height[parent.id] = max(self.top_height[parent.id], self.top_height[block.id])
                if block.id in self.active:
                    self.active.add(parent.id)

    def _assign_bands(self) -> None:
        """Put each block in its side's band, or else in that of the first side that builds on it."""
        blocks = self.chain.blocks
        side_of = {agent: index for index, side in enumerate(self.sides) for agent in side.agents}
        claims: defaultdict[str, set[int]] = defaultdict(set)
        for tip in self.chain.tips:
            claims[tip.block].update([side_of[agent] for agent in tip.agents if agent in side_of])
        self._pass_claims_to_parents(claims)
        shared_height = max([block.height for block in blocks if len(claims[block.id]) == len(self.sides)], default=-1)
        for block in blocks:  # a block from just before the partition, which its side has abandoned
            if not claims[block.id] and block.height > shared_height >= 0 and block.maker in side_of:
                claims[block.id].add(side_of[block.maker])
        self._pass_claims_to_parents(claims)
        for block in blocks:
            if sides := claims[block.id]:
                self.band[block.id], self.last_band[block.id] = min(sides), max(sides)
            elif parent := self.parent.get(block.id):
                self.band[block.id] = self.last_band[block.id] = self.band[parent.id]
        self._unclaimed = {block.id for block in blocks if not claims[block.id]}

    def _pass_claims_to_parents(self, claims: defaultdict[str, set[int]]) -> None:
        """Add the sides that build on each block to those of its parent. A side's own block has no others."""
        for block in reversed(self.chain.blocks):
            if 0 <= block.side < len(self.sides):
                claims[block.id] = {block.side}
            claims[block.parent] |= claims[block.id]

    def _traverse(self) -> dict[str, int]:
        """Number the blocks depth first. A block comes after those of its children that are in earlier bands."""
        band = self.band
        position: dict[str, int] = {}
        stack = [(block, False) for block in reversed(self.chain.blocks) if block.id not in self.parent]
        while stack:
            block, is_expanded = stack.pop()
            if is_expanded:
                position[block.id] = len(position)
                continue
            children = self._in_order(block)[::-1]
            stack += [(child, False) for child in children if band[child.id] >= band[block.id]]
            stack.append((block, True))
            stack += [(child, False) for child in children if band[child.id] < band[block.id]]
        return position

    def _in_order(self, parent: ChainBlock) -> list[ChainBlock]:
        """Return the children of `parent` from the top. One that leads on to later bands is nearest to them."""
        children = self.children[parent.id]
        if len(children) < 2:
            return children

        def key(child: ChainBlock) -> tuple[int, ...]:
            # An old stale branch crosses no link to another band, so a partition leaves it where it is.
            last_band = self.last_band[parent.id if child.id in self._unclaimed else child.id]
            if child.id in self.active:
                return self.band[child.id], last_band, 0, child.by_attacker
            return self.band[child.id], last_band, 1, child.status == "invalid", -self.top_height[child.id]

        return sorted(children, key=key)


def _sides_from_tips(chain: Chain) -> tuple[ChainSide, ...]:
    """Return a side for each group of tips, or none if there is only one group."""
    members: defaultdict[int, list[int]] = defaultdict(list)
    for tip in chain.tips:
        members[tip.group] += tip.agents
    return tuple([ChainSide(tuple(members[group])) for group in sorted(members)]) if len(members) > 1 else ()
