"""The parameters of a test of real nodes."""

import math
import re
from typing import Annotated, Literal

from engine.base.errors import ParameterError, abbreviate
from engine.declarations.params import NetworkParams, param

WorkloadName = Literal[
    "echo",
    "unique-ids",
    "broadcast",
    "g-set",
    "g-counter",
    "pn-counter",
    "lin-kv",
    "kafka",
    "txn-list-append",
    "txn-rw-register",
]
Neighbours = Literal["grid", "line", "total", "tree", "tree2", "tree3", "tree4"]

REQUESTS_PER_CLIENT = 200  # per second, when the number of clients is derived from the rate
MAX_DERIVED_CLIENTS = 50
MAX_NODES = 100
MAX_CLIENTS = 2_000
MAX_FINAL_WAIT_S = 3600  # for the last replies and the final reads, which end by themselves
FOLLOW_UP_REVISION = 3  # from which clients follow up a last request that timed out
LATEST_REVISION = 3
SERVICES = ("lin-kv", "seq-kv", "lww-kv", "lin-tso")
_NODE_NAME = re.compile(r"[A-Za-z][A-Za-z0-9_.-]{0,31}")
_RESERVED_NAME = re.compile("|".join([r"c\d+", "node", "client", "service", *SERVICES]))


class NodeParams(NetworkParams, frozen=True, kw_only=True, cache_hash=True):
    workload: Annotated[WorkloadName, param("the requests that clients send, and the checker of the replies")] = "echo"
    nodes: Annotated[int, param("number of processes", low=1, high=MAX_NODES)] = 5
    node_ids: Annotated[str, param("the names of the nodes, separated by commas; by default they are numbered")] = ""
    rate: Annotated[float, param("requests per second, from all clients together", low=0, high=100_000)] = 20.0
    time_limit: Annotated[float, param("how long clients send requests", unit="s", low=0.001, high=86_400)] = 20.0
    clients: Annotated[int, param("clients per node; 0 derives it from the rate", low=0, high=20)] = 0
    concurrency: Annotated[int, param("clients in total; 0 uses `clients`", low=0, high=MAX_CLIENTS)] = 0
    timeout: Annotated[
        float, param("how long a client waits for a reply; 0 is 5s, or 1s for lin-kv", unit="s", low=0, high=3600)
    ] = 0.0
    recovery: Annotated[float, param("quiet time before the final reads", unit="s", low=0, high=3600)] = 10.0
    neighbours: Annotated[Neighbours, param("the topology that broadcast suggests to the nodes")] = "grid"
    consistency_models: Annotated[str, param("the models that transactions must satisfy, separated by commas")] = (
        "strict-serializable"
    )
    key_count: Annotated[int, param("keys that transactions and logs use at a time", low=1, high=10_000)] = 10
    max_txn_length: Annotated[int, param("most operations in a transaction", low=1, high=1_000)] = 4
    max_writes_per_key: Annotated[int, param("writes after which a key is replaced", low=1, high=10**9)] = 16
    availability: Annotated[float, param("share of the requests that must succeed", low=0, high=1)] = 0.0
    latency: Annotated[
        float, param("mean delay of messages among nodes and services", unit="s", low=0.0, high=3600.0)
    ] = 0.0
    latency_model: Annotated[
        Literal["constant", "uniform", "exponential", "lognormal"],
        param("distribution of delays. constant: no variation; uniform: 0 to 2 × latency; the others have a long tail"),
    ] = "constant"  # type: ignore[assignment]
    dialect: Annotated[
        Literal["swarmscope", "maelstrom"],
        param("maelstrom: nodes are numbered from n0, messages have an id, and replies may have no extra fields"),
    ] = "swarmscope"
    revision: Annotated[
        int, param("the rules of clients and network; recordings of 0.2.0 need 1", low=1, high=LATEST_REVISION)
    ] = 1

    def __post_init__(self) -> None:
        if self.node_ids and len(read_node_names(self.node_ids)) != self.nodes:
            raise ParameterError(f"node_ids must have {self.nodes} names, one for each of the nodes")

    @property
    def client_count(self) -> int:
        """The total number of clients. Each has one request open at a time."""
        wanted = min(MAX_DERIVED_CLIENTS, self.rate / REQUESTS_PER_CLIENT)
        return self.concurrency or self.nodes * (self.clients or math.ceil(wanted / self.nodes))

    @property
    def longest_test_s(self) -> float:
        """An upper bound of the test's duration, without its setup."""
        return self.time_limit + self.recovery + MAX_FINAL_WAIT_S

    @property
    def node_names(self) -> list[str]:
        if self.node_ids:
            return read_node_names(self.node_ids)
        first = 0 if self.dialect == "maelstrom" else 1
        return [f"n{first + index}" for index in range(self.nodes)]

    @property
    def client_names(self) -> list[str]:
        return [f"c{number}" for number in range(1, self.client_count + 1)]


def read_node_names(text: str) -> list[str]:
    """Return the names in `text`, which commas separate. Raise ParameterError if one is invalid or repeated."""
    names = [name.strip() for name in text.split(",")]
    if len(names) > MAX_NODES:
        raise ParameterError(f"there are {len(names):,} node names, but the limit is {MAX_NODES}")
    for name in names:
        if not _NODE_NAME.fullmatch(name):
            rule = "use a letter, followed by up to 31 letters, digits, dots, dashes or underscores"
            raise ParameterError(f"{abbreviate(name)!r} is not a valid node name; {rule}")
        if _RESERVED_NAME.fullmatch(name):
            raise ParameterError(f"{name} is the name of a client, a service or a role; use node names such as n1")
        if names.count(name) > 1:
            raise ParameterError(f"the node name {name} is repeated; give each node its own")
    return names
