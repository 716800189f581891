"""The notes of the market scenario, and their text in the Events pane."""

from engine.base.tone import Tone
from engine.declarations.display import Field, Formatter, NoteDisplay
from engine.declarations.notes import AgentId, Note
from scenarios.market.protocol.book import RestingOrder


def _format_order(order: RestingOrder, _: Formatter) -> str:
    return f"{order.quantity:,} at {order.price:,}"


class Opened(Note):
    period: int
    event_text = "Period {period} opens."
    key_event = "◇ period {period} opens"


class Closed(Note):
    period: int
    quotes: int
    event_text = "Period {period} closes after {quotes:,} orders."
    key_event = "■ period {period} closes"
    tone = "accent"

    display = NoteDisplay(Field("orders", "the orders of the period", "quotes"))


class Instructed(Note):
    """A command has given a trader an order."""

    side: str
    price: int
    quantity: int
    tone = "accent"

    def get_event_text(self) -> str:
        return "{who} bids {price} for {quantity:,}." if self.side == "bid" else "{who} offers {quantity:,} at {price}."


class Placed(Note):
    """The market maker has accepted an order, and has executed any trades that it caused."""

    order: int
    trader: AgentId = -1
    side: str = ""
    sequence: int | None = None  # the number that the trader gave the order
    event_text = "{who} accepts an order."
    tone = "dim"


class Rejected(Note):
    trader: AgentId
    side: str
    event_text = "Late {side} from {trader} rejected: its previous order has traded."
    tone = "dim"


class Cancelled(Note):
    trader: AgentId
    side: str
    price: int
    quantity: int
    event_text = "{trader} cancels its {side} for {quantity:,} at {price}."
    tone = "warn"


class Traded(Note):
    trade: int
    buyer: AgentId
    seller: AgentId
    price: int
    quantity: int
    bid: RestingOrder
    ask: RestingOrder
    event_text = "{buyer} buys {quantity:,} from {seller} at {price}."
    tone = "good"

    display = NoteDisplay(
        Field("bid", "the buyer's order", format=_format_order),
        Field("ask", "the seller's order", format=_format_order),
    )


class Called(Note):
    quantity: int
    price: int
    tone = "accent"

    display = NoteDisplay(label="market-cleared")

    def get_event_text(self) -> str:
        return "The call clears {quantity:,} at {price}." if self.quantity else ""


class Settled(Note):
    """A trader has booked one of its own trades."""

    trade: int


class Asked(Note):
    question: int


class Decided(Note):
    question: int
    votes: int
    answers: int
    is_correct: bool

    display = NoteDisplay(Field("correct", "the decision is the true answer", "is_correct"))

    def get_event_text(self) -> str:
        verdict = "correct" if self.is_correct else "wrong"
        tie = ", by coin toss" if 2 * self.votes == self.answers else ""
        return f"Question {{question}}: the verdict is {verdict} ({{votes}} of {{answers}} answers{tie})."

    def get_key_event(self) -> str:
        return "" if self.is_correct else "✗ wrong verdict on question {question}"

    def get_tone(self) -> Tone:
        return "good" if self.is_correct else "warn"
