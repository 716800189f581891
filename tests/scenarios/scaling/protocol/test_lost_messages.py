"""Whole runs in which messages are lost or stale: the pool keeps up, and replaces only faulty workers."""

from typing import Any

import pytest

from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.params import DETECTORS, PER_WORKER_ROUTINGS
from scenarios.scaling.scenario import Scaling
from tests.support.handlers import notes_of

pytestmark = pytest.mark.integration

MAIN_MODES = ({}, {"routing": "random"}, {"teams": 2})
MODES = (
    {},
    *[{"routing": routing} for routing in PER_WORKER_ROUTINGS],
    {"teams": 2, "workers": 4},
    {"kinds": 3, "spread": 3},
    {"policy": "fixed", "workers": 5},
    {"loop": "closed"},
)


def run_demo(script: str = "", *, until: float, seed: int = 1, **params: Any) -> Simulation:
    sim = launch("scaling", {**Scaling.presets["demo"], **params}, seed, script)
    sim.run(until=until)
    assert not sim.failures
    return sim


def workers_in(sim: Simulation, kind: type) -> list[str]:
    """Return the worker that each note of the class `kind` names."""
    return [note.worker for note in notes_of(sim.agents[0], kind)]


@pytest.mark.parametrize("seed", [1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in (2, 3, 4)]])
@pytest.mark.parametrize("mode", MODES, ids=str)
def test_the_pool_keeps_up_with_a_tenth_of_the_messages_lost_and_ejects_no_worker(mode, seed) -> None:
    sim = run_demo(until=180, seed=seed, loss=0.1, **mode)
    metrics = sim.metrics()
    assert metrics["done"] >= 0.95 * metrics["arrived"]
    assert sim.meters.value("ejected") == 0


@pytest.mark.parametrize("mode", MAIN_MODES, ids=str)
def test_under_loss_only_the_hoarder_is_ejected(mode) -> None:
    sim = run_demo("at 5s byzantine w-1 hoarder", until=60, loss=0.1, policy="fixed", workers=6, **mode)
    assert workers_in(sim, notes.Ejected) == ["w-1"]


@pytest.mark.parametrize("fault", ["partition coordinator > w-1", "byzantine w-1 withhold:result"])
def test_a_worker_that_sends_heartbeats_but_cannot_deliver_is_ejected(fault) -> None:
    sim = run_demo(f"at 5s {fault}", until=30, policy="fixed", workers=6)
    assert workers_in(sim, notes.Ejected) == ["w-1"] and sim.metrics()["lost"] == 0


@pytest.mark.parametrize("mode", MAIN_MODES, ids=str)
@pytest.mark.parametrize(
    "script",
    [
        "at 18s crash {0}\nat 21s restart {0}",
        "at 18s crash {0}\nat 30s restart {0}",
        "at 18s freeze {0}\nat 28s thaw {0}",
        "at 18s partition {0} | *\nat 22s heal",
    ],
)
def test_an_outage_of_the_manager_ejects_no_worker(script, mode) -> None:
    manager = "lead-1" if "teams" in mode else "coordinator"
    for seed in (1, 2, 3):
        assert not workers_in(run_demo(script.format(manager), until=45, seed=seed, **mode), notes.Ejected)


@pytest.mark.parametrize("kind", ["assign", "result"])
def test_one_lost_message_costs_no_retry_and_no_second_execution(kind) -> None:
    metrics = run_demo(f"drop {kind}\nat 1s submit 1", until=6, arrival_rate=0, service="deterministic").metrics()
    assert (metrics["done"], metrics["executions"], metrics["retried"]) == (1, 1, 0)


@pytest.mark.parametrize(
    "fault",
    [
        "latency 2s\nat 30s latency default",
        "latency 10ms..2.5s",
        "reorder 30%",
        "byzantine w-1 slow",
        "freeze coordinator\nat 9s thaw coordinator",
    ],
)
def test_a_late_message_is_not_taken_for_a_lost_one(fault) -> None:
    assert not workers_in(run_demo(f"at 5s {fault}", until=40), notes.Resent)


def test_a_surplus_worker_leaves_although_its_registration_was_lost() -> None:
    script = "at 1s crash w-3\nat 1.1s restart w-3\ndrop hello"
    sim = run_demo(script, until=120, arrivals="steady", arrival_rate=0.5, interval=10)
    assert sim.ids["w-3"] in sim.lifecycle.left
    assert sim.metrics()["cost"] == pytest.approx(250, abs=2)


@pytest.mark.parametrize("before", DETECTORS)
@pytest.mark.parametrize("after", DETECTORS)
def test_a_change_of_detector_does_not_revive_a_crashed_worker(before, after) -> None:
    sim = run_demo(f"at 5s crash w-1\nat 8.7s detector {after}", until=14, detector=before)
    assert workers_in(sim, notes.Suspected) == ["w-1"] and not workers_in(sim, notes.Trusted)
    [dead] = notes_of(sim.agents[0], notes.Dead)
    assert dead.silence >= sim.agents[0].health.leases.length


def test_each_worker_registers_once_after_the_coordinator_thaws() -> None:
    sim = run_demo("at 18s freeze coordinator\nat 28s thaw coordinator", until=30, policy="fixed", workers=6)
    registered = workers_in(sim, notes.Ready)
    assert registered and sorted(registered) == sorted(workers_in(sim, notes.Dead))
