"""The time from a payment to its confirmation, compared with what the nodes hold after each event."""

from collections.abc import Callable

import pytest

from engine.base.duration import SECOND
from engine.simulation import Simulation
from scenarios.hybrid.queries import nodes
from scenarios.launch import launch
from scenarios.pow.checks.payment_times import open_payments
from scenarios.pow.queries import cluster, counters

pytestmark = pytest.mark.integration

PARAMS = {"mining": "sampled", "miners": 4, "interval": 5.0, "transactions": 0.5, "confirmations": 2}
OVERTAKE = "at 5s partition miner-1 | *\nat 40s hashpower miner-1 0.8\nat 70s heal"

type Payments = set[tuple[str, int]]


def on_canonical_chain(sim: Simulation) -> Payments:
    chain = cluster.canonical_chain(sim)
    blocks = list(chain.miner.tree.ancestors(chain.tip))[sim.params.confirmations - 1 :]
    return {(transfer.sender, transfer.nonce) for block in blocks for transfer in block.body.transfers}


def finalized(sim: Simulation) -> Payments:
    blocks = [block for node in nodes(sim) for block in node.tree.ancestors(node.final)]
    return {(transfer.sender, transfer.nonce) for block in blocks for transfer in block.body.transfers}


def logged(sim: Simulation) -> Payments:
    counts = [item for node in nodes(sim) for item in node.ledger.nonces.items()]
    return {(address, nonce) for address, count in counts for nonce in range(count)}


def check_times(sim: Simulation, until: int, find_confirmed: Callable[[Simulation], Payments]) -> int:
    """Compare the measured times with those of `find_confirmed`, and return the number of reverted confirmations."""
    sent: dict[tuple[str, int], int] = {}
    delays: dict[tuple[str, int], float] = {}
    reverted = 0
    while sim.now < until * SECOND:
        sim.run(events=1)
        for node in cluster.miners(sim):
            for nonce in node.wallet.signed_at_height:
                sent.setdefault((node.address, nonce), sim.now)
        confirmed = find_confirmed(sim)
        reverted += len(delays.keys() - confirmed)
        delays = {payment: delays.get(payment, (sim.now - sent[payment]) / SECOND) for payment in confirmed}
    measured = counters.PAYMENT_LATENCY.distribution(sim)
    assert measured.count == len(delays) > 5
    assert measured.total == pytest.approx(sum(delays.values()))
    assert sorted(open_payments(sim)) == sorted(time for payment, time in sent.items() if payment not in delays)
    return reverted


@pytest.mark.parametrize("seed", [1, 2])
def test_a_reverted_payment_counts_once_until_its_last_confirmation(seed: int) -> None:
    sim = launch("pow", PARAMS, seed, OVERTAKE, record=True)
    assert check_times(sim, 80, on_canonical_chain) > 0
    name = counters.PAYMENT_LATENCY.name  # The recent window still covers the whole run.
    assert sim.meters.recent_distribution([name], sim.now).buckets == sim.meters.distributions[name].buckets


def test_a_private_block_confirms_nothing() -> None:
    check_times(launch("pow", {**PARAMS, "attacker": "selfish", "confirmations": 1}, 1), 100, on_canonical_chain)


@pytest.mark.parametrize(("mode", "find_confirmed"), [("gadget", finalized), ("committee", logged)])
def test_hybrid_times_a_payment_until_it_is_final(mode: str, find_confirmed: Callable[[Simulation], Payments]) -> None:
    sim = launch("hybrid", {**PARAMS, "mode": mode, "checkpoint_every": 2}, 1, "at 1s pay miner-1 miner-2 3")
    check_times(sim, 60 if mode == "gadget" else 20, find_confirmed)


def test_the_age_of_an_unconfirmed_payment_is_a_lower_bound() -> None:
    script = "at 1s partition miner-1 | *\nat 1s hashpower miner-1 0\nat 2s pay miner-1 miner-2 3\nat 50s heal"
    sim = launch("pow", {**PARAMS, "transactions": 0}, 1, script)
    sim.run(until=1)
    assert sim.metrics()["payment_latency_p50"] is None
    sim.run(until=42)
    assert sim.metrics()["payment_latency_p50"] == pytest.approx(40, rel=0.01)
    sim.run(until=120)
    assert not open_payments(sim) and sim.metrics()["payment_latency_p50"] > 48
