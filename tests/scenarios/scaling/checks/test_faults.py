"""The pool tolerates faulty workers, leads and coordinators, and each invariant can fail."""

import re
from typing import Any

import pytest

from engine.base.tone import Health
from engine.declarations.params import read_params
from engine.runtime.trace.trace import Noted
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.scaling.protocol.manager.coordinator import Coordinator
from scenarios.scaling.protocol.messages import Result
from scenarios.scaling.protocol.notes import Done
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from tests.scenarios.scaling.planted import LetsGoTooSoon
from tests.support.invariants import violations
from tests.support.planted import Planted, with_fault

STEADY = {"policy": "fixed", "workers": 5, "arrivals": "poisson", "arrival_rate": 3.0, "horizon": 60}


def run(script: str = "", seed: int = 1, **params: Any) -> Simulation:
    sim = launch("scaling", {**STEADY, **params}, seed, script)
    sim.finish()
    return sim


def notes(sim: Simulation, kind: str) -> list[Noted]:
    return [note for note in sim.trace.notes if note.kind == kind]


def all_done(sim: Simulation) -> bool:
    metrics = sim.metrics()
    return not violations(sim) and not notes(sim, "failed") and metrics["done"] == metrics["arrived"] > 0


# Workers


@pytest.mark.integration
@pytest.mark.parametrize("detector", ["timeout", "phi"])
@pytest.mark.parametrize("routing", ["central", "two-choices", "least-loaded", "round-robin", "random", "weighted"])
def test_the_tasks_of_dead_workers_are_retried(routing: str, detector: str) -> None:
    sim = run("at 10s crash w-1,w-2", routing=routing, detector=detector)
    assert all_done(sim)
    assert sim.metrics()["retried"] >= 1
    assert sorted(note.data["worker"] for note in notes(sim, "dead")) == ["w-1", "w-2"]
    assert sim.metrics()["workers"] == 5


@pytest.mark.parametrize(("script", "takes"), [("skew w-* -50%", 1.0), ("skew w-* +900%", 1.0), ("slow w-* 1.5x", 1.5)])
def test_task_duration_depends_on_speed_and_not_on_clock_skew(script: str, takes: float) -> None:
    metrics = run(f"at 0s {script}", service="deterministic", arrival_rate=1.0).metrics()
    usual = run(service="deterministic", arrival_rate=1.0).metrics()
    assert metrics["time_in_system_mean"] - metrics["wait_mean"] == pytest.approx(takes, rel=1e-6)
    assert metrics["utilisation"] == pytest.approx(takes * usual["utilisation"], rel=0.03)


@pytest.mark.parametrize("amount", ["+500s", "-5s", "+100%", "-90%"])
def test_metrics_use_true_time(amount: str) -> None:
    usual, metrics = run().metrics(), run(f"at 20s skew coordinator {amount}").metrics()
    for name in ("wait_mean", "time_in_system_mean", "utilisation", "idle_probability"):
        assert metrics[name] == pytest.approx(usual[name], rel=0.1, abs=0.05), name


def test_a_quickly_restarted_worker_reports_its_lost_tasks() -> None:
    sim = run("at 10s crash w-1\nat 10.2s restart w-1", startup=0.1, lease=30)
    assert all_done(sim)
    assert not notes(sim, "dead")
    why = {note.data["why"] for note in notes(sim, "retry")}
    assert why <= {"its worker restarted"}
    assert vars(sim.agents[sim.ids["w-1"]])["done"] > 0


def test_a_worker_that_returns_too_late_has_been_replaced() -> None:
    sim = run("at 10s crash w-1\nat 40s restart w-1")
    assert all_done(sim)
    assert [note.data["worker"] for note in notes(sim, "unwanted")] == ["w-1"]
    assert sim.ids["w-1"] in sim.lifecycle.left


def test_a_frozen_worker_is_trusted_again_when_it_thaws() -> None:
    sim = run("at 10s freeze w-1\nat 14s thaw w-1", lease=20)
    assert all_done(sim)
    assert [note.data["worker"] for note in notes(sim, "suspected")] == ["w-1"]
    assert [note.data["worker"] for note in notes(sim, "trusted")] == ["w-1"]


@pytest.mark.integration
def test_workers_that_are_cut_off_are_replaced_and_their_late_results_ignored() -> None:
    sim = run("at 10s partition w-1,w-2 | coordinator\nat 25s heal", seed=2, policy="target-utilisation", max_workers=9)
    assert all_done(sim)
    assert len(notes(sim, "dead")) == 2


def test_tasks_survive_loss_duplication_and_reordering() -> None:
    sim = run("at 5s loss 20%\nat 5s duplicate 20%\nat 5s reorder 30%\nat 50s loss 0%", retries=20)
    assert all_done(sim)
    assert sim.metrics()["duplicates"] > 0


