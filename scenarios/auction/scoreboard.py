"""The summary of the auction in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec
from engine.simulation import Simulation
from scenarios.auction import cluster
from scenarios.auction.invariants import LOST_LEASES


def _longest_wait(sim: Simulation) -> int:
    """Return the age (µs) of the oldest scheduled task that has neither started nor ended."""
    waiting = [task for task in cluster.arrived_tasks(sim) if not sim.meters.value(f"began {task.id}")]
    return max([sim.now - task.released for task in waiting], default=0)


SCOREBOARD = ScoreboardSpec(
    work=("tasks completed", "tasks done", "done"),
    latency=("mean wait to start", "mean wait", "wait"),
    longest_wait=_longest_wait,
    harms=(LOST_LEASES,),
    metrics=("tasks_reawarded", "revenue_mean", "utilisation"),
)
