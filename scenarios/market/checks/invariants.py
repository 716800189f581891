"""The invariants of the market scenario."""

from collections.abc import Iterator
from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.decorators import durability, liveness, one_of, safety
from engine.declarations.scenario import Scenario
from engine.declarations.work import Harm, Work
from engine.runtime.observers.invariants import NOT_CHECKED
from engine.runtime.trace.trace import Noted
from scenarios.common.topics import lagging_subscriber
from scenarios.market.protocol import messages as m
from scenarios.market.protocol import notes
from scenarios.market.protocol.book import Account
from scenarios.market.protocol.maker import IDLE_GAPS, Maker
from scenarios.market.protocol.params import MarketParams
from scenarios.market.protocol.solvers import Aggregator, Solver
from scenarios.market.protocol.trader import Trader
from scenarios.market.queries import counters
from scenarios.market.queries.cluster import aggregator_of, maker_of
from scenarios.market.queries.run import MarketRun


def measure_work(sim: MarketRun) -> Work:
    """Count the trades, or the verdicts. Near the equilibrium, trading stops until the next period."""
    params = sim.params
    if not params.is_trading:
        correct, waiting = counters.CORRECT_VERDICTS.value(sim), 0 if aggregator_of(sim).is_finished else None
        wrong = Harm("question", "decided wrongly", counters.VERDICTS.value(sim) - correct)
        return Work("question", "decided", counters.VERDICTS.value(sim), waiting, harms=(wrong,))
    harms = (Harm("fake order", "placed", counters.FAKE_ORDERS.value(sim)),)
    if maker_of(sim).is_finished or not params.rate:
        return Work("trade", "made", counters.TRADES.value(sim), 0, harms=harms)
    period = params.quotes / (params.buyers + params.sellers) + IDLE_GAPS  # in gaps between one trader's orders
    return Work("trade", "made", counters.TRADES.value(sim), None, 2 * period / params.rate, harms)


