"""The parameters of the quorum scenario."""

from collections.abc import Collection
from math import ceil
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.base.errors import ParameterError
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param

MAX_NODES = 500
MIN_ANTI_ENTROPY_S = 0.001
MAX_REPLICAS = 25
TEN_DAYS = 864_000.0  # seconds
LATENCIES_PER_TIMEOUT = 8  # the default timeout covers a slow round trip
MIN_LATENCIES_PER_TIMEOUT = 3  # the longest round trip with uniform delays


class QuorumParams(NetworkParams, frozen=True, kw_only=True):
    """The quorums, the repair mechanisms, the ring and the workload."""

    n: Annotated[int, param("replicas of each key; by default at most nodes", low=1, high=MAX_REPLICAS)] = 3
    r: Annotated[
        int, param("replies that a read needs, at most n; by default a majority", low=1, high=MAX_REPLICAS)
    ] = 2
    w: Annotated[int, param("acks that a write needs, at most n; by default a majority", low=1, high=MAX_REPLICAS)] = 2
    sloppy: Annotated[
        bool, param("replace unreachable replicas by the next nodes on the ring, which hand their writes off later")
    ] = False
    read_repair: Annotated[bool, param("a get updates the replicas that replied with old versions")] = True
    anti_entropy: Annotated[
        float,
        param(
            f"time between a node's Merkle tree comparisons, at least {MIN_ANTI_ENTROPY_S:g}s; 0 turns them off",
            unit="s",
            low=0.0,
            high=3600.0,
        ),
    ] = 2.0
    grace: Annotated[
        float, param("time after a delete at which its tombstone is purged", unit="s", low=0.0, high=10 * TEN_DAYS)
    ] = TEN_DAYS
    fanout: Annotated[
        Literal["all", "quorum"],
        param("all: send each request to all n replicas; quorum: send it to only r or w of them, chosen at random"),
    ] = "all"
    nodes: Annotated[int, param("number of storage nodes; by default at least n", low=1, high=MAX_NODES)] = 5
    tokens: Annotated[int, param("positions of each node on the ring (virtual nodes)", low=1, high=256)] = 1
    uptime: Annotated[float, param("probability that a node is reachable during an operation", low=0.0, high=1.0)] = 1.0
    clients: Annotated[int, param("number of clients", low=1, high=100)] = 3
    keys: Annotated[int, param("number of keys in the generated load, named k1, k2, …", low=1, high=1000)] = 4
    rate: Annotated[
        float,
        param("operations that an idle client starts; 0: only commands", unit="/s", low=0.0, high=1000.0),
    ] = 2.0
    operations: Annotated[int, param("generated operations per client; 0: no limit", low=0, high=1_000_000)] = 40
    write_share: Annotated[float, param("share of the generated operations that are writes", low=0.0, high=1.0)] = 0.4
    delete_share: Annotated[float, param("share of the generated writes that are deletes", low=0.0, high=1.0)] = 0.1
    timeout: Annotated[
        float,
        param(
            f"time that a client waits for a quorum; by default at least {LATENCIES_PER_TIMEOUT} × latency",
            unit="s",
            low=0.001,
            high=86_400.0,
        ),
    ] = 1.0

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("keys", "operations", "write_share", "delete_share", when={"rate": 0.0}),
    )

    @property
    def quorums_intersect(self) -> bool:
        """Whether every read quorum contains a node of every write quorum, as long as the ring does not change."""
        return self.r + self.w > self.n and not self.sloppy

    @property
    def has_short_timeout(self) -> bool:
        """Whether a request can time out although no message is lost."""
        return self.timeout < MIN_LATENCIES_PER_TIMEOUT * self.latency

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        n = self.n if "n" in explicit else min(self.n, self.nodes)
        defaults = {
            "n": n,
            "r": n // 2 + 1,
            "w": n // 2 + 1,
            "nodes": max(self.nodes, n),
            "timeout": max(self.timeout, LATENCIES_PER_TIMEOUT * self.latency),
        }
        return replace(self, **{name: value for name, value in defaults.items() if name not in explicit})

    def validate(self) -> None:
        """Raise ParameterError for values that are in range but cannot be run."""
        if 0 < self.anti_entropy < MIN_ANTI_ENTROPY_S:
            raise ParameterError(
                f"anti_entropy={self.anti_entropy:g} is too short; use at least {MIN_ANTI_ENTROPY_S:g}, "
                "or 0 to turn it off"
            )
        if self.n > self.nodes:
            raise ParameterError(f"n={self.n} is more than nodes={self.nodes}; lower n or raise nodes")
        for name, size in (("r", self.r), ("w", self.w)):
            if size > self.n:
                raise ParameterError(f"{name}={size} is more than the n={self.n} replicas; lower {name} or raise n")

    def input_warnings(self) -> tuple[str, ...]:
        warnings = []
        if self.has_short_timeout:
            warnings.append(
                f"timeout={self.timeout:g} can expire before the replies arrive with latency={self.latency:g}; "
                f"try timeout={ceil(LATENCIES_PER_TIMEOUT * self.latency)}"
            )
        if self.sloppy and self.nodes == self.n:
            warnings.append(
                f"sloppy=yes has no node to fall back on with nodes={self.nodes} and n={self.n}; raise nodes"
            )
        return tuple(warnings)
