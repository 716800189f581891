"""Consistent hashing (§4.2) and the preference list of a key (§4.3)."""

from bisect import bisect_left
from collections.abc import Iterator
from functools import cached_property, lru_cache
from hashlib import md5
from itertools import islice
from math import fsum, sqrt
from typing import NamedTuple

from engine.runtime.context import Context
from scenarios.quorum.protocol.params import QuorumParams

RING_SIZE = 1 << 64


class Membership(NamedTuple):
    """Everything that determines a ring. Agents store this small value, and share the ring that `ring_of` builds."""

    seed: int
    tokens: int  # per node
    n: int
    initial: int  # the number of initial nodes, whose ids start at 0
    joined: tuple[int, ...] = ()
    left: tuple[int, ...] = ()


def current_membership(ctx: Context, params: QuorumParams) -> Membership:
    """Return the membership of the ring. Every agent learns of a join or leave at once, without the gossip of §4.8."""
    initial_agents = params.nodes + params.clients
    if ctx.changes == initial_agents:
        return Membership(ctx.seed, params.tokens, params.n, params.nodes)
    joined = [agent for agent in range(initial_agents, ctx.agents_so_far) if ctx.role_of(agent) == "node"]
    left = [node for node in (*range(params.nodes), *joined) if ctx.has_left(node)]
    return Membership(ctx.seed, params.tokens, params.n, params.nodes, tuple(joined), tuple(left))


def _hash(text: str) -> int:
    return int.from_bytes(md5(text.encode(), usedforsecurity=False).digest()[:8])


@lru_cache(maxsize=4096)
def position_of(key: str) -> int:
    """Return the position of `key` on the ring: the first 64 bits of its MD5 hash (§4.1)."""
    return _hash(key)


class Ring:
    """The nodes' tokens in clockwise order. A token owns the positions after the previous token, up to its own."""

    def __init__(self, membership: Membership) -> None:
        seed, tokens, self.n, initial, joined, left = membership
        self.nodes = [node for node in (*range(initial), *joined) if node not in left]
        self.tokens = sorted(
            [(_hash(f"{seed}/{node}-{number}"), node) for node in self.nodes for number in range(tokens)]
        )
        """The position and the node of each token."""
        self._replicas: dict[str, tuple[int, ...]] = {}

    def preference_list(self, key: str) -> Iterator[int]:
        """Yield all nodes, in the order in which a clockwise walk from `key` first meets them."""
        return self._walk(bisect_left(self.tokens, (position_of(key),)))

    def _walk(self, start: int) -> Iterator[int]:
        seen = set()
        for index in range(start, start + len(self.tokens)):
            _, node = self.tokens[index % len(self.tokens)]
            if node not in seen:
                seen.add(node)
                yield node

    def replicas(self, key: str) -> tuple[int, ...]:
        """Return the first n nodes of the preference list of `key`."""
        if key not in self._replicas:
            self._replicas[key] = tuple(islice(self.preference_list(key), self.n))
        return self._replicas[key]

    @cached_property
    def peers(self) -> dict[int, list[int]]:
        """For each node, the other nodes that replicate one of its ranges."""
        peers: dict[int, set[int]] = {node: set() for node in self.nodes}
        for index in range(len(self.tokens)):
            replicas = list(islice(self._walk(index), self.n))
            for node in replicas:
                peers[node].update(replicas)
        return {node: sorted(others - {node}) for node, others in peers.items()}

    @cached_property
    def shares(self) -> dict[int, float]:
        """For each node, the share of the ring for which it is the first replica."""
        lengths = dict.fromkeys(self.nodes, 0)
        previous = self.tokens[-1][0] - RING_SIZE if self.tokens else 0
        for position, node in self.tokens:
            lengths[node] += position - previous
            previous = position
        return {node: length / RING_SIZE for node, length in lengths.items()}

    @cached_property
    def imbalance(self) -> float:
        """The standard deviation of the shares, divided by their mean."""
        count = len(self.nodes)
        deviations = [share - 1 / count for share in self.shares.values()]
        return sqrt(count * fsum([deviation * deviation for deviation in deviations]))


@lru_cache(maxsize=8)
def ring_of(membership: Membership) -> Ring:
    """Return the ring of `membership`."""
    return Ring(membership)
