"""The declaration of the Dynamo-style store's protocol, in which each client coordinates its own operations.

- **Versions.** A put or delete first reads the key, and writes a version whose vector clock descends from what it read.
  Concurrent versions are kept as siblings until the next write. A get returns all of them. A client runs its commands
  one after another.
- **Hinted handoff.** With `sloppy=yes`, the next node on the ring stands in for a replica that has timed out. It keeps
  the write with a hint, and tries to deliver it once per second. Hints do not expire.
- **Read repair.** A get updates the stale replicas among its first `r` replies before it returns, and the others in the
  background.
- **Anti-entropy.** Each node compares a Merkle tree with one peer after another, and they exchange the keys in the
  branches that differ. The trees are built for each comparison, and only the root and its eight branches are compared.
- **Tombstones.** A delete writes a tombstone, which is purged after `grace` unless it has a live sibling. If a replica
  has missed the delete for that long, repair brings the deleted value back. The Dynamo paper does not describe deletes,
  so this follows Cassandra.

Clocks decide only when a tombstone is purged: its grace period starts on the writer's clock and ends on the replica's.
Metrics and invariants use vector clocks and true time.
"""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.quorum.protocol import messages as m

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
