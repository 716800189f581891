"""The block tree's locator, pruning and snapshots."""

import pytest

from scenarios.pow.protocol.messages import GetHeaders
from tests.scenarios.pow.support import (
    PEER,
    branch_on,
    child_of,
    idle_miner,
    payment_to,
    receive_blocks,
)
from tests.support.handlers import (
    receive,
)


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


def pruned_node():
    """Return a node with the active blocks of heights 2 to 6, and those blocks."""
    node = idle_miner()
    records = branch_on(node, node.tree.tip, 6)
    receive_blocks(node, *records)
    for root in records[:2]:
        node.prune(root)
    return node, records[1:]


@pytest.mark.parametrize(("limit", "heights"), [(None, [6, 5, 4, 3]), (2, [6, 5]), (9, [6, 5, 4, 3])])
def test_ancestors_end_at_the_limit_or_above_the_root(limit: int | None, heights: list[int]) -> None:
    node, records = pruned_node()
    assert [record.height for record in node.tree.ancestors(records[-1], limit)] == heights


def test_a_block_descends_only_from_the_blocks_of_its_own_branch() -> None:
    node, active = pruned_node()
    stale = branch_on(node, active[1], 2, miner=2)
    receive_blocks(node, *stale)
    for branch in (active[:4], active[:2] + stale):
        assert [record for record in active + stale if node.tree.descends_from(branch[-1], record)] == branch
    assert not node.tree.descends_from(branch_on(node, active[-1], 2)[-1], active[0]), "its parent is unknown"


def test_a_pruned_tree_reverts_to_the_fork() -> None:
    node, active = pruned_node()
    rivals = branch_on(node, active[2], 3, miner=2)
    receive_blocks(node, *rivals)
    assert [node.tree.block_at(height) for height in range(2, 8)] == active[:3] + rivals


def test_a_reply_has_a_limited_number_of_headers_after_the_first_known_block(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.tree.MAX_HEADERS", 2)
    node, active = pruned_node()
    (reply,) = receive(node, PEER, GetHeaders((bytes(32), active[1].id, active[0].id)))
    assert reply.headers == (active[2].body.header, active[3].body.header)


def test_the_locator_of_a_short_chain_names_each_block_once() -> None:
    node, active = pruned_node()
    assert list(node.tree.locator()) == [record.id for record in reversed(active)]


def test_the_tip_can_move_back_to_an_ancestor() -> None:
    node, active = pruned_node()
    assert node.adopt_tip(active[1]) and node.tree.tip == active[1]


def test_a_reorg_that_fails_in_its_third_block_restores_the_chain_and_the_ledger() -> None:
    node = idle_miner()
    active = branch_on(node, node.tree.root, 2)
    receive_blocks(node, *active)
    ledger, rival = node.tree.ledger.digest(), node.tree.root
    for nonce, amount in enumerate((1, 1, 10**7)):
        receive_blocks(node, rival := child_of(node, rival, payment_to(node, amount, nonce)))
    assert (node.tree.tip, node.tree.ledger.digest()) == (active[-1], ledger)
