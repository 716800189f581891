"""How a manager uses heartbeats to find lost assignments, results and registrations."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.messages import COORDINATOR, NORMAL
from tests.scenarios.scaling.support import heartbeat_at, idle_agent, receive_at, result_of, single_worker, submit_at
from tests.support.handlers import expire, notes_of, receive, restarted, set_time

RESENT = messages.Assign(1, SECOND, 0, NORMAL)  # of the task 1, which is planned to end at 1s and overdue after 1420ms


def hear(coordinator, ms: int, *holds: int) -> list:
    """Pass a heartbeat of worker 1 that has taken no time, and return the messages that `coordinator` sends."""
    return receive_at(coordinator, ms, 1, heartbeat_at(ms, *holds))


def check(coordinator, ms: int) -> None:
    set_time(coordinator, ms * MILLISECOND)
    expire(coordinator, ("check_workers",))


def plan_of(worker) -> list[tuple[int, int, int]]:
    """Return the id, start and end of each task of `worker`, with times in ms."""
    return [(task.id, task.start // MILLISECOND, task.end // MILLISECOND) for task in worker.tasks.values()]


def test_a_task_is_resent_once_it_is_overdue_and_uses_no_retry() -> None:
    coordinator, _ = single_worker(1)
    assert [hear(coordinator, ms) for ms in (100, 1420, 1421)] == [[], [], [RESENT]]
    assert coordinator.open[1].attempts == 1 and notes_of(coordinator, notes.Resent) == [notes.Resent(1, "w-1")]


def test_each_resend_waits_for_a_result_in_flight() -> None:
    coordinator, _ = single_worker(1)
    assert [hear(coordinator, ms) for ms in (2000, 2420, 2421, 2841, 2842)] == [[], [], [RESENT], [], [RESENT]]


def test_a_listed_task_is_not_resent_and_its_omissions_are_forgotten() -> None:
    coordinator, worker = single_worker(1)
    assert [hear(coordinator, 2000), hear(coordinator, 3000, 1), hear(coordinator, 4000)] == [[], [], []]
    assert plan_of(worker) == [(1, 0, 1000)]


@pytest.mark.parametrize(("sent_ms", "expected"), [(1999, []), (2000, [RESENT])])
def test_a_heartbeat_that_may_have_crossed_the_assignment_is_not_an_omission(sent_ms: int, expected: list) -> None:
    coordinator, _ = single_worker(1)
    receive_at(coordinator, 4000, 1, heartbeat_at(sent_ms))
    assert hear(coordinator, 8003) == expected


def test_the_margins_grow_with_the_network_delay_and_shrink_again() -> None:
    coordinator, _ = single_worker(1)
    receive_at(coordinator, 2000, 1, heartbeat_at(1000))
    assert [hear(coordinator, ms) for ms in (4000, 4001)] == [[], [RESENT]]
    assert [hear(coordinator, 4500) for _ in range(18)] == [[]] * 17 + [[RESENT]]


def test_the_delay_of_another_worker_widens_no_margin() -> None:
    coordinator, _ = single_worker(1, workers=2, routing="least-loaded")
    receive_at(coordinator, 2000, 2, heartbeat_at(0))
    assert [hear(coordinator, ms) for ms in (2000, 2421)] == [[], [RESENT]]


def test_a_stalled_worker_gets_the_next_task_when_its_lost_one_is_resent() -> None:
    coordinator, worker = single_worker(1, routing="central")
    submit_at(coordinator, 2000, 2)
    assert hear(coordinator, 2000) == [] and worker.stalled
    assert [assign.task for assign in hear(coordinator, 3000)] == [1, 2] and not worker.stalled


def test_a_resent_task_that_arrives_is_planned_behind_the_tasks_that_it_waits_for() -> None:
    coordinator, worker = single_worker(4)
    for ms in (500, 1500):
        hear(coordinator, ms, 2, 3, 4)
    hear(coordinator, 2420, 2, 3, 4, 9, 1)  # the task 9 is not this worker's
    assert plan_of(worker) == [(2, 2420, 3420), (3, 3420, 4420), (4, 4420, 5420), (1, 5420, 6420)]
    assert worker.free_at == 6420 * MILLISECOND and coordinator.open[1].late_since is None
    hear(coordinator, 3000, 2, 3, 4, 1)
    assert plan_of(worker)[0] == (2, 2420, 3420)


def test_overdue_tasks_that_wait_behind_a_resent_one_are_planned_again() -> None:
    coordinator, worker = single_worker(2)
    for ms in (2000, 3000):
        hear(coordinator, ms, 2)
    hear(coordinator, 4000, 1, 2)
    assert plan_of(worker) == [(1, 4000, 5000), (2, 5000, 6000)]


def test_a_resent_task_does_not_extend_the_deadline_of_a_hoarded_one() -> None:
    coordinator, worker = single_worker(2)
    for ms in (2000, 3000):
        hear(coordinator, ms, 1)
    hear(coordinator, 4000, 1, 2)
    assert plan_of(worker) == [(1, 0, 1000), (2, 4000, 5000)]


def test_the_time_until_a_resend_counts_as_waiting() -> None:
    coordinator, _ = single_worker(1)
    for ms in (2000, 3000):
        hear(coordinator, ms)
    receive_at(coordinator, 4000, 1, result_of(1))
    assert [(done.wait, done.service) for done in notes_of(coordinator, notes.Done)] == [(3 * SECOND, SECOND)]


def test_a_retry_starts_without_the_history_of_the_previous_attempt() -> None:
    coordinator, _ = single_worker(1)
    for ms in (2000, 3000):
        hear(coordinator, ms)
    check(coordinator, 7500)
    hear(coordinator, 7600)
    check(coordinator, 7600)
    expire(coordinator, ("requeue", 1))
    task = coordinator.open[1]
    assert (task.attempts, task.is_resent, task.unlisted_since, task.late_since) == (2, False, None, None)


@pytest.mark.parametrize(("heard_ms", "streak"), [((1000,), 0), ((1001, 7000), 1), ((5000,), 1), ((5001,), 0)])
def test_an_overdue_task_counts_only_if_its_worker_was_heard_in_time_to_recover_it(heard_ms, streak: int) -> None:
    coordinator, worker = single_worker(1)
    for ms in heard_ms:
        hear(coordinator, ms, 1)
    check(coordinator, 7500)
    assert (worker.tasks, worker.overdue_streak) == ({}, streak)


def test_a_heartbeat_from_before_a_restart_does_not_count_against_a_worker() -> None:
    coordinator, _ = single_worker(1)
    hear(coordinator, 1100, 1)
    coordinator = restarted(coordinator)
    worker = coordinator.plans[1]
    hear(coordinator, 7400)
    check(coordinator, 7500)
    assert (worker.tasks, worker.overdue_streak) == ({}, 0)


@pytest.mark.parametrize(
    ("routing", "ms", "waited_ms", "start_ms"),
    [
        ("random", 5000, 3001, 5000),
        ("random", 5000, 3000, 1000),
        ("random", 2420, 1000, 1000),
        ("central", 5000, 3001, 1000),
    ],
)
def test_a_backlog_from_an_earlier_session_postpones_an_overdue_plan(routing, ms, waited_ms, start_ms) -> None:
    coordinator, worker = single_worker(0, routing=routing)
    receive_at(coordinator, 1000, 1, messages.Hello(0, 1000, 1, afresh=False))
    submit_at(coordinator, 1000, 1)
    receive_at(coordinator, ms, 1, result_of(9, waited_ms=waited_ms))
    assert plan_of(worker) == [(1, start_ms, start_ms + 1000)] and worker.free_at == (start_ms + 1000) * MILLISECOND


def test_the_order_to_leave_names_the_latest_session_of_any_heartbeat() -> None:
    coordinator, _ = single_worker(0)
    coordinator.health.terminate_worker(coordinator.ctx, coordinator.records[1])
    for session in (2, 1):
        assert receive(coordinator, 1, messages.Heartbeat(0, session=session)) == [messages.Retire(2)]


def test_an_unknown_worker_registers_once_for_all_heartbeats_of_a_session() -> None:
    coordinator, worker = idle_agent("coordinator"), idle_agent("w-1")
    assert receive(coordinator, 4, messages.Heartbeat(0, session=3)) == [messages.Unknown(3)]
    hellos = [receive(worker, COORDINATOR, messages.Unknown(session)) for session in (0, 0, 1)]
    assert [[hello.session for hello in sent] for sent in hellos] == [[1], [], [2]]


@pytest.mark.parametrize("is_heard_before", [True, False])
def test_after_a_change_of_detector_a_suspected_worker_is_trusted_once_it_is_heard(is_heard_before: bool) -> None:
    coordinator, _ = single_worker(0)
    worker = coordinator.records[1]
    check(coordinator, 2800)
    if is_heard_before:
        hear(coordinator, 2800)
    coordinator.health.set_detector(coordinator.ctx, "timeout")
    check(coordinator, 2900)
    assert worker.state == ("ready" if is_heard_before else "suspected")
    hear(coordinator, 2950)
    check(coordinator, 2950)
    assert worker.state == "ready"
