"""The parameters of the scheduling scenario."""

import re
from collections.abc import Collection
from contextlib import suppress
from functools import lru_cache
from typing import Annotated, Any, Literal, NamedTuple, Self, get_args

from msgspec.structs import replace

from engine.base.duration import MILLISECOND, parse_duration
from engine.base.errors import ParameterError, abbreviate
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import param
from scenarios.common.tasks import read_tasks
from scenarios.common.work_params import WorkParams

MAX_WORKERS = 1000
MAX_PERIODIC_TASKS = 50

PolicyName = Literal["fifo", "priority", "edf", "rate-monotonic", "heft", "optimal", "work-stealing"]
POLICIES: tuple[PolicyName, ...] = get_args(PolicyName)

Policy = Annotated[
    PolicyName,
    param(
        "fifo: oldest first; priority: highest first; edf: earliest deadline first; rate-monotonic: shortest period "
        "first; heft: plan ahead by critical path; optimal: linear assignment; work-stealing: a queue per worker"
    ),
]
TaskSize = Annotated[float, param("mean run time of a generated task at speed 1", unit="s", low=0.001, high=3600.0)]


class PeriodicTask(NamedTuple):
    """The execution time and the period of a periodic task, in µs. Each job is due at the end of its period."""

    execution: int
    period: int


class SchedulingParams(WorkParams, frozen=True, kw_only=True):
    """The policy, the workers and the workload."""

    policy: Policy = "edf"
    objective: Annotated[
        Literal["makespan", "cost"],
        param("how a worker is chosen. makespan: the earliest finish; cost: the cheapest that meets the deadline"),
    ] = "makespan"
    workload: Annotated[
        Literal["random", "periodic", "dag", "assignment"],
        param(
            "random: independent tasks that arrive over time; periodic: pre-emptive real-time tasks; dag: tasks with "
            "dependencies; assignment: one task per worker, with Exp(1) costs"
        ),
    ] = "random"
    workers: Annotated[
        int, param("number of workers; 1 by default with workload=periodic", low=1, high=MAX_WORKERS)
    ] = 4
    count: Annotated[int, param("number of random tasks, or of tasks in a DAG", low=1, high=20_000)] = 24
    size: TaskSize = 3.0
    load: Annotated[
        float, param("rate at which random work arrives, relative to the workers' capacity", low=0.01, high=1000.0)
    ] = 0.9
    periodic: Annotated[str, param("periodic tasks, each as execution time over period in seconds", is_input=True)] = (
        "1/4,2/6,3/10"
    )
    continuous: Annotated[bool, param("random tasks keep arriving, and each DAG or assignment has a successor")] = False
    speeds: Annotated[str, param("speed of each worker, such as 1,2; the list repeats")] = "1"
    prices: Annotated[str, param("price of a busy second on each worker; the list repeats")] = "1,2,3"
    capabilities: Annotated[
        str, param("capabilities of each worker, such as gpu+ssd,ssd,none; by default every second worker has all")
    ] = ""

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("latency_model", when={"latency": 0.0}),
        Ignored(
            "workload", "count", "load", "periodic", "continuous", unless={"tasks": ""}, hint="the file has the tasks"
        ),
        Ignored("size", unless={"tasks": ""}, commands=("submit",), hint="the file has the tasks"),
        Ignored("periodic", unless={"workload": "periodic"}),
        Ignored("load", unless={"workload": "random"}),
        Ignored("count", unless={"workload": ("random", "dag")}),
        Ignored("count", when={"workload": "random", "continuous": True}),
        Ignored("size", "capabilities", unless={"workload": ("random", "dag")}, commands=("submit",)),
        Ignored("continuous", when={"workload": "periodic"}, hint="periodic tasks never end"),
        Ignored("objective", "speeds", "prices", when={"workload": "assignment"}, hint="the costs are drawn at random"),
        Ignored("objective", when={"policy": "work-stealing"}, commands=("policy",)),
    )

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Default to the textbook model for periodic tasks, and to the workers that a task file has run times for."""
        defaults: dict[str, Any] = {}
        if self.tasks:
            with suppress(ParameterError):  # The run reports it.
                if columns := max(len(task.run_times) for task in read_tasks(self.tasks)):
                    defaults = {"workers": min(columns, MAX_WORKERS)}
        elif self.workload == "periodic":
            defaults = {"workers": 1, "latency": 0.0}
        return replace(self, **{name: value for name, value in defaults.items() if name not in explicit})

    @property
    def source(self) -> str:
        """Where the tasks come from: `file`, or the name of the workload."""
        return "file" if self.tasks else self.workload

    @property
    def minimizes_cost(self) -> bool:
        """Whether workers are chosen by cost. In the assignment problem, cost and run time are the same."""
        return self.objective == "cost" and self.source != "assignment"


def split_list(text: str) -> list[str]:
    """Split a list whose items are separated by commas, semicolons or spaces. A unit stays with its number."""
    joined = re.sub(r"\s*([/+])\s*", r"\1", re.sub(r"(?<=\d) +(?=(?:ms|us|s|min|h)\b)", "", text))
    return re.findall(r"[^\s,;]+", joined)


@lru_cache(maxsize=16)
def parse_periodic(text: str) -> tuple[PeriodicTask, ...]:
    """Parse a list such as `1/4,2/6`. Raises ParameterError if it is invalid."""
    invalid = f"periodic={abbreviate(text)} is invalid"
    items = split_list(text)
    if not 0 < len(items) <= MAX_PERIODIC_TASKS:
        raise ParameterError(f"{invalid}: list 1 to {MAX_PERIODIC_TASKS} tasks, such as 1/4,2/6")
    tasks = []
    for item in items:
        if item.count("/") != 1:
            raise ParameterError(f"{invalid}: {abbreviate(item)!r} must be an execution time over a period, like 1.5/4")
        try:
            task = PeriodicTask(*map(parse_duration, item.split("/")))
        except ParameterError as error:
            raise ParameterError(f"{invalid}: {error}") from None
        if task.execution < 1 or task.period < MILLISECOND:
            raise ParameterError(f"{invalid}: {item} needs an execution time above 0 and a period of at least 1ms")
        tasks.append(task)
    return tuple(tasks)
