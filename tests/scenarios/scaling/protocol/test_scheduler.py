"""How a scheduler queues, routes, plans and retries tasks."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.routing import best_of_sample
from scenarios.scaling.protocol.messages import NORMAL
from scenarios.scaling.protocol.records import Occupancy, Task
from tests.scenarios.scaling.support import (
    busy_coordinator,
    idle_agent,
    receive_at,
    result_of,
    single_worker,
    submit,
    submit_at,
)
from tests.support.handlers import expire, notes_of, receive, set_time, timer_delay, types_of


def test_the_next_task_is_sent_a_round_trip_before_a_worker_is_free() -> None:
    coordinator = busy_coordinator(4)
    assert timer_delay(coordinator, ("worker_free",)) == SECOND - round(2 * coordinator.params.latency * SECOND)


def test_a_retry_goes_to_the_front_of_the_queue_once() -> None:
    coordinator = busy_coordinator(4)
    coordinator.dispatcher.reclaim_task(coordinator.ctx, coordinator.plans[2], coordinator.open[2], "")
    for task in (2, 2, 1, 9):
        coordinator.dispatcher.requeue(task)
    assert [task.id for task in coordinator.dispatcher.queues[0]] == [2, 4]


@pytest.mark.parametrize(("attempts", "backoff"), [(1, 500), (2, 1000), (3, 2000), (4, None)])
def test_the_backoff_doubles_until_no_retry_is_left(attempts: int, backoff: int | None) -> None:
    coordinator = busy_coordinator()
    coordinator.open[1].attempts = attempts
    coordinator.dispatcher.reclaim_all_tasks(coordinator.ctx, coordinator.plans[1], "")
    assert (timer_delay(coordinator, ("requeue", 1)) // MILLISECOND if coordinator.open else None) == backoff


def test_a_worker_gets_its_own_kind_first_and_then_the_oldest_task() -> None:
    coordinator = idle_agent("coordinator", kinds=3)
    for number, kind in ((1, 2), (2, 1), (3, 0)):
        coordinator.dispatcher.enqueue(Task(number, SECOND, kind, NORMAL, 0))
    assert [coordinator.dispatcher.next_task(0).id for _ in range(3)] == [3, 1, 2]


def test_routing_prefers_specialists() -> None:
    coordinator = idle_agent("coordinator", kinds=3, routing="round-robin")
    assert {
        coordinator.dispatcher.choose_worker(coordinator.ctx, coordinator.rng, Task(1, SECOND, 1, NORMAL, 0)).id
        for _ in range(3)
    } == {2}


@pytest.mark.parametrize("params", [{"routing": "least-loaded"}, {"routing": "two-choices", "choices": 3}])
def test_a_sample_of_all_workers_finds_the_least_loaded(params: dict) -> None:
    coordinator = busy_coordinator(2, **params)
    (idle,) = [worker.id for worker in coordinator.plans.values() if not worker.tasks]
    assert {
        coordinator.dispatcher.choose_worker(coordinator.ctx, coordinator.rng, coordinator.open[1]).id
        for _ in range(20)
    } == {idle}


def test_a_worker_that_is_behind_its_plan_counts_all_its_tasks_and_gets_no_more() -> None:
    coordinator = busy_coordinator(3)
    worker, latest = coordinator.plans[1], SECOND + coordinator.dispatcher.slack
    loads = [worker.peek_load(time, coordinator.dispatcher.slack) for time in (SECOND - 1, SECOND, latest, latest + 1)]
    assert loads == [1, 0, 0, 1]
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
    coordinator.plans[3].overdue_streak = 1
    for task in (4, 1):
        receive(coordinator, 3, messages.Result(task, 0, 0))
    assert (list(coordinator.open), coordinator.dispatcher.waiting, coordinator.plans[1].tasks) == ([2, 3], 0, {})
    assert coordinator.plans[3].overdue_streak == 0


def test_a_slow_result_corrects_the_pace_and_delays_the_later_tasks() -> None:
    coordinator = busy_coordinator(2, workers=1, policy="fixed", routing="random")
    set_time(coordinator, 2 * SECOND)
    receive(coordinator, 1, messages.Result(1, 0, 2 * SECOND))
    worker = coordinator.plans[1]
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
    assert best_of_sample(first.rng, list(first.plans.values()), 2, 0, 0).id == 1 + second.rng.below(3)


def test_weighted_routing_follows_the_speeds() -> None:
    coordinator = busy_coordinator(routing="weighted", spread=16.0)
    chosen = [
        coordinator.dispatcher.choose_worker(coordinator.ctx, coordinator.rng, coordinator.open[1]).id
        for _ in range(200)
    ]
    assert chosen.count(1) < 25 < chosen.count(2) < chosen.count(3)


def test_a_task_that_runs_as_planned_has_no_network_delay_in_its_wait() -> None:
    coordinator = busy_coordinator()
    set_time(coordinator, SECOND + 900)
    receive(coordinator, 1, messages.Result(1, 300, SECOND))
    assert notes_of(coordinator, notes.Done) == [notes.Done(1, 1, 0, 0, SECOND)]
    assert coordinator.plans[1].pace == 1000


FREE = ("worker_free",)


def test_the_central_queue_sends_its_tasks_in_order_and_each_in_time() -> None:
    coordinator, _ = single_worker(0, routing="central", kinds=2)
    submit_at(coordinator, 5000, 1, 2, 3)
    for task, ms in ((2, 5900), (3, 6900)):
        assert coordinator.ctx.true_time + timer_delay(coordinator, FREE) == ms * MILLISECOND
        set_time(coordinator, ms * MILLISECOND)
        assert expire(coordinator, FREE) == [messages.Assign(task, SECOND, 0, NORMAL, turn=task)]
        receive_at(coordinator, ms + 200, 1, result_of(task - 1))


def test_other_events_do_not_restart_the_dispatch_timer() -> None:
    coordinator = busy_coordinator(4)
    timer = coordinator.ctx.timers[FREE]
    submit_at(coordinator, 10, 5)
    assert coordinator.ctx.timers[FREE] is timer


def test_the_central_queue_uses_the_corrected_free_time() -> None:
    coordinator, _ = single_worker(1, routing="central")
    receive_at(coordinator, 1300, 1, result_of(1, 1300))
    assert [sent.task for sent in submit_at(coordinator, 1300, 2, 3)] == [2]


def test_a_switch_to_the_central_queue_finds_the_worker_that_is_free_first() -> None:
    coordinator = busy_coordinator(2, routing="least-loaded")
    for routing in ("adaptive", "central"):
        coordinator.dispatcher.set_routing(routing)
        assert (coordinator.dispatcher.adaptive is None) == (routing == "central")
    for task in (1, 2):
        receive_at(coordinator, 0, task, messages.Heartbeat(0))
    submit_at(coordinator, 0, 3, 4)
    assert (coordinator.open[3].worker, coordinator.dispatcher.waiting) == (3, 1)
    assert len(submit_at(coordinator, 900, 5)) == 2


@pytest.mark.parametrize(
    ("params", "workers"), [({}, [2, 3, 1, 2]), ({"workers": 4, "kinds": 2}, [3, 1, 3, 1])], ids=["all", "specialists"]
)
def test_round_robin_takes_the_workers_in_turn(params: dict, workers: list[int]) -> None:
    coordinator = busy_coordinator(4, routing="round-robin", **params)
    assert [task.worker for task in coordinator.open.values()] == workers


@pytest.mark.parametrize(
    ("params", "is_balanced"),
    [({"routing": "random"}, False), ({"choices": 1}, False), ({"choices": 9}, True)],
)
def test_only_a_sample_of_all_workers_balances_every_round(params: dict, is_balanced: bool) -> None:
    coordinator = busy_coordinator(40, **{"routing": "two-choices", "workers": 4, **params})
    workers = [task.worker for task in coordinator.open.values()]
    assert all(len(set(workers[start : start + 4])) == 4 for start in range(0, 40, 4)) == is_balanced


def test_a_task_counts_as_load_until_its_planned_end_and_again_after_four_round_trips() -> None:
    coordinator, worker = single_worker(2)
    times = (SECOND - 1, SECOND, 1420 * MILLISECOND, 1420 * MILLISECOND + 1)
    assert [worker.load(time, coordinator.dispatcher.slack) for time in times] == [2, 1, 1, 2]


@pytest.mark.parametrize(
    ("sender", "ms", "reported", "expected"),
    [
        pytest.param(1, 7500, (1420, 1000), (1300, 1000), id="as planned"),
        pytest.param(1, 7500, (1421, 1000), (1721, 1000), id="late start"),
        pytest.param(1, 7500, (1100, 1001), (1400, 1001), id="longer work"),
        pytest.param(1, 5100, (900, 1000), (300, 100), id="impossible times"),
        pytest.param(1, 5000, (900, 1000), (300, 0), id="no time"),
        pytest.param(2, 7500, (100, 1000), (1800, 1000), id="another worker"),
    ],
)
def test_a_wait_counts_from_the_arrival_and_follows_the_plan_only_if_the_task_did(sender, ms, reported, expected):
    coordinator, _ = single_worker(0)
    submit_at(coordinator, 5000, 1)
    receive(
        coordinator, coordinator.intake.client, submit(2).but(waited=300 * MILLISECOND)
    )  # it is planned for 6 s to 7 s
    waited, worked = reported
    receive_at(coordinator, ms, sender, result_of(2, worked, waited))
    (done,) = notes_of(coordinator, notes.Done)
    assert (done.wait / MILLISECOND, done.service / MILLISECOND) == expected


def test_messages_about_unknown_tasks_or_workers_change_nothing() -> None:
    coordinator = busy_coordinator()
    for sender, message in (
        (1, result_of(9)),
        (1, messages.Refused(9)),
        (4, messages.Refused(1)),
        (4, messages.Gone()),
    ):
        assert receive(coordinator, sender, message) == []
    assert (coordinator.open[1].worker, coordinator.health.pool_size()) == (1, 3)


@pytest.mark.parametrize(
    ("durations_ms", "pace"),
    [
        ((2000, 2000, 2000), 1875),
        ((3000, 1000), 1500),
        ((1039,), 1000),
        ((1041,), 1020),
        ((0,) * 11, 1),
        ((1042, 5_000_000), 500_510),
    ],
)
def test_the_pace_is_a_bounded_average_of_the_slowdowns_that_ignores_two_percent(durations_ms, pace: int) -> None:
    coordinator, worker = single_worker(len(durations_ms))
    for task, duration in enumerate(durations_ms, 1):
        receive_at(coordinator, sum(durations_ms[:task]), 1, result_of(task, duration))
    assert (worker.pace, worker.done) == (pace, len(durations_ms))


def test_a_resent_result_does_not_change_the_pace() -> None:
    coordinator, worker = single_worker(1)
    receive_at(coordinator, 100, 1, result_of(1))
    assert worker.pace == 1000


def test_the_shortest_task_is_planned_for_a_microsecond_even_on_a_fast_worker() -> None:
    coordinator, worker = single_worker(0)
    receive(coordinator, 1, messages.Hello(0, 4000, 1))
    receive(coordinator, 2, submit(1).but(work=1))
    assert worker.free_at == 1
    receive_at(coordinator, 1, 1, messages.Result(1, 0, 1))
    assert worker.pace == 1000


@pytest.mark.parametrize(
    ("tasks", "ms", "worked", "free_ms", "ends_ms"),
    [
        ((1,), 6100, 1000, 6000, []),
        ((1,), 6300, 1200, 6300, []),
        ((1, 2), 6300, 1200, 7200, [7200]),
        ((1, 2), 7300, 1200, 7300, [7200]),
        ((1, 2), 7300, 1000, 7000, []),
    ],
)
def test_the_plan_moves_only_if_a_task_took_another_time(tasks, ms, worked, free_ms, ends_ms) -> None:
    coordinator, worker = single_worker(0)
    submit_at(coordinator, 5000, *tasks)
    receive_at(coordinator, ms, 1, result_of(1, worked))
    assert (worker.free_at / MILLISECOND, [end / MILLISECOND for end in worker.ends]) == (free_ms, ends_ms)
    assert all(task.end - task.start == SECOND for task in worker.tasks.values())


def test_a_worker_whose_first_task_ended_elsewhere_is_free_with_its_last_result() -> None:
    coordinator, worker = single_worker(2)
    receive(coordinator, 2, result_of(1))
    assert list(worker.ends) == [2 * SECOND] and notes_of(coordinator, notes.Done)[0].wait == 0
    receive_at(coordinator, 1100, 1, result_of(2))
    assert worker.free_at == 1100 * MILLISECOND


def test_a_worker_that_is_on_plan_stays_busy_with_a_task_that_ended_elsewhere() -> None:
    coordinator, _ = single_worker(2, routing="central")
    assert receive(coordinator, 2, result_of(1)) == []


def test_a_stall_ends_when_the_last_task_of_the_worker_has_ended_elsewhere() -> None:
    coordinator, worker = single_worker(2, routing="central")
    expire(coordinator, FREE)
    assert submit_at(coordinator, 2000, 3) == receive(coordinator, 2, result_of(1)) == [] and worker.stalled
    assert types_of(receive(coordinator, 2, result_of(2))) == [messages.Assign]


def test_the_backoff_doubles_at_most_ten_times() -> None:
    coordinator = busy_coordinator(retries=100, backoff=1.0)
    coordinator.open[1].attempts = 50
    receive(coordinator, 1, messages.Gone())
    assert timer_delay(coordinator, ("requeue", 1)) == 1024 * SECOND


@pytest.mark.parametrize(("routing", "two", "three"), [("random", 4100, 3100), ("central", 0, 0)])
def test_occupancy_is_measured_from_the_first_arrival_after_the_warm_up(routing: str, two: int, three: int) -> None:
    coordinator, _ = single_worker(0, routing=routing, horizon=10.0, warmup=0.2)
    submit_at(coordinator, 1100, 1, 2, 3)
    expire(coordinator, FREE)
    submit_at(coordinator, 2000, 4, 5)
    submit_at(coordinator, 3000, 6)
    occupancy = coordinator.dispatcher.occupancy
    assert (occupancy.two, occupancy.three, occupancy.idle) == (two * MILLISECOND, three * MILLISECOND, 0)
    assert [occupancy.measured_duration(second * SECOND) for second in (5, 20)] == [3 * SECOND, 8 * SECOND]


def test_tasks_that_arrive_together_occupy_a_worker_from_that_moment() -> None:
    coordinator, _ = single_worker(4)
    assert (coordinator.dispatcher.occupancy.two, coordinator.dispatcher.occupancy.three) == (3 * SECOND, 2 * SECOND)


def test_the_pool_is_idle_from_the_end_of_its_longest_task_or_the_start_of_the_measurement() -> None:
    occupancy = Occupancy(until=100)
    for end in (30, 10):
        occupancy.add_task(0, (), end)
    assert occupancy.idle_time(50) == 20
    occupancy.reset(45, [])
    assert occupancy.idle_time(50) == 5


def test_a_corrected_plan_delays_the_next_task_from_the_central_queue() -> None:
    coordinator, _ = single_worker(3, routing="central")
    expire(coordinator, FREE)
    receive_at(coordinator, 1300, 1, result_of(1, 1300))
    set_time(coordinator, 1900 * MILLISECOND)
    assert expire(coordinator, FREE) == [] and timer_delay(coordinator, FREE) == 300 * MILLISECOND


def test_a_worker_that_stalls_gets_no_task_although_its_plan_has_room() -> None:
    coordinator, _ = single_worker(1, routing="central")
    receive_at(coordinator, 1200, 1, messages.Hello(0, 1000, 1, afresh=False))
    assert submit_at(coordinator, 1500, 2) == []
    assert [sent.task for sent in receive_at(coordinator, 1600, 1, result_of(1, 1600))] == [2]


def test_a_task_that_the_central_queue_sends_ahead_does_not_count_as_waiting_at_the_worker() -> None:
    coordinator, _ = single_worker(2, routing="central")
    assert expire(coordinator, FREE) and coordinator.dispatcher.occupancy.two == 0


def test_the_result_of_another_worker_cannot_exceed_the_time_since_the_assignment() -> None:
    coordinator = idle_agent("coordinator")
    submit_at(coordinator, 5000, 1)
    receive_at(coordinator, 5100, 2, result_of(1))
    assert notes_of(coordinator, notes.Done)[0].service == 100 * MILLISECOND
