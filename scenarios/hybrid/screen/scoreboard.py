"""The summary of the hybrid chain in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec

SCOREBOARD = ScoreboardSpec(
    latency=("time to finality", "to finality", "delay"),
    level="blocks not final",
    metrics=("height",),
)
