"""When a merchant ships, and when it has lost the payment."""

import pytest

from scenarios.pow.protocol import notes
from scenarios.pow.protocol.messages import Order
from tests.scenarios.pow.support import (
    PEER,
    branch_on,
    child_of,
    idle_miner,
    payment_to,
    receive_blocks,
)
from tests.support.handlers import (
    notes_of,
    receive,
    restarted,
)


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


@pytest.mark.parametrize(("amount", "losses"), [(5, 0), (6, 1)], ids=["mined again", "replaced"])
def test_a_block_after_the_reorg_decides_whether_a_reverted_payment_is_lost(amount: int, losses: int) -> None:
    node = paid_merchant()
    receive_blocks(node, child_of(node, node.tree.tip), *branch_on(node, node.tree.root, 4))
    decisive = child_of(node, node.tree.tip, payment_to(node, amount))
    receive_blocks(node, decisive)
    assert node.merchant.losses == losses
    receive_blocks(node, child_of(node, decisive), *branch_on(node, decisive, 2, miner=2))  # an unrelated reorg
    assert (node.merchant.losses, len(notes_of(node, notes.Shipped))) == (losses, 1)


def test_an_order_ships_whether_it_precedes_or_follows_its_payment_and_each_loss_counts() -> None:
    node = idle_miner(confirmations=1)
    early, late = payment_to(node), payment_to(node, nonce=1)
    receive(node, PEER, Order(early.id))
    receive_blocks(node, child_of(node, node.tree.tip, early, late))
    assert list(node.merchant.shipped) == [early.id]
    receive(node, PEER, Order(late.id))
    rival = child_of(node, node.tree.root, payment_to(node, 6), payment_to(node, 6, nonce=1))
    receive_blocks(node, rival, child_of(node, rival))
    assert node.merchant.losses == len(notes_of(node, notes.Defrauded)) == 2


def test_a_reverted_payment_does_not_delay_pruning() -> None:
    node = paid_merchant()
    receive_blocks(node, *branch_on(node, node.tree.root, 3))
    assert node.settled_height() == 3


def test_pruning_keeps_a_shipped_order_while_its_block_is_retained() -> None:
    node = paid_merchant()
    receive_blocks(node, child_of(node, node.tree.tip))
    node.prune(node.tree.block_at(1))
    assert node.merchant.shipped


def test_confirmations_count_from_the_block_to_which_a_reorg_moves_the_payment() -> None:
    node = paid_merchant()
    rival = child_of(node, node.tree.root)
    receive_blocks(node, rival, child_of(node, rival, payment_to(node)))
    assert not node.merchant.shipped
    receive_blocks(node, child_of(node, node.tree.tip))
    assert node.merchant.shipped


def test_an_order_ships_at_once_if_its_payment_has_more_confirmations_than_needed() -> None:
    node = idle_miner(confirmations=1)
    paid = child_of(node, node.tree.tip, payment_to(node))
    receive_blocks(node, paid, child_of(node, paid))
    receive(node, PEER, Order(payment_to(node).id))
    assert [note.confirmations for note in notes_of(node, notes.Shipped)] == [2]
