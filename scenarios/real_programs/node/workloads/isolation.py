"""The search for the dependency cycles that a consistency model forbids (Adya 1999)."""

from collections import deque
from collections.abc import Collection, Iterator, Sequence
from typing import Literal, NamedTuple

import networkx

from scenarios.real_programs.node.calls import Call, Violation
from scenarios.real_programs.node.workloads.models import ConsistencyModel, Order

Dependency = Literal["ww", "wr", "rw", "process", "realtime"]
MAX_FURTHER_SEARCHES = 100  # for a shorter cycle, after the first one is found


class Edge(NamedTuple):
    """The transaction `source` must precede `target`. Both are positions in the history.

    `inferred_from` is the process or real-time edge that shows which of two versions of `key` is the older one.
    `overwritten` is a value of `source` that `target` read in the middle of either transaction, and then replaced.
    """

    source: int
    target: int
    kind: Dependency
    key: int = 0
    inferred_from: Edge | None = None
    overwritten: int | None = None


class _CycleShape(NamedTuple):
    """A cycle that starts with an edge of the kind `first`, and continues with edges of the kinds in `rest`."""

    first: Dependency
    rest: tuple[Dependency, ...]
    allows_adjacent_rw: bool = True


_CYCLES = {
    "G0": _CycleShape("ww", ("ww",)),
    "G1c": _CycleShape("wr", ("ww", "wr")),
    "G-single": _CycleShape("rw", ("ww", "wr")),
    "G-nonadjacent": _CycleShape("rw", ("ww", "wr", "rw"), allows_adjacent_rw=False),
    "G2": _CycleShape("rw", ("ww", "wr", "rw")),
}

_REASONS: dict[Dependency, str] = {
    "ww": "{target} wrote key {key} after {source}",
    "wr": "{target} read key {key} from {source}",
    "rw": "{source} read key {key} before {target} wrote it",
    "process": "the same client ran {source} before {target}",
    "realtime": "{source} ended before {target} started",
}


def find_cycle(calls: Sequence[Call], edges: Sequence[Edge], model: ConsistencyModel) -> Violation | None:
    """Return a short cycle that `model` forbids, preferring those that need the fewest assumptions."""
    complete = _edges_on_cycles([*edges, *order_edges(calls, model.order)] if model.order else edges)
    graphs = (
        [edge for edge in complete if not _order_of(edge)],
        [edge for edge in complete if not (edge.inferred_from and edge.kind == "ww")],
        complete,
    )
    for graph in graphs if model.order else graphs[:1]:
        for name, shape in _CYCLES.items():
            if name in model.forbidden and (cycle := _shortest_cycle(graph, shape)):
                return _describe_cycle(name, _join_order_edges(cycle), calls)
    return None


def order_edges(calls: Sequence[Call], order: Order) -> Iterator[Edge]:
    """Yield the edges of `order` between `calls`, which are in order of their start."""
    return _process_order(calls) if order == "process" else _real_time_order(calls)


def _order_of(edge: Edge) -> str:
    """Return `process` or `realtime` if `edge` depends on that order, and otherwise an empty string."""
    kind = (edge.inferred_from or edge).kind
    return kind if kind in ("process", "realtime") else ""


def _process_order(calls: Sequence[Call]) -> Iterator[Edge]:
    latest: dict[str, int] = {}
    for index, call in enumerate(calls):
        if call.client in latest:
            yield Edge(latest[call.client], index, "process")
        if call.outcome == "ok":  # any other call may take effect later
            latest[call.client] = index


def _real_time_order(calls: Sequence[Call]) -> Iterator[Edge]:
    """Yield an edge to each call from those that ended before it, except the edges that others imply."""
    endings = deque(sorted((call.end, index) for index, call in enumerate(calls) if call.outcome == "ok"))
    frontier: list[int] = []
    for index, call in enumerate(calls):
        while endings and endings[0][0] < call.start:
            _, ended = endings.popleft()
            frontier = [other for other in frontier if calls[other].end >= calls[ended].start] + [ended]
        for other in frontier:
            yield Edge(other, index, "realtime")