def test_a_task_is_dead_lettered_after_its_last_retry() -> None:
    sim = launch("scaling", {**STEADY, "workers": 2, "arrivals": "trace", "lease": 1, "retries": 2, "backoff": 2}, 1)
    for second in range(160):
        sim.run(until=second / 2)
        if len(sim.present()) > 1:
            sim.apply("byzantine worker hoarder")
    tries = [note for note in notes(sim, "retry") if note.data["task"] == 1]
    assert [note.data["attempt"] for note in tries] == [1, 2]
    assert sim.metrics()["lost"] > 0
    letters = notes(sim, "dead-letter")
    assert all(letter.data["attempts"] == 3 for letter in letters)
    assert 1 in [letter.data["task"] for letter in letters]
    assert not [name for name in violations(sim) if name != "all-tasks-end"]


def test_three_results_for_one_task_count_once() -> None:
    sim = run("at 0s byzantine w-* duplicator")
    metrics = sim.metrics()
    assert all_done(sim)
    assert metrics["duplicates"] > 1.8 * metrics["done"]


def test_inflated_utilization_makes_the_pool_grow_needlessly() -> None:
    settings = {"policy": "target-utilisation", "arrival_rate": 1.5, "max_workers": 12, "min_workers": 4}
    honest, lied_to = run(**settings), run("at 10s byzantine w-* liar", **settings)
    assert all_done(lied_to)
    assert lied_to.metrics()["cost"] > 1.2 * honest.metrics()["cost"]


def test_a_worker_made_honest_resumes_work() -> None:
    sim = run("at 5s byzantine w-1 hoarder\nat 7s byzantine w-1 honest", lease=20)
    assert all_done(sim)
    assert vars(sim.agents[sim.ids["w-1"]])["done"] > 5


def test_a_slow_machine_misses_its_heartbeats() -> None:
    sim = run("at 10s slow w-1 10x")
    assert all_done(sim)
    assert [note.data["worker"] for note in notes(sim, "dead")] == ["w-1", "w-1"]
    assert [note.data["why"] for note in notes(sim, "ejected")] == ["flaps"]


@pytest.mark.integration
def test_a_worker_with_slow_tasks_is_detected_by_its_pace() -> None:
    sim = run("at 10s byzantine w-1 slow", lease=60)
    assert all_done(sim)
    assert not notes(sim, "suspected")
    assert [note.data["worker"] for note in notes(sim, "ejected")] == ["w-1"]
    assert not notes(run("at 10s byzantine w-1 slow", lease=60, eject=0), "ejected")


def test_a_joining_worker_is_registered_if_there_is_room() -> None:
    sim = launch("scaling", {**STEADY, "policy": "queue-length", "stabilisation": 60}, 1)
    sim.run(until=5)
    sim.apply("join")
    sim.apply("join 1 worker")
    new = sim.agents[-2:]
    sim.run(until=8.5)
    assert [one.role for one in new] == ["worker", "worker"]
    assert all(isinstance(one, Worker) and one.status == "ready" for one in new)
    assert all(one.id in cluster.coordinator(sim).records for one in new)


def test_a_drained_worker_finishes_first() -> None:
    settings = {
        "policy": "queue-length",
        "routing": "round-robin",
        "service_rate": 0.2,
        "arrival_rate": 1.0,
        "target": 3,
    }
    sim = run(workers=12, stabilisation=4, lease=60, **settings)
    draining = notes(sim, "draining")
    assert any(note.data["tasks"] for note in draining)
    assert all_done(sim)
    assert sim.metrics()["retried"] == 0


# Coordinator and leads


def test_the_coordinator_keeps_its_records_across_a_crash() -> None:
    sim = run("at 20s crash coordinator\nat 24s restart coordinator")
    assert all_done(sim)


def test_without_a_coordinator_the_run_is_over() -> None:
    sim = run("at 20s leave coordinator")
    assert sim.over.startswith("the coordinator has left, so no more tasks can be accepted: ")
    assert 20 <= sim.seconds < 60


@pytest.mark.integration
def test_a_permanently_crashed_lead_loses_no_task() -> None:
    sim = run("at 20s crash lead-1", teams=2, workers=6, max_workers=12, policy="target-utilisation")
    assert all_done(sim)


@pytest.mark.integration
def test_teams_keep_their_share_of_the_bounds() -> None:
    sim = launch("scaling", {**STEADY, "teams": 3, "workers": 7, "max_workers": 10, "policy": "queue-length"}, 1)
    sim.run(until=1)
    leads = cluster.managers(sim)
    assert [(lead.name, lead.sizer.min_size, lead.sizer.max_size) for lead in leads] == [
        ("lead-1", 1, 4),
        ("lead-2", 1, 3),
        ("lead-3", 1, 3),
    ]
    assert [len(lead.records) for lead in leads] == [3, 2, 2]
    sim.apply("spike x20 for 20s")
    for second in range(2, 30):
        sim.run(until=second)
        assert sim.metrics()["workers"] <= 10
    assert not [name for name in violations(sim) if name != "all-tasks-end"]


