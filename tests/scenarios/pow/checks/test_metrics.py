"""The rows of the Metrics pane for proof of work."""

from __future__ import annotations

import pytest

from engine.base.viewdata.formatting import format_metric
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pow.queries.cluster import miners
from scenarios.pow.scenario import ProofOfWork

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
