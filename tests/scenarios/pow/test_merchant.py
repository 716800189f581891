"""When a merchant ships, and when it has lost the payment."""

from __future__ import annotations

import pytest

from scenarios.pow.messages import Order
from tests.scenarios.pow.support import PEER, branch_on, child_of, idle_miner, payment_to, receive_blocks
from tests.support.handlers import receive, restarted


def paid_merchant():
    """Return a node that needs two confirmations, and whose tip has the payment for an order."""
    node = idle_miner(confirmations=2)
    payment = payment_to(node)
    receive_blocks(node, child_of(node, node.tree.tip, payment))
    receive(node, PEER, Order(payment.id))
    return node


def test_the_payments_own_block_counts_as_a_confirmation() -> None:
    node = paid_merchant()
    assert not node.merchant.shipped and node.merchant.confirming_heights(node) == [1]
    receive_blocks(node, child_of(node, node.tree.tip))
    assert len(restarted(node).merchant.shipped) == 1


def test_a_payment_on_a_stale_branch_is_not_confirmed_by_other_blocks() -> None:
    node = paid_merchant()
    receive_blocks(node, *branch_on(node, node.tree.root, 3))
    assert node.merchant.sales and not node.merchant.shipped


@pytest.mark.parametrize(("amounts", "losses"), [((), 0), ((5,), 0), ((6,), 1)], ids=["reverted", "moved", "replaced"])
def test_only_a_conflicting_transfer_makes_a_shipped_order_a_loss(amounts: tuple[int, ...], losses: int) -> None:
    node = paid_merchant()
    receive_blocks(node, child_of(node, node.tree.tip))
    rival = child_of(node, node.tree.root, *[payment_to(node, amount) for amount in amounts], miner=2)
    receive_blocks(node, rival, *branch_on(node, rival, 2))
    assert node.merchant.losses == losses


def test_pruning_forgets_only_a_shipped_order_whose_payment_cannot_be_reverted() -> None:
    for is_reverted in (False, True):
        node = paid_merchant()
        receive_blocks(node, child_of(node, node.tree.tip), *branch_on(node, node.tree.root, 3 * is_reverted))
        node.prune(node.tree.tip)
        assert len(node.merchant.shipped) == is_reverted


def test_a_payment_that_is_replaced_before_shipping_cancels_the_sale_without_a_loss() -> None:
    node = paid_merchant()
    rival = child_of(node, node.tree.root, payment_to(node, amount=6), miner=2)
    receive_blocks(node, rival, *branch_on(node, rival, 2))
    assert not node.merchant.sales and not node.merchant.shipped and node.merchant.losses == 0
