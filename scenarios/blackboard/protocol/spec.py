"""The declaration of the blackboard's protocol."""

from __future__ import annotations

from collections.abc import Iterator

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from engine.declarations.diagram import MessageArrow, Party, PlacedArrow, Priority, between, diagram_for
from scenarios.blackboard.protocol import messages as m
from scenarios.blackboard.protocol.params import BlackboardParams
from scenarios.common.topics import Backlog, Fetch, Record

PROTOCOL = ProtocolSpec(
    "Blackboard",
    Sends("board", "controller source", Record, m.Problem, m.Change, m.Outcome),
    Sends("controller source", "board", Fetch),
    Sends("source", "controller", m.Offer),
    Sends("controller", "source", m.Activation),
    Sends("source", "board", m.Contribution),
    Sends("controller", "board", m.Idle),
    Reply(Backlog, to=Fetch),
)


@diagram_for(BlackboardParams)
def _arrows(_: BlackboardParams) -> Iterator[PlacedArrow]:
    board, controller, sources = Party("board"), Party("controller"), Party("source")
    yield from between(board, sources, m.Change)
    yield from between(controller, sources, MessageArrow(m.Offer, Priority.STEP), m.Activation)
    yield from between(board, sources, m.Contribution)
