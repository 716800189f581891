"""The global wait-for graph, for metrics, invariants and views. No agent can see it.

A process is deadlocked if it is in a knot: a set of waiting processes that all reach each other and nothing else. If
every resource has a single holder, a knot is the same as a cycle.
"""

from collections.abc import Collection, Iterable, Iterator, Mapping

from engine.views.memoize import memoize
from scenarios.negotiation.protocol.owner import Owner
from scenarios.negotiation.protocol.process import Process
from scenarios.negotiation.protocol.table import Session
from scenarios.negotiation.queries.run import NegotiationRun

Graph = Mapping[int, Collection[int]]
"""The successors of each node."""


def awaited(sim: NegotiationRun, process: Process) -> list[tuple[str, Session]]:
    """Return the holders for which `process` waits, each with the resource concerned."""
    owner = _awaited_owner(sim, process)
    if owner is None:
        return []
    session = owner.table.find(process.id, process.attempt)
    return owner.blockers(session) if session is not None and session.wanted else []


def blocked_by(sim: NegotiationRun, process: int) -> list[int]:
    """Return the processes of which one must make progress before `process` can.

    The list is empty if it will get on without them, because a holder is preempted or its lease is running out.
    """
    waiter = sim.agents[process]
    assert isinstance(waiter, Process)
    owner = _awaited_owner(sim, waiter)
    if owner is None or owner.preempts:
        return []
    holders = [session for _, session in awaited(sim, waiter)]
    return [session.process for session in holders] if all(_is_current(sim, one) for one in holders) else []


def _awaited_owner(sim: NegotiationRun, process: Process) -> Owner | None:
    """Return the owner for which `process` waits; None if there is none, or if either of them is down."""
    if process.pending is None or sim.lifecycle.is_down(process.id) or sim.lifecycle.is_down(process.pending.owner):
        return None
    owner = sim.agents[process.pending.owner]
    assert isinstance(owner, Owner)
    return owner


def _is_current(sim: NegotiationRun, session: Session) -> bool:
    """Return whether the process is still in the attempt for which the owner keeps `session`."""
    process = sim.agents[session.process]
    assert isinstance(process, Process)
    return process.attempt == session.attempt and bool(process.holdings)


def knot_of(sim: NegotiationRun, process: int) -> list[int]:
    """Return the processes of the deadlock that `process` is part of, in the order of their edges; empty if none."""
    graph: dict[int, list[int]] = {}
    unvisited = [process]
    while unvisited:
        node = unvisited.pop()
        if node not in graph:
            graph[node] = blocked_by(sim, node)
            if not graph[node]:
                return []
            unvisited += graph[node]
    return list(graph) if len(strong_components(graph)) == 1 else []


def strong_components(graph: Graph) -> list[list[int]]:
    """Return the strongly connected components of `graph` (Kosaraju's algorithm). Other successors are ignored."""
    predecessors: dict[int, list[int]] = {node: [] for node in graph}
    for node, successors in graph.items():
        for successor in successors:
            if successor in graph:
                predecessors[successor].append(node)
    finishing_order = list(_postorder(graph, graph, set()))
    assigned: set[int] = set()
    components = [list(_postorder(predecessors, [node], assigned)) for node in reversed(finishing_order)]
    return [component for component in components if component]


def _postorder(graph: Graph, roots: Iterable[int], visited: set[int]) -> Iterator[int]:
    """Search depth first from `roots`, and yield each node that is not yet `visited` after its successors."""
    path: list[int] = []
    branches = [iter(roots)]
    while branches:
        node = next((node for node in branches[-1] if node in graph and node not in visited), None)
        if node is not None:
            visited.add(node)
            path.append(node)
            branches.append(iter(graph[node]))
        else:
            branches.pop()
            if path:
                yield path.pop()


def current_deadlocks(sim: NegotiationRun) -> list[list[int]]:
    """Return the processes of each deadlock that exists now."""
    knots = {lowest: knot_of(sim, lowest) for lowest in sim.meters.tables.get("deadlocks", {})}
    return [knot for lowest, knot in knots.items() if knot and min(knot) == lowest]


@memoize()
def deadlocked(sim: NegotiationRun) -> frozenset[int]:
    """Return the ids of the processes that are in a deadlock."""
    return frozenset([process for knot in current_deadlocks(sim) for process in knot])
