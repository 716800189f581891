"""The tasks that wait for a worker."""

from heapq import heappop, heappush

from scenarios.workflow.protocol.asl.execution import TaskRequest
from scenarios.workflow.protocol.capabilities import Capabilities


class TaskQueue:
    """A priority queue in which older executions go first, so that a backlog does not delay all of them alike."""

    def __init__(self, capabilities: Capabilities) -> None:
        self.tasks: dict[str, TaskRequest] = {}  # by token
        self._capabilities = capabilities
        self._heaps: dict[str, list[tuple[int, int, str]]] = {}  # by resource; may hold tokens that were removed

    def add(self, task: TaskRequest) -> None:
        self.tasks[task.token] = task
        heappush(self._heaps.setdefault(self._heap_name(task), []), (task.execution, task.visit, task.token))

    def remove(self, task: TaskRequest) -> None:
        """Remove `task` if it is queued."""
        if self.tasks.pop(task.token, None) is None:
            return
        name = self._heap_name(task)
        heap = self._heaps[name]
        while heap and heap[0][-1] not in self.tasks:
            heappop(heap)
        if not heap:
            del self._heaps[name]

    def take(self, worker: str) -> TaskRequest | None:
        """Remove and return the first task that the worker with this name can run."""
        allows = self._capabilities.allows
        heads = [heap[0] for resource, heap in self._heaps.items() if allows(worker, resource)]
        if not heads:
            return None
        task = self.tasks[min(heads)[-1]]
        self.remove(task)
        return task

    def _heap_name(self, task: TaskRequest) -> str:
        return task.resource if self._capabilities.patterns else ""
