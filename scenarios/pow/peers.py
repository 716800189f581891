"""Peer selection, and the message filter that implements eclipse attacks."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, ClassVar

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay
from engine.protocols.wellformed import is_well_formed
from scenarios.pow.params import PowParams

MAX_PEERS = 48  # a node with more neighbours connects to a random sample
SAMPLED_PEERS = 12


class Peer(Agent):
    """A node of the peer-to-peer network."""

    durable: ClassVar[tuple[str, ...]] = ("eclipsed_by", "eclipse_victims")
    display = AgentDisplay(
        formats={
            "agent": "eclipsed_by eclipse_victims chosen_peers header_peer asked announcers untried "
            "peers miner merchant",
            "agent:": "counts_by_peer",
            "agent: time": "next_tip_notice",
            "time": "time times anchor since arrivals",
            "time, ": "mined_blocks",
            "duration": "interval duration payment_interval timeout",
        }
    )

    def __init__(self, params: PowParams) -> None:
        self.params = params
        self.eclipsed_by: tuple[int, ...] = ()  # during an eclipse, its only peers
        self.eclipse_victims: tuple[int, ...] = ()  # nodes that it helps to eclipse, and so ignores
        self.chosen_peers: list[int] = []  # the sample used when it has more than MAX_PEERS neighbours

    def on_message(self, sender: int, message: Any) -> None:
        """Drop malformed messages and those that an eclipse blocks, and dispatch the rest."""
        if is_well_formed(message) and (not (self.eclipsed_by or self.eclipse_victims) or self.may_contact(sender)):
            super().on_message(sender, message)

    def may_contact(self, peer: int) -> bool:
        """Return whether no eclipse separates this node from `peer`."""
        return (not self.eclipsed_by or peer in self.eclipsed_by) and peer not in self.eclipse_victims

    def peers(self) -> Sequence[int]:
        """Return the nodes to which this node sends announcements."""
        if self.eclipsed_by:
            return self.eclipsed_by
        peers = self.ctx.peers() if self.params.relay == "direct" else self._peers_among(self.ctx.neighbours)
        return [peer for peer in peers if peer not in self.eclipse_victims] if self.eclipse_victims else peers

    def _peers_among(self, neighbours: Sequence[int]) -> Sequence[int]:
        """Return `neighbours`, or a stable random sample if there are many, as Bitcoin limits its connections."""
        if len(neighbours) <= MAX_PEERS:
            return neighbours
        if not self.chosen_peers or any(peer not in neighbours for peer in self.chosen_peers):
            self.chosen_peers = self.rng.sample(neighbours, SAMPLED_PEERS)
        return self.chosen_peers

    def random_peer(self) -> int | None:
        """Return a random peer, or None if there is none."""
        peers = self.peers()
        return self.rng.choice(peers) if peers else None

    def send_to_peers(self, message: Any, exclude: int = -1) -> None:
        """Send `message` to every peer except `exclude`."""
        for peer in self.peers():
            if peer != exclude:
                self.ctx.send(peer, message)
