"""The declaration of the PBFT protocol."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from engine.declarations.profile_spec import ProfileSpec
from engine.protocols.replicated import Request
from scenarios.pbft.protocol import messages as m
from scenarios.pbft.protocol.notes import Answered
from scenarios.pbft.protocol.params import PbftParams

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


@diagram_for(PbftParams)
def _arrows(_: PbftParams) -> Iterator[PlacedArrow]:
    clients, replicas = Party("client"), Party("replica node", "replicas")
    replica, peers = Party("replica node", "a replica"), Party("replica node")
    yield from between(clients, replicas, MessageArrow(Request, Priority.STEP))
    yield from between(
        replica,
        peers,
        MessageArrow(m.PrePrepare, has_one_sender=True),
        m.Prepare,
        m.Commit,
        MessageArrow(m.ViewChange, is_recovery=True, has_one_sender=True),
        MessageArrow(m.NewView, Priority.RARE, is_recovery=True, shares_row=True, has_one_sender=True),
    )
    yield from between(clients, replicas, MessageArrow(m.Reply, Priority.STEP, is_awaited=True))
