"""The declaration of the Raft protocol."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.agent import Agent
from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from engine.declarations.profile_spec import ProfileSpec
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import Answer, Answered, Ask, Redirect
from scenarios.raft.protocol.params import RaftParams
from scenarios.raft.protocol.rules import servers_to_tolerate
from scenarios.raft.protocol.server import Server

PROTOCOL = ProtocolSpec(
    "Raft",
    Sends("server", "server", m.RequestVote, m.AppendEntries, m.Heartbeat, m.InstallSnapshot),
    Sends("server", "server", m.TimeoutNow, m.AddServer, m.Removed),
    Sends("client", "server", Ask),
    Sends("server", "client", Answer),  # a new leader also answers the requests that its predecessor received
    Reply(m.Vote, to=m.RequestVote),
    Reply(m.Appended, to=(m.AppendEntries, m.InstallSnapshot), key="sent"),
    Reply(m.Heard, to=m.Heartbeat),
    Reply(Redirect, to=Ask, deferred=True),
)

PROFILE = ProfileSpec(
    job="consensus",
    params=lambda load: {
        "servers": servers_to_tolerate(load.f),
        "clients": load.clients,
        "requests": 1,
        "rate": 1000.0,
    },
    replica_role="server",
    client_role="client",
    leader_title="leader",
    request="put {client} k1 {number}",
    completed=Answered,
)


def _is_leader(agent: Agent) -> bool:
    return isinstance(agent, Server) and agent.raft_state == "leader"


def _is_candidate(agent: Agent) -> bool:
    return isinstance(agent, Server) and agent.raft_state in ("pre-candidate", "candidate")


@diagram_for(RaftParams)
def _arrows(_: RaftParams) -> Iterator[PlacedArrow]:
    clients, servers = Party("client"), Party("server")
    leader, followers = Party("server", "leader", holds=_is_leader), Party("server", "followers")
    candidate, voters = Party("server", "candidate", holds=_is_candidate), Party("server", "other servers")
    yield from between(
        candidate,
        voters,
        MessageArrow(m.RequestVote, is_recovery=True),
        MessageArrow(m.Vote, Priority.STEP, is_recovery=True),
    )
    yield from between(clients, servers, MessageArrow(Ask, Priority.SIDE))
    yield from between(
        leader,
        followers,
        m.AppendEntries,
        MessageArrow(m.Appended, Priority.STEP),
        m.Heartbeat,
        MessageArrow(m.Heard, Priority.RARE),
    )
    yield from between(clients, servers, MessageArrow(Answer, Priority.SIDE))