class MarketInvariants(Scenario):
    """The guarantees of the market maker and of the aggregator."""

    params: MarketParams

    @safety(notes.Traded)
    def money_conserved(self, sim: MarketRun, noted: Noted[notes.Traded], memory: dict[Any, Any]) -> str:
        """Trades move money between accounts, and neither create nor destroy any."""
        total = sum([account.cash for account in maker_of(sim).period.accounts.values()])
        return f"the cash in all accounts has changed by {total:+,}" if total else ""

    @safety(notes.Traded)
    def goods_conserved(self, sim: MarketRun, noted: Noted[notes.Traded], memory: dict[Any, Any]) -> str:
        """Every unit that is bought is also sold."""
        total = sum([account.goods for account in maker_of(sim).period.accounts.values()])
        return f"the goods in all accounts have changed by {total:+,}" if total else ""

    @safety(notes.Placed, notes.Called)
    def book_not_crossed(
        self, sim: MarketRun, noted: Noted[notes.Placed | notes.Called], memory: dict[Any, Any]
    ) -> str:
        """After each order, or after each call in call mode, the best bid is below the best ask."""
        if self.params.mode == "call" and noted.kind == "placed":
            return NOT_CHECKED
        book = maker_of(sim).period.book
        bid, ask = book.bids.best, book.asks.best
        if bid is None or ask is None or bid.price < ask.price:
            return ""
        return f"a bid at {bid.price} and an ask at {ask.price} are both left in the book"

    @safety(notes.Traded)
    def price_time_priority(self, sim: MarketRun, noted: Noted[notes.Traded], memory: dict[Any, Any]) -> str:
        """An order trades within its limit, and only after all better orders and all earlier ones at its price."""
        traded = noted.data
        if not traded.ask.price <= traded.price <= traded.bid.price:
            return f"a bid at {traded.bid.price} and an ask at {traded.ask.price} traded at {traded.price}"
        for order in (traded.bid, traded.ask):
            for other in maker_of(sim).period.book.side(order.side).orders:
                is_better = other.price > order.price if order.side == "bid" else other.price < order.price
                if is_better or (other.price == order.price and other.number < order.number):
                    return (
                        f"the {order.side} of {sim.names[order.trader]} at {order.price} traded before that of "
                        f"{sim.names[other.trader]} at {other.price}"
                    )
        return ""

    @safety(notes.Instructed, notes.Traded)
    def no_double_fill(
        self, sim: MarketRun, noted: Noted[notes.Instructed | notes.Traded], memory: dict[Any, Any]
    ) -> str:
        """An honest trader trades at most one unit per period, unless commands give it orders."""
        if isinstance(noted.data, notes.Instructed):
            memory[noted.agent] = True
            return NOT_CHECKED
        for trader in (noted.data.buyer, noted.data.seller):
            units = abs(maker_of(sim).period.accounts.get(trader, Account()).goods)
            if units > 1 and trader not in memory and trader not in sim.lifecycle.misbehaved:
                return f"{sim.names[trader]} has traded {units} units in one period"
        return ""

    @safety(notes.Settled)
    def accounts_agree(self, sim: MarketRun, noted: Noted[notes.Settled], memory: dict[Any, Any]) -> str:
        """A trader's own account equals the market maker's, once it has received all its trades."""
        trader, period = one_of(Trader, sim, noted.agent), maker_of(sim).period
        own, booked = trader.account, period.accounts.get(trader.id, Account())
        if trader.period != period.number or own.fills < booked.fills or own == booked:
            return ""
        return (
            f"{trader.name} has goods {own.goods} and cash {own.cash}, but the market maker has booked "
            f"{booked.goods} and {booked.cash}"
        )

    @safety(notes.Opened, notes.Traded, notes.Closed)
    def trades_booked_once(
        self, sim: MarketRun, noted: Noted[notes.Opened | notes.Traded | notes.Closed], memory: dict[Any, Any]
    ) -> str:
        """Each trade is published once, and booked once by the market maker and by each trader that has received it."""
        note, maker = noted.data, maker_of(sim)
        if isinstance(note, notes.Opened):
            memory.clear()
            return NOT_CHECKED
        if isinstance(note, notes.Closed):
            return _wrong_own_account(sim, memory)
        trade = maker.trades.records[-1]
        if not isinstance(trade, m.Trade) or (trade.number, trade.price) != (note.trade, note.price):
            return f"trade {note.trade} is not published"
        for trader in (note.buyer, note.seller):
            accounts = memory.setdefault(trader, [(0, Account())])
            accounts.append((maker.trades.end.offset, accounts[-1][1].after(trade, trader)))
            if maker.period.accounts.get(trader) != accounts[-1][1]:
                return f"the market maker's account of {sim.names[trader]} does not match its trades"
        return ""

    @safety(notes.Opened, notes.Closed, notes.Decided)
    def each_round_once(
        self, sim: MarketRun, noted: Noted[notes.Opened | notes.Closed | notes.Decided], memory: dict[Any, Any]
    ) -> str:
        """Each period opens and closes once, and each question is decided once, in order."""
        note = noted.data
        subject, number = ("question", note.question) if isinstance(note, notes.Decided) else ("period", note.period)
        due = memory[noted.kind] = memory.get(noted.kind, 0) + 1
        return "" if number == due else f"{subject} {number} is {noted.kind} instead of {subject} {due}"

    @safety(notes.Placed)
    def orders_in_sequence(self, sim: MarketRun, noted: Noted[notes.Placed], memory: dict[Any, Any]) -> str:
        """The market maker places an order at most once, and never after a later one on its trader's same side."""
        order = noted.data
        if order.sequence is None:
            return NOT_CHECKED
        latest = memory.get((order.trader, order.side), -1)
        memory[order.trader, order.side] = order.sequence
        if order.sequence > latest:
            return ""
        return f"order {order.sequence} of {sim.names[order.trader]} is placed after its order {latest}"

    @safety(notes.Decided)
    def majority_verdict(self, sim: MarketRun, noted: Noted[notes.Decided], memory: dict[Any, Any]) -> str:
        """A verdict follows the majority of the final answers that the solvers gave to that question."""
        aggregator = aggregator_of(sim)
        question, verdict = aggregator.questions.records
        votes = 0
        for agent in aggregator.answers:
            solver = one_of(Solver, sim, agent)
            if solver.question != question or not solver.has_final_answer:
                return f"question {question.number} counts {solver.name}, which has not answered it"
            votes += solver.answers[-1] == verdict.answer
        if 2 * votes >= len(aggregator.answers):
            return ""
        return f"only {votes} of {len(aggregator.answers)} answers support the verdict on question {question.number}"

    @durability
    def state_is_durable(self, sim: MarketRun, agent: Agent) -> Iterator[str]:
        """A crash loses no resting order, account, published record, order number or solver's answer."""
        match agent:
            case Maker(period=period):
                yield f"period {period.number} and its {len(agent.trades.records):,} records"
                yield from [f"order {one.number}" for one in (*period.book.bids.orders, *period.book.asks.orders)]
                for trader, account in period.accounts.items():
                    yield f"the account of {sim.names[trader]} (goods {account.goods}, cash {account.cash})"
            case Trader():
                yield f"its order number {agent.sequence}"
            case Aggregator():
                yield f"question {agent.questions.epoch} and its {len(agent.questions.records)} records"
            case Solver():
                yield f"its {len(agent.answers)} answers to question {agent.question.number}"

    @liveness(work=measure_work)
    def run_completes(self, sim: MarketRun) -> str:
        """Every period eventually closes, or every question is eventually decided."""
        if self.is_endless:
            return ""
        if not self.params.is_trading:
            aggregator = aggregator_of(sim)
            return "" if aggregator.is_finished else f"{counters.VERDICTS.value(sim):,} questions are decided"
        maker = maker_of(sim)
        if maker.is_finished or not self.params.rate:
            return ""
        return f"period {maker.period.number} has {maker.period.quotes:,} of {self.params.quotes:,} orders"

    @liveness
    def subscribers_catch_up(self, sim: MarketRun) -> str:
        """Every running trader eventually receives all trades, and every running solver the verdict."""
        return lagging_subscriber(sim, maker_of(sim).trades if self.params.is_trading else aggregator_of(sim).questions)


def _wrong_own_account(sim: MarketRun, accounts: dict[int, list[tuple[int, Account]]]) -> str:
    """Describe a running trader whose account does not match the records that it has received.

    `accounts` has each trader's correct accounts, with the number of records after which each applies.
    """
    epoch = maker_of(sim).trades.epoch
    for trader in sim.alive(Trader):
        received = [one for offset, one in accounts.get(trader.id, ()) if offset <= trader.position.offset]
        if trader.position.epoch == epoch and trader.account != (received[-1] if received else Account()):
            return f"the own account of {trader.name} does not match the trades that it has received"
    return ""
