"""The limits of a mempool, and conflicts with a block."""

from engine.protocols.ledger import ADDRESS_DIGITS, Ledger, Transfer, transfer
from engine.protocols.mempool import MAX_NONCE_GAP, NO_ROOM, NONCE_USED, Mempool


def payment(amount: int, nonce: int = 0) -> Transfer:
    return transfer(bytes(32), "a" * ADDRESS_DIGITS, amount, 1, nonce)


PAYER = payment(1).sender


def test_a_transfer_may_use_the_whole_balance_and_the_whole_nonce_gap() -> None:
    mempool, ledger = Mempool(), Ledger({PAYER: 10})
    assert mempool.problem(payment(9, MAX_NONCE_GAP), ledger) == ""
    assert mempool.problem(payment(9, MAX_NONCE_GAP + 1), ledger) == NO_ROOM
    assert "insufficient funds" in mempool.problem(payment(10), ledger)


def test_a_block_removes_a_conflicting_transfer_and_a_gap_ends_the_selection() -> None:
    mempool, ledger = Mempool(), Ledger({PAYER: 10})
    for nonce in (0, 1, 3):
        mempool.add(payment(1, nonce))
    assert (mempool.next_nonce(PAYER, ledger), len(mempool.choose(ledger, 5)), len(mempool.choose(ledger, 1))) == (
        2,
        2,
        1,
    )
    mempool.confirmed([payment(2)])
    assert [one.nonce for one in mempool.waiting.values()] == [1, 3]


def test_a_used_nonce_and_a_pending_nonce_are_rejected() -> None:
    mempool, ledger = Mempool(), Ledger({PAYER: 10})
    ledger.apply([payment(1, 0)])
    mempool.add(payment(1, 1))
    assert mempool.problem(payment(2, 0), ledger) == NONCE_USED
    assert mempool.problem(payment(2, 1), ledger).startswith("double spend")


def test_the_highest_fee_is_chosen_first_but_each_account_in_nonce_order() -> None:
    mempool = Mempool()
    for payer, fee, nonce in ((1, 2, 0), (1, 9, 1), (2, 3, 0), (2, 1, 1)):
        mempool.add(transfer(bytes([payer]) * 32, "a" * ADDRESS_DIGITS, 1, fee, nonce))
    ledger = Ledger({one.sender: 100 for one in mempool.waiting.values()})
    assert [one.fee for one in mempool.choose(ledger, 4)] == [3, 2, 9, 1]
