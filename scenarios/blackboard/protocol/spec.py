"""The declaration of the blackboard's protocol."""

from engine.declarations.compliance.declaration import ProtocolSpec, Reply, Sends
from scenarios.blackboard.protocol import messages as m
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
