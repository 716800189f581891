"""The declaration of the Raft protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.profile_spec import ProfileSpec
from scenarios.raft.protocol import messages as m
from scenarios.raft.protocol.client import Answer, Answered, Ask, Redirect
from scenarios.raft.protocol.rules import servers_to_tolerate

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
