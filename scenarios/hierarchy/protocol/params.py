"""The parameters of the hierarchy scenario."""

from typing import Annotated

from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import param
from scenarios.common.tasks import read_tasks
from scenarios.common.work_params import WorkParams

MAX_SUBTASKS = 64
MAX_AGENTS = 5000


class HierarchyParams(WorkParams, frozen=True, kw_only=True):
    """The shape of the tree and the jobs."""

    span: Annotated[int, param("members of each team", low=1, high=1000)] = 3
    depth: Annotated[
        int,
        param(
            f"levels below the root; there are span^depth workers, and at most {MAX_AGENTS:,} agents", low=1, high=12
        ),
    ] = 2
    order_cost: Annotated[float, param("time that a lead needs for each order", unit="s", low=0.0, high=3600.0)] = 0.2
    work: Annotated[
        float, param("work of a job per worker, including its serial share", unit="s", low=0.0, high=3600.0)
    ] = 6.0
    parallel_share: Annotated[
        float, param("share of a job that can be divided; the root does the rest first", low=0.0, high=1.0)
    ] = 1.0
    jobs: Annotated[int, param("number of jobs, run one after another; 0: endless", low=0, high=10_000)] = 1
    subtasks: Annotated[
        int, param("tasks per worker in a job; with more than one, siblings can share them", low=1, high=MAX_SUBTASKS)
    ] = 1

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("latency_model", when={"latency": 0.0}),
        Ignored("jobs", unless={"tasks": ""}, hint="the file is one job"),
        Ignored(
            "work", "parallel_share", "subtasks", unless={"tasks": ""}, commands=("submit",), hint="the file is one job"
        ),
    )

    def input_warnings(self) -> tuple[str, ...]:
        return (*super().input_warnings(), *unused_task_data(self.tasks))


def unused_task_data(path: str) -> list[str]:
    """Return a warning for each kind of data in the task file that a hierarchy ignores. Raises ParameterError."""
    tasks = read_tasks(path) if path else ()
    unused = {
        "capabilities": any(task.capabilities for task in tasks),
        "run times per worker": any(task.run_times for task in tasks),
        "transfer times": any(dependency.transfer for task in tasks for dependency in task.dependencies),
    }
    return [
        f"tasks={path}: the hierarchy ignores the {name}, because its workers are interchangeable"
        for name, is_present in unused.items()
        if is_present
    ]
