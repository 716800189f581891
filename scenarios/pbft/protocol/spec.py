"""The declaration of the PBFT protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.profile_spec import ProfileSpec
from engine.protocols.replicated import Request
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.notes import Answered

PROTOCOL = ProtocolSpec(
    "PBFT",
    Sends("client replica", "replica", Request),
    Sends("replica", "client", m.Reply),
    Sends("replica", "replica", m.PrePrepare, m.Prepare, m.Commit, m.Checkpoint, m.ViewChange, m.NewView),
    Sends("replica", "replica", m.Status, m.Fetch),
    Reply(m.Committed, to=m.Status),
    Reply(m.State, to=(m.Fetch, m.Status)),
)

PROFILE = ProfileSpec(
    job="consensus",
    params=lambda load: {"f": load.f, "clients": load.clients, "requests": 1},
    replica_role="replica",
    client_role="client",
    leader_title="primary",
    request="pay {client} r0 1",
    completed=Answered,
)
