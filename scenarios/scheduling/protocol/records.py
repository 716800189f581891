"""The scheduler's records of tasks and workers. Times are µs on its clock."""

from typing import Literal

from msgspec import Struct, field

from scenarios.common.order_timeout import OrderTimeout
from scenarios.common.tasks import Task
from scenarios.scheduling.protocol.fleet import WorkerSpec


class Output(Struct, frozen=True):
    """Where and when a task finishes, and so where its output is."""

    worker: int
    time: int


class TaskRecord(Struct):
    """A task and its progress.

    A task that is pending but has an assignee was pre-empted, and can only resume on that worker.
    """

    task: Task
    number: int  # the order of admission, from 1
    is_ready: bool = False  # it has arrived, and its dependencies are done
    inputs: dict[str, Output] = field(default_factory=dict)  # the outputs of its finished dependencies
    moves: int = 0  # how often it was taken from a slow worker
    finished_at: int | None = None
    is_reclaimed: bool = False  # the scheduler has reclaimed it from a worker

    def inputs_ready(self, worker: int, expected: dict[str, Output] | None = None) -> int:
        """Return when all inputs can be at `worker`. `expected` has the outputs of unfinished dependencies."""
        time = 0
        for dependency, transfer in self.task.dependencies:
            output = self.inputs.get(dependency) or (expected or {})[dependency]
            time = max(time, output.time + (transfer if output.worker != worker else 0))
        return time


class WorkerRecord(Struct):
    """A worker as the scheduler sees it. Only an active worker gets tasks."""

    spec: WorkerSpec
    state: Literal["active", "slow", "unreachable", "dead"] = "active"
    epoch: int = 0  # the number of its restarts
    serial: int = 0  # of its latest assignment
    task: str = ""  # the id of its current task
    free_at: int = 0  # when that task should end
    # These three count heartbeat intervals.
    missed: int = 0
    since_assignment: int = 0
    suspension: int = 0  # until a slow worker gets another chance
    order_timeout: OrderTimeout = field(default_factory=OrderTimeout)

    @property
    def id(self) -> int:
        """The worker's agent id."""
        return self.spec.number
