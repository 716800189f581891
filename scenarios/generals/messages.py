"""What generals tell one another, and what is worth saying of it."""

from __future__ import annotations

from typing import ClassVar, Literal

from engine.messages import Message
from engine.notes import AgentId, Note
from engine.views.tone import Tone

Order = Literal["attack", "retreat"]
Path = tuple[int, ...]
"""Who has passed an order on, the commander first: (0, 2, 5) is “g5 says that g2 said that g0 said”."""


class Word(Message):
    """An order, at first hand or as hearsay; in SM with a signature of each on its path."""

    order: ClassVar[Order]
    campaign: int
    path: Path
    signatures: tuple[bytes, ...] = ()

    def content(self, place: int) -> bytes:
        """What is signed at this place of the path. The campaign is part of it, so that no order can be used twice."""
        return f"{self.campaign} {self.order} {self.path[: place + 1]}".encode()


class Attack(Word):
    order = "attack"


class Retreat(Word):
    order = "retreat"


WORDS: dict[Order, type[Word]] = {"attack": Attack, "retreat": Retreat}


class Orders(Note):
    order: Order
    tells = "{who}, the commander, sends its order; it wants all to {order}."
    landmark = "♛ {who} sends its order"


class Relays(Note):
    round: int
    tells = "{who} relays round {round}."


class Rejects(Note):
    sender: AgentId
    order: Order
    why: str
    tells = "{who} rejects “{order}” from {sender}: it is {why}."
    tone = "warn"


class Decides(Note):
    order: Order
    tells = "{who} decides to {order}."


class Verdict(Note):
    """How a campaign has ended."""

    outcome: str
    is_good: bool
    tells = "The campaign is over: {outcome}."

    def marks(self) -> str:
        return "✓ the loyal act as one" if self.is_good else "! the campaign has failed"

    def mood(self) -> Tone:
        return "good" if self.is_good else "bad"
