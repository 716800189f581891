"""Byzantine behaviours of gossip agents."""

from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.intent import will
from engine.declarations.misbehaviour import Misbehaviour, report_action, world_of
from scenarios.gossip.protocol.gossiper import Gossiper
from scenarios.gossip.protocol.messages import (
    MAX_TEXT_LENGTH,
    Answer,
    Checksum,
    Entry,
    Feedback,
    Hello,
    Pull,
    Push,
    Welcome,
)
from scenarios.gossip.protocol.notes import Heard
from scenarios.gossip.queries import cluster, counters
from scenarios.gossip.queries.run import GossipRun

LIE_SEPARATOR = ", says "  # A Byzantine agent appends this and its own name to the text of an update
INVENTED_KEY = "lie of "  # followed by the name of the Byzantine agent


@will("keep updates to itself", detail="it still receives and requests them, but sends no replies")
class Silent(Misbehaviour):
    def incoming(self, agent: Agent, sender: int, message: Any) -> Any:
        """Keep the updates and the advertisement in a request, but remove the request for a reply."""
        if isinstance(message, (Pull, Hello, Checksum)):
            return Welcome(message.advert)
        return message.but(asks=False) if isinstance(message, Push) else message

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        """Remove updates from pushes and drop feedback, so that only the agent's own requests remain."""
        if isinstance(message, Push):
            counters.UPDATES.add(world_of(agent), -len(message.entries))
            return message.but(entries=()) if message.asks else None
        return None if isinstance(message, Feedback) else message


@will("alter the text of updates that it forwards", detail="it keeps their versions")
class Falsifier(Misbehaviour):
    name: str = "liar"

    def outgoing(self, agent: Agent, to: int, message: Any) -> Any:
        if not isinstance(message, (Push, Answer)):
            return message
        lie = f"{LIE_SEPARATOR}{agent.name}"
        return message.but(entries=tuple([_falsify(entry, lie) for entry in message.entries]))


@will("invent an update and spread it")
class Fabricator(Misbehaviour):
    def begins(self, agent: Agent) -> None:
        assert isinstance(agent, Gossiper)
        report_action(agent)
        agent.publish(Entry(f"{INVENTED_KEY}{agent.name}", 1, agent.id, "the ferry has sunk"))


def is_false(update: Heard) -> bool:
    """Return whether `update` has the marks of a `Falsifier` or a `Fabricator`."""
    return LIE_SEPARATOR in update.text or update.key.startswith(INVENTED_KEY)


def has_liar(sim: GossipRun) -> bool:
    """Return whether a live agent is a `Falsifier`."""
    return any(agent.mode == Falsifier().name for agent in cluster.live_agents(sim))


def holders_of_false_text(sim: GossipRun, key: str) -> set[int]:
    """Return the live agents that hold a text for `key` that a `Falsifier` has altered."""
    live = [agent.id for agent in cluster.live_agents(sim)] if sim.lifecycle.misbehaved else []
    entries = zip(live, cluster.entries_of(sim, live, key), strict=True)
    return {agent for agent, entry in entries if entry and LIE_SEPARATOR in entry.text}


def _falsify(entry: Entry, lie: str) -> Entry:
    """Return `entry` with the suffix `lie` in place of any suffix that another Byzantine agent added."""
    return entry.but(text=entry.text.partition(LIE_SEPARATOR)[0][: MAX_TEXT_LENGTH - len(lie)] + lie)
