"""The caches of signatures and transfers stop growing soon after they can hold a full mempool."""

import sys

import pytest

from engine.protocols.ledger import Transfer, account_of, transfer_error
from engine.protocols.mempool import MAX_SIZE
from engine.protocols.signing import KEY_SIZE, SIGNATURE_SIZE

pytestmark = pytest.mark.integration


def check_transfers(nonces):
    payee, signature = account_of(1, "payee"), b"\xff" * SIGNATURE_SIZE  # it is out of range, and quick to reject
    for nonce in nonces:
        transfer = Transfer(bytes(KEY_SIZE), payee, 1, 0, nonce, signature)
        assert transfer.id
        assert transfer_error(transfer) == "its signature is invalid"


def test_more_transfers_use_no_more_memory():
    check_transfers(range(2 * MAX_SIZE))
    blocks = sys.getallocatedblocks()
    check_transfers(range(2 * MAX_SIZE, 2 * MAX_SIZE + 2_000))
    assert sys.getallocatedblocks() - blocks < 1_000
