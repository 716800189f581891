"""The available topologies: how each is wired, and how it changes when agents join and leave.

The regular kinds are plain arithmetic. networkx is imported only for the random kinds.
"""

from collections.abc import Iterator, Sequence
from itertools import pairwise
from math import isqrt
from typing import Any

from msgspec import Struct

from engine.base.errors import ScenarioError
from engine.declarations.params import DEFAULT_DEGREE
from engine.runtime.topology.graph import Links, MembersExceptOne, RandomSource, Topology, index_of_member

__all__ = [
    "GRID_WIDEST",
    "SMALL_WORLD_REWIRED",
    "TOPOLOGIES",
    "TREE_CHILDREN",
    "Topology",
    "TopologySpec",
    "make_topology",
]

TREE_CHILDREN = 2
"""Children of an agent in a tree."""
SMALL_WORLD_REWIRED = 10
"""The inverse of the rewiring probability p. At p = 0.1, paths are already short and clustering is still high."""
SMALL_WORLD_TRIES = 10_000
"""Graphs to draw until one is connected. With degree 2, few are."""
GRID_WIDEST = 2.4
"""The largest ratio of width to height at which a grid is made a full rectangle."""


class Star(Topology):
    """All agents are linked to agent 0. If it leaves, no links remain."""

    kind = "star"

    def _build(self, n: int) -> Links:
        spoke = (0,)
        return {0: tuple(range(1, n))} | dict.fromkeys(range(1, n), spoke)

    def _attach(self, agent: int, stream: RandomSource) -> None:
        if 0 in self:
            self._link(0, agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        pass


class Mesh(Topology):
    """Every agent is linked to every other. The links are implicit and never stored."""

    kind = "mesh"

    def _build(self, n: int) -> Links:
        return {}

    def _attach(self, agent: int, stream: RandomSource) -> None:
        del self._links[agent]
        self._changed.discard(agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        pass

    def neighbours(self, agent: int) -> Sequence[int]:
        at = index_of_member(self._members, agent)
        if at is None:
            raise KeyError(agent)
        return MembersExceptOne(self._members, at)

    def connected(self, a: int, b: int) -> bool:
        return a != b and a in self and b in self

    def edges(self) -> Iterator[tuple[int, int]]:
        for at, a in enumerate(self._members, 1):
            for b in self._members[at:]:
                yield a, b

    @property
    def edge_count(self) -> int:
        return self.size * (self.size - 1) // 2


class Ring(Topology):
    """Agents form a ring in id order. A new agent is inserted between the last and the first."""

    kind = "ring"

    def _build(self, n: int) -> Links:
        links: Links = {i: (i - 1, i + 1) for i in range(n)}
        links[0], links[n - 1] = (1, n - 1), (0, n - 2)
        return links

    def _attach(self, agent: int, stream: RandomSource) -> None:
        if self.size >= 3:
            self._unlink(self._members[0], self._members[-1])
        for end in self._members[:1], self._members[-1:]:
            if end:
                self._link(end[0], agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        for a, b in pairwise(former):
            self._link(a, b)


class BalancedTree(Topology):
    """A balanced tree with the root 0. Every agent's id is higher than its parent's.

    A new agent becomes a child of the first agent with room. When an agent leaves, its children move to its parent.
    When the root leaves, its first child replaces it.
    """

    kind = "tree"

    def _build(self, n: int) -> Links:
        links: Links = {}
        for i in range(n):
            parent = ((i - 1) // TREE_CHILDREN,) if i else ()
            first = i * TREE_CHILDREN + 1
            links[i] = (*parent, *range(min(first, n), min(first + TREE_CHILDREN, n)))
        return links

    def parent(self, agent: int) -> int | None:
        """Return the parent of `agent`, or None for the root."""
        row = self._links[agent]
        return row[0] if row and row[0] < agent else None

    def children(self, agent: int) -> tuple[int, ...]:
        """Return the children of `agent`, ascending."""
        row = self._links[agent]
        return row[1:] if row and row[0] < agent else row

    def _attach(self, agent: int, stream: RandomSource) -> None:
        for parent in self._members:
            if len(self.children(parent)) < TREE_CHILDREN:
                self._link(parent, agent)
                return

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        # The lowest of the former neighbours is the parent, or, where there was none, the first child.
        for child in former[1:]:
            self._link(former[0], child)


class Hybrid(Topology):
    """About √n fully connected clusters, whose heads form a ring.

    A cluster's head is its lowest id. A new agent joins the smallest cluster.
    """

    kind = "hybrid"

    def _build(self, n: int) -> Links:
        self._clusters = self._split(n)
        links: Links = {}
        for cluster in self._clusters:
            for at, agent in enumerate(cluster):
                links[agent] = (*cluster[:at], *cluster[at + 1 :])
        for a, b in _ring_links([cluster[0] for cluster in self._clusters]):
            links[a], links[b] = tuple(sorted({*links[a], b})), tuple(sorted({*links[b], a}))
        return links

    @staticmethod
    def _split(n: int) -> list[list[int]]:
        count = max(3, isqrt(n))
        return [list(range(n * c // count, n * (c + 1) // count)) for c in range(count)]

    @property
    def clusters(self) -> list[list[int]]:
        """The clusters in the order of the ring, each with its head first."""
        return [list(cluster) for cluster in self._clusters if cluster]

    def _attach(self, agent: int, stream: RandomSource) -> None:
        place = min(range(len(self._clusters)), key=lambda c: (len(self._clusters[c]), c))
        for other in self._clusters[place]:
            self._link(other, agent)
        heads = self._heads()
        self._clusters[place].append(agent)
        self._positions[agent] = place
        self._close_ring(heads)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        heads = self._heads()
        for cluster in self._clusters:
            if agent in cluster:
                cluster.remove(agent)
        self._close_ring(heads)

    def _rebuild(self) -> None:
        self._clusters = [[i for i in cluster if i in self] for cluster in self._split(self.started)]
        for agent in sorted(self._positions):
            self._clusters[self._positions[agent]].append(agent)

    def _heads(self) -> list[int]:
        return [cluster[0] for cluster in self._clusters if cluster]

    def _close_ring(self, former: list[int]) -> None:
        heads = self._heads()
        if heads != former:
            for a, b in _ring_links(former):
                self._unlink(a, b)
            for a, b in _ring_links(heads):
                self._link(a, b)


class Grid(Topology):
    """A grid that is filled row by row. Each agent is linked to the agents left, right, above and below.

    A new agent takes the first free cell next to an occupied one. The cell of an agent that left stays empty, and is
    bridged only if the grid would otherwise be disconnected.
    """

    kind = "grid"

    def _build(self, n: int) -> Links:
        self.columns = _grid_columns(n)
        links: Links = {}
        for i in range(n):
            links[i] = tuple(j for j in self._adjacent_cells(i) if j < n)
        return links

    def cell(self, agent: int) -> tuple[int, int]:
        """Return the column and the row of `agent`, both from 0."""
        row, column = divmod(self._positions.get(agent, agent), self.columns)
        return column, row

    def _adjacent_cells(self, cell: int) -> Iterator[int]:
        column = cell % self.columns
        if cell >= self.columns:
            yield cell - self.columns
        if column:
            yield cell - 1
        if column + 1 < self.columns:
            yield cell + 1
        yield cell + self.columns

    def _attach(self, agent: int, stream: RandomSource) -> None:
        taken = {self._positions.get(i, i): i for i in self._members}
        cell = 0
        while cell in taken or (taken and not any(near in taken for near in self._adjacent_cells(cell))):
            cell += 1
        self._positions[agent] = cell
        for near in self._adjacent_cells(cell):
            if near in taken:
                self._link(taken[near], agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        self._reconnect(former)


class RandomTopology(Topology):
    """A random graph with `mean_degree` links per agent."""

    def __init__(self, n: int, seed: int, mean_degree: int = DEFAULT_DEGREE) -> None:
        self.mean_degree = mean_degree
        super().__init__(n, seed)


class SmallWorld(RandomTopology):
    """A ring with links to the nearest agents, of which one in ten is rewired (Watts and Strogatz 1998).

    A new agent is inserted between the last and the first, and its forward links may be rewired too. When an agent
    leaves, its neighbours are linked in pairs, so that they keep their degree.
    """

    kind = "small-world"

    def _build(self, n: int) -> Links:
        import networkx as nx

        if self.mean_degree % 2:
            raise ScenarioError(
                f"a small world needs an even degree; use {self.mean_degree - 1} or {self.mean_degree + 1}"
            )
        graph = nx.connected_watts_strogatz_graph(
            n, self.mean_degree, 1 / SMALL_WORLD_REWIRED, tries=SMALL_WORLD_TRIES, seed=self.seed
        )
        return _links_of(graph)

    def _attach(self, agent: int, stream: RandomSource) -> None:
        half = self.mean_degree // 2
        if self.size <= self.mean_degree:
            for other in self._members:
                self._link(other, agent)
            return
        affected = []
        for i in range(half):
            # The new agent takes over the links that span its position.
            back, ahead = self._members[i - half], self._members[i]
            self._unlink(back, ahead)
            self._link(back, agent)
            affected += [back, ahead]
            if stream.below(SMALL_WORLD_REWIRED) == 0:
                ahead = self._random_non_neighbour(agent, stream)
            self._link(ahead, agent)
        self._reconnect([*affected, agent])

    def _random_non_neighbour(self, agent: int, stream: RandomSource) -> int:
        while True:
            other = self._members[stream.below(self.size)]
            if not self.connected(other, agent):
                return other

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        self._link_in_pairs(former)


class RandomRegular(RandomTopology):
    """A connected random graph in which every agent has the same degree (Steger and Wormald 1999).

    A new agent splits random links. When an agent leaves, its neighbours are linked in pairs, so that they keep their
    degree.
    """

    kind = "random-regular"

    def _build(self, n: int) -> Links:
        import networkx as nx

        degree = self.mean_degree
        if n * degree % 2:
            raise ScenarioError(
                f"a random regular graph of {n} agents needs an even degree; use {degree - 1} or {degree + 1}"
            )
        draws = nx.utils.create_py_random_state(self.seed)
        if degree > max(DEFAULT_DEGREE, n // 2):  # the algorithm rarely finishes a dense graph, so draw its complement
            return _links_of(nx.complement(nx.random_regular_graph(n - 1 - degree, n, seed=draws)))
        while True:
            graph = nx.random_regular_graph(degree, n, seed=draws)
            if nx.is_connected(graph):
                return _links_of(graph)

    def _attach(self, agent: int, stream: RandomSource) -> None:
        if self.size <= self.mean_degree:
            for other in self._members:
                self._link(other, agent)
            return
        ends: set[int] = set()
        for _ in range(20 * self.mean_degree):
            a = self._members[stream.below(self.size)]
            near = [b for b in self._links[a] if b not in ends]
            if a in ends or not near:
                continue
            b = near[stream.below(len(near))]
            self._unlink(a, b)
            ends |= {a, b}
            if len(ends) >= self.mean_degree:
                break
        for end in sorted(ends) or self._members[:1]:
            self._link(end, agent)

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        self._link_in_pairs(former)


def _links_of(graph: Any) -> Links:
    return {agent: tuple(sorted(graph.adj[agent])) for agent in sorted(graph)}


def _ring_links(agents: Sequence[int]) -> list[tuple[int, int]]:
    """Return the links of a ring through `agents`: one link for two agents, and none for one."""
    closing = [(agents[-1], agents[0])] if len(agents) > 2 else []
    return [*pairwise(agents), *closing]


def _grid_columns(n: int) -> int:
    """Return the number of columns for `n` agents: a full rectangle if it is not too wide, otherwise a square with a
    short last row.
    """
    for rows in range(isqrt(n), 0, -1):
        if n % rows == 0 and n <= GRID_WIDEST * rows * rows:
            return n // rows
    return isqrt(n - 1) + 1


class TopologySpec(Struct, frozen=True):
    """A selectable topology, with its display `title` and the `minimum` number of agents."""

    name: str
    title: str
    minimum: int
    make: type[Topology]


TOPOLOGIES: dict[str, TopologySpec] = {
    spec.name: spec
    for spec in (
        TopologySpec("star", "star", 2, Star),
        TopologySpec("mesh", "mesh", 1, Mesh),
        TopologySpec("ring", "ring", 3, Ring),
        TopologySpec("tree", "tree", 2, BalancedTree),
        TopologySpec("hybrid", "hybrid", 6, Hybrid),
        TopologySpec("grid", "grid", 4, Grid),
        TopologySpec("small-world", "small world", DEFAULT_DEGREE + 1, SmallWorld),
        TopologySpec("random-regular", "random regular graph", DEFAULT_DEGREE + 1, RandomRegular),
    )
}
"""All topologies by name, in the order to offer them."""


def make_topology(kind: str, n: int, seed: int, degree: int = DEFAULT_DEGREE) -> Topology:
    """Return the topology `kind` for `n` agents. Only the random kinds use `seed` and `degree`.

    Raise ScenarioError for an unknown kind, too few agents or an impossible degree.
    """
    spec = TOPOLOGIES.get(kind)
    if spec is None:
        from difflib import get_close_matches

        near = get_close_matches(kind, TOPOLOGIES, 1)
        hint = f"did you mean {near[0]}?" if near else f"choose one of {', '.join(TOPOLOGIES)}"
        raise ScenarioError(f"there is no topology {kind!r}; {hint}")
    minimum = degree + 1 if issubclass(spec.make, RandomTopology) else spec.minimum
    if n < minimum:
        were = "was" if n == 1 else "were"
        of_degree = "" if minimum == spec.minimum else f" of degree {degree}"
        raise ScenarioError(f"a {spec.title}{of_degree} needs at least {minimum} agents; {n} {were} asked for")
    return spec.make(n, seed, degree) if issubclass(spec.make, RandomTopology) else spec.make(n, seed)
