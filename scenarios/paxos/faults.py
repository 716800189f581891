"""How agents of Paxos misbehave. It bears crashes and lost messages, and no lies: each of these can break agreement."""

from __future__ import annotations

from typing import Any

from engine.agent import Agent
from engine.misbehaviour import Misbehaviour
from scenarios.paxos import messages as m
from scenarios.paxos.roles import Acceptor, Proposer


class Forgetful(Misbehaviour):
    """an acceptor that forgets its promises as soon as it has made them"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Acceptor):
            agent.promised, agent.onwards = {}, m.NONE
        return message


class Lax(Misbehaviour):
    """an acceptor that keeps its promises in mind, and accepts below them all the same"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return usual or question == "may accept"


class Secretive(Misbehaviour):
    """an acceptor that says in its promises that it has accepted nothing yet"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(accepted=()) if isinstance(message, m.Promise) else message


class Stubborn(Misbehaviour):
    """a proposer that proposes its own value, whatever may have been chosen before"""

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "value" and isinstance(agent, Proposer) and usual.owner != agent.id:
            return next(iter(agent.waiting.values()), usual)
        return usual


MISBEHAVIOURS = (
    *[kind(role="acceptor", breaks=("agreement",)) for kind in (Forgetful, Lax, Secretive)],
    Stubborn(role="proposer", breaks=("agreement",)),
)
