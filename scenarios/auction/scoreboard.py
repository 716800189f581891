"""The summary of the auction in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec
from engine.simulation import Simulation
from scenarios.auction import cluster, task_stream, workload
from scenarios.auction.invariants import LOST_LEASES


def _longest_wait(sim: Simulation) -> int:
    """Return the age (µs) of the oldest scheduled task that has neither started nor ended."""
    params, count = sim.params, sim.meters.value
    if params.continuous:
        numbers = range(task_stream.oldest_kept(params, sim.now), task_stream.task_number_at(params, sim.now) + 1)
        tasks = [task_stream.streamed_task(params, sim.seed, number) for number in numbers]
    else:
        tasks = list(workload.scheduled_tasks(params, sim.seed))
    markets = {agent.market for agent in cluster.markets(sim) if agent.id not in sim.lifecycle.left}
    arrived = [task for task in tasks if task.released <= sim.now and task.market in markets]
    waiting = [task for task in arrived if not (count(f"began {task.id}") or count(f"ended {task.id}"))]
    return max([sim.now - task.released for task in waiting], default=0)


SCOREBOARD = ScoreboardSpec(
    work=("tasks completed", "tasks done", "done"),
    latency=("mean wait to start", "mean wait", "wait"),
    longest_wait=_longest_wait,
    harms=(LOST_LEASES,),
    metrics=("tasks_reawarded", "revenue_mean", "utilisation"),
)
