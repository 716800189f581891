"""The Byzantine behaviours of messaging agents."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.messaging.protocol import messages
from scenarios.messaging.protocol.endpoint import Endpoint

BURST_SIZE = 20
BURST_INTERVAL_US = SECOND // 5


@will("process messages but send no acks")
class DropsAcks(Misbehaviour):
    name: str = "ungrateful"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return None if isinstance(message, (messages.Receipt, messages.Done, messages.Idle)) else message


@will("send every message twice")
class SendsTwice(Misbehaviour):
    name: str = "stammerer"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return [message, message]


@will("send 100 new messages per second")
class Flooder(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        self.wake(agent, BURST_INTERVAL_US)

    def on_wake(self, agent: Agent) -> None:
        if isinstance(agent, Endpoint):
            report_action(agent)
            for _ in range(BURST_SIZE):
                agent.produce_message()
        self.wake(agent, BURST_INTERVAL_US)
