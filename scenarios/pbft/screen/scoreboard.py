"""The summary of PBFT in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, PresentCount, ScoreboardSpec
from scenarios.common.quorum_margin import quorum_margin
from scenarios.pbft.queries.cluster import current_view
from scenarios.pbft.queries.run import PbftRun


def _margin(sim: PbftRun) -> AgentMargin:
    return quorum_margin(sim, "replicas", range(sim.params.replicas), sim.params.quorum, is_all_to_all=True)


SCOREBOARD = ScoreboardSpec(level="requests waiting", margin=_margin, gauges=(PresentCount(("view",), current_view),))
