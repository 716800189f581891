"""Each PBFT experiment shows what its text promises, with any seed."""

from typing import Any

import pytest

from engine.base.duration import SECOND
from engine.declarations.decorators import Experiment
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.pbft.queries import cluster
from scenarios.pbft.scenario import Pbft
from tests.support.invariants import violated

EXPERIMENTS = {one.name: one for one in Pbft.experiments}
REQUESTS = 60  # fewer than in the tutorials, which leave time for reading
each_seed = pytest.mark.parametrize("seed", range(4))


def start(name: str, seed: int, **changes: Any) -> Simulation:
    one = EXPERIMENTS[name]
    return launch("pbft", {**one.params, "requests": REQUESTS, **changes}, seed, one.script)


def finished(name: str, seed: int, **changes: Any) -> Simulation:
    sim = start(name, seed, **changes)
    sim.finish()
    return sim


def notes(sim: Simulation, kind: str) -> list[Any]:
    return [note for note in sim.trace.notes if note.kind == kind]


def succeeded(sim: Simulation) -> bool:
    metrics = sim.metrics()
    return not violated(sim) and metrics["committed"] == metrics["requests"] == sim.params.requests


def latencies(sim: Simulation, first: float, last: float) -> list[float]:
    """Return the latencies in seconds of the requests that completed between the times `first` and `last`."""
    answered = notes(sim, "answered")
    return [one.data["waited"] / SECOND for one in answered if first <= one.time / SECOND < last]


# --- all experiments --------------------------------------------------------------------------------


@pytest.mark.integration
@pytest.mark.parametrize("one", Pbft.experiments, ids=lambda one: one.name)
def test_experiment_script_runs_to_its_last_command(one: Experiment) -> None:
    sim = launch("pbft", one.params, 9, one.script)
    sim.run(until=30)
    assert len(sim.commands) == len(one.script.splitlines())
    assert not [note for note in sim.trace.notes if note.kind in ("refused", "failed")]


# --- individual experiments -------------------------------------------------------------------------


@pytest.mark.integration
@each_seed
def test_crash(seed: int) -> None:
    sim = start("crash", seed)
    sim.run(until=3)
    height = cluster.replica_group(sim).highest_final_seq
    sim.run(until=4)
    assert cluster.replica_group(sim).highest_final_seq <= height + 2, (
        "only requests that had prepared before the crash"
    )
    assert cluster.last_active_view(cluster.replicas(sim)[1]) == 0
    sim.run(until=7)
    assert [cluster.last_active_view(one) for one in cluster.replicas(sim)] == [0, 1, 1, 1]
    assert cluster.replicas(sim)[1].is_primary
    assert cluster.replica_group(sim).highest_final_seq > height + 2
    sim.finish()
    assert succeeded(sim)
    r0 = cluster.replicas(sim)[0]
    assert cluster.last_active_view(r0) == 1 and not r0.is_primary
    assert r0.last_executed == max(one.last_executed for one in cluster.replicas(sim))


@pytest.mark.integration
@each_seed
def test_equivocation(seed: int) -> None:
    sim = finished("two-stories", seed)
    assert succeeded(sim)
    assert sim.metrics()["view"] >= 1
    assert notes(sim, "equivocates")


@pytest.mark.integration
@each_seed
def test_one_liar(seed: int) -> None:
    sim = finished("one-liar", seed)
    assert succeeded(sim)
    assert sim.metrics()["view"] == 0
    assert max(latencies(sim, 1.5, 1e9)) < 0.5
    assert {note.data["result"] for note in notes(sim, "answered")} == {"paid"}


@pytest.mark.integration
@each_seed
def test_one_too_many(seed: int) -> None:
    sim = start("one-too-many", seed)
    sim.run(until=2)
    assert "agreement" not in violated(sim)
    sim.run(until=10)
    assert "agreement" in violated(sim)
    detail = next(one["detail"] for one in sim.invariants() if one["name"] == "agreement")
    assert "r2" in detail and "r3" in detail
    alone = launch("pbft", {"requests": REQUESTS}, seed, "at 2s byzantine r0 colluder")
    alone.finish()
    assert succeeded(alone)


@pytest.mark.integration
@each_seed
def test_halves(seed: int) -> None:
    sim = start("halves", seed)
    sim.run(until=4.2)
    heights = [one.last_executed for one in cluster.replicas(sim)]
    sim.run(until=12)
    assert [one.last_executed for one in cluster.replicas(sim)] == heights
    assert sim.metrics()["view_changes"] == 0
    pending = [one.view_pending for one in cluster.replicas(sim)]
    assert any(pending[:2]) and any(pending[2:])
    sim.finish()
    assert succeeded(sim)
    assert sim.metrics()["view"] >= 1


@pytest.mark.integration
@each_seed
def test_slow_primary(seed: int) -> None:
    sim = finished("slow-primary", seed)
    assert succeeded(sim)
    assert sim.metrics()["view"] == 0
    before, after = latencies(sim, 0, 3), latencies(sim, 4, 1e9)
    assert max(before) < 0.4 < 0.8 < min(after)
    assert min(after) > 2.5 * max(before)


@pytest.mark.integration
@each_seed
def test_unfair_primary(seed: int) -> None:
    sim = start("unfair-primary", seed)
    sim.run(until=2)
    victim, *others = cluster.clients(sim)
    served = [one.completed for one in others]
    before = victim.completed
    while not sim.metrics()["view"]:
        assert sim.step()
    assert victim.completed <= before + 1, "except for a request in flight"
    assert [one.completed for one in others] > served
    sim.finish()
    assert succeeded(sim)
    assert sim.metrics()["view"] == 1


@pytest.mark.integration
@each_seed
def test_behind(seed: int) -> None:
    sim = start("behind", seed)
    sim.run(until=14)
    r3 = cluster.replicas(sim)[3]
    assert r3.last_executed < min(one.last_stable for one in cluster.replicas(sim)[:3])
    sim.finish()
    assert succeeded(sim)
    assert sim.metrics()["state_transfers"] >= 1
    assert r3.last_executed == REQUESTS


@pytest.mark.integration
@each_seed
def test_forger(seed: int) -> None:
    sim = finished("forger", seed)
    assert succeeded(sim)
    assert sim.metrics()["rejected_messages"] > 100


@each_seed
def test_no_authentication(seed: int) -> None:
    sim = start("no-proof", seed)
    sim.run(until=30)
    assert "validity" in violated(sim) and "true-answers" in violated(sim)
    assert "agreement" not in violated(sim)
    assert sim.metrics()["rejected_messages"] == 0
