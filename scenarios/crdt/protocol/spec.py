"""The declaration of the protocol that synchronizes the replicas."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.crdt.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "CRDT replication",
    Sends("replica", "replica", m.State, m.Delta, m.Operations),
    Reply(m.Ack, to=(m.State, m.Delta, m.Operations)),
)
