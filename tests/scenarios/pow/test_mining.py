"""The shortcuts in a miner's setup and block templates give the same results as the general code."""

from __future__ import annotations

import pytest

from engine.declarations.misbehaviour import world_of
from scenarios.launch import launch
from scenarios.pow import chain
from scenarios.pow.miner import Miner
from tests.scenarios.pow.support import child_of, idle_miner, payment_to, receive_blocks
from tests.support.handlers import expire, sent_during, set_time, timer_delay


def test_each_miner_starts_with_its_own_genesis_state() -> None:
    sim = launch("pow", {"miners": 4}, 3)
    first, *others = sim.alive(Miner)
    genesis, balances = chain.genesis(first.rules, 3, sim.scenario.genesis_accounts())
    first.tree.ledger.apply((), first.address, 5)
    assert first.tree.ledger.total == sum(dict(balances).values()) + 5
    for miner in others:
        assert miner.tree.records == {genesis.id: genesis}
        assert miner.tree.records is not first.tree.records
        assert miner.tree.ledger.balances == dict(balances)


@pytest.mark.integration
def test_a_block_template_has_the_merkle_root_of_its_contents() -> None:
    sim = launch("pow", {"miners": 3}, 3)
    roots, templates = set(), set()
    for _ in range(1500):
        sim.step()
        for miner in sim.alive(Miner):
            if block := miner.search.candidate:
                contents = block.height, block.miner, block.reward_to, block.transfers
                assert block.header.root == chain.merkle_root_of(*contents)
                roots.add(block.header.root)
                templates.add(block)
    assert 3 < len(roots) < len(templates)
    assert any(block.transfers for block in templates)


def test_a_sampled_search_continues_on_a_new_tip_with_the_same_target() -> None:
    node = idle_miner()
    delay = timer_delay(node, "find")
    receive_blocks(node, child_of(node, node.tree.tip))
    assert timer_delay(node, "find") == delay


def test_a_sampled_search_restarts_with_a_new_target() -> None:
    node = idle_miner(retarget=1)
    target = node.search.target
    receive_blocks(node, child_of(node, node.tree.tip))
    assert node.search.target == node.tree.tip.next_target != target


def test_a_miner_whose_clock_is_behind_still_mines_a_valid_timestamp() -> None:
    node = idle_miner()
    receive_blocks(node, child_of(node, node.tree.tip, time=500))
    expire(node, "find")
    assert node.tree.tip.body.header.time == 501


def test_hashes_count_at_the_power_that_computed_them_and_survive_a_crash() -> None:
    node = idle_miner()
    set_time(node, 1000)
    hashes = node.hashes_done()
    node.set_power(0.0)
    assert node.hashes_done() == hashes > 0 and "find" not in node.ctx.timers


def test_a_mode_that_was_set_during_a_crash_applies_at_the_next_timer() -> None:
    node = idle_miner()
    honest = type(node.strategy)
    for command in (f"crash {node.name}", f"byzantine {node.name} selfish", f"restart {node.name}"):
        world_of(node).apply(command)
    expire(node, "sync")
    assert node.active_mode == "selfish" and type(node.strategy) is not honest


def test_a_miner_does_not_publish_its_own_block_with_an_overdraft() -> None:
    node = idle_miner()
    record = child_of(node, node.tree.tip, payment_to(node, amount=10**6), miner=node.id)
    assert sent_during(node, node.strategy.block_found, node, record.body) == []
    assert node.tree.tip.height == 0 and record.id in node.invalid_blocks
