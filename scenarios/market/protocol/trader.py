"""The traders. In each period, a buyer wants one unit and a seller offers one."""

from typing import Any, ClassVar

from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.topics import Subscriber
from scenarios.market.protocol import messages as m
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import Account
from scenarios.market.protocol.params import MarketParams
from scenarios.market.protocol.strategies import Strategy, ZeroIntelligencePlus, new_strategy

POLL_INTERVAL_S = 2.0


class Trader(Subscriber):
    """Publishes orders at random times until it has traded. `limit` is a buyer's value or a seller's cost.

    An automatic order is sent once, because the next one replaces it anyway. Cancellations and the orders that commands
    give are resent until the market maker acknowledges them.
    """

    durable = ("sequence",)
    side: ClassVar[m.Side]
    strategy: Strategy
    display = AgentDisplay(
        Field("value", "the most that a unit is worth to it", "limit", when=lambda agent: agent.side == "bid"),
        Field("cost", "what it costs to supply a unit", "limit", when=lambda agent: agent.side == "ask"),
        Field(
            "quotePrice",
            "the price that its ZIP strategy has learned",
            "strategy.price",
            when=lambda agent: isinstance(agent.strategy, ZeroIntelligencePlus),
        ),
        Field("active", "whether it is still trying to trade", lambda agent: agent.is_active),
        Field("cash", "money received minus paid, this period", "account.cash"),
        Field("units", "units bought minus sold, this period", "account.goods"),
        Field("period", "the current trading period"),
        timers={"quote": "next order"},
    )

    def __init__(self, params: MarketParams, limit: int) -> None:
        super().__init__(m.TRADES_TOPIC, m.HOST, params.with_round_trips(POLL_INTERVAL_S))
        self._params = params
        self.limit = limit
        self.sequence = 0  # of the latest request
        self.period = 0
        self.is_open = False
        self.account = Account()
        self.is_manual = False  # a command has given it an order in this period
        self.queued: dict[m.Side, tuple[int, int]] = {}  # the price and quantity of orders that wait for a period
        self.unacknowledged: dict[m.Side, m.Request] = {}

    @property
    def is_active(self) -> bool:
        """Whether the trader places orders of its own accord: the period is open, and its unit has not traded."""
        has_traded = self.account.goods > 0 if self.side == "bid" else self.account.goods < 0
        return self.is_open and not (has_traded or self.is_manual)

    def on_start(self) -> None:
        super().on_start()
        self.strategy = new_strategy(self._params, self.side, self.limit, self.rng)
        if isinstance(self.strategy, ZeroIntelligencePlus):
            self.ctx.subscribe(m.QUOTES_TOPIC)

    def on_timer(self, name: Any) -> None:
        match name:
            case "quote":
                self.quote()
            case _:
                super().on_timer(name)

    def on_reseed(self) -> None:
        if self.ctx.cancel_timer("quote"):
            self.schedule_quote()

    # Market data

    def apply(self, record: m.Open | m.Trade | m.Close) -> None:
        if isinstance(record, m.Trade):
            self.apply_trade(record)
        elif isinstance(record, m.Open):
            self.period = record.period
            self.is_open = True
            self.account = Account()
            self.is_manual = False
            self.unacknowledged.clear()
        else:
            self.is_open = False
            self.unacknowledged.clear()

    def apply_trade(self, trade: m.Trade) -> None:
        """Book `trade` if this trader is a party to it, and learn from its price."""
        if self.id in (trade.buyer, trade.seller):
            self.account = self.account.after(trade, self.id)
            self.ctx.note(notes.Settled(trade.number))
        if isinstance(self.strategy, ZeroIntelligencePlus):
            self.strategy.observe_trade(trade, self.rng, is_active=self.is_active)

    def on_quote(self, sender: int, quote: m.Quote) -> None:
        if self.is_active and isinstance(self.strategy, ZeroIntelligencePlus):
            self.strategy.observe_quote(quote, self.rng)

    def after_update(self) -> None:
        self.submit_queued()
        self.schedule_quote()

    # Orders

    def schedule_quote(self) -> None:
        """Start the order timer. Exponential gaps make each active trader equally likely to be next."""
        if self._params.rate and "quote" not in self.ctx.timers and self.is_active:
            self.ctx.set_timer("quote", round(self.rng.exponential(SECOND / self._params.rate)))

    def quote(self) -> None:
        """Publish an order for one unit at the strategy's price."""
        if self.is_active:
            self.submit(self.side, self.strategy.next_price(self.rng), 1)
            self.schedule_quote()

    def place(self, side: m.Side, price: int, quantity: int) -> None:
        """Take an order from a command, and stop quoting for the period. If no period is open, it waits for one."""
        self.ctx.note(notes.Instructed(side, price, quantity))
        self.queued[side] = price, quantity
        self.submit_queued()

    def submit_queued(self) -> None:
        if self.queued and self.is_open:
            self.is_manual = True
            for side, (price, quantity) in self.queued.items():
                self.submit(side, price, quantity, needs_ack=True)
            self.queued.clear()

    def submit(self, side: m.Side, price: int, quantity: int, *, needs_ack: bool = False) -> None:
        """Publish an order to the topic of `side`."""
        self.sequence += 1
        kind = m.Bid if side == "bid" else m.Ask
        self.publish(kind(self.period, side, self.sequence, needs_ack, price, quantity, self.account.fills))

    def cancel(self, side: m.Side) -> None:
        """Withdraw the order on `side`, whether it is queued, in flight or in the book."""
        self.queued.pop(side, None)
        if self.is_open:
            self.sequence += 1
            self.publish(m.Cancel(self.period, side, self.sequence, needs_ack=True))

    def publish(self, request: m.Request) -> None:
        if request.needs_ack:
            self.unacknowledged[request.side] = request
        self.ctx.publish(m.ORDER_TOPICS[request.side], request)

    def on_ack(self, sender: int, ack: m.Ack) -> None:
        request = self.unacknowledged.get(ack.side)
        if request is not None and request.sequence <= ack.sequence:
            del self.unacknowledged[ack.side]

    def retransmit(self) -> None:
        for request in list(self.unacknowledged.values()):
            self.publish(request)


class Buyer(Trader):
    """A trader to which one unit is worth `limit`."""

    side = "bid"


class Seller(Trader):
    """A trader that can supply one unit at the cost `limit`."""

    side = "ask"
