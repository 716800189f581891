"""Anti-entropy (Demers et al. 1987, §1.3): agents compare their whole databases, and never stop."""

from __future__ import annotations

from hashlib import blake2b
from typing import TYPE_CHECKING

from msgspec import msgpack

from engine.runtime.execution.upgrades import UnreadableMessage
from scenarios.gossip.protocol.epidemic import Epidemic
from scenarios.gossip.protocol.messages import Checksum, Entry, Mismatch, Pull, Push

if TYPE_CHECKING:
    from scenarios.gossip.protocol.gossiper import Gossiper


class AntiEntropy(Epidemic, frozen=True):
    """Offers every update in every exchange. A pull always gets a reply, so silence reveals a faulty peer."""

    def entries_to_spread(self, agent: Gossiper) -> tuple[Entry, ...]:
        return tuple(agent.facts.values())

    def exchange(self, agent: Gossiper, peer: int) -> None:
        if peer == agent.id:
            agent.exchange_with_self(agent.outgoing if agent.pushes else ())
        elif agent.ctx.protocol_version > 1:
            agent.ctx.send(peer, Checksum(checksum_of(agent), agent.pick_advert()))
            agent.unanswered.setdefault(peer, agent.ticks)
        else:
            send_database(agent, peer)

    def reply_to(self, agent: Gossiper, peer_entries: tuple[Entry, ...]) -> tuple[Entry, ...]:
        """Return the entries that are newer than the peer's."""
        if not peer_entries:
            return agent.outgoing
        if peer_entries == agent.outgoing:
            return ()
        by_key = {entry.key: entry for entry in peer_entries}
        return tuple([entry for entry in agent.outgoing if entry.newer_than(by_key.get(entry.key))])


def send_database(agent: Gossiper, peer: int) -> None:
    """Send the database to `peer`, which merges it (push), replies with newer updates (pull), or does both."""
    if agent.pushes:
        agent.send_updates(peer, Push(agent.outgoing, agent.pick_advert(), agent.pulls))
    else:
        agent.ctx.send(peer, Pull(agent.outgoing, agent.pick_advert()))
    if agent.pulls:
        agent.unanswered.setdefault(peer, agent.ticks)


# Version 2 of the protocol compares checksums first


def checksum_of(agent: Gossiper) -> bytes:
    """Return a hash of the database that does not depend on the order in which the updates arrived."""
    return blake2b(msgpack.encode([agent.facts[key] for key in sorted(agent.facts)]), digest_size=8).digest()


def on_checksum(agent: Gossiper, sender: int, checksum: Checksum) -> None:
    """Compare checksums, so that agents that agree need not send their databases (§1.3)."""
    if agent.ctx.protocol_version < 2:
        agent.ctx.note(UnreadableMessage(sender, "checksum"))
        return
    agent.merge_advert(sender, checksum.advert)
    if checksum.value == checksum_of(agent):
        agent.send_answer(sender, ())
    else:
        agent.ctx.send(sender, Mismatch(agent.pick_advert()))


def on_mismatch(agent: Gossiper, sender: int, mismatch: Mismatch) -> None:
    """Send the database to a peer whose checksum differs."""
    if agent.ctx.protocol_version < 2:  # it was rolled back after it sent the checksum
        agent.ctx.note(UnreadableMessage(sender, "mismatch"))
        return
    agent.record_reply(sender)
    agent.merge_advert(sender, mismatch.advert)
    send_database(agent, sender)
