"""The declaration of the delegation protocol."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.hierarchy.protocol import messages as m
from scenarios.hierarchy.protocol.params import HierarchyParams

MEMBERS = "lead worker"  # a worker can take over from its lead

PROTOCOL = ProtocolSpec(
    "Hierarchical delegation",
    Sends(f"root {MEMBERS}", MEMBERS, m.Order),
    Sends(MEMBERS, f"root {MEMBERS}", m.Result, m.Progress, m.Probe, m.Resign),
    Reply(m.Heartbeat, to=(m.Progress, m.Probe)),
)


@diagram_for(HierarchyParams)
def _arrows(_: HierarchyParams) -> Iterator[PlacedArrow]:
    root, leads, workers = Party("root"), Party("lead"), Party("worker")
    orders = MessageArrow(m.Order, is_leftward=False)
    reports = MessageArrow(m.Progress, Priority.SIDE, is_leftward=True, is_awaited=True)
    results = MessageArrow(m.Result, is_leftward=True)
    yield from between(root, leads, orders, reports, results._replace(priority=Priority.STEP))
    yield from between(leads, workers, orders, reports, results)
