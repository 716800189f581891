"""The limits on the transfers that a mempool selects for a block."""

import pytest

from engine.protocols.ledger import ADDRESS_DIGITS, Ledger, transfer
from engine.protocols.mempool import Mempool

TRANSFERS = tuple([transfer(bytes(32), "a" * ADDRESS_DIGITS, 9, 1, nonce) for nonce in range(3)])
"""Three transfers of one payer, each of which costs 10."""


def selection(balance: int, most: int):
    mempool = Mempool()
    for pending in TRANSFERS:
        mempool.add(pending)
    return mempool.choose(Ledger({TRANSFERS[0].sender: balance}), most)


@pytest.mark.parametrize(("balance", "count"), [(19, 1), (29, 2), (30, 3)])
def test_the_balance_must_cover_all_selected_transfers_with_their_fees(balance, count):
    assert selection(balance, most=3) == TRANSFERS[:count]


def test_a_selection_has_no_more_transfers_than_requested():
    assert selection(100, most=2) == TRANSFERS[:2]
