"""The expected values of Raft's metrics."""

from collections.abc import Mapping
from typing import Any

from engine.declarations.theory import Theory, broken_premise
from scenarios.raft.queries.run import RaftRun


def theories(sim: RaftRun, measured: Mapping[str, Any]) -> dict[str, Theory]:
    """Expect one request and one response per follower and entry, given a stable leader and no message loss."""
    obstacle = (
        broken_premise(sim.disturbed, ("put", "get", "cas"))
        or ("messages are lost" if sim.params.loss else "")
        or ("the leader changed" if measured["leader_changes"] else "")
    )
    return {"messages_per_commit": Theory(withheld=obstacle) if obstacle else Theory(2 * (sim.params.servers - 1))}
