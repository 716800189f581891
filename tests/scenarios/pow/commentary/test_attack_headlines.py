"""The status line reports each attack's progress and outcome."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.stories import obstacle_of
from engine.simulation import Simulation
from scenarios.pow.commentary.attack_headlines import OUTCOME_TIME_S, attack_headlines
from tests.scenarios.pow.support import mine_blocks, quiet_run
from tests.support.handlers import agent_named, expire, set_time


def texts(sim: Simulation) -> list[str]:
    return [headline.texts[0] for headline, _ in attack_headlines(sim)]


def test_an_eclipsed_node_is_reported_with_the_blocks_that_it_lacks() -> None:
    sim = quiet_run("eclipse miner-4 miner-3")
    mine_blocks(sim, 1, 2)
    assert obstacle_of(sim).texts()[0] == "miner-4 gets no blocks, and is 2 blocks behind the chain"


def test_a_double_spend_is_reported_from_its_first_block_until_the_merchant_ships() -> None:
    sim = quiet_run("double-spend miner-4 miner-1 2")
    assert texts(sim) == ["Double spend: miner-4 must first find a block, with 25% of the hash power"]
    mine_blocks(sim, 4, 2)
    assert texts(sim) == ["Double spend: miner-4 has 1 private block against 1 public; miner-1 has not shipped yet"]
    mine_blocks(sim, 2)
    assert texts(sim) == ["Double spend: miner-4 has 1 private block against 2 public; miner-1 has shipped"]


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
    assert texts(sim) == ["Double spend: miner-4 has 1 private block against 0 public; miner-1 has not shipped yet"]


def test_selfish_revenue_counts_only_public_blocks_since_the_attack_began() -> None:
    sim = quiet_run()
    mine_blocks(sim, 1)
    sim.apply("byzantine miner-4 selfish")
    mine_blocks(sim, 4, 4)
    assert texts(sim) == []
    mine_blocks(sim, 1, 2)  # the first makes it publish both of its blocks
    assert texts(sim) == ["Selfish mining: miner-4 has 2 of the last 3 blocks (67%), with 25% of the hash power"]


def test_the_strongest_miners_revenue_is_counted_from_the_change_of_hash_power() -> None:
    sim = quiet_run()
    mine_blocks(sim, 1, 1)
    sim.apply("hashpower miner-4 0.6")
    assert texts(sim) == []
    mine_blocks(sim, 4, 1, 4, 4)
    assert texts(sim) == ["miner-4 has 3 of the last 4 blocks (75%), with 60% of the hash power"]


@pytest.mark.parametrize(
    ("mode", "text"),
    [
        ("withholder", "miner-4 withholds 2 blocks; the chain grows without its hash power"),
        ("invalid-blocks", "miner-4 has sent 2 invalid blocks; the chain has none of them"),
    ],
)
def test_an_attacker_is_reported_once_it_has_found_blocks(mode: str, text: str) -> None:
    sim = quiet_run(f"byzantine miner-4 {mode}")
    assert texts(sim) == []
    mine_blocks(sim, 4, 4)
    assert texts(sim) == [text]


def test_each_nodes_rejection_of_an_invalid_transaction_is_counted() -> None:
    sim = quiet_run("byzantine miner-4 invalid-transactions")
    expire(agent_named(sim, "miner-4"), "pay")
    sim.run(until=0.01)
    assert texts(sim) == ["The chain has no invalid transaction of miner-4; 3 rejections by nodes so far"]
