"""OM(m) and SM(m) of Lamport, Shostak & Pease 1982, in m + 1 synchronous rounds.

The recursion of OM is unrolled: a message's path identifies the recursive call that it belongs to, and all calls of
one depth share a round. The orders that a lieutenant receives form a tree, which it reduces by majority from the
leaves up.
"""

from collections.abc import Hashable, Iterator, Sequence
from itertools import permutations
from typing import Literal

from msgspec import Struct

from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.signing import is_signed, public_key, secret_key, sign
from engine.protocols.wellformed import is_well_formed
from scenarios.common.periodic import PERIOD_TIMER, on_period_timer, start_period_timer
from scenarios.generals.protocol.messages import MESSAGE_TYPES, Order, OrderMessage, Path
from scenarios.generals.protocol.notes import Decides, Orders, Rejects, Relays
from scenarios.generals.protocol.params import GeneralsParams

COMMANDER = 0
DEFAULT_ORDER: Order = "retreat"
Status = Literal["loyal", "traitor", "down", "omission"]


class Campaign(Struct):
    """A general's state in one execution of the algorithm. A general that joins later has number 0 and is idle."""

    number: int = 0
    start_time: int = 0  # µs, by the general's own clock
    round: int = 0
    received: dict[Path, list[OrderMessage]] = {}  # on time; the commander's own order has the empty path
    rejected: dict[Path, str] = {}  # the reason: "late" or "forged"
    sent: list[OrderMessage] = []
    decision: Order | None = None
    status: Status = "loyal"  # set by the scenario for its invariants; the protocol never reads it


