"""The settings that all runs of a profile share, and the declaration that adapts a scenario to them."""

from collections.abc import Callable, Mapping
from typing import Annotated, Any

from msgspec import Struct

from engine.declarations.notes import Note
from engine.declarations.params import NetworkParams, param

MAX_CLIENTS = 100


class ProfileParams(NetworkParams, frozen=True, kw_only=True):
    """The size of the cluster, the load and the network."""

    f: Annotated[int, param("faulty replicas that each cluster tolerates", low=1, high=33)] = 1
    clients: Annotated[int, param("number of clients", low=1, high=MAX_CLIENTS)] = 2
    rate: Annotated[float, param("requests per second from all clients together", low=0.01, high=10_000.0)] = 5.0
    deadline: Annotated[
        float,
        param("time within which a request must complete to count as available", unit="s", low=0.001, high=3600.0),
    ] = 1.0
    latency: Annotated[float, param("median delay of a link", unit="s", low=0.0, high=3600.0)] = 0.01


class ProfileSpec(Struct, frozen=True, kw_only=True):
    """Tells a profile how to set up a scenario, give it a request, and see the request complete.

    Only scenarios with the same `job` are compared. `params` returns the scenario's parameters for the shared ones.
    They must limit its own workload to one request from its first client, which warms the cluster up. `request` is a
    command with the placeholders `{client}` and `{number}`, and the client records the note `completed` for it.

    If the leader has the role of the clients, `has_leader_among_clients` reserves the first such agent for leading: it
    gets no load, so that a fault of the leader stops no client. `is_pipelined` says that a client sends a request
    without waiting for the previous one.
    """

    job: str
    params: Callable[[ProfileParams], Mapping[str, Any]]
    replica_role: str
    client_role: str
    leader_title: str
    request: str
    completed: type[Note]
    has_leader_among_clients: bool = False
    is_pipelined: bool = False
