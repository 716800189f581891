"""The status line reports each attack's progress and outcome."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.stories import obstacle_of
from engine.simulation import Simulation
from scenarios.pow.commentary.attack_headlines import OUTCOME_TIME_S, attack_headlines
from tests.scenarios.pow.support import mine_blocks, quiet_run
from tests.support.handlers import agent_named, expire, set_time
from tests.support.stop_facts import values_in


def texts(sim: Simulation) -> list[str]:
    return [headline.texts[0] for headline, _ in attack_headlines(sim)]


def assert_shows(sim: Simulation, values: str) -> None:
    """Assert that the only headline has the names and the numbers in `values`, in this order, and no others."""
    assert [values_in(text) for text in texts(sim)] == [values_in(values)]


def test_an_eclipsed_node_is_reported_with_the_blocks_that_it_lacks() -> None:
    sim = quiet_run("eclipse miner-4 miner-3")
    mine_blocks(sim, 1, 2)
    assert values_in(obstacle_of(sim).texts()[0]) == values_in("miner-4, 2 behind")


def test_a_double_spend_is_reported_with_the_lengths_of_both_branches() -> None:
    sim = quiet_run("double-spend miner-4 miner-1 2")
    assert_shows(sim, "miner-4, 25%")
    mine_blocks(sim, 4, 2)
    assert_shows(sim, "miner-4: 1 private, 1 public; miner-1")
    mine_blocks(sim, 2)
    assert_shows(sim, "miner-4: 1 private, 2 public; miner-1")


def test_the_outcome_of_a_double_spend_is_shown_for_a_limited_time() -> None:
    sim = quiet_run("double-spend miner-4 miner-1 1")
    mine_blocks(sim, 4, 2, 4)
    [loss] = [note for note in sim.trace.notes if note.kind == "defrauded"]
    end = loss.time + round(OUTCOME_TIME_S * sim.scenario.default_speed * SECOND)
    set_time(sim.agents[0], end)
    assert [f"{text}." for text in texts(sim)] == [loss.data.sentence("miner-1", sim.name_of)]
    set_time(sim.agents[0], end + 1)
    assert texts(sim) == []


def test_a_new_attempt_replaces_the_outcome_of_the_last_one() -> None:
    sim = quiet_run("byzantine miner-4 double-spender", confirmations=1)
    mine_blocks(sim, 4, 2, 4, 4)
    assert_shows(sim, "miner-4: 1 private, 0 public; miner-1")


def test_selfish_revenue_counts_only_public_blocks_since_the_attack_began() -> None:
    sim = quiet_run()
    mine_blocks(sim, 1)
    sim.apply("byzantine miner-4 selfish")
    mine_blocks(sim, 4, 4)
    assert texts(sim) == []
    mine_blocks(sim, 1, 2)  # the first makes it publish both of its blocks
    assert_shows(sim, "miner-4: 2 of 3 blocks, 67%; share 25%")


def test_the_strongest_miners_revenue_is_counted_from_the_change_of_hash_power() -> None:
    sim = quiet_run()
    mine_blocks(sim, 1, 1)
    sim.apply("hashpower miner-4 0.6")
    assert texts(sim) == []
    mine_blocks(sim, 4, 1, 4, 4)
    assert_shows(sim, "miner-4: 3 of 4 blocks, 75%; share 60%")


@pytest.mark.parametrize("mode", ["withholder", "invalid-blocks"])
def test_an_attacker_is_reported_once_it_has_found_blocks(mode: str) -> None:
    sim = quiet_run(f"byzantine miner-4 {mode}")
    assert texts(sim) == []
    mine_blocks(sim, 4, 4)
    assert_shows(sim, "miner-4, 2 blocks")


def test_each_nodes_rejection_of_an_invalid_transaction_is_counted() -> None:
    sim = quiet_run("byzantine miner-4 invalid-transactions")
    expire(agent_named(sim, "miner-4"), "pay")
    sim.run(until=0.01)
    assert_shows(sim, "miner-4, 3 rejections")
