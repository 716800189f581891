"""Each proof-of-work experiment shows its intended result on several seeds."""

import math
from typing import Any

import pytest

from engine.declarations.decorators import Experiment
from engine.simulation import Simulation
from scenarios.launch import launch, read_script
from scenarios.pow.checks import formulas
from scenarios.pow.protocol.miner import Miner
from scenarios.pow.queries.cluster import miners
from scenarios.pow.scenario import ProofOfWork

EXPERIMENTS = {experiment.name: experiment for experiment in ProofOfWork.experiments}
each_seed = pytest.mark.parametrize("seed", [0, pytest.param(1, marks=pytest.mark.slow)])


def start(name: str, seed: int, **changes: Any) -> Simulation:
    experiment = EXPERIMENTS[name]
    return launch("pow", {**experiment.params, **changes}, seed, experiment.script)


def agent(sim: Simulation, name: str) -> Miner:
    found = sim.agent(sim.ids[name])
    assert isinstance(found, Miner)
    return found


def notes(sim: Simulation, kind: str) -> list[dict[str, Any]]:
    return [{**dict(note.data.items()), "time": note.time / 1e6} for note in sim.trace.notes if note.kind == kind]


def safe(sim: Simulation) -> bool:
    return all(result["holds"] for result in sim.invariants() if result["kind"] == "safety")


@pytest.mark.integration
@pytest.mark.parametrize("one", ProofOfWork.experiments, ids=lambda one: one.name)
def test_every_command_of_the_script_is_applied(one: Experiment) -> None:
    last = max((timed.at or 0 for timed in read_script(one.script, ProofOfWork)), default=0)
    sim = launch("pow", one.params, 9, one.script)
    sim.run(until=last / 1e6 + 5)
    assert len(sim.commands) == len(one.script.splitlines())
    assert not notes(sim, "refused") and not notes(sim, "failed")
    assert safe(sim)


@pytest.mark.integration
@each_seed
def test_fork(seed: int) -> None:
    sim = start("fork", seed)
    sim.finish()
    metrics = sim.metrics()
    assert sim.over
    expected = formulas.stale_rate([1 / 8] * 8, 0.2)
    assert expected == pytest.approx(1 / 7, abs=0.02)
    assert metrics["stale_rate"] == pytest.approx(expected, abs=4 * math.sqrt(expected / 100))
    assert metrics["reorgs"] > 0 and metrics["heights_forked"] > 0
    assert metrics["max_reorg_depth"] <= 8
    assert notes(sim, "fork")


@pytest.mark.integration
@each_seed
def test_partition(seed: int) -> None:
    sim = start("partition", seed)
    sim.run(until=259)
    left, right = agent(sim, "miner-1").tree, agent(sim, "miner-7").tree
    assert left.tip.id != right.tip.id
    assert left.tip.height > 8 and right.tip.height > 5
    loser, winner = sorted((left, right), key=lambda tree: tree.tip.work)
    fork = next(h for h, name in enumerate(loser.active) if winner.active[h] != name) - 1
    undone = loser.tip.height - fork
    lost = [payment for name in loser.active[fork + 1 :] for payment in loser.records[name].block.transfers]  # type: ignore[union-attr]
    sim.run(until=420)
    assert not sim.scenario.one_chain(sim)  # type: ignore[attr-defined]
    assert sim.metrics()["max_reorg_depth"] >= undone - 1 >= 1
    nonces = agent(sim, "miner-1").tree.ledger
    assert lost and all(nonces.nonce(payment.sender) > payment.nonce for payment in lost), "they came into later blocks"
    assert safe(sim)


@pytest.mark.integration
@each_seed
def test_majority(seed: int) -> None:
    sim = start("majority", seed)
    sim.run(until=400)
    metrics = sim.metrics()
    assert (metrics["double_spends_tried"], metrics["double_spends_won"]) == (1, 1)
    assert metrics["max_reorg_depth"] >= 3
    assert notes(sim, "shipped")[0]["time"] < notes(sim, "defrauded")[0]["time"]
    assert agent(sim, "miner-8").mode == "honest", "it was one attempt"
    assert safe(sim)


@pytest.mark.integration
@each_seed
def test_confirmations(seed: int) -> None:
    sim = start("confirmations", seed)
    sim.finish()
    metrics = sim.metrics()
    tried, won = metrics["double_spends_tried"], metrics["double_spends_won"]
    expected = formulas.double_spend_probability(0.2, 1)
    assert expected == pytest.approx(2 / 5) and formulas.double_spend_probability(0.2, 6) == pytest.approx(
        1 / 40, abs=0.003
    )
    assert tried > 50
    assert won / tried == pytest.approx(expected, abs=4 * math.sqrt(0.24 / tried))


@pytest.mark.slow
@each_seed
def test_selfish(seed: int) -> None:
    sim = start("selfish", seed)
    sim.finish()
    revenue = sim.metrics()["attacker_revenue"]
    assert formulas.selfish_revenue(0.25, 0.5) == pytest.approx(0.25), "the threshold"
    assert revenue == pytest.approx(formulas.selfish_revenue(0.4, 0.5), abs=0.09)
    assert revenue > 0.42


@pytest.mark.integration
@each_seed
def test_retarget(seed: int) -> None:
    sim = start("retarget", seed)
    sim.run(until=100)
    before = sim.metrics()["difficulty"]
    sim.run(until=450)
    assert 2.0 < sim.metrics()["difficulty"] / before < 9.0
    assert notes(sim, "retarget")
    first = sim.metrics()["height"]
    sim.run(until=850)
    assert 400 / (sim.metrics()["height"] - first) == pytest.approx(10.0, rel=0.5)


@pytest.mark.integration
@each_seed
def test_eclipse(seed: int) -> None:
    sim = start("eclipse", seed)
    sim.run(until=299)
    victim = agent(sim, "miner-4")
    top = sim.metrics()["height"]
    assert victim.tree.tip.height < top - 5
    own = [record.block.miner for name in victim.tree.active[6:] if (record := victim.tree.records[name]).block]
    assert set(own) <= {victim.id}
    sim.run(until=340)
    assert agent(sim, "miner-1").tree.records.keys() >= set(victim.tree.active[:-3])
    assert not any(node.eclipsed_by or node.eclipse_victims for node in miners(sim))
    assert safe(sim)


@pytest.mark.integration
@each_seed
def test_catch_up(seed: int) -> None:
    sim = start("catch-up", seed)
    sim.run(until=239)
    missed = sim.metrics()["height"] - agent(sim, "miner-5").tree.tip.height
    assert missed > 5
    sim.run(until=245)
    assert sim.metrics()["height"] - agent(sim, "miner-5").tree.tip.height <= 1
    assert safe(sim)
