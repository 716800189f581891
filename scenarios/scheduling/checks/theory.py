"""The published results that the metrics are compared with. Times are µs."""

import math
from collections.abc import Sequence
from fractions import Fraction
from functools import lru_cache

from engine.base.duration import SECOND, ceil_div
from engine.declarations.theory import Theory
from scenarios.common.tasks import Task, dependency_order
from scenarios.scheduling.protocol.fleet import WorkerSpec
from scenarios.scheduling.protocol.params import PeriodicTask, SchedulingParams, parse_periodic
from scenarios.scheduling.protocol.policies import URGENCY

FIXED_PRIORITY = ("priority", "rate-monotonic")
MAX_ITERATIONS = 10_000  # of the response-time recurrence


def utilisation(tasks: Sequence[PeriodicTask]) -> Fraction:
    """Return the exact share of one processor that periodic `tasks` need."""
    return sum((Fraction(task.execution, task.period) for task in tasks), Fraction(0))


def liu_layland_bound(count: int) -> float:
    """Return n(2^(1/n) − 1), the utilization up to which rate-monotonic scheduling meets every deadline."""
    return count * (math.pow(2, 1 / count) - 1)


@lru_cache(maxsize=16)
def response_times(tasks: tuple[PeriodicTask, ...], policy: str) -> tuple[int | None, ...]:
    """Return each task's worst response time under a fixed-priority policy, or None if it can exceed the period.

    It is the least solution of R = C + Σ ⌈R/Tj⌉·Cj over the tasks j of higher priority (Joseph and Pandya 1986).
    """
    order = list(range(len(tasks)))
    if policy == "rate-monotonic":
        order.sort(key=lambda index: tasks[index].period)
    return tuple(
        _response_time(task, [tasks[other] for other in order[: order.index(index)]])
        for index, task in enumerate(tasks)
    )


def _response_time(task: PeriodicTask, higher: Sequence[PeriodicTask]) -> int | None:
    spare = 1 - utilisation(higher)
    if spare <= 0:
        return None
    response = math.ceil(task.execution / spare)  # a lower bound, which saves most iterations
    for _ in range(MAX_ITERATIONS):
        demand = task.execution + sum(ceil_div(response, other.period) * other.execution for other in higher)
        if demand > task.period:
            return None
        if demand == response:
            return response
        response = demand
    return None


def optimal_assignment_cost(size: int) -> float:
    """Return Σ 1/k², the mean least cost of a random assignment problem with Exp(1) costs (Parisi's formula)."""
    return math.fsum(1 / k**2 for k in range(1, size + 1))


def greedy_assignment_cost(size: int) -> float:
    """Return Σ 1/k, the mean cost if each task in turn takes the cheapest of the k workers that are left."""
    return math.fsum(1 / k for k in range(1, size + 1))


def makespan_bounds(tasks: Sequence[Task], workers: Sequence[WorkerSpec]) -> tuple[float, float]:
    """Return a lower bound on any makespan, and Graham's upper bound for list scheduling on identical workers."""
    shortest = {task.id: min(one.run_time(task) for one in workers if one.can_run(task)) for task in tasks}
    finish: dict[str, int] = {}
    for task in dependency_order(tasks):
        finish[task.id] = max([task.arrival, *(finish[one.task] for one in task.dependencies)]) + shortest[task.id]
    critical_path, mean_load = max(finish.values()), sum(shortest.values()) / len(workers)
    return max(critical_path, mean_load), mean_load + (1 - 1 / len(workers)) * critical_path


def predictions(params: SchedulingParams, workers: Sequence[WorkerSpec], tasks: Sequence[Task]) -> dict[str, Theory]:
    """Return the theoretical values of an undisturbed run, by metric. `tasks` are those of the task file."""
    if params.source == "periodic":
        return _periodic_predictions(params, workers)
    if params.source == "assignment" and not params.continuous:
        if params.policy == "optimal":
            return {"cost": Theory(optimal_assignment_cost(params.workers))}
        if params.policy in URGENCY:
            return {"cost": Theory(greedy_assignment_cost(params.workers))}
    if params.source == "file":
        low, high = (f"{bound / SECOND:,.4g}" for bound in makespan_bounds(tasks, workers))
        return {"makespan": Theory(words=f"{low}–{high}" if _is_graham_model(params, workers, tasks) else f"≥ {low}")}
    return {}


def _is_graham_model(params: SchedulingParams, workers: Sequence[WorkerSpec], tasks: Sequence[Task]) -> bool:
    is_list_scheduling = params.policy in URGENCY and not params.minimizes_cost
    has_delays = params.latency or params.loss or any(one.transfer for task in tasks for one in task.dependencies)
    has_constraints = any(task.arrival or task.capabilities or task.run_times for task in tasks)
    return is_list_scheduling and not has_delays and not has_constraints and len({one.speed for one in workers}) == 1


def is_textbook_model(params: SchedulingParams, workers: Sequence[WorkerSpec]) -> bool:
    """Return whether periodic tasks run on one worker of speed 1, without network delays."""
    return len(workers) == 1 and workers[0].speed == 1 and not params.latency and not params.loss


def _periodic_predictions(params: SchedulingParams, workers: Sequence[WorkerSpec]) -> dict[str, Theory]:
    if not is_textbook_model(params, workers):
        withheld = Theory(withheld="it needs one worker of speed 1, and no latency or loss")
        return dict.fromkeys(("utilisation", "missed_deadlines", "max_response"), withheld)
    tasks = parse_periodic(params.periodic)
    needed = utilisation(tasks)
    theories = {"utilisation": Theory(min(1.0, float(needed)))}
    if params.policy in FIXED_PRIORITY:
        responses = [time for time in response_times(tasks, params.policy) if time is not None]
        is_schedulable = len(responses) == len(tasks)
        if is_schedulable:
            theories["max_response"] = Theory(max(responses) / SECOND)
    elif params.policy == "edf":
        is_schedulable = needed <= 1
    else:
        return theories
    return theories | {"missed_deadlines": Theory(0) if is_schedulable else Theory(words="≥ 1")}
