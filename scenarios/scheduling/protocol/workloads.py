"""The sources of tasks. Each has its own random stream, so one seed gives the same tasks under every policy.

With `workload=assignment`, each task has an Exp(1) cost on each worker, which is also its run time in seconds. The
workload allows up to 300 workers. The optimal assignment of n tasks has a mean `cost` of Σ 1/k², which is 1.5498 for
`-p workload=assignment -p policy=optimal -p workers=10`.
"""

import math
from collections.abc import Sequence

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.common.tasks import Dependency, Task
from scenarios.common.traces import PRIORITIES
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.params import SchedulingParams, parse_periodic

SIZE_RANGE = (0.25, 1.75)  # times the mean size
SLACK_RANGE = (1.5, 4.0)  # a random task is due this many times its size after it arrives
DAG_SLACK = 1.5  # a task of a DAG is due at this multiple of a lower bound on its finish time
MAX_TRANSFER = 0.5  # times the mean size
SPECIAL_SHARE = 0.3  # of generated tasks require a capability, if the worker drawn for them has one


class Workload:
    """Base class of the sources of tasks. Times are µs."""

    def __init__(self, params: SchedulingParams, fleet: Fleet, seed: int) -> None:
        self.generated = 0
        self.next_time: int | None = 0  # when `take` has more tasks; None if no time is set
        self._params = params
        self._fleet = fleet
        self._rng = Stream(seed, "workload")
        self._mean_size = params.size * SECOND
        self._capacity = math.fsum(spec.speed for spec in fleet.specs(params.workers))

    @property
    def is_exhausted(self) -> bool:
        """Whether no more tasks will come."""
        return self.next_time is None

    def take(self, now: int, *, is_idle: bool) -> list[Task]:
        """Return the new tasks. `is_idle` says whether all earlier ones are done."""
        raise NotImplementedError

    def random_task(self, task_id: str, arrival: int) -> Task:
        """Draw an independent task that some initial worker can run."""
        rng = self._rng
        size = max(1, round(self._mean_size * self._between(*SIZE_RANGE)))
        offered = self._fleet.spec(1 + rng.below(self._params.workers)).capabilities
        return Task(
            id=task_id,
            size=size,
            priority=rng.below(len(PRIORITIES)),
            deadline=arrival + round(size * self._between(*SLACK_RANGE)),
            capabilities=(rng.choice(offered),) if rng.chance(SPECIAL_SHARE) and offered else (),
            arrival=arrival,
        )

    def _next_id(self) -> str:
        self.generated += 1
        return f"t{self.generated}"

    def _between(self, low: float, high: float) -> float:
        return low + (high - low) * self._rng.uniform()


class RandomTasks(Workload):
    """Independent tasks that arrive as a Poisson process."""

    def take(self, now: int, *, is_idle: bool) -> list[Task]:
        params = self._params
        tasks = []
        while self.next_time is not None and self.next_time <= now:
            tasks.append(self.random_task(self._next_id(), self.next_time))
            self.next_time += round(self._rng.exponential(self._mean_size / (params.load * self._capacity)))
            if self.generated >= params.count and not params.continuous:
                self.next_time = None
        return tasks


class PeriodicTasks(Workload):
    """The jobs of periodic tasks, all first released at time 0 (Liu and Layland 1973).

    Job 3 of task 2 has the id `T2.3`. Priorities follow the order of the list, with the highest first.
    """

    def __init__(self, params: SchedulingParams, fleet: Fleet, seed: int) -> None:
        super().__init__(params, fleet, seed)
        self._tasks = parse_periodic(params.periodic)
        self.released = [0] * len(self._tasks)  # the number of jobs of each task

    def take(self, now: int, *, is_idle: bool) -> list[Task]:
        jobs = []
        for index, (execution, period) in enumerate(self._tasks):
            while (release := self.released[index] * period) <= now:
                self.released[index] += 1
                job = Task(
                    id=f"T{index + 1}.{self.released[index]}",
                    size=execution,
                    priority=len(self._tasks) - index,
                    deadline=release + period,
                    arrival=release,
                )
                jobs.append(job)
        self.next_time = min(count * task.period for count, task in zip(self.released, self._tasks, strict=True))
        return jobs


class Batches(Workload):
    """Base class of workloads whose tasks are known together. A continuous one has a new batch when all is done."""

    @property
    def is_exhausted(self) -> bool:
        return self.next_time is None and not self._params.continuous

    def take(self, now: int, *, is_idle: bool) -> list[Task]:
        if self.next_time is not None:
            self.next_time = None
            return self.batch(0)
        return self.batch(now) if is_idle and not self.is_exhausted else []

    def batch(self, start: int) -> list[Task]:
        """Return the tasks of the next batch, which begins at `start`."""
        raise NotImplementedError


class FileTasks(Batches):
    """The tasks of a file."""

    def __init__(self, params: SchedulingParams, fleet: Fleet, seed: int, tasks: Sequence[Task]) -> None:
        super().__init__(replace(params, continuous=False), fleet, seed)
        self._tasks = tasks

    def batch(self, start: int) -> list[Task]:
        tasks, self._tasks = self._tasks, ()  # checkpoints need not store them twice
        return list(tasks)


class RandomDag(Batches):
    """A layered graph. Each task after the first layer depends on one or two tasks of the layer before."""

    def batch(self, start: int) -> list[Task]:
        rng = self._rng
        width = math.isqrt(self._params.count - 1) + 1
        tasks: list[Task] = []
        path_length: dict[str, int] = {}  # of the longest path that ends with each task
        total_size = 0
        for index in range(self._params.count):
            task = self.random_task(self._next_id(), start)
            layer_start = index - index % width
            previous = tasks[max(0, layer_start - width) : layer_start]
            dependencies = tuple(
                Dependency(other.id, round(self._mean_size * self._between(0, MAX_TRANSFER)))
                for other in rng.sample(previous, min(len(previous), rng.between(1, 2)))
            )
            earliest_start = max((path_length[one.task] + one.transfer for one in dependencies), default=0)
            path_length[task.id] = earliest_start + task.size
            total_size += task.size
            earliest_finish = max(path_length[task.id], total_size / self._capacity)
            tasks.append(replace(task, dependencies=dependencies, deadline=start + round(DAG_SLACK * earliest_finish)))
        return tasks


class RandomAssignment(Batches):
    """The random assignment problem: n tasks for n workers. Each cost is Exp(1), and is also the run time in s."""

    def batch(self, start: int) -> list[Task]:
        workers = range(self._params.workers)
        tasks = []
        for _ in workers:
            costs = tuple(max(1, round(self._rng.exponential(SECOND))) for _ in workers)
            tasks.append(Task(id=self._next_id(), size=sum(costs) // len(costs), arrival=start, run_times=costs))
        return tasks


GENERATED: dict[str, type[Workload]] = {
    "random": RandomTasks,
    "periodic": PeriodicTasks,
    "dag": RandomDag,
    "assignment": RandomAssignment,
}
