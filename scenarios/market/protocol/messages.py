"""The topics of the market scenario, and the messages that travel on them."""

from typing import Literal

from engine.declarations.display import Field, MessageDisplay
from engine.declarations.messages import Message
from engine.declarations.notes import AgentId

HOST = 0  # the id of the market maker, or of the aggregator

Side = Literal["bid", "ask"]
OPPOSITE: dict[Side, Side] = {"bid": "ask", "ask": "bid"}

ORDER_TOPICS: dict[Side, str] = {"bid": "bids", "ask": "asks"}
TRADES_TOPIC = "trades"  # reliable: Open, Trade and Close
QUOTES_TOPIC = "quotes"
QUESTIONS_TOPIC = "questions"  # reliable: Question and Verdict
OPINIONS_TOPIC = "opinions"


# From a trader to the market maker


PERIOD = Field("tradingPeriod", "the trading period", "period")
SEQUENCE = Field("sequence", "orders the trader's requests; the latest applies")
NEEDS_ACK = Field("needsAck", "the trader resends it until it is acknowledged", "needs_ack", summary=False)
QUESTION = Field("question", "the number of the question")


class Request(Message, frozen=True):
    """A change to a trader's order on one side of the book. It supersedes all requests with a lower `sequence`."""

    period: int
    side: Side
    sequence: int
    needs_ack: bool


ORDER_RULE = (
    "Ignore the order if the period is closed, a later one has arrived, or the trader has missed one of its own "
    "trades. Otherwise it replaces the trader's order. A continuous auction matches it at once at the resting order's "
    "price, and keeps only improving orders unless the book is full-depth. A call auction waits for the next call."
)


class Order(Request, frozen=True):
    """A limit order, which replaces the trader's previous order on that side."""

    price: int
    quantity: int
    fills: int  # the number of its own trades in this period that the trader knows of

    display = MessageDisplay(
        "Order",
        Field("price", "the worst price at which the trader will trade", "price"),
        Field("quantity", "the number of units"),
        Field("side", "bid (buy) or ask (sell)", summary=False),
        PERIOD,
        Field("sequence", "orders the trader's requests; the latest applies", summary=False),
        Field("knownFills", "the trader's own trades in this period that it knows of", "fills", summary=False),
        NEEDS_ACK,
    )


class Bid(Order):
    """An order to buy at `price` or less."""

    display = MessageDisplay(
        "Bid",
        *Order.display.fields,
        rule=ORDER_RULE,
        name="bid",
    )


class Ask(Order):
    """An order to sell at `price` or more."""

    display = MessageDisplay(
        "Ask",
        *Order.display.fields,
        rule=ORDER_RULE,
        name="ask",
    )


class Cancel(Request):
    """A request to remove the trader's order."""

    display = MessageDisplay(
        "CancelOrder",
        Field("side", "the side of the order to remove"),
        PERIOD,
        SEQUENCE,
        NEEDS_ACK,
        rule="Remove the trader's order on this side, unless the period is closed or a later request has arrived.",
        name="cancellation",
    )


# From the market maker to the traders


class Ack(Message):
    side: Side
    sequence: int

    display = MessageDisplay(
        "OrderAck",
        Field("side", "the side of the acknowledged request"),
        SEQUENCE,
        rule="Stop resending the requests on this side up to this sequence number.",
        name="order ack",
    )


class Open(Message):
    period: int

    display = MessageDisplay(
        "MarketOpen",
        PERIOD,
        rule="Reset the account, and start placing orders.",
        name=("opening notice", "open"),
    )


class Trade(Message):
    number: int
    buyer: AgentId
    seller: AgentId
    price: int
    quantity: int
    resting_side: Side | None  # the side whose order was in the book first; None in a call

    display = MessageDisplay(
        "Trade",
        Field("price", "the price per unit"),
        Field("quantity", "the number of units"),
        Field("buyer", "the trader that buys", format="agent"),
        Field("seller", "the trader that sells", format="agent"),
        Field("tradeId", "numbers the trades", "number"),
        Field(
            "restingSide", "the side that was in the book first; none in a call auction", "resting_side", summary=False
        ),
        rule="The buyer and the seller book the trade. Each ZIP trader adjusts its price towards this one.",
        name="trade",
    )


class Close(Message):
    period: int

    display = MessageDisplay(
        "MarketClose",
        PERIOD,
        short_label="Close",
        rule="Stop placing and resending orders.",
        name=("closing notice", "close"),
    )


class Quote(Message):
    """A new order at the best price of its side, which has not traded."""

    side: Side
    price: int

    display = MessageDisplay(
        "BestQuote",
        Field("side", "bid (buy) or ask (sell)"),
        Field("price", "the best price on that side, which has not traded"),
        rule="A ZIP trader that has not traded yet may adjust its price to compete. Other traders ignore it.",
        name="best quote",
    )


# Between the aggregator and the solvers


class Question(Message):
    number: int
    solvers: int  # how many are asked
    solution: bool  # stands for the question's content; a solver finds it with probability `accuracy`

    display = MessageDisplay(
        "Question",
        Field("question", "the number of the question", "number"),
        Field("solvers", "the number of solvers that are asked"),
        Field(
            "correctAnswer",
            "stands for the content; a solver finds it with the probability accuracy",
            "solution",
            summary=False,
        ),
        rule="Think, and form a first answer independently of the other solvers.",
        name="question",
    )


class Opinion(Message):
    """A solver's answer at the start of an exchange round, for the other solvers."""

    question: int
    round: int
    answer: bool

    display = MessageDisplay(
        "Opinion",
        QUESTION,
        Field("round", "the round of exchange among the solvers"),
        Field("answer", "the sender's current answer"),
        rule="Record the answer. Once all solvers are heard or the round times out, adopt the majority; in a "
        "tie, keep the own answer.",
        name="opinion",
    )


class Answer(Message):
    """A solver's final answer, for the aggregator."""

    question: int
    answer: bool

    display = MessageDisplay(
        "FinalAnswer",
        QUESTION,
        Field("answer", "the solver's answer after the last round"),
        rule="Record the answer. Once all solvers have answered or the deadline passes, publish the majority as "
        "the verdict.",
        name="final answer",
    )


class Verdict(Message):
    question: int
    answer: bool

    display = MessageDisplay(
        "Verdict",
        QUESTION,
        Field("answer", "the majority of the final answers"),
        rule="Stop working on the question.",
        name="verdict",
    )
