"""Faulty processes and bargainers."""

from typing import Any

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour
from scenarios.negotiation.protocol.process import WORK


@will("keep its leases", when="its job is due", detail="it never finishes, and keeps renewing them")
class Hoarder(Misbehaviour):
    def on_timer(self, agent: Agent, name: Any) -> bool:
        if name == WORK:
            agent.ctx.work(WORK, SECOND)  # so that it finishes once it is honest again
        return bool(name != WORK)


@will("offer too little", when="it bargains", detail="it offers half of what its opponent would accept")
class Greedy(Misbehaviour):
    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual / 2 if question == "offer" else usual


MISBEHAVIOURS: tuple[Misbehaviour, ...] = (
    Hoarder(role="process", breaks=("jobs-finish",)),
    Greedy(role="bargainer", breaks=("bargainers-agree",)),
)
