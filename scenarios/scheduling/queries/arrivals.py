"""Counts the tasks that arrive while the scheduler is crashed or frozen. It admits them when it resumes."""

from copy import deepcopy
from typing import NamedTuple

from engine.declarations.decorators import one_of
from engine.views.memoize import memoize
from scenarios.common.tasks import Task
from scenarios.scheduling.protocol.messages import SCHEDULER
from scenarios.scheduling.protocol.scheduler import Scheduler
from scenarios.scheduling.protocol.workloads import Workload
from scenarios.scheduling.queries.run import SchedulingRun


class Unadmitted(NamedTuple):
    """The number of tasks that wait for the scheduler, and of those among them whose deadline has passed."""

    tasks: int = 0
    overdue: int = 0


class _Arrivals:
    """Draws the tasks from a copy of the workload, which leaves the run unchanged."""

    def __init__(self, workload: Workload) -> None:
        self._workload = deepcopy(workload)
        self._arrived = 0
        self._not_yet_due: list[Task] = []

    def count_until(self, now: int) -> Unadmitted:
        """Count the tasks up to `now` (µs), which must not decrease between calls."""
        tasks = self._workload.take(now, is_idle=False)
        self._arrived += len(tasks)
        self._not_yet_due = [task for task in (*self._not_yet_due, *tasks) if not task.is_late(now)]
        return Unadmitted(self._arrived, self._arrived - len(self._not_yet_due))


@memoize(lambda sim: (sim.restores, len(sim.commands), sim.fault_log.spans.changes))
def _arrivals(sim: SchedulingRun) -> _Arrivals:
    return _Arrivals(one_of(Scheduler, sim, SCHEDULER).workload)


def unadmitted(sim: SchedulingRun) -> Unadmitted:
    """Count the tasks that the scheduler would admit if it resumed now."""
    return Unadmitted() if sim.is_up(SCHEDULER) else _arrivals(sim).count_until(sim.now)
