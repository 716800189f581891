"""The views of the two auctions: the order book, the trades, the agent rows and the status line."""

from collections.abc import Iterator

from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.main_view import BookOrder, Curve, OrderBook, Plot, StageView, TapeTrade, Words, at_least
from engine.base.viewdata.panes import AgentRow, Headline
from engine.declarations.agent import Agent
from engine.declarations.decorators import one_of
from engine.views.rows import row_of
from engine.views.stopped import stopped_label
from scenarios.market.commentary import stories
from scenarios.market.protocol.book import BookSide, RestingOrder
from scenarios.market.protocol.messages import HOST, Trade
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries import history
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.equilibrium import Equilibrium, period_surplus, schedules_of
from scenarios.market.queries.run import MarketRun

MAIN_VIEW_HEIGHT = at_least(12)  # ten orders on each side
MAX_BOOK_ROWS = 60
PROGRESS_RANK = 15  # below the headlines about recent key events and partitions
PLOT_STEP_TRADES = 10  # the price plot's axis moves in steps of this many trades, so that its ticks rarely move


def main_view(sim: MarketRun) -> StageView:
    """Return the main view: the book, the tape and the schedules, and below them the recent prices."""
    maker = maker_of(sim)
    demand, supply, equilibrium = schedules_of(sim)
    trades = history.recent_trades(sim)
    stopped, story = stopped_label(sim, HOST), stories.followed(sim)
    marked = {order.number for order in story.orders} if story else set()
    book = OrderBook(
        f"Order book: {maker.name} is {stopped.text}" if stopped else "Order book",
        bids=_book_orders(sim, maker.period.book.bids, marked),
        asks=_book_orders(sim, maker.period.book.asks, marked),
        trades=tuple([_tape_trade(sim, trade, maker.period.number) for trade in reversed(trades)]),
        demand=demand,
        supply=supply,
        equilibrium=(equilibrium.quantity, equilibrium.price) if equilibrium else None,
        prices=tuple([record.price for record in maker.trades.records if isinstance(record, Trade)]),
    )
    title = "Call market" if sim.params.mode == "call" else "Double auction"
    if story and any(order.is_marked for order in (*book.bids, *book.asks)):
        title += f" (* order from before the {story.fault})"
    return StageView(title, (book, _price_plot(sim, trades, equilibrium)), height=MAIN_VIEW_HEIGHT)


def _book_orders(sim: MarketRun, side: BookSide, marked: set[int]) -> tuple[BookOrder, ...]:
    return tuple(
        BookOrder(
            f"order {order.number}",
            sim.names[order.trader],
            order.trader,
            order.price,
            order.quantity,
            order.number in marked,
        )
        for order in side.orders[:MAX_BOOK_ROWS]
    )


def _tape_trade(sim: MarketRun, trade: history.PastTrade, period: int) -> TapeTrade:
    buyer, seller = sim.names[trade.buyer], sim.names[trade.seller]
    key = f"trade {trade.number}"
    is_old, limits = trade.period < period, (trade.bid, trade.ask)
    return TapeTrade(key, trade.time, trade.price, trade.quantity, buyer, seller, is_old, limits)


def _price_plot(sim: MarketRun, trades: list[history.PastTrade], equilibrium: Equilibrium | None) -> Plot:
    numbers = tuple([float(trade.number) for trade in trades])
    last = trades[-1].number if trades else 0
    right = float((last // PLOT_STEP_TRADES + 1) * PLOT_STEP_TRADES)
    left = max(0.0, right - history.MAX_TRADES)
    curves = [Curve("price", numbers, tuple([float(trade.price) for trade in trades]))]
    if equilibrium:
        curves.append(Curve("equilibrium", (left, right), (equilibrium.price,) * 2, theory=True))
    demand, supply, _ = schedules_of(sim)
    prices = [*demand, *supply, *[trade.price for trade in trades]]
    return Plot("Prices", "trade", "", tuple(curves), (left, right), (min(prices), max(prices)) if prices else None)


def detail(sim: MarketRun, key: str) -> Words | None:
    """Return the details of the selected order or trade."""
    book = maker_of(sim).period.book
    for side in (book.bids, book.asks):
        for place, order in enumerate(side.orders, 1):
            if key == f"order {order.number}":
                return _order_details(sim, order, place)
    trade = next((trade for trade in history.recent_trades(sim) if key == f"trade {trade.number}"), None)
    return None if trade is None else _trade_details(sim, trade)


def _order_details(sim: MarketRun, order: RestingOrder, place: int) -> Words:
    verb = "buy" if order.side == "bid" else "sell"
    lines: tuple[tuple[str, Tone], ...] = (
        (f"{sim.names[order.trader]} wants to {verb} {order.quantity:,} at {order.price}", "plain"),
        (f"number {place} in the queue of {order.side}s", "plain"),
        (_private_limit(sim, order.trader), "dim"),
    )
    return Words(f"order {order.number}", lines)


def _trade_details(sim: MarketRun, trade: history.PastTrade) -> Words:
    buyer, seller = sim.names[trade.buyer], sim.names[trade.seller]
    lines: tuple[tuple[str, Tone], ...] = (
        (f"{buyer} bought {trade.quantity:,} from {seller} at {trade.price}", "plain"),
        (f"bid {trade.bid}, ask {trade.ask}", "plain"),
        (f"period {trade.period}, at {trade.time / SECOND:,.2f}s", "plain"),
        (_private_limit(sim, trade.buyer), "dim"),
        (_private_limit(sim, trade.seller), "dim"),
    )
    return Words(f"trade {trade.number}", lines)


def _private_limit(sim: MarketRun, agent: int) -> str:
    trader = one_of(Trader, sim, agent)
    return f"{trader.name} has a {'value' if trader.side == 'bid' else 'cost'} of {trader.limit}"


def agent_row(sim: MarketRun, agent: Agent) -> AgentRow:
    """Return the row of `agent` in the Agents pane."""
    period = maker_of(sim).period
    if not isinstance(agent, Trader):
        state, category = (f"period {period.number}", "period") if period.is_open else ("closed", "")
        return row_of(sim, agent, state, tone="accent", category=category)
    goods = agent.account.goods
    order = period.book.side(agent.side).by_trader.get(agent.id)
    state = category = "waiting"
    if goods:
        category = "bought" if goods > 0 else "sold"
        state = f"{category} {abs(goods):,}"
    elif order is not None:
        state, category = f"{order.side} {order.price}", order.side
    cells = {"limit": agent.limit, "cash": agent.account.cash}
    return row_of(sim, agent, state, cells, tone="good" if goods else "plain", category=category)


def headlines(sim: MarketRun) -> Iterator[Headline]:
    """Yield the status line: the progress of the period."""
    period = maker_of(sim).period
    if period.number and not sim.params.rate:
        texts = ("Traders wait for orders: use the bid, ask and withdraw commands", "Traders wait for orders")
        yield Headline(texts, "dim", PROGRESS_RANK)
    elif period.number:
        surplus, possible = period_surplus(sim)
        brief = f"Period {period.number}: surplus {surplus:,} of {possible:,}"
        full = f"{brief}, after {period.quotes:,} of {sim.params.quotes:,} orders"
        yield Headline((full, brief), "accent", PROGRESS_RANK)
