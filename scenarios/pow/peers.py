"""Whom a node speaks to."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, ClassVar

from engine.agent import Agent
from engine.protocols.wellformed import is_well_formed
from scenarios.pow.params import PowParams

MOST_PEERS, FEW_PEERS = 48, 12  # neighbours that are too many to speak to all; how many are drawn then


class Peer(Agent):
    """A node among others."""

    durable: ClassVar[tuple[str, ...]] = ("only", "shuns")
    shown_as: ClassVar[Mapping[str, str]] = {
        "agent": "only shuns chosen_peers asked said unasked peers miner merchant",
        "agent:": "of_peer",
        "agent: time": "told",
        "time": "time times anchor since arrivals",
        "time, ": "made",
        "duration": "interval lasts pays_every",
    }

    def __init__(self, params: PowParams) -> None:
        self.params = params
        self.only: tuple[int, ...] = ()  # eclipsed: the only agents that it hears and speaks to
        self.shuns: tuple[int, ...] = ()  # whom it helps to eclipse
        self.chosen_peers: list[int] = []  # the peers that it keeps to, where the topology links it with very many

    def on_message(self, sender: int, message: Any) -> None:
        """Nothing is looked at that cannot be what it says it is."""
        if is_well_formed(message) and (not (self.only or self.shuns) or self.reaches(sender)):
            super().on_message(sender, message)

    def reaches(self, peer: int) -> bool:
        """Whether it speaks to a peer at all."""
        return (not self.only or peer in self.only) and peer not in self.shuns

    def peers(self) -> Sequence[int]:
        """Whom it speaks to of its own accord."""
        if self.only:
            return self.only
        found = self.ctx.peers() if self.params.relay == "direct" else self._peers_among(self.ctx.neighbours)
        return [peer for peer in found if peer not in self.shuns] if self.shuns else found

    def _peers_among(self, neighbours: Sequence[int]) -> Sequence[int]:
        """Its neighbours; of very many a dozen that it once drew, as a node of Bitcoin keeps to few connections."""
        if len(neighbours) <= MOST_PEERS:
            return neighbours
        if not self.chosen_peers or any(peer not in neighbours for peer in self.chosen_peers):
            self.chosen_peers = self.rng.sample(neighbours, FEW_PEERS)
        return self.chosen_peers

    def some_peer(self) -> int | None:
        """One of its peers, drawn."""
        peers = self.peers()
        return self.rng.choice(peers) if peers else None

    def send_all(self, message: Any, besides: int = -1) -> None:
        """Send a message to each peer, except one."""
        for peer in self.peers():
            if peer != besides:
                self.ctx.send(peer, message)
