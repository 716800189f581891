"""The faulty behaviours of workers."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.scheduling.protocol.worker import RUN

SLOWDOWN = 5


@will("take 5 times as long for its tasks", detail="it sends its heartbeats on time")
class Straggler(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        if remaining := agent.ctx.remaining_work(RUN):
            agent.ctx.work(RUN, remaining)  # `working` stretches it

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return SLOWDOWN * delay
