"""Whole runs in which one worker or link stays faulty. That costs about as much as the worker's crash."""

from statistics import mean
from typing import Any

import pytest

from engine.simulation import Simulation
from scenarios.scaling.protocol import notes
from swarmscope import simulate
from tests.scenarios.scaling.planted import TrustsForEver
from tests.support.planted import Planted, assert_violates

pytestmark = pytest.mark.integration

SLOW_WORKER = "at 5s slow w-1 10x"
SLOW_CLOCK = "at 5s skew w-1 -90%"
SLOW_LINK = "at 5s latency 2s w-1 - *"
NINE_WORKERS = ",".join(f"w-{number}" for number in range(1, 10))
SLOW_STARTS = {"policy": "fixed", "workers": 10, "arrivals": "poisson", "arrival_rate": 5, "startup": 30}


def run_demo(script: str, seed: int, until: float = 120, **params: Any) -> tuple[Simulation, list[tuple[str, str]]]:
    """Return a run of the demo, and each worker that it has ejected with the reason."""
    sim = simulate("scaling", params, seed=seed, script=script, preset="demo", events=0)
    recorded = []
    sim.note_listeners.append(lambda noted: recorded.append(noted.data))
    sim.run(until=until)
    assert not sim.failures
    return sim, [(note.worker, note.why) for note in recorded if isinstance(note, notes.Ejected)]


def share_done(sim: Simulation) -> float:
    metrics = sim.metrics()
    return metrics["done"] / metrics["arrived"]


@pytest.mark.parametrize(("script", "seed"), [(SLOW_WORKER, 4), (SLOW_CLOCK, 16)])
def test_a_worker_that_keeps_losing_its_lease_does_not_displace_its_replacements(script: str, seed: int) -> None:
    sim, ejected = run_demo(script, seed)
    assert share_done(sim) >= 0.95
    assert ejected == [("w-1", "flaps")] and sim.ids["w-1"] in sim.lifecycle.left


def test_an_ejected_worker_that_is_declared_dead_while_it_drains_does_not_return() -> None:
    sim, ejected = run_demo(SLOW_WORKER, 15432, until=32)
    assert ejected == [("w-1", "slow")] and sim.ids["w-1"] in sim.lifecycle.left


def test_slow_links_to_most_workers_cause_no_backlog() -> None:
    sim, ejected = run_demo(f"at 10s latency 400ms {NINE_WORKERS} - *", 1, until=80, **SLOW_STARTS)
    assert [why for _, why in ejected] == ["link"]
    assert sim.metrics()["wait_mean"] < 0.1


def test_a_slow_network_does_not_get_the_whole_pool_ejected_for_overdue_results() -> None:
    _, ejected = run_demo("at 10s latency 4s", 1, until=40, **SLOW_STARTS)
    assert [why for _, why in ejected] == ["hoards"]


def test_many_workers_that_receive_nothing_are_replaced_at_once() -> None:
    _, ejected = run_demo(f"at 10s partition * > {NINE_WORKERS}", 1, until=40, **SLOW_STARTS)
    assert [why for _, why in ejected] == ["hoards"] * 9


def test_a_freeze_of_the_coordinator_does_not_discard_a_full_pool() -> None:
    sim, _ = run_demo("at 17s freeze coordinator\nat 27s thaw coordinator", 3, until=28.5)
    assert sim.meters.value("dead") == 8
    assert [worker.state for worker in sim.agents[0].health.active_workers()] == ["ready"] * 8


@pytest.mark.parametrize(("fault", "repair"), [(SLOW_LINK, "latency default w-1 - *"), (SLOW_WORKER, "slow w-1 1x")])
def test_a_script_that_repairs_an_ejected_worker_runs_with_a_warning(
    fault: str, repair: str, run_cli, tmp_path
) -> None:
    script = tmp_path / "script.txt"
    script.write_text(f"{fault}\nat 40s {repair}", encoding="utf-8")
    output = run_cli(f"run scaling --preset demo --seed 15400 --until 41 --script {script}")
    assert f"at 40s: w-1 has left the run; “{repair}” has no effect" in " ".join(output.err.split())


def test_two_outages_of_the_coordinator_eject_no_worker() -> None:
    script = "\n".join(f"at {at}s freeze coordinator\nat {at + 10}s thaw coordinator" for at in (5, 25))
    sim, ejected = run_demo(script, 1, until=45)
    assert sim.meters.value("dead") >= 6 and not ejected


def test_a_slow_link_does_not_delay_the_resends_to_other_workers() -> None:
    sim, ejected = run_demo("latency 2s w-1 - *", 14205, until=90, loss=0.1)
    assert share_done(sim) >= 0.95
    assert [worker for worker, _ in ejected] == ["w-1"]


@pytest.mark.parametrize(("seed", "loss"), [(44, 0), (40, 0.1)])
def test_a_worker_behind_a_slow_link_does_not_hide_the_backlog_from_the_autoscaler(seed: int, loss: float) -> None:
    sim, ejected = run_demo(SLOW_LINK, seed, loss=loss)
    assert share_done(sim) >= 0.9
    assert ejected == [("w-1", "link")]


@pytest.mark.parametrize("script", ["at 5s latency 2s\nat 40s latency default", "at 5s latency 10ms..2.5s"])
def test_no_worker_is_ejected_for_its_link_if_all_links_are_slow(script: str) -> None:
    for seed in (1, 2, 3):
        assert "link" not in [why for _, why in run_demo(script, seed, until=60)[1]]


def test_a_resent_long_task_gets_no_worker_ejected() -> None:
    script = "at 1s submit 1\nedit submit work=9000000\ndrop assign\nat 5s submit 20"
    params = {"policy": "fixed", "workers": 1, "arrival_rate": 0, "service": "deterministic", "service_rate": 10}
    sim, ejected = run_demo(script, 1, until=30, **params)
    assert (ejected, sim.metrics()["retried"], sim.metrics()["done"]) == ([], 0, 21)


def test_without_health_checks_a_lasting_crash_strands_tasks() -> None:
    assert_violates("all-tasks-end", Planted("scaling", TrustsForEver), "at 2s crash w-1", until=120)


@pytest.mark.slow
@pytest.mark.parametrize("loss", [0, 0.1])
@pytest.mark.parametrize("script", [SLOW_WORKER, SLOW_CLOCK, SLOW_LINK])
def test_the_pool_keeps_up_with_many_seeds_and_ejects_no_healthy_worker(script: str, loss: float) -> None:
    runs = [run_demo(script, seed, loss=loss) for seed in range(15000, 15016)]
    shares = [share_done(sim) for sim, _ in runs]
    assert mean(shares) >= 0.95 and min(shares) >= 0.9
    assert {worker for _, ejected in runs for worker, _ in ejected} <= {"w-1"}
