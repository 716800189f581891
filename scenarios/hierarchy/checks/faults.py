"""The faulty behaviours of leads and workers."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.hierarchy.protocol.worker import RESULT

SLOWDOWN = 10
MIN_ORDER_TIME = 2 * SECOND


@will("take 10 times as long per order", detail="it needs at least 2 s, and reports on time")
class SlowLead(Misbehaviour):
    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return max(MIN_ORDER_TIME, SLOWDOWN * delay)


@will("return a wrong result for each task", detail="it is too high by 1")
class WrongResults(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual + 1 if question == RESULT else usual
