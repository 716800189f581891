"""The Byzantine behaviours of replicas. CRDTs assume that there are none."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.crdt.protocol.messages import Ack
from scenarios.crdt.protocol.replica import Replica
from scenarios.crdt.protocol.workload import random_request

TAMPER_INTERVAL = SECOND


@will("secretly change its state every second", detail="its vector clock does not count the changes")
class Tamper(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        self.wake(agent, TAMPER_INTERVAL)

    def on_wake(self, agent: Agent) -> None:
        if isinstance(agent, Replica):
            report_action(agent)
            payload = agent.payload
            payload.apply(payload.prepare(random_request(payload, agent.rng), agent.id, agent.ctx.now))
            agent.report_merge(agent.id, dict(agent.clock))
        self.wake(agent, TAMPER_INTERVAL)


@will("keep updates to itself", detail="it still receives and acknowledges them")
class Silent(Misbehaviour):
    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message if isinstance(message, Ack) else None


MISBEHAVIOURS = (Tamper(breaks=("strong-convergence",)), Silent(breaks=()))
