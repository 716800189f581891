"""How the coordinator admits tasks, and how it and the team leads recover lost ones."""

from __future__ import annotations

import pytest

from engine.base.duration import MILLISECOND, SECOND
from scenarios.scaling import messages, notes
from scenarios.scaling.messages import COORDINATOR, HIGH, LOW, NORMAL
from tests.scenarios.scaling.support import busy_coordinator, idle_agent, submit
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
    coordinator.degraded = True
    for priority in (NORMAL, LOW, HIGH):
        receive(coordinator, 4, submit(100 + priority, priority))
    assert [note.priority for note in notes_of(coordinator, notes.Shed)] == shed


@pytest.mark.parametrize(("params", "notices"), [({"loop": "closed"}, 1), ({"client_timeout": 5.0}, 0)])
def test_only_a_closed_loop_is_told_of_a_dead_letter(params: dict, notices: int) -> None:
    coordinator = busy_coordinator(**params)
    assert len(sent_during(coordinator, coordinator.dead_letter, coordinator.open[1], "")) == notices


def test_the_pool_is_saturated_only_while_every_team_is() -> None:
    coordinator = idle_agent("coordinator", teams=2)
    for lead in (1, 2):
        receive(coordinator, lead, messages.Heartbeat(0, saturated=True))
        expire(coordinator, ("check_workers",))
        assert coordinator.degraded == (lead == 2)


def test_a_task_goes_to_the_team_with_the_fewest_tasks_per_worker() -> None:
    coordinator = busy_coordinator(2, teams=2)
    receive(coordinator, 2, messages.Heartbeat(0, capacity=2, holds=(2,)))
    assert coordinator.choose_worker(coordinator.open[1]).id == 2


@pytest.mark.parametrize("start", [0, 10 * SECOND])
def test_a_task_is_reclaimed_once_it_is_a_lease_old_and_unlisted_for_the_slack(start: int) -> None:
    coordinator = busy_coordinator(teams=2)
    for holds in ((), (1,)):
        receive(coordinator, 1, messages.Heartbeat(0, holds=holds))
    latest = max(coordinator.leases.length, start + coordinator.slack)
    for time in (start, latest, latest + 1):
        set_time(coordinator, time)
        receive(coordinator, 1, messages.Heartbeat(0))
        assert bool(coordinator.records[1].tasks) == (time <= latest)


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
