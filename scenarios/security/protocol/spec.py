"""The declaration of the security scenario's protocol.

Each packet takes two hops, to the broker and from it, so a response does not answer the agent that delivered the call.
An attack sends well-formed packets over these routes: the defences and the invariants detect it, not the declaration.
"""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.security.protocol import messages as m
from scenarios.security.protocol.params import SecurityParams

CALLERS = "client party"
RESPONDERS = "worker party"
MEMBERS = "worker client party"

PROTOCOL = ProtocolSpec(
    "Secure task exchange",
    Sends(MEMBERS, "broker", m.Handshake),
    Sends("broker", MEMBERS, m.Handshake),
    Sends(CALLERS, "broker", m.Call),
    Sends("broker", RESPONDERS, m.Call),
    Sends(RESPONDERS, "broker", m.Response),
    Sends("broker", CALLERS, m.Response),
    # Revocation and audits
    Sends("authority", MEMBERS, m.RevocationList),
    Sends("auditor", f"authority {MEMBERS}", m.AuditRequest),
    Reply(m.AuditReply, to=m.AuditRequest),
)


@diagram_for(SecurityParams)
def _arrows(_: SecurityParams) -> Iterator[PlacedArrow]:
    callers, broker, responders = Party(CALLERS), Party("broker"), Party(RESPONDERS)
    handshake = MessageArrow(m.Handshake, Priority.SIDE, is_leftward=False, is_recovery=True)
    call, response = MessageArrow(m.Call, is_leftward=False), MessageArrow(m.Response, is_leftward=True)
    yield from between(callers, broker, handshake, call)
    yield from between(broker, responders, call, response._replace(priority=Priority.STEP))
    yield from between(callers, broker, response)
