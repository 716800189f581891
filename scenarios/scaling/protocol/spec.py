"""The declaration of the protocol of the worker pool."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.scaling.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Worker pool",
    Sends("client", "coordinator", m.Submit),
    Sends("coordinator lead", "worker", m.Assign, m.Retire),
    Sends("worker", "coordinator lead", m.Hello, m.Heartbeat, m.Gone),
    Sends("coordinator", "lead", m.Assign),
    Sends("lead", "coordinator", m.Heartbeat, m.Refused),
    Reply(m.Accepted, to=m.Submit, deferred=True),
    Reply(m.Ended, to=m.Submit, key="task", deferred=True),
    Reply(m.Result, m.Refused, to=m.Assign, key="task", deferred=True),
    Reply(m.Unknown, to=m.Heartbeat),
)
