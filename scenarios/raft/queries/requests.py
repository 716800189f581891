"""The clients' open requests, and the present state of one, for the title of its history."""

import re

from engine.base.agent_names import format_agents
from engine.base.plural import noun_for
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Words
from engine.protocols.store import Command
from scenarios.raft.protocol.client import Client
from scenarios.raft.protocol.rules import QUORUM
from scenarios.raft.protocol.server import Server
from scenarios.raft.queries.cluster import servers
from scenarios.raft.queries.run import RaftRun


def describe_request(sim: RaftRun, key: str) -> Words | None:
    """Say how far a request such as `request 7 of c-1` has come. Return None if `key` names no request of this run."""
    request = _request_named(sim, key)
    return Words(key, (_state(sim, *request),)) if request else None


def entry_of_request(sim: RaftRun, key: str) -> int:
    """Return the index of the request `key` in the most up-to-date log that has it, or 0."""
    request = _request_named(sim, key)
    logs = sorted(servers(sim), key=lambda server: (-server.commit_index, -server.log.last))
    return next(filter(None, [_first_index(one, request[0].id, request[1]) for one in logs]), 0) if request else 0


def _request_named(sim: RaftRun, key: str) -> tuple[Client, int] | None:
    named = re.fullmatch(r"request (\d+) of (.+)", key)
    client = sim.agents[sim.ids[named[2]]] if named and named[2] in sim.ids else None
    if not (named and isinstance(client, Client) and 0 < int(named[1]) <= requests_given(sim, client)):
        return None
    return client, int(named[1])


def _state(sim: RaftRun, client: Client, serial: int) -> tuple[str, Tone]:
    if serial > client.serial:
        behind = f" behind request {client.serial}" if client.command else ""
        return f"not sent: it waits at {client.name}{behind}", "warn"
    holders = [(server, index) for server in servers(sim) if (index := _first_index(server, client.id, serial))]
    committed_at = next((index for server, index in holders if index <= server.commit_index), 0)
    committed = f"committed at index {committed_at:,}" if committed_at else ""
    if client.command is None or serial < client.serial:
        return f"answered; {committed}" if committed else "answered", "good"
    if committed or any(_has_applied(server, client.id, serial) for server in servers(sim)):
        return f"unanswered, but {committed or 'committed'}", "warn"
    if holders:
        names = format_agents([server.id for server, _ in holders], sim.name_of)
        return f"unanswered; in the {noun_for(len(holders), 'log')} of {names}, not known to be committed", "warn"
    readers = [server.id for server in servers(sim) if client.command in [one.command for one in server.pending_reads]]
    if readers:
        return f"unanswered; the read waits at {format_agents(readers, sim.name_of)} for a {QUORUM}", "warn"
    return "unanswered; in no server's log", "warn"


def _first_index(server: Server, client: int, serial: int) -> int:
    """Return the index of the first entry with this request in the log of `server`, or 0. A retry adds another."""
    for index, entry in enumerate(server.log.entries, server.log.start + 1):
        command = entry.what
        if isinstance(command, Command) and command.serial == serial and command.client == client:
            return index
    return 0


def _has_applied(server: Server, client: int, serial: int) -> bool:
    """Return whether `server` has applied the client's latest request, whose entry a snapshot may have replaced."""
    sessions = server.store.sessions
    return client in sessions and sessions[client][0] >= serial


def requests_given(sim: RaftRun, client: Client) -> int:
    """Count the requests of `client`, including those that wait in its backlog, or for it to thaw."""
    return client.serial + len(client.backlog) + len(sim.lifecycle.deferred.waiting.get(client.id, ()))


def open_arrivals(sim: RaftRun) -> list[int]:
    """Return when each request arrived (µs) that a running client has sent or queued."""
    return [time for client in sim.alive(Client) for time in client.arrivals]
