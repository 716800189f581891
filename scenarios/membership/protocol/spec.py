"""The declaration of the membership protocols and of service discovery."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.membership.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Group membership",
    Sends("member", "member", m.Ping, m.PingReq, m.Heartbeat, m.Gossip, m.Reconnect, m.Sync),
    Reply(m.Ack, to=(m.Ping, m.PingReq), key="sequence", deferred=True),  # a helper forwards the target's ack
    Reply(m.Nack, to=m.PingReq, key="sequence", deferred=True),
    # Service discovery
    Sends("client", "member", m.Lookup, m.Call),
    Reply(m.Instances, to=m.Lookup, key="asked_at"),
    Reply(m.Result, to=m.Call, key="number", deferred=True),
)
