"""How the clients resend tasks and time out."""

import pytest

from engine.base.duration import MILLISECOND, SECOND
from engine.declarations.misbehaviour import world_of
from engine.protocols import workload
from scenarios.launch import launch
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.client import MAX_RESENDS_PER_TIMEOUT
from scenarios.scaling.protocol.messages import COORDINATOR, LOW
from tests.scenarios.scaling.support import idle_agent, submit
from tests.support.handlers import agent_named, expire, notes_of, receive, set_time, timer_delay


def waiting_client(tasks: int = 1, **params):
    client = idle_agent("clients", **params)
    for task in range(1, tasks + 1):
        client.start_attempt(submit(task))
    client.arrived = tasks
    return client


def test_a_resent_task_keeps_its_arrival_time_and_waits_a_full_timeout_each_time() -> None:
    client = waiting_client()
    for time, count in ((SECOND - 1, 0), (SECOND, 1), (2 * SECOND - 1, 0), (2 * SECOND, 1)):
        set_time(client, time)
        assert expire(client, "resend") == [submit(1).but(waited=time)] * count


def test_only_the_oldest_tasks_are_resent_and_an_ack_brings_the_next() -> None:
    client = waiting_client(MAX_RESENDS_PER_TIMEOUT + 1)
    set_time(client, SECOND)
    assert [sent.task for sent in expire(client, "resend")] == list(range(1, MAX_RESENDS_PER_TIMEOUT + 1))
    assert [sent.task for sent in receive(client, COORDINATOR, messages.Accepted((1,)))] == [
        MAX_RESENDS_PER_TIMEOUT + 1
    ]


def test_a_closed_loop_resends_a_task_until_it_has_ended() -> None:
    client = waiting_client(loop="closed")
    receive(client, COORDINATOR, messages.Accepted((1,)))
    assert 1 in client.pending


def test_a_timeout_submits_the_work_as_a_new_task_until_no_retry_is_left() -> None:
    client = waiting_client(client_timeout=2.0)
    set_time(client, 2 * SECOND)
    assert expire(client, "result") == [submit(2).but(arrived=2 * SECOND)]
    receive(client, COORDINATOR, messages.Ended(1))
    set_time(client, 4 * SECOND)
    assert expire(client, "result") == []
    assert list(client.pending) == [1, 2] and not client.awaited and not notes_of(client, notes.Succeeded)


def test_a_restarted_client_times_out_the_results_that_were_due_while_it_was_down() -> None:
    client = waiting_client(client_timeout=2.0)
    set_time(client, 3 * SECOND)
    client.on_restart()
    assert list(client.awaited) == [2] and timer_delay(client, "result") == 2 * SECOND


def test_a_drifting_client_waits_at_least_a_millisecond_for_an_arrival() -> None:
    client = idle_agent("clients", arrival_rate=1.0)
    set_time(client, client.load.next_at - 1)
    client.ctx.drift = 1
    client.schedule_arrival()
    assert timer_delay(client, "arrival") >= MILLISECOND - 1


def test_clients_that_crash_before_their_start_submit_tasks_after_a_restart() -> None:
    sim = launch("scaling", {}, 1, "at 1s restart clients")
    sim.apply("crash clients")
    sim.run(until=3)
    assert sim.metrics()["arrived"] > 0 and not sim.failures


def steady_client(**params):
    """Return clients at which a task arrives at each full second."""
    return idle_agent("clients", arrivals="steady", arrival_rate=1.0, **params)


def expire_at(client, ms: int, timer: str) -> list:
    set_time(client, ms * MILLISECOND)
    return expire(client, timer)


def test_tasks_are_numbered_and_their_waits_count_from_their_scheduled_times() -> None:
    client = steady_client()
    sent = expire_at(client, 2500, "arrival") + expire_at(client, 3499, "resend") + expire_at(client, 3500, "resend")
    assert [(task.task, task.waited / SECOND) for task in sent] == [(1, 1.5), (2, 0.5), (1, 2.5), (2, 1.5)]


def test_a_new_task_delays_neither_the_resend_nor_the_timeout_of_an_earlier_one() -> None:
    client = steady_client(latency=0.5, client_timeout=1.0005)
    for ms in (1000, 2000):
        expire_at(client, ms, "arrival")
    assert (timer_delay(client, "resend"), timer_delay(client, "result")) == (2 * SECOND, 500)
    assert expire(client, "result") == [] and timer_delay(client, "result") == MILLISECOND


