"""The parameters of the Raft scenario."""

from typing import Annotated, Literal

from engine.base.duration import SECOND, brief_duration, parse_range
from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.raft.protocol.rules import QUORUM

TIMEOUT_ROUND_TRIPS = 5  # the minimum election timeout to recommend
TIMEOUT_MESSAGE_DELAYS = 8  # the minimum request timeout, in one-way delays
MIN_TIMEOUT_US = 1000


def timeout_range(minimum: int) -> str:
    """Return the value of `election_timeout` that ranges from `minimum` µs to twice that."""
    return f"{brief_duration(minimum)}-{brief_duration(2 * minimum)}"


def timeout_advice(round_trip: int) -> str:
    """Return the advice to set an election timeout that suits a `round_trip` in µs."""
    suggestion = timeout_range(TIMEOUT_ROUND_TRIPS * round_trip)
    return f"a round trip takes {brief_duration(round_trip)}: rerun with election_timeout={suggestion}"


class StoreParams(NetworkParams, frozen=True, kw_only=True):
    """The client workload."""

    clients: Annotated[int, param("number of clients", low=1, high=1_000)] = 2
    requests: Annotated[
        int, param("total client requests after which the run ends; 0: no limit", low=0, high=10_000_000)
    ] = 0
    rate: Annotated[
        float,
        param(
            "requests per second per client, one at a time; with 0, clients send only on command",
            low=0.0,
            high=100_000.0,
        ),
    ] = 4.0
    keys: Annotated[int, param("number of keys that clients read and write", low=1, high=100_000)] = 3
    write_share: Annotated[float, param("share of requests that are writes", low=0.0, high=1.0)] = 0.5


class RaftParams(StoreParams, frozen=True, kw_only=True):
    """The cluster size, the timeouts and the protocol extensions."""

    servers: Annotated[int, param("initial number of voting servers", low=1, high=1_000)] = 5
    election_timeout: Annotated[
        str, param("range of the random time that a follower waits for the leader before an election", unit="s")
    ] = "150ms-300ms"
    heartbeat: Annotated[float, param("time between a leader's heartbeats", unit="s", low=0.0001, high=3600.0)] = 0.05
    prevote: Annotated[bool, param("PreVote: a server checks that it could win before it increments its term")] = False
    check_quorum: Annotated[
        bool,
        param(f"CheckQuorum: a leader without a {QUORUM} steps down, and followers of an active leader do not vote"),
    ] = False
    reads: Annotated[
        Literal["log", "read-index", "lease"],
        param(
            "log: each read is a log entry; read-index: the leader confirms its leadership with heartbeats; "
            "lease: the leader relies on its clock"
        ),
    ] = "log"
    snapshot_every: Annotated[
        int, param("log entries between snapshots; 0: never compact the log", low=0, high=10_000_000)
    ] = 100
    pipeline: Annotated[int, param("maximum AppendEntries requests in flight per follower", low=1, high=10_000)] = 8
    batch: Annotated[int, param("maximum entries per AppendEntries request", low=1, high=100_000)] = 64
    membership: Annotated[
        Literal["single", "joint"],
        param("single: add or remove one voter at a time; joint: change several at once with joint consensus"),
    ] = "single"
    latency: Annotated[float, param("median one-way message delay", unit="s", low=0.0, high=3600.0)] = 0.01

    ignored_params = (
        Ignored("keys", "write_share", when={"rate": 0.0}),
        UNUSED_TOPOLOGY,
        Ignored("reads", when={"reads": "read-index", "write_share": 1.0}, commands=("get",)),
        Ignored("reads", when={"reads": "read-index", "rate": 0.0}, commands=("get",)),
        Ignored(
            "membership",
            commands=("add-server", "remove-server", "reconfigure", "join"),
            hint="it applies only when you run add-server, remove-server or reconfigure",
        ),
    )

    def input_warnings(self) -> tuple[str, ...]:
        round_trip = round(2 * self.latency * SECOND)
        if self.servers == 1 or round_trip < parse_range(self.election_timeout)[0]:
            return ()
        return (
            f"election_timeout={self.election_timeout} is too short for latency={self.latency:g}, so elections can "
            f"time out before the votes arrive; {timeout_advice(round_trip)}",
        )

    @property
    def request_timeout(self) -> int:
        """The client's retry timeout in µs, which is at least the maximum election timeout."""
        delays = TIMEOUT_MESSAGE_DELAYS * round(self.latency * SECOND)
        return max(parse_range(self.election_timeout)[1], delays, MIN_TIMEOUT_US)
