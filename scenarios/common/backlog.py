"""Holds tasks until they have arrived and their dependencies are done."""

from collections.abc import Iterable
from heapq import heappop, heappush

from msgspec import Struct, field

from scenarios.common.tasks import Task


class Backlog(Struct):
    """The tasks that cannot start yet, by id. Times are µs."""

    blockers: dict[str, int] = field(default_factory=dict)  # unfinished dependencies, plus one until the task arrives
    dependents: dict[str, list[str]] = field(default_factory=dict)
    arrivals: list[tuple[int, int, str]] = field(default_factory=list)  # a heap of (time, order of addition, id)
    added: int = 0

    @property
    def next_arrival(self) -> int | None:
        """The time of the next arrival, or None if all tasks have arrived."""
        return self.arrivals[0][0] if self.arrivals else None

    def add(self, tasks: Iterable[Task]) -> None:
        """Add `tasks`. None of their dependencies may have finished yet."""
        for task in tasks:
            self.added += 1
            self.blockers[task.id] = len(task.dependencies) + 1
            heappush(self.arrivals, (task.arrival, self.added, task.id))
            for dependency in task.dependencies:
                self.dependents.setdefault(dependency.task, []).append(task.id)

    def advance(self, now: int) -> list[str]:
        """Record the arrivals up to `now`, and return the tasks that become ready."""
        arrived = []
        while self.arrivals and self.arrivals[0][0] <= now:
            arrived.append(heappop(self.arrivals)[2])
        return self._unblock(arrived)

    def finish(self, task_id: str) -> list[str]:
        """Record that a task is done, and return the tasks that become ready."""
        return self._unblock(self.dependents.pop(task_id, ()))

    def _unblock(self, task_ids: Iterable[str]) -> list[str]:
        ready = []
        for task_id in task_ids:
            self.blockers[task_id] -= 1
            if not self.blockers[task_id]:
                del self.blockers[task_id]
                ready.append(task_id)
        return ready
