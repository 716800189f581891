"""How the clients resend tasks and time out."""

from __future__ import annotations

from engine.base.duration import MILLISECOND, SECOND
from scenarios.launch import launch
from scenarios.scaling import messages, notes
from scenarios.scaling.client import MAX_RESENDS_PER_TIMEOUT
from scenarios.scaling.messages import COORDINATOR
from tests.scenarios.scaling.support import idle_agent, submit
from tests.support.handlers import expire, notes_of, receive, set_time, timer_delay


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
