"""How a manager sizes its pool, picks the workers to remove, and sheds load."""

import pytest

from scenarios.scaling.protocol import messages, notes
from swarmscope import simulate
from tests.scenarios.scaling.support import busy_coordinator, idle_agent, submit_at
from tests.support.handlers import expire, notes_of, receive, restarted


def states_of(coordinator) -> list[str]:
    return [worker.state for worker in coordinator.records.values()]


def test_scaling_down_removes_starting_workers_then_the_least_busy_then_the_newest() -> None:
    coordinator = idle_agent("coordinator", workers=4)
    coordinator.records[2].state, coordinator.plans[4].tasks = "starting", {9: None}
    assert [worker.id for worker in sorted(coordinator.records.values(), key=coordinator.sizing.removal_order)] == [
        2,
        3,
        1,
        4,
    ]


def test_the_commonest_kind_is_removed_and_the_rarest_started() -> None:
    coordinator = idle_agent("coordinator", kinds=2)
    coordinator.sizing.start_worker(coordinator.ctx)
    *_, started = coordinator.records.values()
    assert coordinator.plans[started.id].kind == 1
    started.state = "ready"
    coordinator.records[1].state = "draining"
    assert min(list(coordinator.records.values())[1:3], key=coordinator.sizing.removal_order).id == 2


@pytest.mark.parametrize(
    ("pace", "states"), [(1999, ["ready"] * 3), (2000, ["draining", "ready", "ready", "starting"])]
)
def test_a_draining_worker_is_reused_unless_it_is_slow(pace: int, states: list[str]) -> None:
    coordinator = idle_agent("coordinator")
    coordinator.records[1].state, coordinator.plans[1].pace = "draining", pace
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert states_of(coordinator) == states
    assert len(notes_of(coordinator, notes.Reused)) == (states[0] == "ready")


def test_suspected_and_starting_workers_count_towards_the_size_but_not_the_utilization() -> None:
    coordinator = idle_agent("coordinator")
    for worker, state in zip(coordinator.records.values(), ("suspected", "starting", "leaving"), strict=True):
        worker.state, worker.busy = state, 1000
    assert coordinator.health.pool_size() == 2
    assert coordinator.sizer.recommend_size(coordinator.sizing.observe_pool()) == (3, "no utilization reported")


@pytest.mark.parametrize("params", [{"policy": "fixed"}, {"max_workers": 3}])
def test_a_full_pool_sends_a_stranger_away(params: dict) -> None:
    assert receive(idle_agent("coordinator", **params), 4, messages.Hello(0, 1000, 1)) == [messages.Retire(1)]


@pytest.mark.parametrize(
    ("was_shedding", "is_capped", "waiting", "is_shedding"),
    [
        (False, True, 6, False),
        (False, True, 7, True),
        (False, False, 7, False),
        (True, True, 4, True),
        (True, True, 3, False),
    ],
)
def test_shedding_starts_above_the_threshold_and_stops_at_half(
    was_shedding: bool, is_capped: bool, waiting: int, is_shedding: bool
) -> None:
    coordinator = busy_coordinator(3 + waiting)
    coordinator.sizing.degraded, coordinator.sizer.is_capped = was_shedding, is_capped
    coordinator.sizing.update_shedding(coordinator.ctx)
    assert coordinator.sizing.degraded == is_shedding


def test_a_new_policy_starts_without_the_earlier_recommendations() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.sizer.scaler.record_initial_size(0, 9)
    coordinator.sizer.desired, coordinator.sizer.is_capped = 0, True
    coordinator.sizing.set_policy(coordinator.ctx, "fixed")
    assert (list(coordinator.sizer.scaler.stabiliser.recommendations), coordinator.sizer.is_capped) == ([(0, 1)], False)


def test_an_exhausted_budget_keeps_one_worker_while_tasks_are_open() -> None:
    for tasks in (0, 1):
        coordinator = busy_coordinator(tasks, policy="budget", budget=1.0, min_workers=0)
        assert coordinator.sizer.max_affordable_size(coordinator.sizing.observe_pool()) == tasks


@pytest.mark.parametrize(("tasks", "is_capped"), [(4, False), (5, True)])
def test_the_pool_is_capped_only_if_the_recommendation_exceeds_the_limit(tasks: int, is_capped: bool) -> None:
    coordinator = busy_coordinator(tasks, policy="queue-length", target=1.0, max_workers=4)
    expire(coordinator, ("scale",))
    assert (coordinator.sizer.desired, coordinator.health.pool_size(), coordinator.sizer.is_capped) == (4, 4, is_capped)


def test_scaling_down_drains_a_busy_worker() -> None:
    coordinator = busy_coordinator(3)
    coordinator.sizer.desired = 2
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert states_of(coordinator) == ["ready", "ready", "draining"]


def test_a_threshold_of_zero_never_sheds() -> None:
    coordinator = busy_coordinator(10, shed=0.0)
    coordinator.sizer.is_capped = True
    coordinator.sizing.update_shedding(coordinator.ctx)
    assert not coordinator.sizing.degraded


def test_the_desired_size_survives_a_crash_but_the_cap_does_not() -> None:
    params = {"policy": "queue-length", "arrival_rate": 0, "max_workers": 4}
    sim = simulate("scaling", params, script="at 1s submit 20", until=3)
    sim.apply("crash is_capped:yes")
    sim.apply("restart desired:4")
    sizer = sim.agents[0].sizing.sizer
    assert (sizer.desired, sizer.is_capped) == (4, False)


@pytest.mark.parametrize("message", [messages.Heartbeat(0), messages.Hello(0, 1000, 1)])
def test_scaling_down_after_a_restart_keeps_the_worker_that_has_been_heard(message: object) -> None:
    coordinator = restarted(idle_agent("coordinator", policy="fixed"))
    receive(coordinator, 3, message)
    coordinator.sizer.desired = 1
    expire(coordinator, ("scale",))
    assert states_of(coordinator) == ["leaving", "leaving", "ready"] and not notes_of(coordinator, notes.SuspectRemoved)


def test_a_surplus_starting_worker_is_terminated_without_draining() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.sizing.start_worker(coordinator.ctx)
    assert expire(coordinator, ("scale",)) == [messages.Retire(0)] and not notes_of(coordinator, notes.Draining)


def test_each_change_of_the_actual_or_the_desired_size_is_reported_once() -> None:
    coordinator = busy_coordinator(2, policy="queue-length", target=1.0, stabilisation=0.0)
    receive(coordinator, 1, messages.Hello(0, 1000, 1))
    for worker in (3, 2):
        receive(coordinator, worker, messages.Gone())
        expire(coordinator, ("scale",))
    sizes = [(note.size, note.wanted) for note in notes_of(coordinator, notes.Pool)]
    assert sizes == [(3, 3), (2, 3), (2, 2), (1, 2), (2, 2)]


@pytest.mark.parametrize("workers", [1, 2])
def test_the_backlog_includes_tasks_that_wait_at_workers_and_shedding_is_reported_once(workers: int) -> None:
    pool = {"workers": workers, "min_workers": 1, "max_workers": workers, "policy": "queue-length"}
    coordinator = idle_agent("coordinator", routing="random", kinds=2, shed=1.0, **pool)
    for tasks in ((), range(1, workers + 3), ()):
        submit_at(coordinator, 0, *tasks)
        expire(coordinator, ("scale",))
    assert notes_of(coordinator, notes.Degraded) == [notes.Degraded(workers + 1, workers)]
    assert not notes_of(coordinator, notes.Relieved)
