"""The declaration of the protocol of the worker pool."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.scaling.protocol import messages as m
from scenarios.scaling.protocol.params import ScalingParams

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


@diagram_for(ScalingParams)
def _arrows(params: ScalingParams) -> Iterator[PlacedArrow]:
    clients, coordinator, workers, leads = Party("client"), Party("coordinator"), Party("worker"), Party("lead")
    work = m.Assign, m.Result, MessageArrow(m.Heartbeat, Priority.STEP, is_awaited=True)
    yield from between(clients, coordinator, MessageArrow(m.Submit, Priority.STEP))
    yield from between(coordinator, leads, *work)
    yield from between(
        leads if params.teams > 1 else coordinator,
        workers,
        *work,
        MessageArrow(m.Hello, Priority.RARE, is_recovery=True),
        MessageArrow(m.Retire, Priority.RARE, is_recovery=True),
    )
