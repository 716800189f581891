"""The decisions in which the two protocols, `anti_entropy.py` and `rumour.py`, differ."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec import Struct

from scenarios.gossip.protocol.messages import Answer, Entry, Push

if TYPE_CHECKING:
    from scenarios.gossip.protocol.gossiper import Gossiper


class Epidemic(Struct, frozen=True):
    """A protocol for spreading updates. It keeps all state in the `agent` that calls it."""

    def entries_to_spread(self, agent: Gossiper) -> tuple[Entry, ...]:
        """Return the entries that the agent offers to its peers."""
        raise NotImplementedError

    def exchange(self, agent: Gossiper, peer: int) -> None:
        """Start an exchange with `peer`, which may be the agent itself."""
        raise NotImplementedError

    def reply_to(self, agent: Gossiper, peer_entries: tuple[Entry, ...]) -> tuple[Entry, ...] | None:
        """Return the entries for a peer that pulls and holds `peer_entries`, or None if it gets no reply."""
        raise NotImplementedError

    def after_update(self, agent: Gossiper, key: str) -> None:
        """Handle a new version of `key` in the agent's database."""

    def after_redundant_update(self, agent: Gossiper, key: str) -> None:
        """Handle a received update that the agent did not store."""

    def after_sending(self, agent: Gossiper, message: Push | Answer) -> None:
        """Handle updates that the agent has sent."""

    def after_merging(self, agent: Gossiper, sender: int, message: Push | Answer, known: list[str]) -> None:
        """Handle updates that the agent has received, of which those with the keys `known` were redundant."""
