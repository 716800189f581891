"""The summary of autoscaling in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import PresentCount, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.scaling import cluster
from scenarios.scaling.invariants import SHED_TASKS


def _count_ready(sim: Simulation) -> int:
    return len(cluster.ready_workers(sim))


def _longest_wait(sim: Simulation) -> int:
    return sim.now - cluster.oldest_arrival(sim)


SCOREBOARD = ScoreboardSpec(
    latency=("mean latency", "latency", "delay"),
    longest_wait=_longest_wait,
    gauges=(PresentCount(("workers ready now", "workers now", "workers"), _count_ready),),
    harms=(SHED_TASKS,),
    metrics=("retried", "load", "cost"),
)
