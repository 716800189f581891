"""The messages of the auction, and what each of their fields may be.

Every message of the Contract Net names its task, the market whose task it is, and the `round` of bidding it belongs to;
messages of managers carry the manager's `term` as well, so that one that was succeeded is not obeyed. `sent` is always
the contractor's own clock, given back to it, so that no two clocks are ever compared.
"""

from __future__ import annotations

from typing import Annotated, Literal

from msgspec import Meta

from engine.messages import Message
from engine.protocols.wellformed import Number
from scenarios.auction.params import Name, Task

Amount = Annotated[float, Meta(ge=0.0, le=1e6)]
Share = Annotated[float, Meta(ge=0.0, le=1.0)]
Why = Annotated[str, Meta(max_length=200)]
Seal = Annotated[str, Meta(max_length=64)]
State = Literal["waiting", "bidding", "awarded", "done", "expired", "refused"]


# --- the Contract Net -----------------------------------------------------------------------------


class Call(Message):
    """Task announcement (call for proposals). `price` is where the clock starts in an open auction."""

    task: Task
    round: Number
    term: Number
    called: Number  # how many contractors were called
    chiefs: tuple[int, int]  # the two managers of the market, the acting one first
    price: Amount | None = None

    @property
    def market(self) -> int:
        """Whose task it is."""
        return self.task.market


class ToContractor(Message):
    task: Name
    market: Number
    round: Number
    term: Number


class Price(ToContractor):
    """The clock of an open auction has moved on: still in?"""

    step: Number
    price: Amount


class Award(ToContractor):
    """The task is yours at this price, until the lease runs out. `sent` is when you bid."""

    price: Amount
    sent: Number


class Rejection(ToContractor):
    """The task is not yours."""


class Renewed(ToContractor):
    """The lease lasts its full length again, from `sent`."""

    sent: Number


class Cancel(ToContractor):
    """The task is taken away."""


class Payment(ToContractor):
    """The result has arrived, and this is for it; if nothing is `due`, it came too late to be paid for."""

    amount: Amount
    due: bool = True
    seal: Seal = ""  # by which both managers know that one of them paid


class ToManager(Message):
    task: Name
    market: Number
    round: Number


class Bid(ToManager):
    """A sealed bid; in an open auction, that the bidder is still in at this step's price."""

    amount: Amount
    lasts: Number  # µs of work that the bidder promises
    sent: Number
    step: Number = 0


class Refusal(ToManager):
    """No bid (any more), and why. `never` says that asking again is no use. A bidder that drops out names the last
    price at which it was in (an exit bid: Ausubel & Cramton, Auctioning many divisible goods, 2004)."""

    why: Why
    never: bool = False
    step: Number = 0
    exit: Amount | None = None


class Result(ToManager):
    """The task is done; or the contractor gives it back, and `why`."""

    why: Why = ""


class Progress(ToManager):
    """Progress report, with which a contractor asks for its lease to be renewed. The first accepts an award."""

    share: Share
    sent: Number


# --- who acts for a market -------------------------------------------------------------------------


class InTerm(Message):
    """What is said of a market in some term."""

    market: Number
    term: Number


class Heartbeat(InTerm):
    """I act for this market in this term."""

    sent: Number


class HeartbeatAck(InTerm):
    """So you do. `stale` asks for all that the other does not know yet."""

    sent: Number
    stale: bool = False


class Claim(InTerm):
    """Nobody acts for this market: let me, in this term."""


class Grant(InTerm):
    """Do so; I follow no earlier term from now on."""


class Later(InTerm):
    """I follow this later term of the market: yours is over."""


class Entry(Message):
    """What a manager tells the other one of a task."""

    task: Task
    state: State
    round: Number
    winner: int
    price: Amount
    trust: Annotated[float, Meta(ge=1e-9, le=1.0)]  # in the winner
    paid: bool = False


class Update(InTerm):
    """News of some tasks; of all if `full`. Repeated until `Copied` comes."""

    entries: tuple[Entry, ...]
    full: bool = False
    number: Number = 0


class Copied(Message):
    """The update of that number is on my disk too."""

    market: Number
    number: Number


class Takeover(InTerm):
    """I act for this market from now on: what do you hold of its tasks? Repeated until `Holding` comes."""


class Holding(InTerm):
    """What a contractor works on, what it did and was not paid for, and what it was paid for: task, round, price."""

    works: tuple[tuple[Name, Number, Amount], ...]
    did: tuple[tuple[Name, Number, Amount], ...]
    paid: tuple[tuple[Name, Number, Amount, Seal], ...] = ()


# --- trade between neighbours ---------------------------------------------------------------------


class Offer(Message):
    """Would you do this for less than it costs me?"""

    task: Task
    cost: Amount
    round: Number


class Quote(Message):
    """What it costs me; None if I cannot, or am full."""

    task: Name
    cost: Amount | None
    round: Number
    why: Why = ""


class Transfer(Message):
    """It is yours, at this price, if you take it. Repeated until `Taken` comes."""

    task: Task
    price: Amount
    round: Number
    path: tuple[int, ...]  # who had it before


class Taken(Message):
    """Whether I took it."""

    task: Name
    round: Number
    yes: bool


class Holds(Message):
    """To the task's owner: I have it now."""

    task: Name
    round: Number


class Delivery(Message):
    """To the task's owner: it is done, or given up."""

    task: Task
    price: Amount
    state: Literal["done", "expired", "refused"]


class Receipt(Message):
    """I know what became of it; with the payment, if it is done."""

    task: Name
    amount: Amount


COUNTED = frozenset({Call, Price, Bid, Refusal, Award, Rejection, Result, Offer, Quote, Transfer, Taken, Delivery})
"""The kinds that `messages_per_task` counts."""

UPKEEP = frozenset(
    {Renewed, Cancel, Payment, Progress, Heartbeat, HeartbeatAck, Claim, Grant, Later, Update, Copied, Takeover,
     Holding, Holds, Receipt}
)  # fmt: skip
"""All others that are sent."""
