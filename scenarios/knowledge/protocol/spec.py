"""The declaration of the anti-entropy protocol that replicates the knowledge graph."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.knowledge.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Knowledge gossip",
    Sends("peer", "peer", m.Digest),
    Reply(m.Deltas, to=m.Digest),
)
