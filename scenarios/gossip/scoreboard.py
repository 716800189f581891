"""The summary of gossip in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.gossip import cluster, propagation


def _margin(sim: Simulation) -> AgentMargin:
    labels = ("have the latest update", "have latest update", "up to date")
    return AgentMargin(labels, propagation.count_current(sim), cluster.live_count(sim))


SCOREBOARD = ScoreboardSpec(
    latency=("mean time to spread", "time to spread", "spread"),
    level="agents out of date",
    margin=_margin,
    metrics=("redundant_share", "messages_per_agent"),
)
