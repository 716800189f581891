"""The summary of negotiation in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import ScoreboardSpec

SCOREBOARD = ScoreboardSpec(latency=("wait for a grant", "wait"), omitted=("done",))
