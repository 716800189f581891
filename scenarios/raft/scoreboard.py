"""The summary of Raft in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, ScoreboardSpec
from engine.simulation import Simulation
from scenarios.common.quorum_margin import quorum_margin
from scenarios.raft import cluster
from scenarios.raft.membership import majority


def _margin(sim: Simulation) -> AgentMargin:
    """Count the voters of the leader's configuration, or else of the most up-to-date server's."""
    server = cluster.current_leader(sim) or max(cluster.servers_ever(sim), key=cluster.last_entry)
    voters = server.members.voters
    return quorum_margin(sim, "servers", voters, majority(len(voters)))


SCOREBOARD = ScoreboardSpec(
    latency=("mean latency", "latency", "delay"),
    level="requests waiting",
    margin=_margin,
    metrics=("term", "elections"),
)
