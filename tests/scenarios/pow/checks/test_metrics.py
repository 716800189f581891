"""The rows of the Metrics pane for proof of work."""

import pytest

from engine.base.viewdata.formatting import format_metric
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.commentary.obstacles import PATTERNS
from scenarios.pow.queries.cluster import miners
from scenarios.pow.scenario import ProofOfWork
from scenarios.pow.screen.views import agent_row
from tests.support.told_stories import start_demo

pytestmark = pytest.mark.integration


def shown(sim: Simulation, name: str) -> str:
    return next(row.value for row in sim.scenario.metric_views(sim) if row.name == name)


@pytest.mark.parametrize("fault", ["partition miner-[1-4] | *", "partition miner-1 | *\nat 100s crash miner-1"])
def test_every_payment_is_confirmed_or_unconfirmed(fault: str) -> None:
    sim = launch("pow", {**ProofOfWork.presets["demo"], "mining": "sampled", "transactions": 1}, 1, f"at 20s {fault}")
    for until in range(20, 140, 20):
        sim.run(until=until)
        sent = sum([node.wallet.signed_count for node in miners(sim)])
        assert int(shown(sim, "tx_confirmed")) + int(shown(sim, "tx_pending")) == sent
        assert sim.metrics()["tx_confirmed"] + sim.metrics()["tx_pending"] == sent


@pytest.mark.parametrize("mode", ["gadget", "committee"])
def test_hybrid_shows_its_unconfirmed_payments(mode: str) -> None:
    sim = launch("hybrid", {"mode": mode, "mining": "sampled", "transactions": 0}, 1)
    sim.run(until=1)
    sim.apply("pay miner-1 miner-2 1")
    assert shown(sim, "tx_pending") == "1"


def test_the_block_time_covers_the_intervals_between_blocks_and_not_the_wait_for_the_next() -> None:
    sim = launch("pow", {"mining": "sampled", "transactions": 0}, 1, record=True)
    for until in (60, 61, 62, 90):  # the window still covers the whole run
        sim.run(until=until)
        assert shown(sim, "mean_block_interval") == format_metric(sim.metrics()["mean_block_interval"])


def slow_network(until: float) -> Simulation:
    """Return a run in which three miners find rival blocks at 15.3 s, 17.1 s and 20.7 s, which take 12 s to arrive."""
    sim = start_demo("pow", 81476, "at 15s latency 4s").sim
    sim.run(until=until)
    return sim


def test_a_miner_is_shown_as_behind_only_if_it_does_not_keep_up() -> None:
    sim = slow_network(16)
    assert agent_row(sim, sim.agents[0]).state == "main chain"
    sim.apply("partition miner-1 | *")
    sim.run(until=60)
    assert agent_row(sim, sim.agents[0]).state != "main chain"


def test_the_pattern_counts_the_stale_blocks_that_metrics_shows() -> None:
    sim = slow_network(90)
    assert PATTERNS[0].count(sim) == sim.scenario.stale_blocks(sim) > 4
