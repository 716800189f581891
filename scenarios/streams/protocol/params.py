"""The parameters of the streams scenario."""

from collections.abc import Collection
from typing import Annotated, Literal, Self

from msgspec.structs import replace

from engine.declarations.ignored_params import UNUSED_TOPOLOGY, Ignored
from engine.declarations.params import NetworkParams, param
from scenarios.streams.protocol.schema_input import is_file_name

MAX_PARTITIONS = 2_000  # in all input topics together
SESSION_LATENCIES = 24  # the default session timeout is at least this many message delays
MIN_SESSION_LATENCIES = 6  # a shorter session timeout gives a warning


class StreamsParams(NetworkParams, frozen=True, kw_only=True):
    """The cluster, the producers' guarantees, the consumer group and the load."""

    brokers: Annotated[int, param("number of brokers", low=1, high=100)] = 3
    topics: Annotated[int, param("number of input topics, named t0, t1 and so on", low=1, high=100)] = 1
    partitions: Annotated[int, param("partitions per input topic", low=1, high=MAX_PARTITIONS)] = 6
    replication: Annotated[int, param("replicas per partition; at most the number of brokers", low=1, high=100)] = 3
    acks: Annotated[
        Literal["0", "1", "all"],
        param("when a write succeeds. 0: when it is sent; 1: when the leader has it; all: when the whole ISR has it"),
    ] = "all"
    idempotent: Annotated[bool, param("leaders recognize a producer's retries, and append each batch once")] = True
    unclean_election: Annotated[
        bool, param("a replica outside the ISR may become leader if no in-sync replica is alive; this loses records")
    ] = False
    consumers: Annotated[int, param("initial number of consumers in the group", low=1, high=1_000)] = 3
    assignor: Annotated[
        Literal["range", "round-robin", "sticky", "cooperative-sticky"],
        param("how the group divides the partitions among its members"),
    ] = "range"
    compatibility: Annotated[
        Literal["backward", "forward", "full"],
        param("backward: a new schema must read data of the latest one; forward: the reverse; full: both"),
    ] = "backward"
    rate: Annotated[
        float, param("commands that the orchestrator produces per second; 0: only on request", low=0.0, high=100_000.0)
    ] = 6.0
    records: Annotated[int, param("commands after which the run ends; 0: no end", low=0, high=100_000_000)] = 0
    process_time: Annotated[
        float, param("time that a consumer needs for one record", unit="s", low=0.0, high=3600.0)
    ] = 0.001
    retention: Annotated[
        int, param("records that each partition keeps; older ones are deleted, read or not", low=1, high=1_000_000)
    ] = 500
    session_timeout: Annotated[
        float,
        param(
            "silence after which a consumer is evicted, a broker is fenced, or a follower leaves the ISR",
            unit="s",
            low=0.03,
            high=86_400.0,
        ),
    ] = 3.0
    max_poll_interval: Annotated[
        float,
        param(
            "time on one attempt at a record after which a consumer leaves the group",
            unit="s",
            low=0.001,
            high=86_400.0,
        ),
    ] = 5.0
    partition_counts: Annotated[
        str, param("partitions of each input topic, such as 1,2,3; replaces topics and partitions")
    ] = ""
    subscriptions: Annotated[
        str, param("topics of the first consumers, such as t0;t0,t1; all other consumers subscribe to every topic")
    ] = ""
    schema: Annotated[
        str, param("first Avro schema of the commands, as JSON or a file; empty: a built-in one", is_input=True)
    ] = ""
    new_schema: Annotated[
        str, param("Avro schema, as JSON or a file, that register-schema proposes if it has no argument", is_input=True)
    ] = ""
    latency: Annotated[float, param("median one-way message delay", unit="s", low=0.0, high=3600.0)] = 0.01

    ignored_params = (
        UNUSED_TOPOLOGY,
        Ignored("idempotent", when={"acks": "0"}, hint="a producer that gets no acknowledgements never retries"),
        Ignored("topics", "partitions", unless={"partition_counts": ""}, hint="partition_counts replaces it"),
        Ignored("unclean_election", when={"replication": 1}, hint="there is no other replica to elect"),
        Ignored(
            "compatibility",
            "new_schema",
            commands=("register-schema",),
            hint="it applies only when you run register-schema",
        ),
    )

    def with_derived_defaults(self, explicit: Collection[str]) -> Self:
        """Limit the default replication to the brokers, and lengthen the default session timeout on a slow network."""
        params = self
        if "replication" not in explicit:
            params = replace(params, replication=min(self.replication, self.brokers))
        if "session_timeout" not in explicit:
            params = replace(params, session_timeout=max(self.session_timeout, SESSION_LATENCIES * self.latency))
        return params

    def file_parameters(self) -> tuple[str, ...]:
        return tuple([name for name in ("schema", "new_schema") if is_file_name(getattr(self, name))])

    def input_warnings(self) -> tuple[str, ...]:
        warnings = []
        if self.process_time > self.max_poll_interval:
            warnings.append(
                f"process_time={self.process_time:g} exceeds max_poll_interval={self.max_poll_interval:g}, so "
                f"consumers leave the group before they commit; try max_poll_interval={2 * self.process_time:g}"
            )
        if self.session_timeout < MIN_SESSION_LATENCIES * self.latency:
            warnings.append(
                f"session_timeout={self.session_timeout:g} is too short for latency={self.latency:g}, so healthy "
                f"agents may time out; try session_timeout={SESSION_LATENCIES * self.latency:g}"
            )
        return tuple(warnings)
