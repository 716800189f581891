"""The speed, price and capabilities of each worker.

In `capabilities`, commas separate the workers, and the list repeats. As in a task file, spaces, `;` or `+` separate the
capabilities of one worker. With `-p 'capabilities=gpu ssd,none'`, every second worker has both `gpu` and `ssd`.
"""

from collections.abc import Sequence

from msgspec import Struct

from engine.base.errors import ParameterError, abbreviate
from engine.declarations.params import ParamSpec, read_value
from scenarios.common.tasks import Task, parse_capabilities
from scenarios.scheduling.protocol.params import SchedulingParams, split_list

DEFAULT_CAPABILITY = "gpu"
SPEED = ParamSpec("speeds", "number", 1.0, "", low=0.01, high=1000.0)
PRICE = ParamSpec("prices", "number", 1.0, "", low=0.0, high=1e6)


class WorkerSpec(Struct, frozen=True):
    """The fixed properties of a worker. `number` counts from 1, and is also the agent id."""

    number: int
    speed: float
    price: float  # per busy second
    capabilities: tuple[str, ...]

    def can_run(self, task: Task) -> bool:
        """Return whether the worker has the capabilities that `task` requires."""
        return not task.capabilities or task.can_run_with(self.capabilities)

    def run_time(self, task: Task) -> int:
        """Return the µs that `task` takes on this worker, at least 1."""
        if task.run_times:
            return task.run_times[(self.number - 1) % len(task.run_times)]
        return max(1, round(task.size / self.speed))

    def cost(self, task: Task) -> float:
        """Return the price of running `task` here, in millionths."""
        return self.price * self.run_time(task)


class Fleet(Struct, frozen=True):
    """The lists of speeds, prices and capabilities. Each repeats, so it also covers workers that join later."""

    speeds: tuple[float, ...]
    prices: tuple[float, ...]
    capabilities: tuple[tuple[str, ...], ...]

    def spec(self, number: int) -> WorkerSpec:
        """Return the properties of the worker with this number."""
        index = number - 1
        return WorkerSpec(
            number,
            self.speeds[index % len(self.speeds)],
            self.prices[index % len(self.prices)],
            self.capabilities[index % len(self.capabilities)],
        )

    def specs(self, workers: int) -> list[WorkerSpec]:
        """Return the properties of the first `workers` workers."""
        return [self.spec(number) for number in range(1, workers + 1)]


def read_fleet(params: SchedulingParams, file_tasks: Sequence[Task]) -> Fleet:
    """Return the fleet for `params`. Raises ParameterError for an invalid list, or if no worker can run a file task."""
    capabilities = _capabilities(params.capabilities, file_tasks)
    for task in file_tasks:
        if not any(map(task.can_run_with, capabilities[: params.workers])):
            needed = abbreviate("+".join(task.capabilities))
            entry = "the first entry" if params.workers == 1 else f"one of the first {params.workers:,} entries"
            raise ParameterError(
                f"tasks={params.tasks}: the task {task.id} requires {needed}, which no worker has; "
                f"capabilities={abbreviate(params.capabilities)} has one comma-separated entry per worker, "
                f"so add {needed} to {entry}"
            )
    if params.source == "assignment":  # a task's cost on a worker is its run time there
        return Fleet((1.0,), (1.0,), capabilities)
    return Fleet(_numbers(SPEED, params.speeds), _numbers(PRICE, params.prices), capabilities)


def _numbers(spec: ParamSpec, text: str) -> tuple[float, ...]:
    return tuple(read_value(spec, item) for item in split_list(text) or [text])


def _capabilities(text: str, file_tasks: Sequence[Task]) -> tuple[tuple[str, ...], ...]:
    """Return the capabilities of each worker. Commas separate the workers, and each entry is read like a task's."""
    if entries := [entry for entry in text.split(",") if entry.strip()]:
        return tuple(map(parse_capabilities, entries))
    required = {capability for task in file_tasks for capability in task.capabilities}
    return tuple(sorted(required if file_tasks else [DEFAULT_CAPABILITY])), ()
