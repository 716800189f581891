"""The summary of autoscaling in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import Gauge, Scoreboard
from engine.simulation import Simulation
from scenarios.scaling import cluster
from scenarios.scaling.invariants import SHED_TASKS


def _count_ready(sim: Simulation) -> int:
    return len(cluster.ready_workers(sim))


SCOREBOARD = Scoreboard(
    latency=("mean latency", "latency"),
    gauges=(Gauge(("workers ready now", "workers now", "workers"), _count_ready),),
    harms=(SHED_TASKS,),
    metrics=("retried", "load", "cost"),
)
