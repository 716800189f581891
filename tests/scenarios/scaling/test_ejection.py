"""When a manager ejects a worker for its link, or for leases that it never renews."""

from __future__ import annotations

import pytest

from scenarios.scaling import messages, notes
from tests.scenarios.scaling.support import busy_coordinator, heartbeat_at, idle_agent, receive_at
from tests.support.handlers import notes_of, receive


def hear_both(coordinator, first_delays_ms: list[int], second_delay_ms: int = 50) -> list[str]:
    """Pass heartbeats of the workers 1 and 2 with these delays, and return the events that eject a worker."""
    for second, delay_ms in enumerate(first_delays_ms, 1):
        for worker, delay in ((2, second_delay_ms), (1, delay_ms)):
            holds = coordinator.records[worker].tasks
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
    coordinator.resize_pool()
    assert [worker.state for worker in coordinator.records.values()] == ["draining", "ready", "starting"]


@pytest.mark.parametrize(("renews", "answer"), [(False, [messages.Retire(2)]), (True, [])])
def test_a_worker_may_not_register_after_two_expiries_without_a_renewal(renews: bool, answer: list) -> None:
    coordinator = idle_agent("coordinator")
    coordinator.declare_dead(coordinator.records[1])
    assert receive(coordinator, 1, messages.Hello(0, 1000, 1, afresh=False)) == []
    if renews:
        receive(coordinator, 1, messages.Heartbeat(0, session=1))
    coordinator.declare_dead(coordinator.records[1])
    assert receive(coordinator, 1, messages.Hello(0, 1000, 2, afresh=False)) == answer
    assert (1 in coordinator.records) == renews
    text = "{who} ejects {worker}: its lease has expired twice without a renewal in between."
    assert [note.get_event_text() for note in notes_of(coordinator, notes.Ejected)] == [text] * len(answer)