class General(Agent):
    """The commander or a lieutenant."""

    durable = ("campaign",)
    display = AgentDisplay(
        Field("instance", "the current execution of the algorithm", "campaign.number"),
        Field("round", "the current round, of m + 1", "campaign.round"),
        Field(
            "commanderSaid",
            "the order directly from the commander",
            lambda agent: agent.campaign.received.get((COMMANDER,), ()),
        ),
        Field("received", "paths on which an order has arrived", "campaign.received", count=True),
        Field("rejected", "orders that were late or forged", "campaign.rejected", count=True),
        Field("decision", "the order that it obeys", "campaign.decision"),
        timers={"round": "end of round", PERIOD_TIMER: "next campaign"},
        formats={"agent": "path", "time": "start_time"},
    )

    def __init__(self, params: GeneralsParams) -> None:
        self.params = params
        self.campaign = Campaign()

    def on_start(self) -> None:
        self.start_round_timer()
        start_period_timer(self, self.params.order_interval)

    def start_round_timer(self) -> None:
        """Set the timer for the end of the current round. All generals know when rounds begin (§6, A3)."""
        campaign = self.campaign
        if campaign.number and campaign.decision is None:
            round_end = campaign.start_time + campaign.round * self.params.round_length
            self.ctx.set_timer("round", round_end - self.ctx.now)

    def on_timer(self, name: Hashable) -> None:
        if name == PERIOD_TIMER:
            on_period_timer(self, self.params.order_interval)
        else:
            self.end_round()

    def end_round(self) -> None:
        """Relay the orders of the round that ended (steps 1 and 2), or decide after the last round (step 3)."""
        campaign = self.campaign
        ended = campaign.round
        campaign.round += 1
        if ended > self.params.m:
            campaign.decision = campaign.received[()][0].order if self.id == COMMANDER else self.decide_order(ended)
            self.ctx.note(Decides(campaign.decision))
            return
        is_oral = self.params.algorithm == "om" and ended > 0 and self.id != COMMANDER
        messages = list(self.oral_relays(ended) if is_oral else self.new_orders(ended))
        if messages:
            self.ctx.note(Relays(ended) if ended else Orders(messages[0].order))
        for message in messages:
            self.relay(message)
        self.start_round_timer()

    def relay(self, message: OrderMessage) -> None:
        """Add this general to the message's path, sign it in SM, and send it to the lieutenants not on the path."""
        message = message.but(path=(*message.path, self.id))
        if self.params.algorithm == "sm":
            signature = sign(self.secret_key_of(self.id), message.signed_bytes(len(message.path) - 1))
            message = message.but(signatures=(*message.signatures, signature))
        self.campaign.sent.append(message)
        for to in self.other_lieutenants(message.path):
            self.ctx.send(to, message)

    def other_lieutenants(self, path: Path) -> list[int]:
        """Return the ids of the other lieutenants that are not on `path`."""
        return [other for other in range(1, self.params.generals) if other != self.id and other not in path]

    def on_attack(self, sender: int, message: OrderMessage) -> None:
        """Store an order that is on time and not forged. In OM, only the first order on each path counts."""
        campaign = self.campaign
        if not self.is_valid(sender, message) or message in campaign.received.get(message.path, ()):
            return
        if self.is_late(message):
            self.reject_order(sender, message, "late")
        elif self.is_forged(message):
            self.reject_order(sender, message, "forged")
        elif self.params.algorithm == "sm" or message.path not in campaign.received:
            campaign.received.setdefault(message.path, []).append(message)

    on_retreat = on_attack

    def reject_order(self, sender: int, message: OrderMessage, reason: str) -> None:
        self.campaign.rejected[message.path] = reason
        self.ctx.note(Rejects(sender, message.order, reason))

    def is_valid(self, sender: int, message: OrderMessage) -> bool:
        """Check the campaign number, and that the path leads from the commander to `sender` without repeats (A2)."""
        if not is_well_formed(message) or message.campaign != self.campaign.number:
            return False
        path = message.path
        distinct = {general for general in path if 0 <= general < self.params.generals and general != self.id}
        return 0 < len(path) == len(distinct) <= self.params.m + 1 and (path[0], path[-1]) == (COMMANDER, sender)

    def is_late(self, message: OrderMessage) -> bool:
        """Return whether the message missed its round. A path of length k is due in round k."""
        return len(message.path) < self.campaign.round

    def decide_order(self, rounds: int) -> Order:
        """Return the lieutenant's decision after `rounds` rounds (step 3). In SM, two different orders are a tie."""
        if self.params.algorithm == "om":
            return self.majority_order(self.votes_for_path((COMMANDER,), rounds))
        return self.majority_order(self.distinct_orders(rounds))

    def majority_order(self, votes: Sequence[Order | None]) -> Order:
        """Return the more frequent order, or the default in a tie. None is a vote that has not arrived yet."""
        return "attack" if votes.count("attack") > votes.count("retreat") else DEFAULT_ORDER

    # Oral messages (§3)

    def received_order(self, path: Path) -> Order | None:
        """Return the order received on `path`. If there is none, return None until it is overdue, then the default."""
        if received := self.campaign.received.get(path):
            return received[0].order
        return DEFAULT_ORDER if len(path) < self.campaign.round else None

    def oral_relays(self, ended: int) -> Iterator[OrderMessage]:
        """Yield each value that was due in round `ended`, to send as the commander of OM(m − 1) (step 2)."""
        for relayers in permutations(self.other_lieutenants(()), ended - 1):
            path = (COMMANDER, *relayers)
            yield MESSAGE_TYPES[self.received_order(path) or DEFAULT_ORDER](self.campaign.number, path)

    def votes_for_path(self, path: Path, rounds: int) -> list[Order | None]:
        """Return the value received on `path`, then the result of OM(m − 1) for each other lieutenant (step 3)."""
        subtrees = (
            [self.votes_for_path((*path, other), rounds) for other in self.other_lieutenants(path)]
            if len(path) < rounds
            else []
        )
        return [self.received_order(path), *[self.majority_order(votes) if any(votes) else None for votes in subtrees]]

    # Signed messages (§4)

    def secret_key_of(self, general: int) -> bytes:
        """Return a general's secret key. Loyal generals use the keys of others only to derive their public keys."""
        return secret_key(self.ctx.seed, self.ctx.name_of(general))

    def is_forged(self, message: OrderMessage) -> bool:
        """Return whether a signature of a general on the path is missing or invalid (A4)."""
        if self.params.algorithm == "om":
            return False
        return len(message.signatures) != len(message.path) or not all(
            is_signed(
                public_key(self.secret_key_of(signer)), message.signed_bytes(position), message.signatures[position]
            )
            for position, signer in enumerate(message.path)
        )

    def distinct_orders(self, rounds: int) -> list[Order]:
        """Return the paper's set V: the distinct orders received in the first `rounds` rounds."""
        received = self.campaign.received
        return sorted({message.order for path in received if len(path) <= rounds for message in received[path]})

    def new_orders(self, ended: int) -> Iterator[OrderMessage]:
        """Yield the messages of round `ended` whose order was not yet in V (step 2)."""
        known = self.distinct_orders(ended - 1)
        for path, messages in self.campaign.received.items():
            for message in messages:
                if len(path) == ended and message.order not in known:
                    known.append(message.order)
                    yield message
