"""The faulty behaviours of leads and workers."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.hierarchy.protocol.worker import RESULT

SLOWDOWN = 10
MIN_ORDER_TIME = 2 * SECOND


class SlowLead(Misbehaviour):
    """will take 10 times as long per order; it needs at least 2 s, and reports on time"""

    def working(self, agent: Agent, name: Any, delay: int) -> int:
        return max(MIN_ORDER_TIME, SLOWDOWN * delay)


class WrongResults(Misbehaviour):
    """will return a wrong result for each task; it is too high by 1"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual + 1 if question == RESULT else usual
