"""The declaration of the protocol that synchronizes the replicas."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import Party, PlacedArrow, between, diagram_for
from scenarios.crdt.protocol import messages as m
from scenarios.crdt.protocol.params import CrdtParams

PROTOCOL = ProtocolSpec(
    "CRDT replication",
    Sends("replica", "replica", m.State, m.Delta, m.Operations),
    Reply(m.Ack, to=(m.State, m.Delta, m.Operations)),
)


@diagram_for(CrdtParams)
def _arrows(params: CrdtParams) -> Iterator[PlacedArrow]:
    replica = Party("replica")
    carriers = {"state": m.State, "delta": m.Delta, "op": m.Operations}
    yield from between(replica, replica, carriers[params.sync], m.Ack)
