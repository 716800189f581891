"""Helpers that test one server directly, and a cluster in which the test delivers each message and moves each clock."""

from collections.abc import Hashable, Sequence
from typing import Any

from engine.base.duration import MILLISECOND
from engine.base.streams import Stream
from engine.protocols.log import Entry, Log
from engine.protocols.store import Command
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import NOBODY, Ask
from scenarios.raft.protocol.membership import Membership
from scenarios.raft.protocol.messages import Snapshot
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.server import Server
from tests.support.handlers import (
    expire,
    receive,
    set_time,
    started_run,
)

TIMEOUT = 150 * MILLISECOND  # the minimum election timeout; the maximum is twice that


class FakeContext:
    """The parts of `Context` that a server uses."""

    def __init__(self, cluster: Cluster, id: int) -> None:
        self.cluster = cluster
        self.id = id
        self.steady = 10 * TIMEOUT
        self.timers: dict[Hashable, int] = {}

    def send(self, to: int, message: Any) -> None:
        if to:  # Agent 0 is the client.
            self.cluster.messages.append((self.id, to, message))

    def set_timer(self, name: Hashable, delay: int) -> None:
        self.timers[name] = self.steady + delay

    def cancel_timer(self, name: Hashable) -> None:
        self.timers.pop(name, None)

    def note(self, note: Any) -> None:
        self.cluster.notes.append((self.id, note))

    def choose(self, question: str, usual: Any) -> Any:
        return usual

    def count(self, name: str, amount: int = 1) -> None:
        pass

    def name_of(self, agent: int) -> str:
        return f"s{agent}"

    def peers(self, role: str = "") -> list[int]:
        return [server for server in self.cluster.servers if server != self.id]


class Cluster:
    """Servers 1 to n. They start from a snapshot at `index` in term 1."""

    def __init__(self, servers: int, index: int = 0, members: Membership | None = None, **params: Any) -> None:
        self.params = RaftParams(servers=servers, **params)
        self.messages: list[tuple[int, int, Any]] = []
        self.notes: list[tuple[int, Any]] = []
        self.servers: dict[int, Server] = {}
        initial = members or Membership(tuple(range(1, servers + 1)))
        for id in range(1, servers + 1):
            self.add(id, Snapshot(index, int(index > 0), initial))

    def __getitem__(self, server: int) -> Server:
        return self.servers[server]

    def add(self, id: int, snapshot: Snapshot | None = None) -> None:
        """Start a server from `snapshot`, or with an empty state."""
        server = self.servers[id] = Server(self.params)
        server.id = id
        server.name = f"s{id}"
        server.rng = Stream(0, str(id))
        server.ctx = FakeContext(self, id)  # type: ignore[assignment]
        if snapshot is not None:
            server.snapshot = snapshot
            server.log = Log(snapshot.index, snapshot.term, [], snapshot.index)
        server.on_start()

    def settle(self, *servers: int) -> None:
        """Deliver messages among `servers` (default: all) until none is left."""
        among = servers or tuple(self.servers)
        while batch := [envelope for envelope in self.messages if envelope[0] in among and envelope[1] in among]:
            self.deliver(batch)

    def deliver_to(self, *servers: int) -> None:
        """Deliver the messages that are in flight to `servers`."""
        self.deliver([envelope for envelope in self.messages if envelope[1] in servers])

    def deliver(self, batch: Sequence[tuple[int, int, Any]]) -> None:
        for envelope in batch:
            self.messages.remove(envelope)
        for sender, to, message in batch:
            self[to].on_message(sender, message)

    def drop_messages_to(self, *servers: int) -> None:
        self.messages = [envelope for envelope in self.messages if envelope[1] not in servers]

    def elect(self, server: int) -> None:
        """Start an election on `server` and deliver all messages."""
        self[server].start_election(pre_vote=self.params.prevote)
        self.settle()

    def propose(self, server: int, *values: str) -> None:
        """Send `server` a set_log request for each value."""
        for value in values:
            self[server].on_ask(0, Ask(Command(0, len(self.notes) + 1, "write", "x", value)))

    def advance_clock(self, server: int, time: int) -> None:
        """Advance the clock of `server` by `time` µs and fire its timers."""
        ctx: Any = self[server].ctx
        end = ctx.steady + time
        while due := sorted([(at, name) for name, at in ctx.timers.items() if at <= end]):
            deadline, name = due[0]
            ctx.steady = max(ctx.steady, deadline)
            del ctx.timers[name]
            self[server].on_timer(name)
        ctx.steady = end

    def heartbeat(self, server: int) -> None:
        """Advance the clock of `server` by one heartbeat interval."""
        self.advance_clock(server, self[server].heartbeat_interval)

    def progress(self, leader: int) -> dict[int, tuple[int, int]]:
        """Return the leader's match index and next index for each follower."""
        server = self[leader]
        return {peer: (server.match_index[peer], server.next_index[peer]) for peer in server.next_index}

    def terms(self, server: int) -> list[int]:
        """Return the term of each entry in the log of `server`."""
        return [entry.term for entry in self[server].log.entries]

    def each(self, attribute: str) -> list[Any]:
        """Return `attribute` of each server."""
        return [getattr(server, attribute) for server in self.servers.values()]

    def set_log(self, server: int, *terms: int) -> None:
        """Append one entry per term to the log of `server`."""
        log = self[server].log
        log.append(*[Entry(term, f"{term}.{place}") for place, term in enumerate(terms, log.last + 1)])
        self[server].term = terms[-1]
        self[server].voted_for = NOBODY


