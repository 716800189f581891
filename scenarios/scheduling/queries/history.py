"""Records the runs of tasks on workers, for the metrics and the Gantt chart. Times are µs."""

import math
from enum import IntEnum
from typing import NamedTuple

from engine.base.duration import SECOND
from scenarios.common import busy_time
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.scheduler import HISTORY
from scenarios.scheduling.queries import counters
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.run import SchedulingRun

CHARTED_WORKERS = 50  # the Gantt chart has rows for this many workers


class Outcome(IntEnum):
    """How a run ended."""

    FINISHED = 0
    PREEMPTED = 1
    LOST = 2


class Run(NamedTuple):
    """An interval in which a worker ran the task with this `number`."""

    worker: int
    number: int
    start: int
    end: int
    outcome: int


def start_run(sim: SchedulingRun, worker: int, task_id: str) -> None:
    """Record that a worker starts a task. A task that is already done gets the number 0."""
    record = scheduler_of(sim).tasks.get(task_id)
    busy_time.start(sim, worker, record.number if record else 0)


def end_run(sim: SchedulingRun, worker: int, outcome: Outcome, fleet: Fleet) -> None:
    """Record the end and the cost of the worker's current run, if it has one."""
    if (row := busy_time.stop(sim, worker)) is None:
        return
    start, number = row
    counters.COST.set(sim, counters.COST.value(sim, 0.0) + fleet.spec(worker).price * (sim.now - start))
    counters.BUSY.per(worker).add(sim, sim.now - start)
    if worker <= CHARTED_WORKERS:
        table = sim.meters.tables.setdefault("runs", {})
        table[counters.RUNS.add(sim)] = (worker, number, start, sim.now, int(outcome))
        if len(table) > HISTORY:
            del table[next(iter(table))]


def recent_runs(sim: SchedulingRun) -> list[Run]:
    """Return the latest runs that have ended, oldest first."""
    return [Run(*row) for row in sim.meters.tables.get("runs", {}).values()]


def busy_time_of(sim: SchedulingRun, worker: int) -> int:
    """Return how long a worker has been busy, including its current run."""
    current = busy_time.busy_since(sim).get(worker)
    return counters.BUSY.per(worker).value(sim) + (sim.now - current[0] if current else 0)


def total_cost(sim: SchedulingRun, fleet: Fleet) -> float:
    """Return the price of all busy time so far, including work that was lost."""
    running = [fleet.spec(worker).price * (sim.now - row[0]) for worker, row in busy_time.busy_since(sim).items()]
    return math.fsum([counters.COST.value(sim, 0.0), *running]) / SECOND
