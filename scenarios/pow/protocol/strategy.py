"""The decisions of an honest miner (Nakamoto 2008, section 5). Each attack overrides some of them."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from msgspec import Struct

from engine.protocols.ledger import Transfer
from scenarios.pow.protocol.chain import MAX_BLOCK_TRANSFERS, Block, BlockRecord
from scenarios.pow.protocol.params import PowParams
from scenarios.pow.protocol.relay import FullNode

if TYPE_CHECKING:
    from scenarios.pow.protocol.miner import Miner


class Strategy(Struct):
    """The honest strategy, and the base class of attacks. A strategy's fields survive a crash."""

    def activate(self, miner: Miner) -> None:
        """Start using this strategy."""

    def deactivate(self, miner: Miner) -> None:
        """Stop using this strategy, and stop hiding blocks."""
        miner.hidden = []
        miner.public_tip = None

    def select_transfers(self, miner: Miner) -> tuple[Transfer, ...]:
        """Return the transfers for the miner's next block."""
        return miner.mempool.choose(miner.tree.ledger, MAX_BLOCK_TRANSFERS) if miner.mempool.waiting else ()

    def block_found(self, miner: Miner, block: Block) -> None:
        """Adopt and publish a block that the miner has just found."""
        record = miner.store_mined(block)
        if miner.adopt_tip(record):
            miner.note_mined(record)
            miner.publish_block(record)

    def consider_block(self, miner: Miner, record: BlockRecord, sender: int) -> None:
        """Handle a valid block received from `sender`."""
        FullNode.apply_fork_choice(miner, record, sender)

    def make_payment(self, miner: Miner, payee: str, amount: int, fee: int) -> None:
        """Make a scheduled payment to the agent named `payee`."""
        miner.wallet.make_payment(miner, payee, amount, fee)


StrategyFactory = Callable[[str, PowParams], Strategy]
"""Creates the strategy for a mode, such as `honest`."""
