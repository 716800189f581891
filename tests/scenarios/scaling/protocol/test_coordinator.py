"""How the coordinator admits tasks, and how it and the team leads recover lost ones."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.messages import COORDINATOR, HIGH, LOW, NORMAL
from tests.scenarios.scaling.support import (
    busy_coordinator,
    heartbeat_at,
    idle_agent,
    receive_at,
    result_of,
    submit,
    submit_at,
)
from tests.support.handlers import expire, notes_of, receive, restarted, sent_during, set_time, timer_delay


def test_a_task_is_admitted_once_even_after_a_restart_and_submissions_share_an_ack() -> None:
    coordinator = busy_coordinator()
    receive(coordinator, 1, messages.Result(1, 0, 0))
    coordinator = restarted(coordinator)
    for time, task in ((0, 1), (10, 2)):
        set_time(coordinator, time)
        receive(coordinator, 4, submit(task))
    assert list(coordinator.open) == [2] and timer_delay(coordinator, ("send_ack",)) == 50 * MILLISECOND - 10
    assert expire(coordinator, ("send_ack",)) == [messages.Accepted((1, 2))]


@pytest.mark.parametrize(("waiting", "shed"), [(18, [LOW]), (19, [NORMAL, LOW])])
def test_normal_priority_is_shed_above_three_times_the_threshold(waiting: int, shed: list[int]) -> None:
    coordinator = busy_coordinator(3 + waiting)
    coordinator.sizing.degraded = True
    for priority in (NORMAL, LOW, HIGH):
        receive(coordinator, 4, submit(100 + priority, priority))
    assert [note.priority for note in notes_of(coordinator, notes.Shed)] == shed


@pytest.mark.parametrize(("params", "notices"), [({"loop": "closed"}, 1), ({"client_timeout": 5.0}, 0)])
def test_only_a_closed_loop_is_told_of_a_dead_letter(params: dict, notices: int) -> None:
    coordinator = busy_coordinator(**params)
    assert (
        len(sent_during(coordinator, coordinator.intake.dead_letter, coordinator.ctx, coordinator.open[1], ""))
        == notices
    )


def test_the_pool_is_saturated_only_while_every_team_is() -> None:
    coordinator = idle_agent("coordinator", teams=2)
    for lead in (1, 2):
        receive(coordinator, lead, messages.Heartbeat(0, saturated=True))
        expire(coordinator, ("check_workers",))
        assert coordinator.sizing.degraded == (lead == 2)


def test_a_task_goes_to_the_team_with_the_fewest_tasks_per_worker() -> None:
    coordinator = busy_coordinator(2, teams=2)
    receive(coordinator, 2, messages.Heartbeat(0, capacity=2, holds=(2,)))
    assert coordinator.dispatcher.choose_worker(coordinator.ctx, coordinator.rng, coordinator.open[1]).id == 2


@pytest.mark.parametrize("start", [0, 10 * SECOND])
def test_a_task_is_reclaimed_once_it_is_a_lease_old_and_unlisted_for_the_slack(start: int) -> None:
    coordinator = busy_coordinator(teams=2)
    for holds in ((), (1,)):
        receive(coordinator, 1, messages.Heartbeat(0, holds=holds))
    latest = max(coordinator.health.leases.length, start + coordinator.dispatcher.slack)
    for time in (start, latest, latest + 1):
        set_time(coordinator, time)
        receive(coordinator, 1, messages.Heartbeat(0, sent=time))
        assert bool(coordinator.plans[1].tasks) == (time <= latest)


def test_only_the_team_that_has_a_task_can_refuse_it() -> None:
    coordinator = busy_coordinator(teams=2)
    for lead, retries in ((2, 0), (1, 1)):
        receive(coordinator, lead, messages.Refused(1))
        assert len(notes_of(coordinator, notes.Retry)) == retries


def test_a_lead_accepts_a_task_once_and_resends_its_result_after_a_restart() -> None:
    lead, assignment = idle_agent("lead-1", teams=2), messages.Assign(1, SECOND, 0, NORMAL)
    assert [len(receive(lead, COORDINATOR, assignment)) for _ in range(2)] == [1, 0]
    result = receive(lead, lead.open[1].worker, messages.Result(1, 0, 0))
    assert receive(restarted(lead), COORDINATOR, assignment) == result


def test_a_closed_loop_learns_of_the_end_again_when_it_resends_a_finished_task() -> None:
    coordinator = busy_coordinator(loop="closed")
    assert receive(coordinator, 4, submit(1)) == []
    assert sent_during(coordinator, coordinator.on_message, 1, messages.Result(1, 0, 0)) == [(4, messages.Ended(1))]
    assert receive(coordinator, 4, submit(1)) == [messages.Ended(1)]


def test_the_arrival_of_a_task_includes_its_wait_at_the_client_but_not_the_network_delay() -> None:
    coordinator = idle_agent("coordinator")
    set_time(coordinator, 100)
    receive(coordinator, 4, submit(1).but(arrived=10, waited=70))
    assert (coordinator.open[1].since, coordinator.open[1].arrived, coordinator.open[1].sent) == (10, 30, 100)


def test_each_submission_is_acked_once_unless_its_end_is_reported() -> None:
    coordinator = busy_coordinator(loop="closed")
    expire(coordinator, ("send_ack",))
    receive(coordinator, 1, result_of(1))
    submit_at(coordinator, 0, 1, 2)
    assert expire(coordinator, ("send_ack",)) == [messages.Accepted((2,))]


def test_a_pool_without_ready_workers_sheds_as_if_it_had_one() -> None:
    coordinator = idle_agent("coordinator", workers=0, min_workers=0)
    coordinator.sizing.degraded = True
    submit_at(coordinator, 0, *range(1, 10))
    assert (coordinator.dispatcher.waiting, coordinator.sizing.shed) == (7, 2)


@pytest.mark.parametrize(("arrived", "waited", "expected"), [(500, 0, 100), (10, 500, 10)])
def test_a_task_arrives_neither_in_the_future_nor_before_its_scheduled_time(arrived, waited, expected) -> None:
    coordinator = idle_agent("coordinator")
    set_time(coordinator, 100)
    receive(coordinator, 4, submit(1).but(arrived=arrived, waited=waited))
    assert coordinator.open[1].since == coordinator.open[1].arrived == expected


def test_a_kind_that_the_run_lacks_counts_as_one_that_it_has() -> None:
    coordinator, lead = idle_agent("coordinator", kinds=2), idle_agent("lead-1", teams=2, kinds=2)
    receive(coordinator, 4, submit(1, kind=7))
    receive(coordinator, 1, messages.Hello(7, 1000, 1))
    receive(lead, COORDINATOR, messages.Assign(1, SECOND, 7, NORMAL))
    assert coordinator.open[1].kind == coordinator.plans[1].kind == lead.open[1].kind == 1


def test_a_client_with_a_timeout_is_told_of_a_result() -> None:
    assert receive(busy_coordinator(client_timeout=5.0), 1, result_of(1)) == [messages.Ended(1)]


def test_the_rules_for_teams_do_not_apply_to_workers() -> None:
    coordinator = busy_coordinator()
    coordinator.sizing.degraded = True
    expire(coordinator, ("check_workers",))
    for ms in (0, 7000):
        receive_at(coordinator, ms, 1, messages.Heartbeat(1000))
    assert coordinator.sizing.degraded and coordinator.open[1].worker == 1


def test_the_backlog_of_saturated_teams_is_their_tasks_beyond_their_workers() -> None:
    coordinator = busy_coordinator(6, teams=2)
    for lead, capacity in ((1, 1), (2, 9)):
        receive(coordinator, lead, messages.Heartbeat(1000, capacity, saturated=True))
    expire(coordinator, ("check_workers",))
    assert notes_of(coordinator, notes.Degraded) == [notes.Degraded(2, 10)]


@pytest.mark.parametrize(("capacities", "leads"), [((2, 4), [1, 2, 2, 1]), ((0, 0), [1, 2, 1, 2])])
def test_teams_get_tasks_in_proportion_to_their_workers(capacities: tuple[int, int], leads: list[int]) -> None:
    coordinator = idle_agent("coordinator", teams=2)
    for lead, capacity in enumerate(capacities, 1):
        receive(coordinator, lead, messages.Heartbeat(0, capacity))
    submit_at(coordinator, 0, 1, 2, 3, 4)
    assert [task.worker for task in coordinator.open.values()] == leads


def test_each_assignment_to_a_team_has_its_own_grace_period() -> None:
    coordinator = idle_agent("coordinator", teams=2)
    submit_at(coordinator, 10_000, 1, 2, 3)
    for ms, tasks in ((10_000, [1, 3]), (16_000, [1, 3]), (16_001, [1])):
        receive_at(coordinator, ms, 1, heartbeat_at(ms, 1))
        assert list(coordinator.plans[1].tasks) == tasks
    expire(coordinator, ("requeue", 3))
    receive_at(coordinator, 30_000, 1, heartbeat_at(30_000, 1))
    expire(coordinator, ("check_workers",))
    assert list(coordinator.plans[1].tasks) == [1, 3]


def test_the_coordinator_neither_scales_nor_times_its_teams_and_credits_their_workers() -> None:
    coordinator = busy_coordinator(3, teams=2, eject=1.0)
    for task in (1, 3):
        receive_at(coordinator, 9000, 1, result_of(task, 9000).but(worker=5))
    assert (coordinator.records[1].state, coordinator.plans[1].pace) == ("ready", 1000)
    assert notes_of(coordinator, notes.Done)[0].worker == 5 and ("scale",) not in coordinator.ctx.timers
    assert len(notes_of(coordinator, notes.Pool)) == 2  # one of each lead


def test_a_dead_lead_loses_its_tasks_and_is_suspected_even_before_the_timeout() -> None:
    coordinator = busy_coordinator(teams=2, detector="timeout", timeout=60.0)
    receive_at(coordinator, 1000, 1, messages.Heartbeat(0))
    set_time(coordinator, 7 * SECOND)
    for _ in range(2):
        expire(coordinator, ("check_workers",))
    assert expire(coordinator, ("requeue", 1)) == [] and coordinator.dispatcher.waiting == 1
    assert notes.Dead("lead-1", 1, 6 * SECOND, (1,)) in notes_of(coordinator, notes.Dead)


def test_a_lead_reports_the_mean_utilization_the_ready_workers_and_the_tasks_of_its_team() -> None:
    lead, timer = idle_agent("lead-1", teams=2), ("send_heartbeat",)
    assert list(lead.records) == [3, 5] and set(lead.ctx.timers) == {timer, ("scale",), ("check_workers",)}
    receive(lead, COORDINATOR, messages.Assign(7, SECOND, 0, NORMAL))
    for sender, message, busy, workers in (
        (3, messages.Heartbeat(801), 400, 2),
        (5, messages.Gone(), 801, 1),
        (3, messages.Gone(), 0, 0),
    ):
        receive(lead, sender, message)
        assert expire(lead, timer) == [messages.Heartbeat(busy, workers, holds=(7,))]
        assert timer_delay(lead, timer) == SECOND


def test_a_lead_refuses_a_task_that_has_no_retries_left() -> None:
    lead = idle_agent("lead-1", teams=2, retries=0)
    receive(lead, COORDINATOR, messages.Assign(7, SECOND, 0, NORMAL))
    set_time(lead, 6 * SECOND)
    assert expire(lead, ("check_workers",)) == [messages.Refused(7)] and ("requeue", 7) not in lead.ctx.timers
