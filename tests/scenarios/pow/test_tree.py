"""The block tree's locator, pruning and snapshots."""

from __future__ import annotations

from tests.scenarios.pow.support import branch_on, child_of, idle_miner, payment_to, receive_blocks


def test_a_locator_has_ten_consecutive_blocks_then_doubling_steps_and_the_root() -> None:
    node = idle_miner()
    receive_blocks(node, *branch_on(node, node.tree.tip, 20))
    assert [node.tree.records[block].height for block in node.tree.locator()] == [*range(20, 10, -1), 9, 5, 0]


def test_pruning_keeps_only_the_descendants_of_the_new_root() -> None:
    node = idle_miner()
    root, tip = branch_on(node, node.tree.tip, 2)
    rival = child_of(node, root, miner=2)
    receive_blocks(node, root, tip, rival, child_of(node, node.tree.root, miner=2))
    node.prune(root)
    assert list(node.tree.records) == [root.id, tip.id, rival.id]
    assert [node.tree.id_at(height) for height in range(4)] == [None, root.id, tip.id, None]
    assert node.tree.headers_after([rival.id]) == [tip.body.header]


def test_a_snapshot_has_the_ledger_of_the_root() -> None:
    node = idle_miner()
    before = node.tree.ledger.digest()
    receive_blocks(node, child_of(node, node.tree.tip, payment_to(node)))
    assert node.tree.snapshot().ledger.digest() == before != node.tree.ledger.digest()
