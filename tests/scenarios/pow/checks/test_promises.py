"""The invariants notice a wrong ledger behind a correct chain, and a merchant that ships too early."""

import pytest

from scenarios.pow.protocol import notes
from scenarios.pow.protocol.miner import Miner
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration


class KeepsNoncesOfUndoneBlocks(Miner):
    def tip_changed(self, change):
        super().tip_changed(change)
        for record in change.undone:
            for transfer in record.body.transfers:
                self.tree.ledger.nonces[transfer.sender] = transfer.nonce + 1


class ShipsAtFirstConfirmation(Miner):
    def tip_changed(self, change):
        super().tip_changed(change)
        for payment in list(self.merchant.sales):
            self.merchant.shipped.put(payment, self.merchant.sales.pop(payment))
            self.ctx.note(notes.Shipped(payment[:4], 1))


def test_a_reorg_must_undo_the_nonces():
    assert_violates(
        "ledgers-agree",
        Planted("pow", KeepsNoncesOfUndoneBlocks),
        "partition miner-1 | *\npay miner-1 miner-2 1\nat 60s heal",
        transactions=0,
        interval=10,
        until=100,
    )


def test_a_merchant_must_wait_for_its_confirmations():
    assert_violates(
        "ships-when-confirmed",
        Planted("pow", ShipsAtFirstConfirmation),
        "double-spend miner-4 miner-1 2",
        transactions=0,
        interval=10,
        until=100,
    )