def test_the_resend_timer_runs_only_while_a_task_is_unacknowledged() -> None:
    client = waiting_client(2)
    for task in (1, 2):
        receive(client, COORDINATOR, messages.Accepted((task,)))
        assert ("resend" in client.ctx.timers) == (task == 1)
    for timer in ("resend", "arrival"):
        assert expire_at(client, 5000, timer) == [] and "resend" not in client.ctx.timers


def test_a_task_keeps_the_size_and_the_priority_that_a_trace_gives_it() -> None:
    client = idle_agent("clients")
    client.submit_tasks([workload.Task(0, 7, LOW)] * 10)
    assert {(task.work, task.priority, task.kind) for task in client.pending.values()} == {(7, LOW, 0)}


def test_kinds_are_random_and_a_late_start_does_not_repeat_the_sizes() -> None:
    client = steady_client(kinds=2)
    sent = expire_at(client, 5000, "arrival")
    client.on_start()
    sent += expire_at(client, 10_000, "arrival")
    assert {task.kind for task in sent} == {0, 1} and len({task.work for task in sent}) == 10


def test_a_result_in_time_succeeds_once_and_the_other_task_uses_all_its_retries() -> None:
    client = waiting_client(2, client_timeout=1.0, client_retries=2)
    for _ in range(3):
        receive(client, COORDINATOR, messages.Ended(1))
    assert world_of(client).meters.value("succeeded") == 1
    for second, retries in ((1, 1), (2, 1), (3, 0)):
        assert len(expire_at(client, 1000 * second, "result")) == retries == ("result" in client.ctx.timers)


def test_the_end_of_a_task_makes_its_user_think_once() -> None:
    client = idle_agent("clients", loop="closed", users=1)
    expire_at(client, 60_000, "arrival")
    assert list(client.ctx.timers) == ["resend"] and not client.closed
    for _ in range(2):
        receive(client, COORDINATOR, messages.Ended(1))
        assert list(client.ctx.timers) == ["arrival"] and len(client.load.thinking) == 1
    expire_at(client, 200_000, "arrival")
    receive(client, COORDINATOR, messages.Ended(2))
    assert client.closed


@pytest.mark.parametrize(("timeout", "is_closed"), [(0.0, True), (5.0, False)])
def test_the_load_ends_once_after_the_last_arrival_or_the_last_timeout(timeout: float, is_closed: bool) -> None:
    client = steady_client(horizon=1.5, client_timeout=timeout, client_retries=0)
    set_time(client, SECOND)
    client.on_restart()
    assert client.closed == is_closed and "arrival" not in client.ctx.timers
    expire_at(client, 6000, "result")
    assert notes_of(client, notes.Closed) == [notes.Closed(1)]


def test_clients_without_arrivals_stay_open_for_commands_until_the_horizon() -> None:
    assert not idle_agent("clients", continuous=True).ctx.timers
    client = idle_agent("clients", horizon=2.0)
    for time, delay in ((SECOND, SECOND), (2 * SECOND - 1, MILLISECOND)):
        set_time(client, time)
        expire(client, "arrival")
        assert timer_delay(client, "arrival") == delay
    expire_at(client, 2000, "arrival")
    assert client.closed


@pytest.mark.parametrize(("slowness", "early", "delay"), [(1000, 2, 2), (500, 2, 500), (500, 8000, 4000)])
def test_only_a_client_with_inexact_timers_rounds_a_short_wait_up(slowness: int, early: int, delay: int) -> None:
    client = steady_client()
    client.ctx.slowness = slowness
    set_time(client, SECOND - early)
    expire(client, "arrival")
    assert timer_delay(client, "arrival") == delay


@pytest.mark.parametrize(("is_up", "submitted", "delay"), [(True, 1, SECOND // 4), (False, 0, 0)])
def test_a_spike_applies_at_once_and_frozen_clients_catch_up(is_up: bool, submitted: int, delay: int) -> None:
    client = steady_client()
    set_time(client, SECOND)
    client.start_load_spike(4000, SECOND, is_up=is_up)
    assert (client.arrived, timer_delay(client, "arrival")) == (submitted, delay)
    expire_at(client, 3000, "arrival")
    assert [task.arrived / SECOND for task in client.pending.values()] == [1, 1.25, 1.5, 1.75, 2, 3]


def test_a_spike_before_the_start_of_the_clients_does_not_end_the_load() -> None:
    sim = launch("scaling", {"arrivals": "steady", "arrival_rate": 1.0}, 1)
    client = agent_named(sim, "clients")
    client.start_load_spike(4000, SECOND, is_up=True)
    sim.run(until=0)
    assert not client.closed and timer_delay(client, "arrival") == SECOND // 4