# Checkpoints


@pytest.mark.integration
@pytest.mark.parametrize("params", [{}, {"teams": 2}, {"policy": "predictive", "arrivals": "diurnal", "interval": 0.5}])
def test_a_restored_checkpoint_gives_the_same_run(params: dict[str, Any]) -> None:
    settings = {"horizon": 40, "max_workers": 15, "policy": "target-utilisation", **params}
    straight = launch("scaling", settings, 3, "at 15s kill 1")
    straight.finish()
    sim = launch("scaling", settings, 3, "at 15s kill 1")
    sim.run(until=14)
    early = sim.checkpoint()
    sim.run(until=25)
    late = sim.checkpoint()
    for checkpoint in (early, late):
        again = launch("scaling", settings, 3)
        again.restore(checkpoint)
        again.finish()
        assert again.digest == straight.digest
        assert again.metrics() == straight.metrics()
    sim.restore(early)
    sim.finish()
    assert sim.digest == straight.digest


def test_views_do_not_change_the_run() -> None:
    one, other = launch("scaling", {"routing": "two-choices"}, 3), launch("scaling", {"routing": "two-choices"}, 3)
    for second in range(1, 20):
        one.run(until=second)
        other.run(until=second)
        other.scenario.stage(other)
        other.metrics()
    assert one.digest == other.digest
    states = [re.sub("0x[0-9a-fA-F]+", "", str([agent.state() for agent in sim.agents])) for sim in (one, other)]
    assert states[0] == states[1]


# Broken invariants


class DropsTasks(Coordinator):
    """Drops every tenth task."""

    def accept_task(self, task: Any) -> None:
        super().accept_task(task)
        if task.id % 10 == 0:
            self.dispatcher.close_task(task)


class CompletesTwice(Coordinator):
    """Counts late results, too."""

    def on_result(self, sender: int, result: Result) -> None:
        super().on_result(sender, result)
        if result.task % 7 == 0:
            self.ctx.note(Done(result.task, sender))


class CompletesOnAssign(Coordinator):
    """Completes every tenth task as soon as it is assigned."""

    def after_event(self) -> None:
        super().after_event()
        for task in [task for task in self.open.values() if task.id % 10 == 0 and not task.queued]:
            self.dispatcher.close_task(task)
            self.intake.complete_task(self.ctx, task, 0, 0, task.worker)


class IgnoresMaximum(Coordinator):
    """Scales beyond the maximum size."""

    def handle_timer(self, name: Any) -> None:
        if name == ("scale",):
            self.sizer.desired = self.sizer.max_size + 3
            self.sizing.resize_pool(self.ctx)
        else:
            super().handle_timer(name)


@pytest.mark.parametrize(
    ("kind", "invariant", "detail"),
    [
        (DropsTasks, "none-lost", "tasks arrived, but"),
        (CompletesTwice, "done-once", "task [0-9]+ ended twice"),
        (CompletesOnAssign, "done-by-a-worker", "task [0-9]+ is done, but w-[0-9]+ never ran it"),
        (IgnoresMaximum, "pool-within-bounds", "size 23 is outside 2 to 20|has 23 workers, but the maximum is 20"),
        (LetsGoTooSoon, "drained-empty", "leaves with [0-9]+ tasks? from coordinator"),
    ],
)
def test_a_broken_coordinator_is_caught(kind: type[Coordinator], invariant: str, detail: str) -> None:
    settings = {
        "policy": "queue-length",
        "arrivals": "poisson",
        "horizon": 60,
        "routing": "round-robin",
        "stabilisation": 2,
    }
    if kind is DropsTasks:  # it drops tasks that wait in its own queue
        settings |= {"routing": "central", "startup": 30}
    if kind is LetsGoTooSoon:
        settings |= {"target": 4, "workers": 12, "service_rate": 0.3}
    sim = Simulation(with_fault(Planted("scaling", kind))(read_params(ScalingParams, settings)), 1)
    sim.run(until=60)
    assert not notes(sim, "failed")
    actual = violations(sim)
    assert invariant in actual
    assert re.search(detail, actual[invariant])


def test_tasks_that_have_not_ended_are_named() -> None:
    sim = launch("scaling", {**STEADY, "workers": 1}, 1)
    sim.run(until=20)
    assert "tasks unfinished; the oldest is task" in violations(sim)["all-tasks-end"]
    assert sim.health(1) == Health.UP
