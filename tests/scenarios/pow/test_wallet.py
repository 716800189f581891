"""A node's own payments."""

from __future__ import annotations

from scenarios.pow.chain import INITIAL_BALANCE
from scenarios.pow.messages import Inv
from scenarios.pow.wallet import MAX_OUTBOX_SIZE
from tests.scenarios.pow.support import PEER, branch_on, child_of, idle_miner, receive_blocks
from tests.support.handlers import expire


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
