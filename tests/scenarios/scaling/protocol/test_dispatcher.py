"""How a dispatcher tracks the health and the sessions of its workers."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.base.errors import ScenarioError
from scenarios.scaling.protocol import messages, notes
from tests.scenarios.scaling.support import (
    busy_coordinator,
    idle_agent,
    receive_at,
    result_of,
    single_worker,
    submit,
    submit_at,
)
from tests.support.handlers import expire, notes_of, receive, restarted, set_time, timer_delay

CHECK, LEASE = ("check_workers",), 6 * SECOND


def check_at(coordinator, time: int, *, alive: tuple[int, ...] = ()) -> list:
    """Run the health check at `time`, after heartbeats of the workers that are `alive`. Return what it sends."""
    set_time(coordinator, time)
    for worker in alive:
        receive(coordinator, worker, messages.Heartbeat(0))
    return expire(coordinator, CHECK)


def test_a_suspected_worker_gets_no_task_and_keeps_its_own_until_its_lease_expires() -> None:
    coordinator = busy_coordinator()
    check_at(coordinator, LEASE - 1, alive=(3,))
    receive(coordinator, 4, submit(2))
    assert [list(worker.tasks) for worker in coordinator.plans.values()] == [[1], [], [2]]
    check_at(coordinator, LEASE)
    assert list(coordinator.records) == [3] and ("requeue", 1) in coordinator.ctx.timers


def test_a_heartbeat_of_an_unknown_or_starting_worker_asks_it_to_register() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.records[1].state = "starting"
    for sender in (1, 4):
        assert receive(coordinator, sender, messages.Heartbeat(0)) == [messages.Unknown()]


def test_utilization_is_smoothed_within_a_session() -> None:
    coordinator = idle_agent("coordinator")
    for busy in (800, 200):
        receive(coordinator, 1, messages.Heartbeat(busy))
    assert coordinator.records[1].busy == 500
    receive(coordinator, 1, messages.Hello(0, 1000, 1))
    assert coordinator.records[1].busy is None


@pytest.mark.parametrize(("session", "afresh", "tasks", "turn"), [(0, True, 1, 1), (1, False, 1, 0), (1, True, 0, 0)])
def test_only_a_new_session_after_a_crash_loses_the_tasks(session: int, afresh: bool, tasks: int, turn: int) -> None:
    coordinator = busy_coordinator()
    receive(coordinator, 1, messages.Hello(0, 1000, session, afresh))
    assert (len(coordinator.plans[1].tasks), coordinator.plans[1].assignments) == (tasks, turn)


def test_the_order_to_leave_is_repeated_and_a_worker_rejoins_only_with_a_later_session() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.health.terminate_worker(coordinator.ctx, coordinator.records[1])
    assert receive(coordinator, 1, messages.Heartbeat(0)) == check_at(coordinator, 0) == [messages.Retire(0)]
    receive(coordinator, 1, messages.Gone())
    assert receive(coordinator, 1, messages.Hello(0, 1000, 0)) == [messages.Retire(0)]
    assert receive(coordinator, 1, messages.Hello(0, 1000, 1)) == [] and 1 in coordinator.records


def test_a_leaving_worker_whose_lease_expires_is_not_declared_dead() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.health.terminate_worker(coordinator.ctx, coordinator.records[1])
    check_at(coordinator, LEASE, alive=(2, 3))
    assert list(coordinator.records) == [2, 3] and not notes_of(coordinator, notes.Dead)


@pytest.mark.parametrize(("streak", "state"), [(0, "ready"), (1, "leaving")])
def test_a_task_is_reclaimed_a_lease_after_its_plan_and_the_second_ejects_the_worker(streak: int, state: str) -> None:
    coordinator = busy_coordinator()
    worker, latest = coordinator.plans[1], SECOND + LEASE + coordinator.dispatcher.slack
    worker.overdue_streak = streak
    check_at(coordinator, 2 * SECOND, alive=(1, 2, 3))
    check_at(coordinator, latest, alive=(1, 2, 3))
    assert worker.tasks
    check_at(coordinator, latest + 1)
    assert (worker.tasks, coordinator.records[1].state) == ({}, state)


@pytest.mark.parametrize(("pace", "done", "state"), [(4000, 2, "leaving"), (3999, 2, "ready"), (4000, 1, "ready")])
def test_a_slow_worker_is_ejected_from_its_second_result(pace: int, done: int, state: str) -> None:
    coordinator = idle_agent("coordinator")
    worker, plan = coordinator.records[1], coordinator.plans[1]
    plan.pace, plan.done = pace, done
    coordinator.health.after_result(coordinator.ctx, worker)
    assert worker.state == state


def test_a_dead_lead_stays_in_the_records() -> None:
    coordinator = idle_agent("coordinator", teams=2)
    check_at(coordinator, LEASE)
    assert [lead.state for lead in coordinator.records.values()] == ["suspected"] * 2


def test_a_restart_grants_new_leases_and_requeues_tasks_that_were_backing_off() -> None:
    coordinator = busy_coordinator()
    coordinator.dispatcher.reclaim_all_tasks(coordinator.ctx, coordinator.plans[1], "")
    coordinator.records[2].state = "suspected"
    coordinator = restarted(coordinator)
    assert (coordinator.open[1].attempts, coordinator.records[2].state) == (2, "suspected")
    assert list(coordinator.health.leases.held) == [1, 2, 3]


def test_worker_time_counts_from_joining_to_removal() -> None:
    coordinator = idle_agent("coordinator")
    for time, message in ((10, messages.Gone()), (30, messages.Hello(0, 1000, 1))):
        set_time(coordinator, time)
        receive(coordinator, 1, message)
    assert coordinator.health.total_worker_time(100) == 3 * 100 - 20


def test_a_suspected_worker_is_trusted_again_only_after_a_heartbeat() -> None:
    coordinator = idle_agent("coordinator")
    check_at(coordinator, LEASE - 2)
    check_at(coordinator, LEASE - 1, alive=(2,))
    assert [worker.state for worker in coordinator.records.values()] == ["suspected", "ready", "suspected"]


def test_a_worker_that_never_registers_is_declared_dead_after_its_start_up_and_a_grace_period() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.sizing.start_worker(coordinator.ctx)
    for delay in (0, 1):
        check_at(coordinator, 3 * SECOND + LEASE + 4 * SECOND + delay, alive=(1, 2, 3))
        assert len(coordinator.records) == 4 - delay


def test_a_draining_worker_is_told_to_leave_with_its_last_result_and_gets_a_new_lease() -> None:
    coordinator = busy_coordinator(2, workers=1, policy="fixed", routing="random")
    coordinator.health.drain_worker(coordinator.ctx, coordinator.records[1])
    set_time(coordinator, 10)
    assert [receive(coordinator, 1, messages.Result(task, 0, 0)) for task in (1, 2)] == [[], [messages.Retire(0)]]
    assert coordinator.health.leases.next_expiry() == 10 + LEASE
    assert receive(coordinator, 1, messages.Hello(0, 1000, 5)) == [messages.Retire(5)]


def test_a_registration_replaces_the_session_the_speed_and_the_detector() -> None:
    coordinator = idle_agent("coordinator", kinds=2)
    set_time(coordinator, 10)
    receive(coordinator, 1, messages.Hello(1, 2000, 3))
    worker, plan = coordinator.records[1], coordinator.plans[1]
    assert (plan.kind, plan.speed, worker.session, worker.detector.last) == (1, 2000, 3, 10)


def test_workers_are_checked_twice_per_heartbeat_also_after_a_restart() -> None:
    assert timer_delay(restarted(idle_agent("coordinator")), CHECK) == SECOND // 2


def test_a_restart_keeps_a_suspicion_and_does_not_blame_the_other_workers_for_the_outage() -> None:
    coordinator = busy_coordinator()
    coordinator.sizing.start_worker(coordinator.ctx)
    check_at(coordinator, 5 * SECOND, alive=(1, 2))
    receive(coordinator, 1, messages.Hello(0, 1000, 1))
    set_time(coordinator, 60 * SECOND)
    coordinator.on_restart()
    expire(coordinator, CHECK)
    assert [worker.state for worker in coordinator.records.values()] == ["ready", "ready", "suspected", "starting"]
    assert list(coordinator.health.leases.held) == [1, 2, 3] and coordinator.open[1].sent == 60 * SECOND


def test_a_new_timeout_detector_counts_from_the_switch() -> None:
    coordinator = idle_agent("coordinator")
    set_time(coordinator, SECOND)
    coordinator.health.set_detector(coordinator.ctx, "timeout")
    for delay, state in ((0, "ready"), (1, "suspected")):
        check_at(coordinator, 4 * SECOND + delay)
        assert coordinator.records[1].state == state


def test_phi_forgets_an_old_gap_and_tolerates_some_delay_after_regular_heartbeats() -> None:
    coordinator, _ = single_worker(0)
    worker = coordinator.records[1]
    for second in range(5, 56):
        receive_at(coordinator, 1000 * second, 1, messages.Heartbeat(0))
    for ms, state in ((56_690, "ready"), (56_710, "suspected")):  # φ is 8 at 5.6 deviations of 1/8 s
        check_at(coordinator, ms * MILLISECOND)
        assert worker.state == state


def test_the_grace_period_of_a_starting_worker_covers_a_slow_network() -> None:
    coordinator = idle_agent("coordinator", latency=2.0)
    coordinator.sizing.start_worker(coordinator.ctx)
    check_at(coordinator, 23 * SECOND)
    assert [worker.state for worker in coordinator.records.values()] == ["starting"]


def test_only_the_overdue_tasks_leave_the_plan_until_an_ejection_reclaims_all() -> None:
    coordinator, worker = single_worker(10)
    latest = 2 * SECOND + LEASE + coordinator.dispatcher.slack
    check_at(coordinator, 3 * SECOND, alive=(1,))
    check_at(coordinator, latest, alive=(1,))
    assert (len(worker.tasks), len(worker.ends), worker.free_at, worker.stalled) == (9, 9, 10 * SECOND, True)
    check_at(coordinator, latest + 1)
    assert (len(worker.tasks), len(worker.ends), worker.free_at, worker.stalled) == (0, 0, latest + 1, False)


def test_a_draining_worker_is_terminated_but_not_ejected_once_its_tasks_are_overdue() -> None:
    coordinator, worker = single_worker(2)
    coordinator.health.drain_worker(coordinator.ctx, coordinator.records[1])
    assert check_at(coordinator, SECOND + LEASE + coordinator.dispatcher.slack, alive=(1,)) == []
    assert worker.free_at == 2 * SECOND
    assert check_at(coordinator, 9 * SECOND) == [messages.Retire(0)] and not notes_of(coordinator, notes.Ejected)


@pytest.mark.parametrize(("eject", "ejections"), [(4.0, 1), (0.0, 0)])
def test_a_slow_worker_is_ejected_once_unless_ejection_is_disabled(eject: float, ejections: int) -> None:
    coordinator, _ = single_worker(4, eject=eject)
    for task in (1, 2, 3):
        receive_at(coordinator, 8000 * task, 1, result_of(task, 8000))
    assert len(notes_of(coordinator, notes.Ejected)) == ejections


def test_workers_that_have_left_hold_no_lease_cost_nothing_and_get_no_task() -> None:
    coordinator = idle_agent("coordinator", routing="round-robin")
    for worker in (1, 2):
        receive_at(coordinator, 1000, worker, messages.Gone())
    submit_at(coordinator, 1000, 1)
    assert (list(coordinator.health.leases.held), coordinator.open[1].worker) == ([3], 3)
    assert coordinator.health.total_worker_time(5 * SECOND) == 7 * SECOND


@pytest.mark.parametrize(("before", "after"), [("starting", "ready"), ("suspected", "ready"), ("draining", "leaving")])
def test_a_registration_makes_a_worker_ready_unless_it_was_draining(before: str, after: str) -> None:
    coordinator, _ = single_worker(1)
    worker = coordinator.records[1]
    worker.state, worker.is_removed_suspect = before, before == "draining"
    receive(coordinator, 1, messages.Hello(0, 1000, 1))
    assert (worker.state, worker.is_removed_suspect) == (after, False)


@pytest.mark.parametrize(("ms", "free_ms"), [(500, 1000), (1200, 1200)])
def test_a_worker_that_registers_with_its_tasks_is_free_when_they_end_or_now(ms: int, free_ms: int) -> None:
    coordinator, worker = single_worker(1)
    receive_at(coordinator, ms, 1, messages.Hello(0, 1000, 1, afresh=False))
    assert worker.free_at == free_ms * MILLISECOND


def test_a_stranger_may_join_up_to_the_maximum_and_a_rejected_session_stays_rejected() -> None:
    coordinator = idle_agent("coordinator", max_workers=3)
    receive(coordinator, 4, messages.Hello(0, 1000, 5))
    coordinator.sizer.max_size = 4
    for session in (2, 5, 6):
        receive(coordinator, 4, messages.Hello(0, 1000, session))
        assert (4 in coordinator.records) == (session == 6)


def test_an_unknown_timer_is_an_error() -> None:
    with pytest.raises(ScenarioError, match="timer"):
        expire(idle_agent("coordinator"), ("typo",))
