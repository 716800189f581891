"""Finds the replicas of a run, for observers and views. Agents must not use these functions."""

from scenarios.crdt.protocol.replica import Replica
from scenarios.crdt.queries.run import CrdtRun


def replica_of(sim: CrdtRun, agent: int) -> Replica:
    """Return the replica with the id `agent`."""
    return sim.agents[agent]  # type: ignore[return-value]  # `cast` is a call, and every note needs this


def replicas_of(sim: CrdtRun) -> list[Replica]:
    """Return the replicas that have not left. One that is down still has its durable state."""
    left = sim.lifecycle.left
    return [one for one in sim.agents if one.id not in left] if left else sim.agents  # type: ignore[return-value, misc]


def reference_replica(sim: CrdtRun) -> Replica:
    """Return the replica with which the others are compared: the first that is running, or else the first."""
    replicas = replicas_of(sim)
    return next((replica for replica in replicas if sim.is_up(replica.id)), replicas[0])


def divergent_replicas(sim: CrdtRun) -> list[Replica]:
    """Return the replicas whose value differs from that of the reference."""
    value = reference_replica(sim).value
    return [replica for replica in replicas_of(sim) if replica.value != value]
