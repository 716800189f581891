"""How a scheduler queues, routes, plans and retries tasks."""

from __future__ import annotations

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling import messages, notes
from scenarios.scaling.messages import NORMAL
from scenarios.scaling.records import Occupancy, Task
from tests.scenarios.scaling.support import busy_coordinator, idle_agent, submit
from tests.support.handlers import expire, notes_of, receive, set_time, timer_delay, types_of


def test_the_next_task_is_sent_a_round_trip_before_a_worker_is_free() -> None:
    coordinator = busy_coordinator(4)
    assert timer_delay(coordinator, ("worker_free",)) == SECOND - round(2 * coordinator.params.latency * SECOND)


def test_a_retry_goes_to_the_front_of_the_queue_once() -> None:
    coordinator = busy_coordinator(4)
    coordinator.reclaim_task(coordinator.records[2], coordinator.open[2], "")
    for task in (2, 2, 1, 9):
        coordinator.requeue(task)
    assert [task.id for task in coordinator.queues[0]] == [2, 4]


@pytest.mark.parametrize(("attempts", "backoff"), [(1, 500), (2, 1000), (3, 2000), (4, None)])
def test_the_backoff_doubles_until_no_retry_is_left(attempts: int, backoff: int | None) -> None:
    coordinator = busy_coordinator()
    coordinator.open[1].attempts = attempts
    coordinator.reclaim_all_tasks(coordinator.records[1], "")
    assert (timer_delay(coordinator, ("requeue", 1)) // MILLISECOND if coordinator.open else None) == backoff


def test_a_worker_gets_its_own_kind_first_and_then_the_oldest_task() -> None:
    coordinator = idle_agent("coordinator", kinds=3)
    for number, kind in ((1, 2), (2, 1), (3, 0)):
        coordinator.enqueue(Task(number, SECOND, kind, NORMAL, 0))
    assert [coordinator.next_task(0).id for _ in range(3)] == [3, 1, 2]


def test_routing_prefers_specialists() -> None:
    coordinator = idle_agent("coordinator", kinds=3, routing="round-robin")
    assert {coordinator.choose_worker(Task(1, SECOND, 1, NORMAL, 0)).id for _ in range(3)} == {2}


@pytest.mark.parametrize("params", [{"routing": "least-loaded"}, {"routing": "two-choices", "choices": 3}])
def test_a_sample_of_all_workers_finds_the_least_loaded(params: dict) -> None:
    coordinator = busy_coordinator(2, **params)
    (idle,) = [worker.id for worker in coordinator.records.values() if not worker.tasks]
    assert {coordinator.choose_worker(coordinator.open[1]).id for _ in range(20)} == {idle}


def test_a_worker_that_is_behind_its_plan_counts_all_its_tasks_and_gets_no_more() -> None:
    coordinator = busy_coordinator(3)
    worker, latest = coordinator.records[1], SECOND + coordinator.slack
    assert [worker.peek_load(time, coordinator.slack) for time in (SECOND - 1, SECOND, latest, latest + 1)] == [
        1,
        0,
        0,
        1,
    ]
    set_time(coordinator, latest + 1)
    assert receive(coordinator, 4, submit(4)) == []
    assert types_of(receive(coordinator, 1, messages.Result(1, 0, SECOND))) == [messages.Assign]


def test_reported_times_cannot_exceed_the_time_since_the_task_was_sent() -> None:
    coordinator = busy_coordinator()
    set_time(coordinator, 100)
    receive(coordinator, 1, messages.Result(1, SECOND, SECOND))
    assert notes_of(coordinator, notes.Done) == [notes.Done(1, 1, 0, 0, 100)]


def test_the_first_result_removes_a_task_from_its_other_worker_and_from_the_queue() -> None:
    coordinator = busy_coordinator(4)
    coordinator.records[3].overdue_streak = 1
    for task in (4, 1):
        receive(coordinator, 3, messages.Result(task, 0, 0))
    assert (list(coordinator.open), coordinator.waiting, coordinator.records[1].tasks) == ([2, 3], 0, {})
    assert coordinator.records[3].overdue_streak == 0


def test_a_slow_result_corrects_the_pace_and_delays_the_later_tasks() -> None:
    coordinator = busy_coordinator(2, workers=1, policy="fixed", routing="random")
    set_time(coordinator, 2 * SECOND)
    receive(coordinator, 1, messages.Result(1, 0, 2 * SECOND))
    worker = coordinator.records[1]
    assert (worker.pace, coordinator.open[2].end, worker.free_at) == (1500, 3 * SECOND, 3 * SECOND)


def test_occupancy_counts_the_time_with_two_tasks_three_tasks_and_none() -> None:
    occupancy, ends = Occupancy(until=100), []
    for now, end in ((5, 20), (10, 30), (15, 40)):
        occupancy.add_task(now, ends, end)
        ends.append(end)
    assert [occupancy.time_with_tasks(tasks, 25, [ends]) for tasks in (2, 3)] == [15, 5]
    assert occupancy.idle_time(200) == 5 + 60


def test_a_timer_that_a_fast_clock_fires_early_still_sends_the_next_task() -> None:
    assert types_of(expire(busy_coordinator(4), ("worker_free",))) == [messages.Assign]


def test_the_first_worker_drawn_wins_a_tie() -> None:
    first, second = [idle_agent("coordinator", routing="two-choices") for _ in range(2)]
    assert first.best_of_sample(list(first.records.values())).id == 1 + second.rng.below(3)


def test_weighted_routing_follows_the_speeds() -> None:
    coordinator = busy_coordinator(routing="weighted", spread=16.0)
    chosen = [coordinator.choose_worker(coordinator.open[1]).id for _ in range(200)]
    assert chosen.count(1) < 25 < chosen.count(2) < chosen.count(3)


def test_a_task_that_runs_as_planned_has_no_network_delay_in_its_wait() -> None:
    coordinator = busy_coordinator()
    set_time(coordinator, SECOND + 900)
    receive(coordinator, 1, messages.Result(1, 300, SECOND))
    assert notes_of(coordinator, notes.Done) == [notes.Done(1, 1, 0, 0, SECOND)]
    assert coordinator.records[1].pace == 1000
