"""The declaration of the delegation protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.hierarchy.protocol import messages as m

MEMBERS = "lead worker"  # a worker can take over from its lead

PROTOCOL = ProtocolSpec(
    "Hierarchical delegation",
    Sends(f"root {MEMBERS}", MEMBERS, m.Order),
    Sends(MEMBERS, f"root {MEMBERS}", m.Result, m.Progress, m.Probe, m.Resign),
    Reply(m.Heartbeat, to=(m.Progress, m.Probe)),
)
