"""The summary of the auction in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec
from scenarios.auction.invariants import LOST_LEASES

SCOREBOARD = ScoreboardSpec(
    work=("tasks completed", "tasks done", "done"),
    latency=("mean wait to start", "mean wait", "wait"),
    harms=(LOST_LEASES,),
    metrics=("tasks_reawarded", "revenue_mean", "utilisation"),
)
