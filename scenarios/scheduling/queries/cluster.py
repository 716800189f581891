"""Finds the scheduler, and counts the tasks that are unfinished or overdue. Times are µs."""

from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.scheduler import Scheduler
from scenarios.scheduling.queries import counters
from scenarios.scheduling.queries.arrivals import unadmitted
from scenarios.scheduling.queries.run import SchedulingRun


def scheduler_of(sim: SchedulingRun) -> Scheduler:
    """Return the scheduler, even if it is down."""
    scheduler = sim.agents[SCHEDULER]
    assert isinstance(scheduler, Scheduler)
    return scheduler


def elapsed(sim: SchedulingRun) -> int:
    """Return the time of the last completion if all tasks are done, and otherwise the current time."""
    return int(counters.LAST_COMPLETION.value(sim, 0)) if scheduler_of(sim).is_finished else sim.now


def unfinished(sim: SchedulingRun) -> int:
    """Return the number of tasks without a result, including those that wait for a stopped scheduler."""
    return len(scheduler_of(sim).tasks) + unadmitted(sim).tasks


def oldest_age(sim: SchedulingRun) -> int:
    """Return the µs since the oldest task without a result arrived, or 0 if there is none."""
    scheduler = scheduler_of(sim)
    arrivals = [record.task.arrival for record in scheduler.tasks.values()]
    if unadmitted(sim).tasks and scheduler.workload.next_time is not None:
        arrivals.append(scheduler.workload.next_time)
    return sim.now - min([sim.now, *arrivals])


def overdue(sim: SchedulingRun) -> int:
    """Return the number of unfinished tasks whose deadline has passed."""
    return sum(record.task.is_late(sim.now) for record in scheduler_of(sim).tasks.values()) + unadmitted(sim).overdue


def not_yet_due(sim: SchedulingRun) -> set[str]:
    """Return the ids of the unfinished tasks that have a deadline and can still meet it."""
    tasks = (record.task for record in scheduler_of(sim).tasks.values())
    return {task.id for task in tasks if task.deadline is not None and not task.is_late(sim.now)}
