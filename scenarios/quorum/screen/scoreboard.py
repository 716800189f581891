"""The summary of quorum replication in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec

SCOREBOARD = ScoreboardSpec(latency=("latency with timeouts", "with timeouts", "latency"))
