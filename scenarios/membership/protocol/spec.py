"""The declaration of the membership protocols and of service discovery."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.membership.protocol import messages as m
from scenarios.membership.protocol.params import MembershipParams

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


@diagram_for(MembershipParams)
def _arrows(params: MembershipParams) -> Iterator[PlacedArrow]:
    member = Party("member")
    if params.detector in ("swim", "lifeguard"):
        yield from between(member, member, m.Ping, m.Ack, MessageArrow(m.PingReq, is_recovery=True))
    else:
        yield from between(member, member, m.Heartbeat)
    calls = [
        MessageArrow(m.Lookup, Priority.RARE),
        MessageArrow(m.Instances, Priority.RARE),
        MessageArrow(m.Call, Priority.STEP),
        MessageArrow(m.Result, Priority.STEP),
    ]
    yield from between(Party("client"), member, *calls)
