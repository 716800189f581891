"""The details of a task that is selected in the Gantt chart."""

from collections.abc import Iterator
from itertools import chain

from engine.base.duration import brief_duration
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Words
from scenarios.scheduling.protocol.records import TaskRecord
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.run import SchedulingRun
from scenarios.scheduling.screen.gantt import KEY_PREFIX


def detail(sim: SchedulingRun, key: str) -> Words | None:
    """Return the details of the task `key`, or None if the scheduler does not know it."""
    scheduler = scheduler_of(sim)
    records = chain(scheduler.tasks.values(), scheduler.completed.values())
    record = next((record for record in records if KEY_PREFIX + record.task.id == key), None)
    return None if record is None else Words(key, tuple(_lines(sim, record)))


def _lines(sim: SchedulingRun, record: TaskRecord) -> Iterator[tuple[str, Tone]]:
    task = record.task
    if task.description:
        yield task.description, "plain"
    yield _status(sim, record)
    yield f"size {brief_duration(task.size)}, priority {task.priority}, arrival {brief_duration(task.arrival)}", "plain"
    if task.deadline is not None:
        end = sim.now if record.finished_at is None else record.finished_at
        if task.is_late(end):
            yield f"deadline {brief_duration(task.deadline)}, missed by {brief_duration(end - task.deadline)}", "bad"
        else:
            yield f"deadline {brief_duration(task.deadline)}, {brief_duration(task.deadline - end)} to spare", "plain"
    if task.capabilities:
        yield f"requires {', '.join(task.capabilities)}", "plain"
    if task.dependencies:
        yield f"depends on {', '.join(dependency.task for dependency in task.dependencies)}", "plain"
    if task.run_times:
        yield f"run time by worker: {', '.join(map(brief_duration, task.run_times))}", "dim"


def _status(sim: SchedulingRun, record: TaskRecord) -> tuple[str, Tone]:
    task = record.task
    if task.assignee is None:
        return "waiting for a worker" if record.is_ready else "waiting for its arrival or its dependencies", "dim"
    worker = sim.names[task.assignee]
    if record.finished_at is not None:
        return f"completed by {worker} at {brief_duration(record.finished_at)}", "good"
    return (f"assigned to {worker}", "accent") if task.status == "assigned" else (f"pre-empted on {worker}", "warn")
