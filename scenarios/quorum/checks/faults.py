"""Faulty nodes."""

from typing import Any

from engine.base.streams import Stream
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.quorum.protocol.messages import Read, ReadRepair, Write
from scenarios.quorum.protocol.node import Node


class IntermittentNode(Node):
    """A node that is reachable during each operation with the probability `uptime`, independently of all others."""

    def on_message(self, sender: int, message: Any) -> None:
        if isinstance(message, (Read, Write, ReadRepair)):
            operation, _ = message.request
            if not Stream(self.ctx.seed, f"uptime/{self.name}/{operation}").chance(self._params.uptime):
                return
        super().on_message(sender, message)


@will("acknowledge writes without storing them", detail="it does the same with read repairs")
class DropWrites(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        return message.but(versions=()) if isinstance(message, (Write, ReadRepair)) else message


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    DropWrites(role="node", breaks=("linearizable", "read-your-writes", "monotonic-reads", "no-lost-writes")),
)
