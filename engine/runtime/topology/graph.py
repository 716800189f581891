"""The base class of topologies.

A topology is a function of its kind, size and seed. Changes from joins and departures are stored separately, so that a
checkpoint holds only those.
"""

from bisect import bisect_left, insort
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from typing import Any, ClassVar, Protocol, overload

from engine.base.errors import StateError

Links = dict[int, tuple[int, ...]]
"""Each agent's neighbours, ascending."""


class RandomSource(Protocol):
    """The source of randomness that a join draws from."""

    def below(self, n: int, /) -> int:
        """Return a random integer from 0 to n - 1."""


class MembersExceptOne(Sequence[int]):
    """A view of `members` without the item at position `at`. It gives a mesh's neighbours without copying."""

    __slots__ = ("_at", "_members")

    def __init__(self, members: Sequence[int], at: int) -> None:
        self._members = members
        self._at = at

    def __len__(self) -> int:
        return len(self._members) - 1

    @overload
    def __getitem__(self, index: int) -> int: ...
    @overload
    def __getitem__(self, index: slice) -> tuple[int, ...]: ...
    def __getitem__(self, index: int | slice) -> int | tuple[int, ...]:
        if isinstance(index, slice):
            return tuple(self._members[i + (i >= self._at)] for i in range(len(self))[index])
        if index < 0:
            index += len(self._members) - 1
            if index < 0:
                raise IndexError("no such neighbour")
        return self._members[index if index < self._at else index + 1]

    def __iter__(self) -> Iterator[int]:
        yield from self._members[: self._at]
        yield from self._members[self._at + 1 :]

    def __contains__(self, agent: object) -> bool:
        return (
            isinstance(agent, int)
            and agent != self._members[self._at]
            and index_of_member(self._members, agent) is not None
        )

    def __repr__(self) -> str:
        return f"MembersExceptOne({self._members!r}, {self._at})"

    def __reduce__(self) -> tuple[Any, ...]:
        return MembersExceptOne, (self._members, self._at)


def index_of_member(members: Sequence[int], agent: int) -> int | None:
    """Return the index of `agent` in the ascending `members`, or None."""
    if isinstance(members, range):
        return agent if agent in members else None
    at = bisect_left(members, agent)
    return at if at < len(members) and members[at] == agent else None


