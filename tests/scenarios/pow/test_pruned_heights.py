"""Which blocks the pruning may discard."""

from __future__ import annotations

from types import SimpleNamespace

from engine.misbehaviour import world_of
from scenarios.pow.messages import Order
from scenarios.pow.pruning import _common_height, _cut_points
from tests.scenarios.pow.support import PEER, child_of, idle_miner, payment_to, receive_blocks
from tests.support.handlers import receive


def test_no_fork_spans_a_cut_point() -> None:
    assert _cut_points([SimpleNamespace(height=height) for height in (1, 2, 3, 3, 4, 5, 6, 5, 7)]) == [1, 4]


def test_the_common_height_ends_below_a_fork_or_a_payment_that_is_not_confirmed() -> None:
    node, other = world_of(idle_miner()).agents[1:3]
    payment = payment_to(node)
    paid = child_of(node, node.tree.tip, payment)
    shared = child_of(node, paid)
    for miner in (node, other):
        receive_blocks(miner, paid, shared, child_of(node, shared, miner=miner.id))
    assert _common_height([node, other]) == 2
    receive(node, PEER, Order(payment.id))
    assert _common_height([node, other]) == 1
