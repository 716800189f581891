"""The two branches that a story follows. Its sentences and the block tree both read them from here."""

from collections.abc import Iterable
from operator import attrgetter
from typing import NamedTuple

from engine.base.plural import plural
from engine.protocols.ledger import Transfer
from engine.views.memoize import memoize
from scenarios.pow.protocol.chain import BlockRecord
from scenarios.pow.protocol.confirmations import count_confirmations
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries import cluster, counters
from scenarios.pow.queries.run import PowRun


class Branch(NamedTuple):
    """The `blocks` of a branch after `base`, which is the last block that it shares with its rival; oldest first."""

    base: BlockRecord
    blocks: tuple[BlockRecord, ...]

    @property
    def tip(self) -> BlockRecord:
        return self.blocks[-1] if self.blocks else self.base

    @property
    def length(self) -> str:
        """The number of its blocks, with the unit."""
        return plural(len(self.blocks), "block")

    @property
    def keys(self) -> tuple[str, ...]:
        """The ids of its blocks, as the block tree has them."""
        return tuple([block.id.hex() for block in self.blocks])

    def block_with(self, payment: str) -> BlockRecord | None:
        """Return the block that has the transfer with the id `payment`, or None."""
        return next((block for block in self.blocks if any(one.id == payment for one in block.body.transfers)), None)

    def confirmations(self, payment: str) -> int:
        """Return the confirmations of the transfer with the id `payment`, or 0 if the branch lacks it."""
        block = self.block_with(payment)
        return count_confirmations(block.height, self.tip.height) if block else 0

    def transfers(self) -> list[Transfer]:
        """Return the transfers in its blocks, oldest first."""
        return [transfer for block in self.blocks for transfer in block.body.transfers]

    def followers(self, sim: PowRun) -> list[Miner]:
        """Return the running miners whose active chain has its first block."""
        return [node for node in cluster.running_miners(sim) if self.blocks and node.tree.is_active(self.blocks[0])]


Branches = tuple[Branch, Branch]


@memoize(lambda sim: (sim.restores, counters.MINED.value(sim)))
def mined_records(sim: PowRun) -> dict[bytes, BlockRecord]:
    """Return every block that has not been pruned by id, with each parent before its children."""
    nodes = cluster.miners(sim)
    records = [node.tree.root for node in nodes]
    for node in nodes:
        records += filter(None, map(node.tree.records.get, node.mined_blocks))
    return {record.id: record for record in sorted(records, key=attrgetter("height"))}


def branches_to(sim: PowRun, first: BlockRecord, second: BlockRecord) -> Branches | None:
    """Return the branches that end in two tips, or None if their last common block has been pruned."""
    records = mined_records(sim)
    tips = [first, second]
    blocks: tuple[list[BlockRecord], ...] = [], []
    while tips[0].id != tips[1].id:
        higher = int(tips[1].height > tips[0].height)
        if tips[higher].parent not in records:
            return None
        blocks[higher].append(tips[higher])
        tips[higher] = records[tips[higher].parent]
    return Branch(tips[0], tuple(blocks[0][::-1])), Branch(tips[0], tuple(blocks[1][::-1]))


def descendants(sim: PowRun, root: BlockRecord) -> dict[bytes, BlockRecord]:
    """Return `root` and all blocks that build on it, by id."""
    found = {root.id: root}
    for record in mined_records(sim).values():
        if record.parent in found:
            found[record.id] = record
    return found


def best_tip(sim: PowRun, records: Iterable[BlockRecord]) -> BlockRecord:
    """Return the one of `records` that ranks highest. Of several, that is the tip of most running miners."""
    candidates, rank = list(records), sim.params.fork_choice.rank
    highest = max(map(rank, candidates))
    best = list({record.id: record for record in candidates if rank(record) == highest}.values())
    if len(best) == 1:
        return best[0]
    tips = [node.tree.tip.id for node in cluster.running_miners(sim)]
    return max(best, key=lambda record: tips.count(record.id))
