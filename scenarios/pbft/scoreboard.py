"""The summary of PBFT in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.common.quorum_margin import quorum_margin


def _margin(sim: Simulation) -> AgentMargin:
    return quorum_margin(sim, "replicas", range(sim.params.replicas), sim.params.quorum)


SCOREBOARD = ScoreboardSpec(
    latency=("mean latency", "latency", "delay"),
    level="requests waiting",
    margin=_margin,
    metrics=("view_changes", "rejected_messages", "resent_messages"),
)
