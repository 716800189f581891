"""The search for a block: its timing, its count of hashes, and its block templates."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.declarations.misbehaviour import world_of
from scenarios.launch import launch
from scenarios.pow.protocol import chain
from scenarios.pow.protocol.chain import mutation_error
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.protocol.mining import NONCE_SPACE
from tests.scenarios.pow.support import (
    PEER,
    child_of,
    idle_miner,
    payment_to,
    quiet_run,
    receive_blocks,
)
from tests.support.handlers import (
    expire,
    receive,
    sent_during,
    set_time,
    timer_delay,
)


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


def real_miner(bits: int = 12, **params: Any):
    """Return a miner that computes 2^bits / 64 hashes per second, which is the length of a tick."""
    return idle_miner(mining="real", bits=bits, interval=16, **params)


def finish_search(node: Miner) -> str:
    """Let the current search run to its end, and return the name of its timer."""
    (timer,) = {"find", "tick"}.intersection(node.ctx.timers)
    set_time(node, node.ctx.true_time + timer_delay(node, timer))
    expire(node, timer)
    return timer


def test_a_real_search_tries_consecutive_nonces_at_the_hash_rate() -> None:
    node = real_miner(11)
    assert timer_delay(node, "tick") == SECOND
    while finish_search(node) == "tick":
        assert node.tree.tip.height == 0
    assert node.hashes_done() == node.tree.tip.body.header.nonce + 1 == 32 * node.ctx.true_time / SECOND


def test_an_interrupted_real_search_counts_whole_hashes() -> None:
    node = real_miner()
    finish_search(node)
    set_time(node, SECOND + SECOND // 10)
    node.mine()
    assert node.hashes_done() == 64 + 6
    node.set_power(0.0)
    assert list(node.ctx.timers) == ["sync"]


def test_a_sampled_search_counts_the_expected_hashes_across_tips_and_blocks() -> None:
    node = idle_miner(bits=12, interval=16)
    set_time(node, timer_delay(node, "find") // 2)
    receive_blocks(node, child_of(node, node.tree.tip))
    finish_search(node)
    assert node.hashes_done() == pytest.approx(64 * node.ctx.true_time / SECOND)
    assert "find" in node.ctx.timers


def test_the_mean_search_time_is_the_interval_divided_by_the_hash_power() -> None:
    node, delays = idle_miner(interval=10), []
    for _ in range(300):
        node.set_power(0.2)
        delays.append(timer_delay(node, "find"))
    assert sum(delays) / len(delays) == pytest.approx(50 * SECOND, rel=0.15)


@pytest.mark.parametrize(("power", "nonces", "seconds"), [(1 / 1024, 1, 4), (1 / 128, 2, 1)])
def test_slow_hashes_take_random_times_with_the_right_mean(power: float, nonces: int, seconds: int) -> None:
    node, delays = real_miner(), []
    for _ in range(150):
        node.set_power(power)
        delays.append(node.search.duration)
    assert node.search.nonces == nonces and len(set(delays)) > 100
    assert sum(delays) / len(delays) == pytest.approx(seconds * SECOND, rel=0.2)


def test_a_fast_miner_has_shorter_ticks(monkeypatch) -> None:
    monkeypatch.setattr("scenarios.pow.protocol.mining.MAX_NONCES_PER_TICK", 32)
    assert timer_delay(real_miner(), "tick") == SECOND // 2


@pytest.mark.parametrize(("power", "duration"), [(1e30, 1), (1e-30, 2**60)])
def test_a_search_takes_a_positive_and_bounded_time(power: float, duration: int) -> None:
    node = idle_miner()
    node.set_power(power)
    assert timer_delay(node, "find") == duration


def test_the_nonce_starts_again_at_zero_before_it_overflows() -> None:
    node = real_miner()
    node.search.next_nonce = NONCE_SPACE - 64
    node.mine()
    assert node.search.next_nonce == 64


def test_firing_a_real_search_completes_a_block_and_counts_its_hashes() -> None:
    node = real_miner(11)
    sim = world_of(node)
    expire(node, "tick")
    sim.apply(f"fire {node.name} find")
    sim.run(until=0)
    assert node.tree.tip.height == 1 and node.hashes_done() == node.tree.tip.body.header.nonce + 1


@pytest.mark.parametrize("mining", ["real", "sampled"])
def test_a_new_seed_restarts_the_search(mining: str) -> None:
    searches = set()
    for seed in (2, 3):
        node = idle_miner(mining=mining)
        world_of(node).apply(f"reseed {seed}")
        assert node.ctx.works
        searches.add((node.search.next_nonce, node.search.duration))
    assert len(searches) == 2


def test_the_next_tick_mines_a_new_transfer() -> None:
    node = real_miner()
    receive(node, PEER, payment_to(node))
    finish_search(node)
    assert node.search.candidate.transfers == (payment_to(node),) and not mutation_error(node.search.candidate)


@pytest.mark.parametrize("mining", ["real", "sampled"])
def test_mining_stops_at_the_block_limit(mining: str) -> None:
    sim = quiet_run(mining=mining, bits=4, blocks=1)
    winner, late, informed, _ = sim.agents
    while finish_search(winner) == "tick":
        pass
    assert expire(late, "find") == []
    receive_blocks(informed, winner.tree.tip)
    assert not winner.ctx.works and not informed.ctx.works


def test_a_miner_that_stopped_at_the_limit_resumes_for_a_double_spend() -> None:
    sim = quiet_run("double-spend miner-4 miner-2 2", "crash miner-4", blocks=1, premined=0)
    node = sim.agents[0]
    expire(node, "find")
    assert "find" not in node.ctx.timers
    sim.apply("restart miner-4")
    expire(node, "sync")
    assert "find" in node.ctx.timers


def test_a_tip_announcement_does_not_interrupt_a_search() -> None:
    node = real_miner(blocks=5)
    set_time(node, 100)
    expire(node, "sync")
    assert timer_delay(node, "tick") == SECOND - 100
