"""The messages between the generals."""

from typing import ClassVar, Literal

from engine.declarations.display import Field, Formatter, MessageDisplay
from engine.declarations.messages import Message

Order = Literal["attack", "retreat"]
Path = tuple[int, ...]
"""The generals who relayed an order, commander first: (0, 2, 5) means “g5 says that g2 said that g0 said”."""


PATH = Field(
    "path",
    "the generals who have relayed the order, the commander first",
    format=lambda value, formatter: "→".join(map(formatter.agent, value)),
)
CAMPAIGN = Field("instance", "numbers the executions of the algorithm", "campaign")
SIGNATURES = Field("signatures", "in SM, one for each general on the path", count=True, optional=True)


RULE = (
    "Record the order for its path, unless it is late or, in SM, a signature is forged. When the round ends, relay it "
    "to the lieutenants that are not on the path; SM relays only a new order. After round m + 1, obey the majority "
    "(OM) or the only order received (SM), and otherwise retreat."
)


class OrderMessage(Message):
    """An order from the commander or relayed by a lieutenant. In SM, each general on its path has signed it."""

    order: ClassVar[Order]
    campaign: int
    path: Path
    signatures: tuple[bytes, ...] = ()

    def signed_bytes(self, position: int) -> bytes:
        """Return what the general at `position` on the path signs. The campaign number prevents replays."""
        return f"{self.campaign} {self.order} {self.path[: position + 1]}".encode()

    def display_text(self, formatter: Formatter) -> str:
        return self.order


class Attack(OrderMessage):
    order = "attack"

    display = MessageDisplay(
        "Attack",
        PATH,
        CAMPAIGN,
        SIGNATURES,
        rule=RULE,
        name=("order to attack", "attack"),
    )


class Retreat(OrderMessage):
    order = "retreat"

    display = MessageDisplay(
        "Retreat",
        PATH,
        CAMPAIGN,
        SIGNATURES,
        rule=RULE,
        name=("order to retreat", "retreat"),
    )


MESSAGE_TYPES: dict[Order, type[OrderMessage]] = {"attack": Attack, "retreat": Retreat}
