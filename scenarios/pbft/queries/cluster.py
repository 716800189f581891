"""Queries about the replicas and clients of a run, for metrics, invariants and views."""

from typing import cast

from engine.declarations.agent import Agent
from engine.views.memoize import memoize
from engine.views.parts.replicated import ReplicaGroup
from scenarios.common.fault_bound import bound_warning, byzantine_agents
from scenarios.pbft.protocol.client import Client
from scenarios.pbft.protocol.replica import Replica
from scenarios.pbft.queries.run import PbftRun


def replicas(sim: PbftRun) -> list[Replica]:
    """Return the n replicas of the group, including those that have crashed or left."""
    return cast("list[Replica]", sim.agents[: sim.params.replicas])


def clients(sim: PbftRun) -> list[Client]:
    """Return the clients that have not left."""
    return [agent for agent in map(sim.agent, sim.present()) if isinstance(agent, Client)]


def correct_replicas(sim: PbftRun) -> list[Replica]:
    """Return the replicas that were never Byzantine, or all replicas if there are none.

    Crashed replicas count as correct, because their state is durable.
    """
    members = replicas(sim)
    return [replica for replica in members if replica.id not in sim.lifecycle.misbehaved] or members


def byzantine_warning(sim: PbftRun) -> tuple[str, ...]:
    """Return the main view's warning if more than f replicas are Byzantine (Castro & Liskov 1999, §3), or else ()."""
    return bound_warning(len(byzantine_agents(sim, replicas(sim))), "replica", sim.params.f, "agreement", symbol="f")


def last_active_view(replica: Replica) -> int:
    """Return the last view that became active at `replica`."""
    return 0 if replica.new_view is None else replica.new_view.view


@memoize()
def current_view(sim: PbftRun) -> int:
    """Return the highest view that has become active at any correct replica."""
    return max(map(last_active_view, correct_replicas(sim)))


def primary_of(sim: PbftRun, view: int) -> int:
    """Return the id of the replica that the group takes for the primary of `view`."""
    return cast("Replica", sim.agents[0]).primary_of(view)


def current_primary(sim: PbftRun) -> Replica:
    """Return the primary of `current_view`."""
    return replicas(sim)[primary_of(sim, current_view(sim))]


def is_primary(sim: PbftRun, agent: Agent) -> bool:
    """Return whether `agent` is the primary of `current_view`."""
    return agent.id == primary_of(sim, current_view(sim))


def replica_group(sim: PbftRun) -> ReplicaGroup:
    """Return the replicas in the form that the chain view needs."""
    correct_ids = [replica.id for replica in correct_replicas(sim)]
    return ReplicaGroup(replicas(sim), replicas(sim)[0].primary_of, correct_ids, sim.params.quorum)


def held_view_changes(replica: Replica, view: int) -> int:
    """Return the number of view-changes for `view` that `replica` holds."""
    return sum([change.view == view for change in replica.view_changes.values()])


def votes_at_primary(sim: PbftRun, view: int) -> int:
    """Return how many of the view-changes that `view` needs have reached its primary. One that is down has none."""
    primary, quorum = replicas(sim)[primary_of(sim, view)], sim.params.quorums.view_change
    if not sim.lifecycle.is_alive(primary.id):
        return 0
    has_started_view = primary.new_view is not None and primary.new_view.view == view
    return quorum if has_started_view else min(quorum, held_view_changes(primary, view))


def waiting_clients(sim: PbftRun) -> list[Client]:
    """Return the running correct clients that wait for a result."""
    return [one for one in sim.alive(Client) if one.pending is not None and one.id not in sim.lifecycle.misbehaved]


def open_arrivals(sim: PbftRun) -> list[int]:
    """Return when each request arrived (µs) that a running correct client has sent or queued."""
    return [time for client in waiting_clients(sim) for time in client.arrivals]
