"""A node's own payments."""

import pytest

from engine.base.duration import SECOND
from scenarios.pow.protocol.chain import INITIAL_BALANCE
from scenarios.pow.protocol.messages import Inv
from scenarios.pow.protocol.wallet import MAX_OUTBOX_SIZE, MAX_RANDOM_AMOUNT, MAX_RANDOM_FEE
from tests.scenarios.pow.support import (
    PEER,
    branch_on,
    child_of,
    idle_miner,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    restarted,
    timer_delay,
)


def test_a_payment_leaves_the_outbox_with_a_block_and_returns_with_a_reorg() -> None:
    node = idle_miner()
    genesis = node.tree.tip
    first, second = [node.wallet.pay(node, node.address, 1, 1) for _ in range(2)]
    receive_blocks(node, child_of(node, genesis, first))
    assert node.wallet.outbox == {1: second}
    receive_blocks(node, *branch_on(node, genesis, 2))
    assert node.wallet.outbox == {0: first, 1: second}


def test_a_payment_needs_another_payee_and_funds_beyond_the_unconfirmed_payments() -> None:
    node = idle_miner()
    payee = node.ctx.name_of(PEER)
    for name, amount in ((node.name, 1), (payee, INITIAL_BALANCE - 10), (payee, 9), (payee, 8)):
        node.wallet.make_payment(node, name, amount, 1)
    assert [transfer.amount for transfer in node.wallet.outbox.values()] == [INITIAL_BALANCE - 10, 8]


def test_the_outbox_is_bounded_and_its_oldest_payments_are_resent() -> None:
    node = idle_miner()
    for _ in range(MAX_OUTBOX_SIZE + 1):
        node.wallet.make_payment(node, node.ctx.name_of(PEER), 1, 1)
    assert len(node.wallet.outbox) == MAX_OUTBOX_SIZE
    tip, *resent = expire(node, "sync")
    assert (tip, [transfer.nonce for transfer in resent]) == (Inv((node.tree.tip.id,)), [0, 1, 2, 3])


def test_the_nodes_share_the_rate_of_small_random_payments(monkeypatch) -> None:
    payments, delays = [], []

    def pay(wallet, node, *payment):
        payments.append(payment)
        return node.sign_transfer(*payment, 0)

    monkeypatch.setattr("scenarios.pow.protocol.wallet.Wallet.pay", pay)
    node = idle_miner(transactions=2)
    for _ in range(300):
        delays.append(timer_delay(node, "pay"))
        expire(node, "pay")
    assert sum(delays) / len(delays) == pytest.approx(2 * SECOND, rel=0.15)
    assert [len(set(values)) for values in zip(*payments, strict=True)] == [3, MAX_RANDOM_AMOUNT, MAX_RANDOM_FEE]


def test_a_payment_skips_the_nonces_of_the_chain_and_of_refused_payments() -> None:
    node = idle_miner()
    receive_blocks(node, child_of(node, node.tree.tip, node.sign_transfer(node.address, 1, 1, 0)))
    assert [node.wallet.pay(node, node.address, 2 * INITIAL_BALANCE, 1).nonce for _ in range(2)] == [1, 2]
    assert dict(node.wallet.signed_at_height) == {1: 1, 2: 1}


def test_a_restart_returns_the_valid_payments_to_the_mempool() -> None:
    node = idle_miner()
    valid, _ = [node.wallet.pay(node, node.address, amount, 1) for amount in (1, 2 * INITIAL_BALANCE)]
    assert list(restarted(node).mempool.waiting) == [valid.id]


def test_a_payment_enters_the_mempool_once_its_nonce_is_near_enough(monkeypatch) -> None:
    for module in ("engine.protocols.mempool", "scenarios.pow.protocol.wallet"):
        monkeypatch.setattr(f"{module}.MAX_NONCE_GAP", 1)
    node = idle_miner()
    payments = [node.wallet.pay(node, node.address, 1, 1) for _ in range(5)]
    receive_blocks(node, child_of(node, node.tree.tip, *payments[:2]))
    expire(node, "sync")
    assert list(node.mempool.waiting.values()) == payments[2:4]


def test_a_reverted_payment_is_resent_before_later_ones() -> None:
    node = idle_miner()
    payments = [node.wallet.pay(node, node.address, 1, 1) for _ in range(2)]
    receive_blocks(node, child_of(node, node.tree.tip, payments[0]), *branch_on(node, node.tree.root, 2))
    assert expire(node, "sync")[1:] == payments
