"""Faulty acceptors and proposers. Paxos tolerates crashes and message loss, but each of these can violate agreement."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import Misbehaviour, report_action
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.messages import NO_BALLOT, Promise
from scenarios.paxos.protocol.proposer import Proposer


class Forgetful(Misbehaviour):
    """will forget each promise that it makes"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        if isinstance(agent, Acceptor):
            if agent.promised or agent.promised_all_slots != NO_BALLOT:
                report_action(agent)
            agent.promised = {}
            agent.promised_all_slots = NO_BALLOT
        return message


class IgnoresPromises(Misbehaviour):
    """will break its promise when a lower ballot comes; it accepts that ballot"""

    name: str = "lax"

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        return question == "may accept" or usual


class HidesAccepted(Misbehaviour):
    """will hide accepted values when it promises"""

    name: str = "secretive"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        return message.but(accepted=()) if isinstance(message, Promise) else message


class InsistsOnOwnValue(Misbehaviour):
    """will push its own value when another was accepted; it ignores what the promises report"""

    name: str = "stubborn"

    def choose(self, agent: Agent, question: str, usual: Any) -> Any:
        if question == "value" and isinstance(agent, Proposer) and usual.owner != agent.id:
            return next(iter(agent.waiting.values()), usual)
        return usual


MISBEHAVIOURS = (
    *[kind(role="acceptor", breaks=("agreement",)) for kind in (Forgetful, IgnoresPromises, HidesAccepted)],
    InsistsOnOwnValue(role="proposer", breaks=("agreement",)),
)
