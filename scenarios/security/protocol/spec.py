"""The declaration of the security scenario's protocol.

Each packet takes two hops, to the broker and from it, so a response does not answer the agent that delivered the call.
An attack sends well-formed packets over these routes: the defences and the invariants detect it, not the declaration.
"""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.security.protocol import messages as m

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
    Sends(RESPONDERS, "broker", m.Nack),
    Sends("broker", CALLERS, m.Nack),
    # Revocation and audits
    Sends("authority", MEMBERS, m.RevocationList),
    Sends("auditor", f"authority {MEMBERS}", m.AuditRequest),
    Reply(m.AuditReply, to=m.AuditRequest),
)
