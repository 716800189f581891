"""Faulty acceptors and proposers. Paxos tolerates crashes and message loss, but each of these can violate agreement."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.messages import NO_BALLOT, Promise
from scenarios.paxos.protocol.proposer import Proposer


@will("forget each promise that it makes")
class Forgetful(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Acceptor):
            if agent.promised or agent.promised_all_slots != NO_BALLOT:
                report_action(agent)
            agent.promised = {}
            agent.promised_all_slots = NO_BALLOT
        return message


@will("break its promise", when="a lower ballot comes", detail="it accepts that ballot")
class IgnoresPromises(Misbehaviour):
    name: str = "lax"

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "may accept" or usual


@will("hide accepted values", when="it promises")
class HidesAccepted(Misbehaviour):
    name: str = "secretive"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(accepted=()) if isinstance(message, Promise) else message


@will("push its own value", when="another was accepted", detail="it ignores what the promises report")
class InsistsOnOwnValue(Misbehaviour):
    name: str = "stubborn"

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "value" and isinstance(agent, Proposer) and usual.owner != agent.id:
            return next(iter(agent.waiting.values()), usual)
        return usual


MISBEHAVIOURS = (
    *[kind(role="acceptor", breaks=("agreement",)) for kind in (Forgetful, IgnoresPromises, HidesAccepted)],
    InsistsOnOwnValue(role="proposer", breaks=("agreement",)),
)
