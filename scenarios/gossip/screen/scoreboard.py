"""The summary of gossip in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from scenarios.gossip.queries import cluster, propagation
from scenarios.gossip.queries.run import GossipRun


def _margin(sim: GossipRun) -> AgentMargin:
    """Count the agents that have the newest version of the followed update, and name that version."""
    tracked = propagation.followed(sim)
    update = propagation.latest_update(sim) if tracked and tracked.is_superseded else propagation.followed_update(sim)
    name = "an update" if update is None else update.key if update.version == 1 else f"{update.key} v{update.version}"
    return AgentMargin((f"agents with {name}", f"with {name}"), propagation.count_current(sim), cluster.live_count(sim))


SCOREBOARD = ScoreboardSpec(level="agents out of date", margin=_margin, omitted=("coverage",))
