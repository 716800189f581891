"""A crashed or frozen miner has no hash power, and its chain is not the one that the views compare others with."""

import pytest

from scenarios.pow.screen import views
from swarmscope import simulate

SMALL = {"miners": 4, "mining": "sampled", "transactions": 0}
STOPS = pytest.mark.parametrize(("command", "word"), [("crash", "down"), ("freeze", "frozen")])


@STOPS
def test_a_stopped_miner_has_no_hash_power(command, word):
    sim = simulate("pow", SMALL, 1, 30, script=f"at 29.9s {command} miner-1")
    bar = views.hash_power(sim)
    assert {one.agent: one.value for one in bar.segments} == pytest.approx({1: 1 / 3, 2: 1 / 3, 3: 1 / 3})
    assert bar.note.endswith(f"miner-1 {word}")
    assert [tip.note for tip in views.block_tree(sim).tips] == [f"miner 1 {word}"]


@STOPS
def test_the_longer_chain_of_stopped_miners_is_not_canonical(command, word):
    sim = simulate("pow", SMALL, 1, 200, script=f"at 0s partition miner-4 | *\nat 199s {command} miner-[1-3]")
    stopped, running = sim.agents[0], sim.agents[3]
    assert stopped.tree.tip.height > running.tree.tip.height == sim.metrics()["height"]
    assert views.agent_row(sim, running).state == "main chain"


def test_the_default_partition_counts_frozen_miners_so_that_scripts_repeat():
    sim = simulate("pow", SMALL, 1, 1, script="at 0s freeze miner-1")
    assert list(sim.scenario.default_partition(sim).side) == [0, 1]


def test_events_says_that_a_new_share_counts_frozen_miners():
    sim = simulate("pow", SMALL, 1, 1, script="at 0s freeze miner-1,miner-2\nat 0.5s hashpower miner-4 0.25")
    [note] = [note.data for note in sim.trace.notes if note.kind == "hashpower"]
    assert note.sentence("miner-4", sim.name_of).endswith("25% of the hash power, counting that of frozen miners.")
    assert views.agent_row(sim, sim.agents[3]).cells[0] == "50%"
