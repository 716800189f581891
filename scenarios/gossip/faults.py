"""How agents of gossip misbehave."""

from __future__ import annotations

from typing import Any

from engine.agent import Agent
from engine.misbehaviour import Misbehaviour, world_of
from scenarios.gossip.gossiper import Gossiper
from scenarios.gossip.messages import LONGEST_TEXT, Answer, Entry, Feedback, Hello, Pull, Push, Welcome

LIE = ", says "  # what a liar puts between a fact's words and its own name


class Silent(Misbehaviour):
    """listens and asks, but tells and answers nothing"""

    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        """It takes in what comes with a question, and not the question."""
        if isinstance(message, (Pull, Hello)):
            return Welcome(message.advert)
        return message.but(asks=False) if isinstance(message, Push) else message

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        """Its own questions are all that is left."""
        if isinstance(message, Push):
            world_of(agent).meters.count("updates", -len(message.entries))
            return message.but(entries=()) if message.asks else None
        return None if isinstance(message, Feedback) else message


class Liar(Misbehaviour):
    """changes the words of every fact it passes on, and keeps the version"""

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(message, (Push, Answer)):
            return message
        lie = f"{LIE}{agent.name}"
        return message.but(entries=tuple([_reworded(entry, lie) for entry in message.entries]))


class Fabricator(Misbehaviour):
    """makes up a fact of its own and spreads it"""

    def begins(self, agent: Agent) -> None:
        assert isinstance(agent, Gossiper)
        agent.be_told(Entry(f"lie of {agent.name}", 1, agent.id, "the ferry has sunk"))


def _reworded(entry: Entry, lie: str) -> Entry:
    """The same whatever other liars made of it before."""
    return entry.but(text=entry.text.partition(LIE)[0][: LONGEST_TEXT - len(lie)] + lie)
