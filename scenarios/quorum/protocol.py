"""The declaration of the Dynamo-style store's protocol, in which each client coordinates its own operations."""

from __future__ import annotations

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.quorum import messages as m

PROTOCOL = ProtocolSpec(
    "Quorum replication",
    Sends("client", "node", m.Read, m.Write, m.ReadRepair),
    Reply(m.ReadReply, to=m.Read, key="request"),
    Reply(m.WriteAck, to=(m.Write, m.ReadRepair), key="request"),
    # Hinted handoff
    Sends("node", "node", m.Handoff),
    Reply(m.HandoffAck, to=m.Handoff),
    # Anti-entropy
    Sends("node", "node", m.SyncRoot),
    Reply(m.SyncBranches, to=m.SyncRoot),
    Reply(m.SyncKeys, to=m.SyncBranches),
    Reply(m.SyncReply, to=m.SyncKeys),
)
