"""The lasting states in which Raft cannot do some of its work until a repair."""

from __future__ import annotations

from engine.base.plural import list_names, plural
from engine.views.stopped import running
from scenarios.common.silence import can_exchange
from scenarios.raft.protocol.client import Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.electorate import count_reachable, running_voters
from scenarios.raft.queries.run import RaftRun


def describe_reach(sim: RaftRun, server: Server) -> str:
    """Return the voters on the side of `server`, as in `3 of 5 servers`."""
    return f"{count_reachable(sim, server):,} of {plural(len(server.members.voters), 'server')}"


def describe_shortage(sim: RaftRun, best: Server) -> tuple[str, str]:
    """Return a clause on the voters that `best` reaches, which are too few, and one on how many it needs."""
    reach, voters = describe_reach(sim, best), len(running_voters(sim))
    needed = f"a {QUORUM} needs {best.members.quorum_size:,}"
    if best.members.old:
        needed = f"joint consensus needs a {QUORUM} of both configurations"
    if not voters:
        return "no server runs", needed
    if count_reachable(sim, best) == voters:
        return f"only {reach} {'runs' if voters == 1 else 'run'}", needed
    if count_reachable(sim, best) == 1:
        return "no two servers can exchange messages", needed
    return f"at most {reach} can reach each other", needed


def cut_off_clients(sim: RaftRun, leader: Server) -> list[Client]:
    """Return the running clients that cannot exchange messages with `leader`."""
    return [client for client in running(sim, Client) if not can_exchange(sim, client.id, leader.id)]


def describe_cut_off(sim: RaftRun, clients: list[Client], leader: Server) -> str:
    """Return a clause on the `clients` that are cut off from `leader`. An idle client has missed no answer yet."""
    verb = "hear" if any(sim.network.is_open(client.id, leader.id) for client in clients) else "reach"
    names, gets = list_names([client.name for client in clients]), "gets" if len(clients) == 1 else "get"
    harm = f", and {gets} no answer" if all(client.command for client in clients) else ""
    return f"{names} cannot {verb} the leader {leader.name}{harm}"
