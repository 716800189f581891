"""The summary of autoscaling in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import PresentCount, ScoreboardSpec
from scenarios.scaling.queries import cluster

SCOREBOARD = ScoreboardSpec(
    gauges=(
        PresentCount(("workers ready", "ready"), lambda sim: len(cluster.ready_workers(sim))),
        PresentCount(("workers desired", "desired"), cluster.desired_size),
    ),
    omitted=("workers", "in_system"),
)
