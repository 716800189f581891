"""When a manager ejects a worker, how many it replaces at once, and which workers it takes back."""

from typing import Any

import pytest

from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.records import WorkerRecord
from tests.scenarios.scaling.support import busy_coordinator, heartbeat_at, idle_agent, receive_at
from tests.support.handlers import notes_of, receive, restarted


def hear_both(coordinator, first_delays_ms: list[int], second_delay_ms: int = 50) -> list[str]:
    """Pass heartbeats of the workers 1 and 2 with these delays, and return the events that eject a worker."""
    for second, delay_ms in enumerate(first_delays_ms, 1):
        for worker, delay in ((2, second_delay_ms), (1, delay_ms)):
            holds = coordinator.plans[worker].tasks
            receive_at(coordinator, 1000 * second, worker, heartbeat_at(1000 * second - delay, *holds))
    return [note.get_event_text() for note in notes_of(coordinator, notes.Ejected)]


@pytest.mark.parametrize(
    ("delays_ms", "other_ms", "is_ejected"),
    [
        ([211] * 5, 50, True),
        ([210] * 5, 50, False),
        ([900] * 4, 50, False),
        ([900, 900, 50, 900, 900, 900, 900], 50, False),
        ([50, *[900] * 5], 225, True),
        ([900] * 5, 226, False),
    ],
)
def test_a_link_is_slow_if_five_heartbeats_miss_the_plan_and_another_link_is_much_faster(
    delays_ms: list[int], other_ms: int, is_ejected: bool
) -> None:
    events = hear_both(busy_coordinator(9, workers=2), delays_ms, other_ms)
    text = "{who} ejects {worker}: tasks are waiting, and its link is far slower than another worker's."
    assert events == [text] * is_ejected


@pytest.mark.parametrize(("tasks", "params"), [(2, {}), (9, {"routing": "round-robin"}), (9, {"eject": 0})])
def test_a_slow_link_is_tolerated_without_a_central_backlog_or_without_ejection(tasks: int, params: dict) -> None:
    assert hear_both(busy_coordinator(tasks, workers=2, **params), [900] * 6) == []


def test_a_worker_with_a_slow_link_is_ejected_once_and_not_reused() -> None:
    coordinator = busy_coordinator(9, workers=2)
    assert len(hear_both(coordinator, [900] * 7)) == 1
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert [worker.state for worker in coordinator.records.values()] == ["draining", "ready", "starting"]


@pytest.mark.parametrize(("renews", "answer"), [(False, [messages.Retire(2)]), (True, [])])
def test_a_worker_may_not_register_after_two_expiries_without_a_renewal(renews: bool, answer: list) -> None:
    coordinator = idle_agent("coordinator")
    coordinator.health.declare_dead(coordinator.ctx, coordinator.records[1])
    assert receive(coordinator, 1, messages.Hello(0, 1000, 1, afresh=False)) == []
    if renews:
        receive(coordinator, 1, messages.Heartbeat(0, session=1))
    coordinator.health.declare_dead(coordinator.ctx, coordinator.records[1])
    assert receive(coordinator, 1, messages.Hello(0, 1000, 2, afresh=False)) == answer
    assert (1 in coordinator.records) == renews
    text = "{who} ejects {worker}: its lease has expired twice without a renewal in between."
    assert [note.get_event_text() for note in notes_of(coordinator, notes.Ejected)] == [text] * len(answer)


# An ejection is final


@pytest.mark.parametrize("afresh", [False, True])
@pytest.mark.parametrize("why", ["slow", "link", "hoards"])
def test_an_ejected_worker_stays_out_after_its_lease_expires_and_the_manager_restarts(why: str, afresh: bool) -> None:
    coordinator = busy_coordinator(3)
    coordinator.health.eject(coordinator.ctx, 1, why)
    coordinator.health.declare_dead(coordinator.ctx, coordinator.records[1])
    coordinator = restarted(coordinator)
    for session in (1, 2):
        assert receive(coordinator, 1, messages.Hello(0, 1000, session, afresh)) == [messages.Retire(session)]
    assert 1 not in coordinator.records
    assert [note.why for note in notes_of(coordinator, notes.Ejected)] == [why]


def test_a_scale_up_does_not_reuse_an_ejected_worker_that_has_recovered() -> None:
    coordinator = busy_coordinator(3)
    worker, plan = coordinator.records[1], coordinator.plans[1]
    plan.pace, plan.done = 4000, 2
    coordinator.health.after_result(coordinator.ctx, worker)
    plan.pace = 1000
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert [one.state for one in coordinator.records.values()] == ["draining", "ready", "ready", "starting"]