class Topology:
    """Agents and the undirected links between them. No agent is linked to itself.

    The initial agents have the ids 0 to n - 1. `neighbours` returns a snapshot that later joins and departures do not
    change.
    """

    kind: ClassVar[str]

    def __init__(self, n: int, seed: int) -> None:
        self.seed = seed
        self.started = n
        self._members: Sequence[int] = range(n)
        self._base = self._build(n)
        self._links = self._base  # copied before the first change
        self._changed: set[int] = set()  # agents whose links are not those of the base
        self._positions: dict[int, int] = {}  # positions of agents that joined, for kinds that have positions

    # Hooks for subclasses

    def _build(self, n: int) -> Links:
        raise NotImplementedError

    def _attach(self, agent: int, stream: RandomSource) -> None:
        """Link the new `agent`, which is not in `members` yet."""
        raise NotImplementedError

    def _repair(self, agent: int, former: tuple[int, ...]) -> None:
        """Repair the links after `agent`, whose neighbours were `former`, has left."""
        raise NotImplementedError

    def _rebuild(self) -> None:
        """Rebuild any derived state after `load_state` has replaced the links."""

    # Queries

    @property
    def members(self) -> Sequence[int]:
        """The ids of all agents, ascending."""
        return self._members

    @property
    def size(self) -> int:
        return len(self._members)

    def __contains__(self, agent: int) -> bool:
        return index_of_member(self._members, agent) is not None

    def neighbours(self, agent: int) -> Sequence[int]:
        """Return the neighbours of `agent`, ascending. Raise KeyError if there is no such agent."""
        return self._links[agent]

    def connected(self, a: int, b: int) -> bool:
        """Return whether `a` and `b` are linked; False if either does not exist."""
        mine, theirs = self._links.get(a, ()), self._links.get(b, ())
        return b in mine if len(mine) <= len(theirs) else a in theirs

    def edges(self) -> Iterator[tuple[int, int]]:
        """Yield all links as pairs (a, b) with a < b, ascending."""
        for a in self._members:
            for b in self._links[a]:
                if a < b:
                    yield a, b

    @property
    def edge_count(self) -> int:
        return sum(map(len, self._links.values())) // 2

    # Changes

    def join(self, agent: int, stream: RandomSource) -> tuple[int, ...]:
        """Link a new `agent` and return its neighbours. Raise StateError if it already exists."""
        if agent in self:
            raise StateError(f"agent {agent} is in the {self.kind} already; a new agent needs a new id")
        self._prepare_change()
        self._links[agent] = ()
        self._changed.add(agent)
        self._attach(agent, stream)
        self._set_members([*self._members, agent])
        return tuple(self.neighbours(agent))

    def leave(self, agent: int) -> None:
        """Remove `agent` and repair the remaining links. Raise StateError if there is no such agent."""
        if agent not in self:
            raise StateError(f"agent {agent} is not in the {self.kind}; only an agent that is there can leave")
        self._prepare_change()
        former = self._links.pop(agent, ())
        for other in former:
            self._set_neighbours(other, (b for b in self._links[other] if b != agent))
        self._changed.discard(agent)
        self._set_members([b for b in self._members if b != agent])
        self._repair(agent, former)
        self._positions.pop(agent, None)

    def state(self) -> dict[str, Any]:
        """Return the changes since the start, for a checkpoint."""
        return {
            "left": sorted(set(range(self.started)).difference(self._members)),
            "joined": [agent for agent in self._members if agent >= self.started],
            "links": {agent: self._links[agent] for agent in sorted(self._changed)},
            "places": dict(sorted(self._positions.items())),
        }

    def load_state(self, state: dict[str, Any]) -> None:
        """Restore the changes from the `state` of a topology with the same kind, size and seed."""
        left = set(state["left"])
        self._links = dict(self._base)
        for agent in left:
            self._links.pop(agent, None)
        self._links.update(state["links"])
        self._changed = set(state["links"])
        self._positions = dict(state["places"])
        self._set_members([*(i for i in range(self.started) if i not in left), *state["joined"]])
        self._rebuild()

    # Helpers for subclasses

    def _prepare_change(self) -> None:
        if self._links is self._base:
            self._links = dict(self._base)

    def _set_members(self, members: list[int]) -> None:
        members.sort()
        dense = not members or members[-1] == len(members) - 1
        self._members = range(len(members)) if dense else members

    def _set_neighbours(self, agent: int, row: Iterable[int]) -> None:
        self._links[agent] = tuple(row)
        self._changed.add(agent)

    def _link(self, a: int, b: int) -> None:
        if a == b or self.connected(a, b):
            return
        for one, other in ((a, b), (b, a)):
            row = list(self._links[one])
            insort(row, other)
            self._set_neighbours(one, row)

    def _unlink(self, a: int, b: int) -> None:
        if self.connected(a, b):
            self._set_neighbours(a, (c for c in self._links[a] if c != b))
            self._set_neighbours(b, (c for c in self._links[b] if c != a))

    def _link_in_pairs(self, agents: Sequence[int]) -> None:
        """Link `agents` in pairs that are not linked yet, then reconnect any that have no path between them."""
        left = list(agents)
        while left:
            a = left.pop(0)
            stranger = next((b for b in left if not self.connected(a, b)), None)
            if stranger is not None:
                left.remove(stranger)
                self._link(a, stranger)
        self._reconnect(agents)

    def _reconnect(self, agents: Iterable[int]) -> None:
        """Link each two consecutive `agents` that have no path between them."""
        for a, b in pairwise(agents):
            if not self._has_path(a, b):
                self._link(a, b)

    def _has_path(self, a: int, b: int) -> bool:
        """Return whether a path connects `a` and `b`. The search runs from both ends, to find short paths quickly."""
        seen, other = {a}, {b}
        edge, far = [a], [b]
        while edge and seen.isdisjoint(other):
            fresh = {c for agent in edge for c in self._links[agent]} - seen
            seen |= fresh
            edge = list(fresh)
            if len(far) < len(edge):
                seen, other, edge, far = other, seen, far, edge
        return not seen.isdisjoint(other)
