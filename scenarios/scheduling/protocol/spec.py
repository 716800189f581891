"""The declaration of the protocol between the scheduler and its workers."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.scheduling.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Task scheduling",
    Sends("scheduler", "worker", m.Assign, m.Cancel),
    Sends("worker", "scheduler", m.Heartbeat),
    Reply(m.Result, to=m.Assign, deferred=True),
)
