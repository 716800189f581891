"""The parameters of a PBFT run, and the protocol constants derived from them."""

from collections.abc import Collection
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.base.duration import SECOND, seconds
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from engine.protocols.workload import MIN_RATE_PER_S
from scenarios.pbft.protocol import rules

SAFE_TIMEOUT_DELAYS = 8  # a reply takes five message delays, and some messages are slower than the median
MIN_CLIENTS_FOR_BATCHES = 3  # two requests must arrive while a third is in progress
MIN_LOG_SIZE = 16  # with a smaller log, slow replicas drop too many messages above their high watermark
LOG_SIZE_WITHOUT_CHECKPOINTS = 1024  # counted from the last executed sequence number


class PbftParams(NetworkParams, frozen=True, kw_only=True):
    """The size of the replica group, the client load, and the protocol's options."""

    f: Annotated[
        int, param(f"faulty replicas to tolerate; the group has n = {rules.GROUP} replicas", low=1, high=133)
    ] = 1
    clients: Annotated[int, param("number of clients", low=1, high=1_000)] = 2
    requests: Annotated[
        int, param("total number of requests, after which the run ends; 0 for no limit", low=0, high=10_000_000)
    ] = 60
    rate: Annotated[
        float,
        param(
            "requests per second from each client, one at a time; with 0, clients send only on command",
            low=0.0,
            high=100_000.0,
        ),
    ] = 1.0
    checkpoint_interval: Annotated[
        int,
        param("sequence numbers between checkpoints; 0 disables checkpoints and log truncation", low=0, high=100_000),
    ] = 10
    batch: Annotated[int, param("maximum requests per sequence number; 1 disables batching", low=1, high=10_000)] = 1
    authentication: Annotated[
        Literal["none", "mac", "signature"],
        param(
            "message authentication. none: any sender can be forged; mac: one MAC per receiver, and signatures on "
            "requests, view-changes and new-views; signature: every message is signed"
        ),
    ] = "mac"
    timeout: Annotated[
        float,
        param(
            f"client retransmission and view-change timeout, by default at least {SAFE_TIMEOUT_DELAYS} × latency; "
            "a replica doubles it after each failed view change",
            unit="s",
            low=0.001,
            high=3600.0,
        ),
    ] = 1.0
    topology: Annotated[str, param("links in the network drawing; any agent can still send to any other")] = "mesh"

    ignored_params = (UNUSED_TOPOLOGY, Ignored("requests", when={"rate": 0.0}))

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        return self if "timeout" in explicit else self.with_safe_timeout()

    def with_safe_timeout(self) -> Self:
        """Return the parameters with a timeout that does not expire without a fault, also on a slow network."""
        return replace(self, timeout=seconds(max(self.timeout_us, self._safe_timeout_us)))

    def input_warnings(self) -> tuple[str, ...]:
        if self.batch > 1 and self.clients < MIN_CLIENTS_FOR_BATCHES:
            return (
                f"batch={self.batch} needs more clients to fill a batch, because each sends one request at a time; "
                "try clients=7",
            )
        return ()

    @property
    def is_silent(self) -> bool:
        """Whether clients send requests only on command."""
        return self.rate < MIN_RATE_PER_S

    @property
    def request_limit(self) -> int:
        """The number of requests after which the run ends, or 0 if it has no end."""
        return 0 if self.is_silent else self.requests

    @property
    def replicas(self) -> int:
        """The group size n."""
        return rules.GROUP.size(self.f)

    @property
    def quorums(self) -> rules.Quorums:
        """The number of replicas that each step needs."""
        return rules.quorums_of(self.f, self.replicas)

    @property
    def quorum(self) -> int:
        """The number of replicas that must take part for a request to execute."""
        return self.quorums.request

    @property
    def log_size(self) -> int:
        """The distance L between the low and high watermarks."""
        interval = self.checkpoint_interval
        return max(2 * interval, MIN_LOG_SIZE) if interval else LOG_SIZE_WITHOUT_CHECKPOINTS

    def has_checkpoint(self, seq: int) -> bool:
        """Return whether replicas take a checkpoint after executing `seq`."""
        return seq > 0 and self.checkpoint_interval > 0 and seq % self.checkpoint_interval == 0

    @property
    def timeout_us(self) -> int:
        """The client's retransmission timeout and the replica's initial view-change timeout."""
        return max(1, round(self.timeout * SECOND))

    @property
    def max_latency_us(self) -> int:
        """An upper bound on request latency in a run without faults."""
        return max(self.timeout_us, self._safe_timeout_us) + self._safe_timeout_us

    @property
    def _safe_timeout_us(self) -> int:
        return SAFE_TIMEOUT_DELAYS * round(self.latency * SECOND)
