"""The story of the market maker's crash, and of its restart with the same order book."""

from __future__ import annotations

from engine.base.duration import format_moment, format_span
from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, screen_time, stage, violation_stop
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_fault
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import RestingOrder
from scenarios.market.protocol.messages import HOST
from scenarios.market.queries.cluster import maker_of, traders_of
from scenarios.market.queries.equilibrium import schedules_of
from scenarios.market.queries.run import MarketRun

OUTAGE_SHOWN_S = 2  # on the screen
BUSY_BOOK_ORDERS = 2  # on each side


def choose(sim: MarketRun, trigger: Change) -> Story | None:
    """Return the story of the market maker's crash in an open period, or of its restart, if it is the only fault."""
    if not (sim.params.is_trading and sim.params.rate):
        return None
    if crash := sole_fault(sim, trigger, FaultKind.CRASH):
        return MakerCrash(sim) if crash.target == HOST and maker_of(sim).period.is_open and _orders(sim) else None
    is_repaired = not trigger.started and not sim.fault_log.spans.active() and sim.lifecycle.is_up(HOST)
    return MakerRestart(sim, trigger.previous) if is_repaired and isinstance(trigger.previous, MakerCrash) else None


def has_busy_book(sim: MarketRun) -> bool:
    """Return whether the period is young, has had a trade, and has an order beyond the equilibrium price."""
    period, (_, _, equilibrium) = maker_of(sim).period, schedules_of(sim)
    bids, asks = period.book.bids.orders, period.book.asks.orders
    if not (period.is_open and period.accounts and equilibrium) or min(len(bids), len(asks)) < BUSY_BOOK_ORDERS:
        return False
    is_young = 2 * period.quotes < sim.params.quotes and len(period.accounts) <= equilibrium.quantity
    return is_young and not bids[0].price < equilibrium.price < asks[0].price


def _orders(sim: MarketRun) -> list[RestingOrder]:
    book = maker_of(sim).period.book
    return [*book.bids.orders, *book.asks.orders]


def _orders_sent(sim: MarketRun) -> int:
    return sum([trader.sequence for trader in traders_of(sim)])


class MakerCrash(Story):
    """Follows the `orders` that were in the book at the crash."""

    def __init__(self, sim: MarketRun) -> None:
        super().__init__(sim)
        self.orders = _orders(sim)
        self.accounts = dict(maker_of(sim).period.accounts)
        self.sent = _orders_sent(sim)

    def open(self, sim: MarketRun) -> StoryStop:
        orders = plural(len(self.orders), "order")
        return StoryStop(
            f"The market maker crashed with {orders} (*) in its book. The book and the traders' accounts are in its "
            "durable state, which survives a crash.",
            f"maker crashed with {orders} (*) in its durable book.",
        )

    @stage("Wait for new orders", "No trader sent an order")
    def halt(self, sim: MarketRun) -> StoryStop | None:
        sent, waited = _orders_sent(sim) - self.sent, sim.now + 1 - self.start
        if not sent or waited < screen_time(sim, OUTAGE_SHOWN_S):
            return None
        new = f"{plural(sent, 'new order')} in {format_span(waited)}"
        return StoryStop(
            f"Traders sent {new}, and none was accepted. Only the market maker matches orders, so its "
            f"{plural(len(self.orders), 'stored order')} (*) cannot trade until it restarts.",
            f"{new}, but nothing trades without maker.",
            tone="warn",
        )


class MakerRestart(Story):
    """Follows the same `orders` to the first trade after the restart."""

    hears = (notes.Traded, notes.Closed)

    def __init__(self, sim: MarketRun, crash: MakerCrash) -> None:
        super().__init__(sim)
        self.orders, self.accounts, self.outage = crash.orders, crash.accounts, sim.now - crash.start

    def open(self, sim: MarketRun) -> StoryStop:
        if _orders(sim) != self.orders or maker_of(sim).period.accounts != self.accounts:
            return StoryStop("maker restarted, but its book or accounts have changed.", tone="bad", is_ending=True)
        orders = plural(len(self.orders), "order")
        return StoryStop(
            f"The market maker restarted from its durable state. The book has the same {orders} (*) as before the "
            "crash, and each account has the same cash and goods.",
            f"maker restarted with the same {orders} (*) and accounts.",
        )

    @stage("Wait for a trade", "Nothing was traded")
    def trade(self, sim: MarketRun) -> StoryStop | None:
        noted = self.first(notes.Traded)
        if noted is None:
            closed = self.first(notes.Closed)
            text = "maker accepted orders again, but none matched before the period closed."
            return StoryStop(text, note=closed) if closed else None
        trade, numbers = noted.data, [order.number for order in self.orders]
        deal = f"{sim.names[trade.buyer]} bought from {sim.names[trade.seller]} at {trade.price}"
        if stored := next((order for order in (trade.bid, trade.ask) if order.number in numbers), None):
            return StoryStop(
                f"Trading resumed: {deal}. The {stored.side} of {sim.names[stored.trader]} at {stored.price} was "
                "one of the orders (*) from before the crash.",
                f"{deal}, with {sim.names[stored.trader]}'s pre-crash {stored.side}.",
                noted,
            )
        return StoryStop(
            f"Trading resumed: {deal}. Both orders were new. An order from before the crash (*) stays in the book "
            "until it trades or its trader replaces it.",
            f"Trading resumed with new orders: {deal}.",
            noted,
        )

    @stage("Check the accounts", "The accounts were not checked")
    def verdict(self, sim: MarketRun) -> StoryStop:
        accounts, outage = maker_of(sim).period.accounts.values(), format_span(self.outage)
        paid, received = (sum([max(0, sign * account.cash) for account in accounts]) for sign in (-1, 1))
        bought, sold = (sum([max(0, sign * account.goods) for account in accounts]) for sign in (1, -1))
        cost = f"The crash stopped trading for {outage}."
        return violation_stop(sim, cost) or StoryStop(
            f"No money or goods were lost: at {format_moment(sim.now + 1)}, buyers had paid {paid:,} for "
            f"{plural(bought, 'unit')}, and sellers had received {received:,} for {sold:,}. {cost}",
            f"No money or goods were lost; trading stopped for {outage}.",
            tone="good",
        )


def stored_orders(sim: MarketRun) -> list[RestingOrder]:
    """Return the orders that the present story follows."""
    stories = sim.fault_log.stories
    story = stories.latest if isinstance(stories.latest, MakerCrash) else stories.current
    return story.orders if isinstance(story, MakerCrash | MakerRestart) else []
