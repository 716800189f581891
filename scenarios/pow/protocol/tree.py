"""A node's block tree: all its blocks, its active chain, and the ledger at the tip."""

from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec import Struct

from engine.base.plural import plural
from engine.protocols.ledger import Ledger
from scenarios.pow.protocol.chain import BLOCK_REWARD, BlockRecord, Header, short_id
from scenarios.pow.protocol.messages import MAX_HEADERS

_DENSE_LOCATOR_BLOCKS = 10  # a locator lists this many consecutive blocks before its steps start to double


class TipChange(Struct, frozen=True):
    """The result of switching to another tip: the blocks undone and applied, each in execution order.

    If a block could not be applied, `invalid` is that block, `reason` says why, and the tree is unchanged.
    """

    undone: tuple[BlockRecord, ...] = ()
    applied: tuple[BlockRecord, ...] = ()
    invalid: BlockRecord | None = None
    reason: str = ""


class BlockTree:
    """Block records by id. `active` has the ids of the active chain, and `ledger` is the state at its tip.

    All blocks descend from `root`, which is the genesis block unless the tree was pruned.
    """

    __slots__ = ("active", "ledger", "records", "root", "tip")

    def __init__(self, root: BlockRecord, balances: Mapping[str, int]) -> None:
        self.records: dict[bytes, BlockRecord] = {root.id: root}
        self.active: list[bytes] = [root.id]
        self.root = self.tip = root
        self.ledger = Ledger(balances)

    def __repr__(self) -> str:
        return (
            f"tip {short_id(self.tip.id)} at height {self.tip.height}, {plural(len(self.records) - 1, 'block')} stored"
        )

    def add(self, record: BlockRecord) -> None:
        """Store a block whose parent is already stored."""
        self.records[record.id] = record

    def is_active(self, record: BlockRecord) -> bool:
        """Return whether `record` is on the active chain."""
        return self.id_at(record.height) == record.id

    def is_active_id(self, block_id: bytes, height: int) -> bool:
        """Return whether the active chain has `block_id` at `height`."""
        return self.id_at(height) == block_id

    def id_at(self, height: int) -> bytes | None:
        """Return the id of the active block at `height`, or None if that is above the tip or below the root."""
        index = height - self.root.height
        return self.active[index] if 0 <= index < len(self.active) else None

    def block_at(self, height: int) -> BlockRecord:
        """Return the block of the active chain at `height`, which must be from the root to the tip."""
        return self.records[self.active[height - self.root.height]]

    def ancestors(self, record: BlockRecord, limit: int | None = None) -> Iterator[BlockRecord]:
        """Yield `record` and its stored ancestors, newest first: at most `limit` blocks, and never the root."""
        lowest = 0 if limit is None else max(0, record.height - limit)
        while record.height > lowest and record.parent in self.records:
            yield record
            record = self.records[record.parent]

    def descends_from(self, record: BlockRecord, ancestor: BlockRecord) -> bool:
        """Return whether `record` is `ancestor` or one of its descendants."""
        while record.height > ancestor.height and record.parent in self.records:
            if self.is_active(record):
                return self.is_active(ancestor)
            record = self.records[record.parent]
        return record.id == ancestor.id

    def switch_tip(self, tip: BlockRecord) -> TipChange:
        """Make `tip` the active tip: undo blocks back to the fork point, then apply the new branch."""
        if tip.parent == self.tip.id:
            error = self._apply_block(tip)
            return TipChange(invalid=tip, reason=error) if error else TipChange(applied=(tip,))
        branch = self.branch_to(tip)
        fork_height = tip.height - len(branch)
        undone = [self.records[block_id] for block_id in self.active[: fork_height - self.root.height : -1]]
        for record in undone:
            self._undo_block(record)
        for index, record in enumerate(branch):
            error = self._apply_block(record)
            if error:
                for applied in reversed(branch[:index]):
                    self._undo_block(applied)
                for restored in reversed(undone):
                    self._apply_block(restored)
                return TipChange(invalid=record, reason=error)
        return TipChange(tuple(undone), tuple(branch))

    def branch_to(self, record: BlockRecord) -> list[BlockRecord]:
        """Return the blocks from just after the fork with the active chain up to `record`, oldest first."""
        blocks = []
        while not self.is_active(record):
            blocks.append(record)
            record = self.records[record.parent]
        return blocks[::-1]

    def remove_subtree(self, record: BlockRecord) -> list[bytes]:
        """Remove an inactive block and its descendants, and return their ids."""
        removed = subtree(record.id, sorted(self.records.values(), key=lambda stored: stored.height))
        for block_id in removed:
            del self.records[block_id]
        return removed

    def prune(self, root: BlockRecord) -> None:
        """Make the active block `root` the root, and discard all blocks that do not descend from it."""
        del self.active[: root.height - self.root.height]
        self.records = {block_id: self.records[block_id] for block_id in subtree(root.id, self.records.values())}
        self.root = root

    def snapshot(self) -> BlockTree:
        """Return a new tree that has only the root, and the ledger as it was there."""
        tree = BlockTree(self.root, {})
        tree.ledger = self.ledger.copy()
        for record in self.ancestors(self.tip):
            tree.ledger.undo(record.body.transfers, record.body.reward_to, BLOCK_REWARD)
        return tree

    def locator(self) -> tuple[bytes, ...]:
        """Return a block locator: ids of the active chain, newest first, in exponentially growing steps."""
        index = len(self.active) - 1
        step = 1
        block_ids = []
        while index > 0:
            block_ids.append(self.active[index])
            if len(block_ids) >= _DENSE_LOCATOR_BLOCKS:
                step *= 2
            index -= step
        return (*block_ids, self.active[0])

    def headers_after(self, locator: Sequence[bytes]) -> list[Header]:
        """Return up to `MAX_HEADERS` active headers that follow the first active block in `locator`."""
        known = (self.records[block_id] for block_id in locator if block_id in self.records)
        start = next((record.height - self.root.height for record in known if self.is_active(record)), 0)
        return [self.records[block_id].body.header for block_id in self.active[start + 1 : start + 1 + MAX_HEADERS]]

    def _apply_block(self, record: BlockRecord) -> str:
        block = record.body
        try:
            self.ledger.apply(block.transfers, block.reward_to, BLOCK_REWARD)
        except ValueError as error:
            return str(error)
        self.active.append(record.id)
        self.tip = record
        return ""

    def _undo_block(self, record: BlockRecord) -> None:
        block = record.body
        self.ledger.undo(block.transfers, block.reward_to, BLOCK_REWARD)
        self.active.pop()
        self.tip = self.records[record.parent]


def subtree(root: bytes, records: Iterable[BlockRecord]) -> list[bytes]:
    """Return the ids of `root` and its descendants. In `records`, parents must precede their children."""
    block_ids = {root: None}
    for record in records:
        if record.parent in block_ids:
            block_ids[record.id] = None
    return list(block_ids)
