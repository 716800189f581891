"""The Byzantine behaviours of replicas. CRDTs assume that there are none."""

from __future__ import annotations

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.crdt.messages import Ack
from scenarios.crdt.replica import Replica
from scenarios.crdt.workload import random_request

TAMPER_INTERVAL = SECOND


class Tamper(Misbehaviour):
    """A replica that changes its state every second, without counting the change in its vector clock."""

    def begins(self, agent: Agent) -> None:
        self.wake(agent, TAMPER_INTERVAL)

    def on_wake(self, agent: Agent) -> None:
        if isinstance(agent, Replica):
            payload = agent.payload
            payload.apply(payload.prepare(random_request(payload, agent.rng), agent.id, agent.ctx.now))
            agent.report_merge(agent.id, dict(agent.clock))
        self.wake(agent, TAMPER_INTERVAL)


class Silent(Misbehaviour):
    """A replica that receives and acknowledges updates, but sends none."""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message if isinstance(message, Ack) else None


MISBEHAVIOURS = (Tamper(breaks=("strong-convergence",)), Silent(breaks=()))
