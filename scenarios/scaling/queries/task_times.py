"""Records finished tasks, and computes the statistics behind the metrics.

Tasks that arrive during the warm-up are counted separately, under names with the prefix `WARMUP`.
"""

from __future__ import annotations

from collections.abc import Sequence

from engine.base.duration import MILLISECOND, SECOND, seconds
from engine.declarations.describe import kind_of_type
from engine.declarations.latency import OpenArrivals, mean_with_open, percentile_with_open
from engine.declarations.recent import MeanLatency, Ratio
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

WARMUP = "early "
LOST = kind_of_type(notes.DeadLetter)  # the counter of the metric `lost`


def record_done(sim: ScalingRun, task: notes.Done, time: int, *, is_warmup: bool) -> None:
    """Record the latency, wait and service time of a task whose result was accepted at `time` (µs)."""
    meters = sim.meters
    prefix = WARMUP if is_warmup else ""
    meters.tick("done", time)
    meters.observe("latency", seconds(time - task.since))
    meters.observe(f"{prefix}wait", seconds(task.wait))
    meters.count(f"{prefix}timed")
    meters.count(f"{prefix}wait", task.wait)
    meters.count(f"{prefix}service", task.service)
    if task.wait >= MILLISECOND:  # a shorter wait is a rounding error of some clock
        meters.count(f"{prefix}delayed")
    if task.wait > SECOND:
        meters.count(f"{prefix}long")


def counter_total(sim: ScalingRun, name: str) -> int:
    """Return a per-task counter over the whole run, including the warm-up."""
    return sim.meters.value(name) + sim.meters.value(WARMUP + name)


def count_done(sim: ScalingRun) -> int:
    return counter_total(sim, "timed")


def measured_prefix(sim: ScalingRun) -> str:
    """Return the prefix of the counters to report: those of the warm-up, until a later task has finished."""
    return "" if sim.meters.value("timed") else WARMUP


def share_of_finished(sim: ScalingRun, name: str) -> float | None:
    """Return the share of the finished tasks that the counter `name` has counted; None if no task has finished."""
    prefix = measured_prefix(sim)
    tasks = sim.meters.value(f"{prefix}timed")
    return sim.meters.value(prefix + name) / tasks if tasks else None


def recent_share(name: str) -> Ratio:
    """Return `share_of_finished` for the recent window, including the tasks of the warm-up."""
    return Ratio(lambda sim: (counter_total(sim, name), count_done(sim)))


def _measured(sim: ScalingRun, arrivals: Sequence[int]) -> Sequence[int]:
    """Return the `arrivals` that belong to the counters of `measured_prefix`."""
    start = 0 if measured_prefix(sim) else sim.params.warmup_end
    return [arrival for arrival in arrivals if arrival >= start]


def mean_time(sim: ScalingRun, names: Sequence[str], arrivals: Sequence[int]) -> float | None:
    """Return the mean seconds per task in the counters `names`, including the open tasks with these `arrivals`."""
    prefix = measured_prefix(sim)
    total, tasks = sum(sim.meters.value(prefix + name) for name in names), sim.meters.value(f"{prefix}timed")
    return mean_with_open(sim, total / tasks / SECOND if tasks else None, tasks, _measured(sim, arrivals))


def recent_mean_time(names: Sequence[str], open_arrivals: OpenArrivals) -> MeanLatency:
    """Return `mean_time` for the recent window, including the tasks of the warm-up."""
    return MeanLatency(
        lambda sim: (seconds(sum(counter_total(sim, name) for name in names)), count_done(sim)), open_arrivals
    )


def wait_percentile(sim: ScalingRun, share: float) -> float | None:
    """Return the percentile `share` of the wait, including the tasks that have not started."""
    waiting = _measured(sim, cluster.waiting_arrivals(sim))
    return percentile_with_open(sim, f"{measured_prefix(sim)}wait", share, waiting)


def response_totals(sim: ScalingRun) -> tuple[float, int]:
    """Return the total response time in seconds, and the number of tasks that have ended."""
    return seconds(sim.meters.value("response")), count_done(sim) + sim.meters.value(LOST)


def service_and_cost(sim: ScalingRun) -> tuple[float, float]:
    """Return the useful work and the worker time so far, in µs."""
    return counter_total(sim, "service"), elapsed_and_cost(sim)[1]


def elapsed_and_cost(sim: ScalingRun) -> tuple[float, float]:
    """Return the run's duration and worker time in µs. Both stop counting when the last task ends."""
    gauges = sim.meters.gauges
    if "elapsed" in gauges and cluster.is_finished(sim):
        return gauges["elapsed"], gauges["cost"]
    return sim.now, cluster.total_worker_time(sim)


def share_of_workers_with(sim: ScalingRun, tasks: int) -> float | None:
    """Return the time-averaged share of workers that have at least `tasks` tasks (2 or 3)."""
    worker_time = loaded_time = 0
    for manager in cluster.managers(sim):
        plans = [plan.ends for plan in manager.plans.values()]
        worker_time += manager.dispatcher.occupancy.measured_duration(sim.now) * max(1, len(plans))
        loaded_time += manager.dispatcher.occupancy.time_with_tasks(tasks, sim.now, plans)
    return max(0.0, loaded_time / worker_time) if worker_time > 0 else None
