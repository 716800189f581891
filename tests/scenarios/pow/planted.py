"""Common bugs in proof-of-work implementations, for the fault search to find."""

from typing import Any

from msgspec.structs import astuple, replace

from scenarios.pow.protocol.chain import BLOCK_REWARD, Block, BlockRecord, validate_header
from scenarios.pow.protocol.messages import NotFound
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.wallet import Wallet


class NeverAsksAgain(Miner):
    """a miner never retries a request"""

    def on_timer(self, name: Any) -> None:
        if name != "retry":
            super().on_timer(name)


class ExpectsToFind(Miner):
    """a miner raises an error if a peer lacks a requested block"""

    def on_not_found(self, sender: int, missing: NotFound) -> None:
        raise KeyError(missing)


class SendsOnce(Wallet):
    def resend_outbox(self, node: Miner, peer: int) -> None:
        pass


class PaysOnce(Miner):
    """a miner never resends its transactions"""

    def is_planted(self) -> None:
        self.wallet = SendsOnce(*astuple(self.wallet))


class ForgetsItsPayments(Miner):
    """unconfirmed transactions are not written to disk"""

    def on_restart(self) -> None:
        self.wallet.outbox = {}
        super().on_restart()


class ForgetsWhatWasTakenBack(Miner):
    """the transactions of reverted blocks are lost"""

    def tip_changed(self, change: Any) -> None:
        pass


class NeverGoesBack(Miner):
    """a miner refuses reorgs deeper than two blocks"""

    def apply_fork_choice(self, record: BlockRecord, sender: int) -> None:
        fork = record.height - len(self.tree.branch_to(record))
        if self.tree.tip.height - fork <= 2:
            super().apply_fork_choice(record, sender)


class KeepsStaleRewards(Miner):
    """a miner keeps the reward of a reverted block"""

    def tip_changed(self, change: Any) -> None:
        for record in change.undone:
            self.tree.ledger.apply((), record.body.reward_to, BLOCK_REWARD)
        super().tip_changed(change)


class ChecksHeadersOnly(Miner):
    """a block's contents are not checked against its Merkle root"""

    def on_block(self, sender: int, block: Block) -> None:
        record = validate_header(self.rules, self.tree.tip, block.header)
        if isinstance(record, BlockRecord) and record.id not in self.tree.records:
            self.store_block(whole := replace(record, block=block))
            self.apply_fork_choice(whole, sender)
        super().on_block(sender, block)


class RefusesOrphans(Miner):
    """a block whose parent is missing counts as invalid"""

    def _keep_orphan(self, sender: int, block_id: bytes, block: Block) -> None:
        self._reject_block(block_id, block, "its parent is unknown")


class BlamesTheHeader(Miner):
    """a body that was altered in transit marks the block id as invalid (CVE-2012-2459)"""

    def _reject_body(self, sender: int, block_id: bytes, block: Block, reason: str) -> None:
        self._reject_block(block_id, block, reason)


FAULTY = (
    NeverAsksAgain,
    ExpectsToFind,
    PaysOnce,
    ForgetsItsPayments,
    ForgetsWhatWasTakenBack,
    NeverGoesBack,
    KeepsStaleRewards,
    ChecksHeadersOnly,
    RefusesOrphans,
    BlamesTheHeader,
)
HARD = (ForgetsWhatWasTakenBack,)
