"""Predictive routing chooses the worker with the earliest predicted finish."""

import pytest

from engine.base.duration import SECOND
from scenarios.scaling.protocol import notes
from swarmscope import simulate
from tests.scenarios.scaling.support import busy_coordinator, idle_agent, submit, submit_at
from tests.support.handlers import notes_of, receive, set_time


def test_a_task_waits_for_a_fast_worker_although_a_slow_one_is_idle() -> None:
    coordinator = busy_coordinator(2, routing="predictive", workers=2, spread=10)  # w-2 is four times as fast
    assert list(coordinator.plans[2].tasks) == [1, 2]
    assert notes_of(coordinator, notes.Predicted) == [notes.Predicted(2, "w-2", SECOND // 2, "w-1", SECOND)]


def test_an_overdue_worker_and_a_slowed_one_are_avoided() -> None:
    coordinator = busy_coordinator(1, routing="predictive")
    coordinator.plans[2].pace = 2000
    set_time(coordinator, 3 * SECOND)
    receive(coordinator, coordinator.intake.client, submit(2))
    assert [task.worker for task in coordinator.open.values()] == [1, 3]


@pytest.mark.integration
@pytest.mark.parametrize("seed", range(4))
def test_latency_on_unequal_workers_is_lower_than_with_least_loaded(seed: int) -> None:
    params = {"policy": "fixed", "workers": 6, "spread": 4, "arrivals": "poisson", "arrival_rate": 8, "horizon": 40}
    predictive, least_loaded = [
        simulate("scaling", params | {"routing": routing}, seed=seed).metrics()["latency_p95"]
        for routing in ("predictive", "least-loaded")
    ]
    assert predictive < 0.9 * least_loaded


@pytest.mark.parametrize(("mismatch", "workers"), [(1.0, [1, 2, 1]), (2.5, [1, 1, 2])])
def test_a_worker_of_another_kind_gets_a_task_that_it_would_finish_first(mismatch: float, workers: list[int]) -> None:
    coordinator = busy_coordinator(3, routing="predictive", workers=2, kinds=2, mismatch=mismatch)
    assert [task.worker for task in coordinator.open.values()] == workers


def test_a_task_is_assigned_even_if_every_worker_is_overdue() -> None:
    coordinator = busy_coordinator(3, routing="predictive")
    assert len(submit_at(coordinator, 3000, 4)) == 1


def test_a_reported_prediction_counts_from_the_assignment() -> None:
    coordinator = idle_agent("coordinator", routing="predictive", workers=2, spread=10)
    submit_at(coordinator, 5000, 1, 2)
    (note,) = notes_of(coordinator, notes.Predicted)
    assert (note.finish_in, note.other_finish_in) == (SECOND // 2, SECOND)
