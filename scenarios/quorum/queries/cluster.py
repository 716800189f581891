"""The observer's view of the whole store: the ring, the keys, and the replicas that disagree."""

from engine.base.duration import SECOND
from engine.views.memoize import memoize
from scenarios.common.silence import can_exchange
from scenarios.quorum.protocol.client import Client
from scenarios.quorum.protocol.node import Node
from scenarios.quorum.protocol.ring import Ring, current_membership, ring_of
from scenarios.quorum.protocol.versions import Versions, reconcile_all
from scenarios.quorum.queries import counters
from scenarios.quorum.queries.run import QuorumRun


def current_ring(sim: QuorumRun) -> Ring:
    """Return the ring of the nodes that have not left."""
    return ring_of(current_membership(sim.agents[0].ctx, sim.params))


def node_of(sim: QuorumRun, agent: int) -> Node:
    """Return the node with the id `agent`."""
    node = sim.agents[agent]
    assert isinstance(node, Node)
    return node


@memoize()
def known_keys(sim: QuorumRun) -> list[str]:
    """Return the keys that clients have used: those from commands first, then the generated ones in order."""
    generated = [f"k{number}" for number in range(1, sim.params.keys + 1)] if sim.params.rate else []
    used = {key for agent in sim.agents if isinstance(agent, Client) for key in agent.contexts}
    return [*sorted(used.difference(generated)), *generated]


def latest_versions(sim: QuorumRun, key: str) -> Versions:
    """Return the versions of `key` that its replicas will hold once they have converged."""
    copies = [node_of(sim, replica).data.get(key, ()) for replica in current_ring(sim).replicas(key)]
    return reconcile_all([*copies, *hinted_copies(sim).get(key, ())])


@memoize()
def hinted_copies(sim: QuorumRun) -> dict[str, list[Versions]]:
    """Return the versions that wait for a handoff, by key."""
    copies: dict[str, list[Versions]] = {}
    for node in current_ring(sim).nodes:
        for entries in node_of(sim, node).hints.values():
            for key, versions in entries.items():
                copies.setdefault(key, []).append(versions)
    return copies


@memoize(lambda sim: (sim.restores, counters.CHANGES.value(sim)))
def divergent_keys(sim: QuorumRun) -> list[str]:
    """Return the keys whose running replicas lack a version that a running node holds."""
    ring, is_alive = current_ring(sim), sim.lifecycle.is_alive
    copies: dict[str, list[Versions]] = {}
    for node in sim.alive(Node):
        for entries in (node.data, *node.hints.values()):
            for key, versions in entries.items():
                copies.setdefault(key, []).append(versions)
    divergent = []
    for key in sorted(copies):
        latest = reconcile_all(copies[key])
        if any(is_alive(replica) and node_of(sim, replica).data.get(key) != latest for replica in ring.replicas(key)):
            divergent.append(key)
    return divergent


def lagging_keys(sim: QuorumRun) -> list[str]:
    """Return the divergent keys, except those whose latest write is so recent that it may still be in flight."""
    cutoff = sim.now - round(sim.params.timeout * SECOND)
    return [key for key in divergent_keys(sim) if all(one.written_at < cutoff for one in latest_versions(sim, key))]


@memoize(lambda sim: (sim.restores, sim.fault_log.spans.changes, len(sim.commands), len(sim.agents)))
def fewest_replicas(sim: QuorumRun) -> int:
    """Return the lowest number of replicas of one key with which a running client can exchange messages."""
    groups = {tuple(current_ring(sim).replicas(key)) for key in known_keys(sim)}
    clients = [client.id for client in sim.alive(Client) if sim.is_up(client.id)]
    counts = [sum([can_exchange(sim, client, node) for node in group]) for client in clients for group in groups]
    return min(counts, default=sim.params.n)


def open_arrivals(sim: QuorumRun) -> list[int]:
    """Return when each operation arrived (µs) that a running client has started or queued."""
    return [time for client in sim.alive(Client) for time in client.arrivals]
