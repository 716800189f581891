"""The jobs that the root receives, and how it decomposes them. Times are µs."""

from collections.abc import Sequence
from zlib import crc32

from msgspec import Struct, field

from engine.base.duration import SECOND
from scenarios.common.backlog import Backlog
from scenarios.common.tasks import Task
from scenarios.hierarchy.protocol.params import HierarchyParams


def value_of(task_id: str) -> int:
    """Return the correct result of a task. The result of a job is the sum over its tasks."""
    return crc32(task_id.encode()) % 100


class Job(Struct):
    """A job in progress: a serial part for the root, followed by tasks that can run in parallel."""

    number: int
    started_at: int
    serial_work: int
    tasks: dict[str, Task]
    is_decomposed: bool = False  # the serial part is done
    backlog: Backlog = field(default_factory=Backlog)
    ready: list[tuple[tuple[int, int], int, str]] = field(default_factory=list)  # a heap of tasks not yet delegated
    released: int = 0


class JobSource:
    """Supplies the tasks of a file as one job, or else `jobs` jobs of equal tasks."""

    def __init__(self, params: HierarchyParams, file_tasks: Sequence[Task] = ()) -> None:
        self.started = 0
        self.remaining: int | None = 1 if file_tasks else params.jobs or None  # None if there is no end
        self._params = params
        self._file_tasks = file_tasks

    def next_job(self, now: int) -> Job | None:
        """Return the next job, which starts at `now`, or None if there is none."""
        if self.remaining == 0:
            return None
        if self.remaining is not None:
            self.remaining -= 1
        self.started += 1
        serial_work, tasks = self.decompose(now)
        return Job(self.started, now, serial_work, {task.id: task for task in tasks})

    def decompose(self, now: int) -> tuple[int, Sequence[Task]]:
        """Return the serial work and the tasks of the job that starts at `now`."""
        if self._file_tasks:
            tasks, self._file_tasks = self._file_tasks, ()
            return 0, tasks
        params = self._params
        workers, work = params.span**params.depth, params.work * SECOND
        size = round(params.parallel_share * work / params.subtasks)
        numbers = range(1, workers * params.subtasks + 1)
        serial_work = round((1 - params.parallel_share) * work * workers)
        return serial_work, [Task(id=f"{self.started}.{number}", size=size) for number in numbers]
