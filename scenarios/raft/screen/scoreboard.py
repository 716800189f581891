"""The summary of Raft in Metrics."""

from __future__ import annotations

from engine.declarations.scoreboard import AgentMargin, PresentCount, ScoreboardSpec
from scenarios.common.quorum_margin import quorum_margin
from scenarios.raft.queries import cluster
from scenarios.raft.queries.run import RaftRun


def _margin(sim: RaftRun) -> AgentMargin:
    """Count the voters of the leader's configuration, or else of the most up-to-date server's."""
    server = cluster.current_leader(sim) or max(cluster.servers_ever(sim), key=cluster.log_rank)
    return quorum_margin(sim, "servers", server.members.voters, server.members.quorum_size)


def _term(sim: RaftRun) -> int:
    """Return the term of a leader that can commit, or else the highest. A server that is cut off may be far ahead."""
    leader = cluster.current_leader(sim)
    if leader is not None and cluster.can_commit(sim, leader):
        return leader.term
    return max([server.term for server in cluster.servers_ever(sim)])


SCOREBOARD = ScoreboardSpec(level="requests waiting", margin=_margin, gauges=(PresentCount(("term",), _term),))
