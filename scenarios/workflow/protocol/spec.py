"""The declaration of the protocol between the orchestrator, its workers and the service."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.workflow.protocol import messages as m

PROTOCOL = ProtocolSpec(
    "Workflow",
    Sends("orchestrator", "worker", m.Assign, m.Revoke, m.Ping, m.RequestVote),
    Sends("worker", "orchestrator", m.Ready),
    Sends("worker", "service", m.Call),
    Reply(m.Heartbeat, m.Result, to=m.Assign, deferred=True),
    Reply(m.Vote, to=m.RequestVote, key="token", deferred=True),
    Reply(m.Response, to=m.Call),
)