def _edges_on_cycles(edges: Collection[Edge]) -> list[Edge]:
    graph = networkx.DiGraph([(edge.source, edge.target) for edge in edges])
    components = networkx.strongly_connected_components(graph)
    component_of = {member: number for number, members in enumerate(components) for member in members}
    return [edge for edge in edges if component_of[edge.source] == component_of[edge.target]]


def _shortest_cycle(edges: Sequence[Edge], shape: _CycleShape) -> list[Edge]:
    continuing = (*shape.rest, "process", "realtime")
    usable = _edges_on_cycles([edge for edge in edges if edge.kind == shape.first or edge.kind in continuing])
    successors: dict[int, list[Edge]] = {}
    for edge in usable:
        if edge.kind in continuing:
            successors.setdefault(edge.source, []).append(edge)
    cycles: list[list[Edge]] = []
    searches_left = MAX_FURTHER_SEARCHES
    for first in usable:
        if first.kind != shape.first:
            continue
        if cycle := _close_cycle(first, successors, shape.allows_adjacent_rw):
            cycles.append(cycle)
        searches_left -= bool(cycles)
        if not searches_left or len(_members(cycle)) == 2:
            break
    return min(cycles, key=lambda cycle: len(_members(_join_order_edges(cycle))), default=[])


def _close_cycle(first: Edge, successors: dict[int, list[Edge]], allows_adjacent_rw: bool) -> list[Edge]:
    """Return the shortest cycle that starts with `first`, by breadth-first search; an empty list if there is none."""
    paths = deque([[first]])
    visited: set[tuple[int, bool]] = set()
    while paths:
        path = paths.popleft()
        for edge in successors.get(path[-1].target, ()):
            is_closing = edge.target == first.source
            is_restricted = edge.kind == "rw" and not allows_adjacent_rw
            if is_restricted and (path[-1].kind == "rw" or is_closing):
                continue
            if is_closing:
                return [*path, edge]
            if (edge.target, is_restricted) not in visited:
                visited.add((edge.target, is_restricted))
                paths.append([*path, edge])
    return []


def _join_order_edges(cycle: Sequence[Edge]) -> list[Edge]:
    """Replace each run of process or real-time edges by one edge, because these orders are transitive."""
    joined: list[Edge] = []
    for edge in cycle:
        if joined and edge.kind == joined[-1].kind and edge.kind in ("process", "realtime"):
            joined[-1] = joined[-1]._replace(target=edge.target)
        else:
            joined.append(edge)
    return joined


def _members(cycle: Sequence[Edge]) -> list[int]:
    """Return the transactions that are needed to explain `cycle`, in order."""
    premises = [edge.inferred_from for edge in cycle if edge.inferred_from]
    return sorted({member for edge in (*cycle, *premises) for member in (edge.source, edge.target)})


def _describe_cycle(name: str, cycle: Sequence[Edge], calls: Sequence[Call]) -> Violation:
    """Describe `cycle`. T1 is the first call of the evidence, T2 the second, and so on."""
    members = _members(cycle)
    labels = {member: f"T{number}" for number, member in enumerate(members, 1)}

    def explain(edge: Edge) -> str:
        reason = _REASONS[edge.kind].format(source=labels[edge.source], target=labels[edge.target], key=edge.key)
        if edge.overwritten is not None:
            return f"{reason} (it read {edge.overwritten} and overwrote it)"
        return f"{reason} (since {explain(edge.inferred_from)})" if edge.inferred_from else reason

    reasons = [explain(edge) for edge in cycle]
    order = next(filter(None, map(_order_of, cycle)), "")
    text = f"{'; '.join(reasons[:-1])}; but {reasons[-1]}"
    return Violation(f"{name}-{order}" if order else name, text, tuple([calls[member] for member in members]))