# An ejection causes no backlog


def eject_all(coordinator: Any, why: str) -> list[int]:
    """Apply the rule `why` to every ready worker, and return all workers that have been ejected so far."""
    for worker in coordinator.health.active_workers():
        if worker.state == "ready":
            coordinator.health.eject(coordinator.ctx, worker.id, why)
            coordinator.after_event()
    return list(coordinator.health.ejected)


@pytest.mark.parametrize("why", ["slow", "link"])
@pytest.mark.parametrize(("workers", "limit"), [(1, 1), (19, 1), (20, 2), (30, 3)])
def test_a_tenth_of_the_pool_and_at_least_one_worker_is_replaced_at_once(why: str, workers: int, limit: int) -> None:
    assert len(eject_all(idle_agent("coordinator", workers=workers, policy="fixed"), why)) == limit


def test_the_next_ejection_waits_until_the_replacement_is_ready_even_across_a_restart() -> None:
    coordinator = idle_agent("coordinator")
    assert eject_all(coordinator, "slow") == [1]
    receive(coordinator, 1, messages.Gone())
    coordinator.sizing.resize_pool(coordinator.ctx)
    coordinator = restarted(coordinator)
    assert eject_all(coordinator, "slow") == [1]
    receive(coordinator, max(coordinator.records), messages.Hello(0, 1000, 1, afresh=True))
    assert eject_all(coordinator, "slow") == [1, 2]


def test_one_ejection_is_allowed_while_a_crashed_worker_is_being_replaced() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.health.declare_dead(coordinator.ctx, coordinator.records[1])
    coordinator.sizing.resize_pool(coordinator.ctx)
    assert eject_all(coordinator, "slow") == [2]


@pytest.mark.parametrize(("delays_ms", "ejected"), [((211, 211, 211), [1]), ((211, 211, 210), [1, 2, 3])])
def test_workers_without_results_are_ejected_at_once_unless_all_links_are_slow(delays_ms: tuple, ejected: list) -> None:
    coordinator = idle_agent("coordinator")
    for second in range(1, 6):
        for worker, delay_ms in enumerate(delays_ms, 1):
            receive_at(coordinator, 1000 * second, worker, heartbeat_at(1000 * second - delay_ms))
    assert eject_all(coordinator, "hoards") == ejected


# A worker that returns


def replacing_first_worker(**params: Any) -> tuple[Any, WorkerRecord]:
    """Return a coordinator that has declared worker 1 dead, and the record of the replacement that it is starting."""
    coordinator = idle_agent("coordinator", **params)
    coordinator.health.declare_dead(coordinator.ctx, coordinator.records[1])
    coordinator.sizing.resize_pool(coordinator.ctx)
    return coordinator, coordinator.records[max(coordinator.records)]


@pytest.mark.parametrize("params", [{"max_workers": 3}, {"policy": "fixed"}])
@pytest.mark.parametrize("has_restarted", ["", "worker", "coordinator"])
def test_a_returning_worker_displaces_its_starting_replacement_in_a_full_pool(params: dict, has_restarted: str) -> None:
    coordinator, _ = replacing_first_worker(**params)
    if has_restarted == "coordinator":
        coordinator = restarted(coordinator)
    receive(coordinator, 1, messages.Hello(0, 1000, 1, afresh=has_restarted == "worker"))
    states = {worker.name: worker.state for worker in coordinator.records.values()}
    assert states == {"w-1": "ready", "w-2": "ready", "w-3": "ready", "w-4": "leaving"}
    assert notes_of(coordinator, notes.Surplus) == [notes.Surplus("w-4", "w-1", "w-4 is starting, and w-1 is ready")]


def test_a_returning_worker_displaces_no_replacement_that_is_ready() -> None:
    coordinator, replacement = replacing_first_worker(max_workers=3)
    receive(coordinator, replacement.id, messages.Hello(0, 1000, 1, afresh=True))
    assert receive(coordinator, 1, messages.Hello(0, 1000, 1, afresh=False)) == [messages.Retire(1)]


def test_a_new_worker_that_the_manager_did_not_start_displaces_no_replacement() -> None:
    coordinator, replacement = replacing_first_worker(max_workers=3)
    stranger = coordinator.ctx.spawn("worker")
    assert receive(coordinator, stranger, messages.Hello(0, 1000, 1, afresh=True)) == [messages.Retire(1)]
    assert replacement.state == "starting"
