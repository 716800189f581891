"""Partitions, and which agents can still reach each other over the remaining links.

Messages can travel along paths of live agents, so two agents on different sides of a partition may still be connected
through others.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Sequence

from msgspec import Struct
from msgspec.structs import replace

from engine.base.agent_names import Names, format_agents, format_one_way, format_sides
from engine.runtime.topology.graph import Topology
from engine.runtime.topology.topology import Mesh

Blocked = Callable[[int, int], bool]
Groups = list[list[int]]
Successors = list[list[int]]
"""For each group, the groups that it can send to directly."""

_MAX_CLAUSES = 8  # sentences about one-way partitions
_MAX_COMPARED_GROUPS = 40  # groups that are compared pairwise


class Cut(Struct, frozen=True):
    """A partition: either between `groups`, or one-way from `source` to `target`.

    Agents in no group stay connected to all others, and so do agents that share a group.
    """

    groups: tuple[frozenset[int], ...] = ()
    source: frozenset[int] = frozenset()
    target: frozenset[int] = frozenset()
    rest: int | None = None  # the index of the part that was written as `*`

    def with_newcomer(self, agent: int) -> Cut:
        """Return the partition with a newly joined `agent` added to the side `*`, if there is one."""
        parts = [part | {agent} if place == self.rest else part for place, part in enumerate(self.parts)]
        return replace(self, source=parts[0], target=parts[1]) if self.one_way else replace(self, groups=tuple(parts))

    def blocks(self, a: int, b: int) -> bool:
        """Return whether the partition blocks direct messages from `a` to `b`."""
        if not self.groups:
            return a in self.source and b in self.target and a != b
        a_named = b_named = False
        for group in self.groups:
            if a in group:
                if b in group:
                    return False
                a_named = True
            elif b in group:
                b_named = True
        return a_named and b_named

    def blocked_targets(self, agent: int) -> frozenset[int]:
        """Return the agents that `agent` cannot send to. Ignore `agent` itself if it is among them."""
        if not self.groups:
            return self.target if agent in self.source else frozenset()
        own_groups = [group for group in self.groups if agent in group]
        return frozenset().union(*self.groups).difference(*own_groups) if own_groups else frozenset()

    @property
    def one_way(self) -> bool:
        return not self.groups

    @property
    def parts(self) -> tuple[frozenset[int], ...]:
        """The sets of agents on each side."""
        return self.groups or (self.source, self.target)

    def describe(self, names: Names) -> str:
        """Describe the partition, as in `{a-01…a-20} | {a-21…a-40}`."""
        return format_one_way(self.target, self.source, names) if self.one_way else format_sides(self.groups, names)


class Reachability:
    """Which agents can reach each other.

    `groups` are the strongly connected components, largest first, then by lowest id.
    """

    def __init__(self, groups: Groups, onward: Successors, cuts: Sequence[Cut] = ()) -> None:
        order = sorted(range(len(groups)), key=lambda index: (-len(groups[index]), groups[index][0]))
        rank = {index: new for new, index in enumerate(order)}
        self.groups = [groups[index] for index in order]
        # Groups that share their onward list keep sharing it: there may be thousands.
        renumbered = {id(edges): [rank[index] for index in edges] for edges in onward}
        self._onward = [renumbered[id(onward[index])] for index in order]
        self._cuts = cuts
        self._group_of = {agent: index for index, group in enumerate(self.groups) for agent in group}

    @property
    def is_fully_connected(self) -> bool:
        """Whether all live agents reach one another."""
        return len(self.groups) <= 1

    def group_of(self, agent: int) -> int:
        """Return the index of the group of `agent`; 0 for an agent that is down."""
        return self._group_of.get(agent, 0)

    def reaches(self, a: int, b: int) -> bool:
        """Return whether messages from `a` can reach `b`, directly or through others. False if either is down."""
        if a not in self._group_of or b not in self._group_of:
            return False
        return self._group_of[b] in self._reachable_groups(self._group_of[a])

    def cut_from(self, agent: int) -> list[int]:
        """Return the live agents that `agent` cannot reach, ascending; empty if it is down."""
        if agent not in self._group_of:
            return []
        reached = self._reachable_groups(self._group_of[agent])
        return sorted(b for index, group in enumerate(self.groups) if index not in reached for b in group)

    def describe_isolation(self, agent: int, names: Names) -> str:
        """Describe how `agent` is isolated, as in `is partitioned from a-03`; empty if it is not."""
        if agent not in self._group_of or self.is_fully_connected:
            return ""
        unreached = set(self.cut_from(agent))
        heard = self._reachable_groups(self._group_of[agent], self._reverse_edges())
        unheard = {b for index, group in enumerate(self.groups) if index not in heard for b in group}
        clauses = (
            ("is partitioned from", unreached & unheard),
            ("cannot reach", unreached - unheard),
            ("receives nothing from", unheard - unreached),
        )
        return "; ".join(f"{words} {format_agents(agents, names)}" for words, agents in clauses if agents)

    def describe(self, names: Names) -> str:
        """Describe the connectivity, as in `{a-01…a-20} | {a-21…a-40}`, with a clause for each one-way partition.

        Return an empty string if nothing is partitioned.
        """
        if self.is_fully_connected:
            live = self._group_of.keys()
            bridged = [cut for cut in self._cuts if sum(not live.isdisjoint(part) for part in cut.parts) > 1]
            return "; ".join(f"{cut.describe(names)}, but still connected through other agents" for cut in bridged)
        islands = self._weak_components()
        members = [sorted(b for index in island for b in self.groups[index]) for island in islands]
        members.sort(key=lambda agents: (-len(agents), agents[0]))
        clauses = [format_sides(members, names)] if len(members) > 1 else []
        for island in islands:
            clauses += self._describe_one_way(island, names)
        return "; ".join(clauses)

    def _reachable_groups(self, start: int, onward: Successors | None = None) -> set[int]:
        """Return the groups that are reachable from the group `start`, including itself."""
        edges = self._onward if onward is None else onward
        seen, stack = {start}, [start]
        while stack:
            for index in edges[stack.pop()]:
                if index not in seen:
                    seen.add(index)
                    stack.append(index)
        return seen

    def _reverse_edges(self) -> Successors:
        edges: Successors = [[] for _ in self.groups]
        for index, onward in enumerate(self._onward):
            for to in onward:
                edges[to].append(index)
        return edges

    def _weak_components(self) -> list[list[int]]:
        """Return the weakly connected sets of groups. No message passes between two sets in either direction."""
        both = [[*there, *back] for there, back in zip(self._onward, self._reverse_edges(), strict=True)]
        seen: set[int] = set()
        islands = []
        for index in range(len(self.groups)):
            if index not in seen:
                island = self._reachable_groups(index, both)
                seen |= island
                islands.append(sorted(island))
        return islands

    def _describe_one_way(self, island: list[int], names: Names) -> list[str]:
        """Describe the one-way partitions within `island`."""
        if len(island) > _MAX_COMPARED_GROUPS:
            members = [b for index in island for b in self.groups[index]]
            return [f"one-way partitions among {format_agents(members, names)}"]
        receivers: dict[tuple[int, ...], list[int]] = defaultdict(list)
        reached = {index: self._reachable_groups(index) for index in island}
        for index in island:
            silent = tuple(other for other in island if index not in reached[other])
            if silent:
                receivers[silent] += self.groups[index]
        clauses = [
            format_one_way(target, [b for index in silent for b in self.groups[index]], names)
            for silent, target in receivers.items()
        ]
        more = len(clauses) - _MAX_CLAUSES
        if more <= 1:
            return clauses
        return [*clauses[:_MAX_CLAUSES], f"{more} more groups receive from only some of the others"]


def strong_components(
    ids: Sequence[int], neighbours: Callable[[int], Iterable[int]], blocked: Blocked
) -> list[list[int]]:
    """Return the strongly connected components of `ids` over the links that are not `blocked` (from, to).

    Components are ordered by size, largest first, then by lowest id. The ids in each are ascending.
    """
    groups, onward = _condense(ids, neighbours, blocked)
    return Reachability(groups, onward).groups


def reachability(
    ids: Iterable[int], topology: Topology, cuts: Sequence[Cut], down: Collection[int] = ()
) -> Reachability:
    """Return the reachability among `ids`, except those `down`, over the links of `topology` under all `cuts`."""
    live = sorted(agent for agent in ids if agent not in down and agent in topology)
    # Agents on the same sides of the same partitions are equivalent.
    roles: dict[int, list[tuple[int, int]]] = defaultdict(list)
    for number, cut in enumerate(cuts):
        for place, part in enumerate(cut.parts):
            for agent in part:
                roles[agent].append((number, place))
    classes: dict[tuple[tuple[int, int], ...], list[int]] = defaultdict(list)
    for agent in live:
        classes[tuple(roles.get(agent, ()))].append(agent)
    one_way = any(cut.one_way for cut in cuts)
    if isinstance(topology, Mesh):
        return Reachability(*_mesh_groups(classes, cuts, one_way), cuts)
    if len(classes) < 2 and not one_way:
        return Reachability(*_condense(live, topology.neighbours), cuts)
    kind = {agent: number for number, alike in enumerate(classes.values()) for agent in alike}
    known: dict[tuple[int, int], bool] = {}

    def blocked(a: int, b: int) -> bool:
        pair = kind[a], kind[b]
        if pair not in known:
            known[pair] = any(cut.blocks(a, b) for cut in cuts)
        return known[pair]

    return Reachability(*_condense(live, topology.neighbours, blocked, one_way), cuts)


def _mesh_groups(
    classes: dict[tuple[tuple[int, int], ...], list[int]], cuts: Sequence[Cut], one_way: bool
) -> tuple[Groups, Successors]:
    """Return the groups and their edges for a mesh, comparing equivalence classes instead of single agents."""
    alike = list(classes.values())
    if () in classes:  # an agent that is on no side connects all others
        return [sorted(agent for members in alike for agent in members)], [[]]
    if len(cuts) == 1 and all(len(roles) == 1 for roles in classes) and not one_way:
        return alike, [[] for _ in alike]

    def blocked(i: int, j: int) -> bool:
        a, b = alike[i][0], alike[j][0]
        return any(cut.blocks(a, b) for cut in cuts)

    every = range(len(alike))
    merged, onward = _condense(every, lambda _: every, blocked, one_way)
    groups: Groups = []
    pieces: list[list[int]] = []  # the final groups of each item of `merged`
    for numbers in merged:
        members = sorted(agent for i in numbers for agent in alike[i])
        split = len(numbers) == 1 and any(cut.blocks(*members[:2]) for cut in cuts if len(members) > 1)
        parts = [[agent] for agent in members] if split else [members]
        pieces.append(list(range(len(groups), len(groups) + len(parts))))
        groups += parts
    edges = [[piece for to in targets for piece in pieces[to]] for targets in onward]
    return groups, [way for way, own in zip(edges, pieces, strict=True) for _ in own]


def _condense(
    nodes: Iterable[int],
    neighbours: Callable[[int], Iterable[int]],
    blocked: Blocked | None = None,
    one_way: bool = True,
) -> tuple[Groups, Successors]:
    """Return the strongly connected components of `nodes`, and the edges between the components.

    `one_way` says whether a link may be blocked in only one direction.
    """
    inside = dict.fromkeys(nodes, -1)
    groups: Groups = []
    # First follow the links that are open in both directions. This is fast and usually sufficient.
    for start in inside:
        if inside[start] >= 0:
            continue
        number = len(groups)
        inside[start] = number
        group = [start]
        for a in group:
            for b in neighbours(a):
                if inside.get(b, 0) >= 0:
                    continue
                if blocked is not None and (blocked(a, b) or (one_way and blocked(b, a))):
                    continue
                inside[b] = number
                group.append(b)
        groups.append(sorted(group))
    edges: list[set[int]] = [set() for _ in groups]
    if blocked is not None and one_way:
        for a, number in inside.items():
            for b in neighbours(a):
                to = inside.get(b, number)
                if to != number and to not in edges[number] and not blocked(a, b):
                    edges[number].add(to)
    if not any(edges):
        return groups, [[] for _ in groups]
    # Only one-way links can merge more groups, and there are few groups by now.
    import networkx as nx

    graph = nx.DiGraph()
    graph.add_nodes_from(range(len(groups)))
    graph.add_edges_from((index, to) for index, targets in enumerate(edges) for to in sorted(targets))
    strong = nx.condensation(graph)
    merged = [sorted(b for index in strong.nodes[s]["members"] for b in groups[index]) for s in strong]
    return merged, [sorted(strong.successors(s)) for s in strong]
