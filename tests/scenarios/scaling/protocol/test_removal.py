"""A scale-down reports the rule that chose each worker."""

from scenarios.scaling.protocol import messages, notes
from tests.scenarios.scaling.support import busy_coordinator, idle_agent
from tests.support.handlers import notes_of, receive, restarted


def shrink_to(coordinator, size: int) -> list[tuple[str, str, str]]:
    """Scale down, and return each removed worker, the worker that it is compared with, and the reason."""
    coordinator.sizer.desired = size
    coordinator.sizing.resize_pool(coordinator.ctx)
    choices = [(note.worker, note.kept, note.why) for note in notes_of(coordinator, notes.Surplus)]
    active = [worker.name for worker in coordinator.health.active_workers()]
    assert all(removed not in active and kept in active for removed, kept, _ in choices)
    return choices


def test_a_starting_worker_is_removed_for_its_state() -> None:
    coordinator = idle_agent("coordinator")
    coordinator.sizing.start_worker(coordinator.ctx)
    assert shrink_to(coordinator, 3) == [("w-4", "w-3", "w-4 is starting, and w-3 is ready")]


def test_after_a_restart_a_worker_is_removed_for_its_silence() -> None:
    coordinator = restarted(idle_agent("coordinator", workers=2))
    receive(coordinator, 2, messages.Heartbeat(0))
    assert shrink_to(coordinator, 1) == [("w-1", "w-2", "no heartbeat from w-1 has arrived since the restart")]


def test_the_kind_is_the_reason_only_if_the_kept_worker_has_a_rarer_one() -> None:
    assert shrink_to(idle_agent("coordinator", kinds=2), 1) == [
        ("w-3", "w-2", "the pool has 2 workers of w-3's kind, and 1 of w-2's"),
        ("w-1", "w-2", "the pool has 2 workers of w-1's kind, and 1 of w-2's"),
    ]
    assert shrink_to(idle_agent("coordinator", kinds=2), 2) == [("w-3", "w-1", "both have 0 tasks, and w-3 is newer")]


def test_the_number_of_tasks_decides_before_the_age() -> None:
    assert shrink_to(busy_coordinator(2), 1) == [
        ("w-3", "w-1", "w-3 has 0 tasks, and w-1 has 1"),
        ("w-2", "w-1", "both have 1 task, and w-2 is newer"),
    ]


def test_a_suspected_worker_needs_a_further_reason_only_if_another_suspected_one_stays() -> None:
    for suspected, expected in (((1,), []), ((1, 2), [("w-2", "w-1", "both have 0 tasks, and w-2 is newer")])):
        coordinator = idle_agent("coordinator")
        for worker in suspected:
            coordinator.records[worker].state = "suspected"
        assert shrink_to(coordinator, 2) == expected and len(notes_of(coordinator, notes.SuspectRemoved)) == 1


def test_scaling_to_zero_makes_no_choice() -> None:
    coordinator = idle_agent("coordinator", min_workers=0)
    assert shrink_to(coordinator, 0) == [] and coordinator.health.pool_size() == 0