# --- direct tests of one server -------------------------------------------------------------------

CLIENT = 5
VOTERS = (0, 1, 2)
"""The default configuration. Servers 3 and 4 exist, but are not members."""


def new_follower(voters: tuple[int, ...] = VOTERS, **params: Any) -> Any:
    """Return server 0 at time 0, in term 0 and with an empty log."""
    server = started_run("raft", rate=0, clients=1, **params).agents[0]
    server.snapshot = Snapshot(members=Membership(voters))
    server.on_start()
    return server


def new_leader(voters: tuple[int, ...] = VOTERS, **params: Any) -> Any:
    """Return server 0 as the leader of term 1, after all followers have acknowledged its no-op entry."""
    server = new_follower(voters, **params)
    win_election(server)
    acknowledge(server, *voters[1:])
    return server


def wait(server: Server, duration: int) -> None:
    """Let `duration` µs pass, without any timer expiring."""
    set_time(server, server.ctx.true_time + duration)


def time_out(server: Server) -> list[Any]:
    """Let the longest election timeout pass, and return what `server` sends."""
    wait(server, 2 * TIMEOUT)
    return expire(server, "election")


def win_election(server: Server) -> list[Any]:
    """Make `server` the leader of the next term, and return what it sends as the leader."""
    time_out(server)
    return [sent for voter in server.members.voters[1:] for sent in receive(server, voter, m.Vote(server.term, True))]


def acknowledge(leader: Server, *followers: int, index: int | None = None) -> list[Any]:
    """Make `followers` acknowledge the log up to `index` (default: all of it), and return what `leader` sends."""
    response = m.Appended(leader.term, True, leader.log.last if index is None else index, leader.ctx.steady)
    return [sent for follower in followers for sent in receive(leader, follower, response)]


def append(follower: Server, *payloads: Any, term: int = 1, commit: int = 0, sent: int = 0) -> list[Any]:
    """Make server 1, as the leader of `term`, add entries to the log of `follower`. Return the response."""
    log, entries = follower.log, tuple([Entry(term, payload) for payload in payloads])
    return receive(follower, 1, m.AppendEntries(term, log.last, log.term_at(log.last), entries, commit, sent))


def write(server: Server, *serials: int) -> list[Any]:
    """Ask `server` to write each serial number to the key x, and return what it sends."""
    requests = [Ask(Command(CLIENT, serial, "write", "x", serial)) for serial in serials]
    return [sent for request in requests for sent in receive(server, CLIENT, request)]


def read(server: Server) -> list[Any]:
    return receive(server, CLIENT, Ask(Command(CLIENT, 99, "read", "x")))
