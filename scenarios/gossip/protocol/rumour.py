"""Rumour mongering (Demers et al. 1987, §1.4): an agent spreads an update until too many peers already have it."""

from __future__ import annotations

from typing import TYPE_CHECKING

from scenarios.gossip.protocol import notes
from scenarios.gossip.protocol.epidemic import Epidemic
from scenarios.gossip.protocol.messages import Answer, Entry, Feedback, Pull, Push
from scenarios.gossip.protocol.stopping import stop_rule

if TYPE_CHECKING:
    from scenarios.gossip.protocol.gossiper import Gossiper


class RumourMongering(Epidemic, frozen=True):
    """Offers only the hot rumours. Without `feedback` (blind), every contact counts as unnecessary."""

    feedback: bool

    def entries_to_spread(self, agent: Gossiper) -> tuple[Entry, ...]:
        return tuple([agent.facts[key] for key in agent.hot])

    def exchange(self, agent: Gossiper, peer: int) -> None:
        if peer == agent.id:
            entries = agent.outgoing * (agent.pushes + agent.pulls)
            agent.exchange_with_self(entries)
            for entry in entries:
                agent.count_contact(entry.key, unnecessary=True)
        elif agent.pushes:
            agent.send_updates(peer, Push(agent.outgoing, agent.pick_advert(), agent.pulls))
        else:
            agent.ctx.send(peer, Pull((), agent.pick_advert()))

    def reply_to(self, agent: Gossiper, peer_entries: tuple[Entry, ...]) -> tuple[Entry, ...] | None:
        """Return all hot rumours. An agent that has none does not reply."""
        return agent.outgoing or None

    def after_update(self, agent: Gossiper, key: str) -> None:
        agent.hot[key] = 0

    def after_redundant_update(self, agent: Gossiper, key: str) -> None:
        if key not in agent.hot:
            agent.ctx.note(notes.Stale(key))

    def after_sending(self, agent: Gossiper, message: Push | Answer) -> None:
        if not self.feedback:
            for entry in message.entries:
                agent.count_contact(entry.key, unnecessary=True)

    def after_merging(self, agent: Gossiper, sender: int, message: Push | Answer, known: list[str]) -> None:
        """Report to `sender` which of its rumours were new and which were `known`."""
        if self.feedback and message.entries:
            new = [entry.key for entry in message.entries if entry.key not in known]
            agent.ctx.send(sender, Feedback(tuple(new), tuple(known)))


def on_feedback(agent: Gossiper, sender: int, feedback: Feedback) -> None:
    """Count one contact for each rumour in `feedback`."""
    agent.note_sender(sender)
    for key in feedback.new:
        agent.count_contact(key, unnecessary=False)
    for key in feedback.known:
        agent.count_contact(key, unnecessary=True)


def count_contact(agent: Gossiper, key: str, *, unnecessary: bool) -> None:
    """Count a contact for the rumour `key`, and stop spreading it if the rule of `stopping.py` says so."""
    if key not in agent.hot:
        return
    count = stop_rule(agent.ctx.current_params).count_after(agent.hot[key], agent.rng, unnecessary=unnecessary)
    if count is not None:
        agent.hot[key] = count
    else:
        del agent.hot[key]
        agent.refresh_outgoing()
        agent.ctx.note(notes.LostInterest(key))
