"""Bargaining by alternating offers (Rubinstein 1982).

Two agents divide a resource of size 1. They take turns to propose a division, until one accepts. Each round of delay
multiplies the value of an agent's share by its discount factor.
"""

from typing import Any, NamedTuple

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field, MessageDisplay
from engine.declarations.messages import Message
from scenarios.common.timers import unknown_timer
from scenarios.negotiation.protocol import notes
from scenarios.negotiation.protocol.jobs import vary
from scenarios.negotiation.protocol.params import NegotiationParams

FIRST_PROPOSER, SECOND_PROPOSER = 0, 1  # agent ids
HORIZON_DOUBLINGS = 64
LATENCIES_PER_TIMEOUT = 4
PROPOSAL_TIMER = "propose"
RESEND_TIMER = "send offer"


def proposer_value(own: float, opponent: float) -> float:
    """Return the share that the proposer can secure, by backward induction, given both discount factors.

    If it can secure x two rounds from now, its opponent can secure 1 − own·x in the next round and must be offered the
    discounted value of that now. So two more rounds map x to `base + slope·x`. Composing this map with itself doubles
    the length of the game, until its end no longer matters.
    """
    base, slope = 1 - opponent, own * opponent
    for _ in range(HORIZON_DOUBLINGS):
        base, slope = base + slope * base, slope * slope
    return base


DEAL = Field("negotiationId", "numbers the negotiations", "deal")
ROUND = Field("round", "counts the alternating offers in this deal")


class Offer(Message):
    """Offers the receiver `share`. An offer after round 1 also rejects the receiver's own last offer."""

    deal: int
    round: int
    share: float

    display = MessageDisplay(
        "Offer",
        Field("receiverShare", "the share of the resource that the receiver would get", "share", "percent"),
        ROUND,
        DEAL,
        rule="Accept if the share is at least what the receiver could secure by waiting one round. Otherwise "
        "make a counter-offer.",
        name="offer",
    )


class Agree(Message):
    """Accepts the offer of this deal and round."""

    deal: int
    round: int

    display = MessageDisplay(
        "AcceptOffer",
        ROUND,
        DEAL,
        rule="If it answers the open offer, conclude the deal on its terms.",
        name="agreement",
    )


class Agreement(NamedTuple):
    """A concluded deal, and the agent's own share in it."""

    deal: int
    round: int
    share: float


class Bargainer(Agent):
    """Plays the subgame-perfect strategy: it accepts what it could secure by waiting, and offers its opponent the same.

    Only the first two bargainers take part. One that joins later has nothing to do.
    """

    durable = ("deal", "round", "offer", "agreement")
    display = AgentDisplay(
        Field("discount", "what a share keeps of its value per round (δ)"),
        Field("acceptsAtLeast", "the smallest share that it accepts", "least_acceptable", "percent"),
        Field("opponentMinimum", "the smallest share its opponent accepts", "opponent_minimum", "percent"),
        Field("negotiationId", "the negotiation that is open or next", "deal"),
        Field("round", "the latest round of offers in its deal"),
        Field(
            "openOffer",
            "the share it offers, until answered",
            "offer",
            lambda value, formatter: formatter.text(value and value.share, "percent"),
        ),
        Field(
            "lastShare",
            "its own share in the last agreement",
            "agreement",
            lambda value, formatter: formatter.text(value and value.share, "percent"),
        ),
        timers={PROPOSAL_TIMER: "next offer", RESEND_TIMER: "offer retransmission"},
    )

    def __init__(self, params: NegotiationParams, own_discount: float, opponent_discount: float) -> None:
        self.params = params
        self.discount = own_discount
        self.least_acceptable = own_discount * proposer_value(own_discount, opponent_discount)
        self.opponent_minimum = opponent_discount * proposer_value(opponent_discount, own_discount)
        self.deal = 1  # the one that is open or comes next
        self.round = 0  # of the latest offer that it has made or received in that deal
        self.offer: Offer | None = None  # its own, until that is answered
        self.agreement: Agreement | None = None  # the latest

    def on_start(self) -> None:
        if self.offer is not None:
            self.send_offer()
        else:
            self.prepare_offer()

    def on_timer(self, name: Any) -> None:
        if name == PROPOSAL_TIMER:
            self.propose()
        elif name == RESEND_TIMER:
            self.send_offer()
        else:
            raise unknown_timer(self, name)

    def prepare_offer(self) -> None:
        """Propose after a pause, if it is this agent's turn."""
        if self.has_work and self.round % 2 == self.id:
            self.ctx.set_timer(PROPOSAL_TIMER, vary(self.params.think, self.rng))

    @property
    def has_work(self) -> bool:
        """Whether a deal remains to be concluded."""
        return self.id <= SECOND_PROPOSER and (not self.params.jobs or self.deal <= self.params.jobs)

    def propose(self) -> None:
        self.round += 1
        self.offer = Offer(self.deal, self.round, self.ctx.choose("offer", self.opponent_minimum))
        self.ctx.note(notes.Proposed(self.deal, self.round, self.offer.share))
        self.send_offer()

    def send_offer(self) -> None:
        self.ctx.send(SECOND_PROPOSER - self.id, self.offer)
        self.ctx.set_timer(RESEND_TIMER, round(max(1.0, LATENCIES_PER_TIMEOUT * self.params.latency) * SECOND))

    def on_offer(self, sender: int, offer: Offer) -> None:
        if self.offer is not None and offer.deal > self.deal:  # The opponent has accepted, and its answer was lost.
            self.confirm(self.offer)
        if self.agreement is not None and self.agreement[:2] == (offer.deal, offer.round):
            self.ctx.send(sender, Agree(offer.deal, offer.round))
        elif offer.deal == self.deal and offer.round > self.round:
            self.respond(sender, offer)

    def respond(self, sender: int, offer: Offer) -> None:
        """Accept a new offer, or prepare a counter-offer."""
        self.withdraw_offer()
        self.round = offer.round
        if offer.share >= self.least_acceptable:
            self.ctx.send(sender, Agree(offer.deal, offer.round))
            self.conclude(offer.share)
            self.ctx.note(notes.Agreed(offer.deal, offer.round, offer.share))
        else:
            self.ctx.note(notes.Rejected(offer.share, self.least_acceptable))
            self.prepare_offer()

    def on_agree(self, sender: int, agree: Agree) -> None:
        if self.offer is not None and (agree.deal, agree.round) == (self.offer.deal, self.offer.round):
            self.confirm(self.offer)

    def confirm(self, offer: Offer) -> None:
        """Conclude the deal on its own `offer`."""
        self.withdraw_offer()
        self.conclude(1 - offer.share)
        self.ctx.note(notes.Confirmed(1 - offer.share))

    def withdraw_offer(self) -> None:
        self.offer = None
        self.ctx.cancel_timer(RESEND_TIMER)

    def conclude(self, share: float) -> None:
        self.agreement = Agreement(self.deal, self.round, share)
        self.deal += 1
        self.round = 0
        self.prepare_offer()
