"""The batches of random tasks that both sides run."""

from collections.abc import Sequence

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.common.tasks import Task
from scenarios.delegation.protocol.params import HierarchyBatchParams
from scenarios.hierarchy.protocol.jobs import JobSource
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.params import SchedulingParams
from scenarios.scheduling.protocol.workloads import SIZE_RANGE, Batches

DEADLINE_RANGE = (0.5, 1.5)  # times the duration of a perfectly balanced batch, plus one mean task


def batch_of(params: SchedulingParams | HierarchyBatchParams, seed: int, number: int, start: int) -> list[Task]:
    """Return the tasks of batch `number`, which begins at `start` (µs). Both sides get the same ones."""
    rng = Stream(seed, f"batch/{number}")
    mean = params.size * SECOND
    balanced = mean * (1 + params.count / params.workers)

    def draw(scale: float, bounds: tuple[float, float]) -> int:
        return max(1, round(scale * (bounds[0] + (bounds[1] - bounds[0]) * rng.uniform())))

    tasks = []
    for index in range((number - 1) * params.count, number * params.count):
        size, deadline = draw(mean, SIZE_RANGE), start + draw(balanced, DEADLINE_RANGE)
        tasks.append(Task(id=f"t{index + 1}", size=size, arrival=start, deadline=deadline))
    return tasks


class SharedBatches(Batches):
    """The shared tasks, as a workload of the scheduler."""

    def __init__(self, params: SchedulingParams, fleet: Fleet, seed: int) -> None:
        super().__init__(params, fleet, seed)
        self._seed = seed

    def batch(self, start: int) -> list[Task]:
        self.generated += 1
        return batch_of(self._params, self._seed, self.generated, start)


class SharedJobs(JobSource):
    """The shared tasks, as jobs of the root."""

    _params: HierarchyBatchParams

    def __init__(self, params: HierarchyBatchParams, seed: int) -> None:
        super().__init__(params)
        self._seed = seed

    def decompose(self, now: int) -> tuple[int, Sequence[Task]]:
        return 0, batch_of(self._params, self._seed, self.started, now)
