"""Computes the statistics of tasks that are behind the metrics."""

from collections.abc import Sequence

from engine.base.duration import SECOND, seconds
from engine.declarations.latency import OpenArrivals, mean_with_open, percentile_with_open
from engine.declarations.recent import MeanLatency, Ratio
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.queries.counters import FINISHED, TaskCount
from scenarios.scaling.queries.run import ScalingRun


def count_done(sim: ScalingRun) -> int:
    return FINISHED.total(sim)


def _is_warming_up(sim: ScalingRun) -> bool:
    """Return whether the metrics report the tasks of the warm-up, which they do until a later task has finished."""
    return not FINISHED.later.value(sim)


def _reported(sim: ScalingRun, count: TaskCount) -> int:
    return (count.warmup if _is_warming_up(sim) else count.later).value(sim)


def share_of_finished(sim: ScalingRun, count: TaskCount) -> float | None:
    """Return the share of the finished tasks that `count` has counted; None if no task has finished."""
    tasks = _reported(sim, FINISHED)
    return _reported(sim, count) / tasks if tasks else None


def recent_share(count: TaskCount) -> Ratio:
    """Return `share_of_finished` for the recent window, including the tasks of the warm-up."""
    return Ratio(lambda sim: (count.total(sim), count_done(sim)))


def _measured(sim: ScalingRun, arrivals: Sequence[int]) -> Sequence[int]:
    """Return the `arrivals` of the tasks that the metrics report."""
    start = 0 if _is_warming_up(sim) else sim.params.warmup_end
    return [arrival for arrival in arrivals if arrival >= start] if start else arrivals


def mean_time(sim: ScalingRun, counts: Sequence[TaskCount], arrivals: Sequence[int]) -> float | None:
    """Return the mean seconds per task in `counts`, including the open tasks with these `arrivals`."""
    total, tasks = sum([_reported(sim, count) for count in counts]), _reported(sim, FINISHED)
    return mean_with_open(sim, total / tasks / SECOND if tasks else None, tasks, _measured(sim, arrivals))


def recent_mean_time(counts: Sequence[TaskCount], open_arrivals: OpenArrivals) -> MeanLatency:
    """Return `mean_time` for the recent window, including the tasks of the warm-up."""
    return MeanLatency(lambda sim: (seconds(sum([one.total(sim) for one in counts])), count_done(sim)), open_arrivals)


def wait_percentile(sim: ScalingRun, share: float) -> float | None:
    """Return the percentile `share` of the wait, including the tasks that have not started."""
    waits = counters.WARMUP_WAITS if _is_warming_up(sim) else counters.WAITS
    return percentile_with_open(sim, waits.name, share, _measured(sim, cluster.waiting_arrivals(sim)))


def response_totals(sim: ScalingRun) -> tuple[float, int]:
    """Return the total response time in seconds, and the number of tasks that have ended."""
    return seconds(counters.RESPONSE.value(sim)), count_done(sim) + counters.LOST.value(sim)


def service_and_cost(sim: ScalingRun) -> tuple[float, float]:
    """Return the useful work and the worker time so far, in µs."""
    return counters.SERVICE.total(sim), elapsed_and_cost(sim)[1]


def elapsed_and_cost(sim: ScalingRun) -> tuple[float, float]:
    """Return the run's duration and worker time in µs. Both stop counting when the last task ends."""
    elapsed = counters.ELAPSED.value(sim, None)
    if elapsed is not None and cluster.is_finished(sim):
        return elapsed, counters.COST.value(sim, 0)
    return sim.now, cluster.total_worker_time(sim)


def share_of_workers_with(sim: ScalingRun, tasks: int) -> float | None:
    """Return the time-averaged share of workers that have at least `tasks` tasks (2 or 3)."""
    worker_time = loaded_time = 0
    for manager in cluster.managers(sim):
        plans = [plan.ends for plan in manager.plans.values()]
        worker_time += manager.dispatcher.occupancy.measured_duration(sim.now) * max(1, len(plans))
        loaded_time += manager.dispatcher.occupancy.time_with_tasks(tasks, sim.now, plans)
    return max(0.0, loaded_time / worker_time) if worker_time > 0 else None
