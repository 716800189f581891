"""The metrics of the market scenario, and the observers that feed them."""

from math import sqrt

from engine.base.viewdata.panes import MetricView
from engine.declarations.counters import Count
from engine.declarations.decorators import Row, counter, hears, metric
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.market.protocol import notes
from scenarios.market.protocol.messages import Trade
from scenarios.market.protocol.params import MarketParams
from scenarios.market.queries import counters, history
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.equilibrium import period_surplus, schedules_of
from scenarios.market.queries.run import MarketRun

SOLVER_METRICS = ("correct_share", "first_accuracy", "final_accuracy", "decided")


def _ratio(sim: MarketRun, part: Count, whole: Count) -> float | None:
    return part.value(sim) / total if (total := whole.value(sim)) else None


class MarketMetrics(Scenario):
    """The metrics of all three modes. Those of another mode have no value."""

    params: MarketParams

    # Trading

    @hears(notes.Traded)
    def observe_trade(self, sim: MarketRun, noted: Noted[notes.Traded]) -> None:
        traded = noted.data
        counters.PRICE.set(sim, traded.price)
        counters.UNITS.add(sim, traded.quantity)
        counters.TURNOVER.add(sim, traded.quantity * traded.price)
        history.record_trade(sim, maker_of(sim).period.number, traded)

    @hears(notes.Closed)
    def observe_close(self, sim: MarketRun, noted: Noted[notes.Closed]) -> None:
        surplus, possible = period_surplus(sim)
        counters.SURPLUS.add(sim, surplus)
        counters.POSSIBLE_SURPLUS.add(sim, possible)
        equilibrium = schedules_of(sim).equilibrium
        trades = [record for record in maker_of(sim).trades.records if isinstance(record, Trade)]
        if equilibrium and trades:
            errors = [2 * trade.price - equilibrium.low - equilibrium.high for trade in trades]  # doubled, to be whole
            root_mean_square = sqrt(sum([error * error for error in errors]) / len(errors)) / 2
            counters.PRICE_ERROR.set(sim, root_mean_square / equilibrium.price)

    trades = counter(
        counters.TRADES, "trades in all periods", counts_operations=True, row=Row("trades", in_summary=False)
    )

    @metric(theory="the competitive equilibrium", row=Row("price", place=1))
    def price(self, sim: MarketRun) -> int | None:
        """Price of the latest trade."""
        price = counters.PRICE.value(sim, None)
        return None if price is None else int(price)

    @metric(row=Row("spread", place=3))
    def spread(self, sim: MarketRun) -> int | None:
        """Best ask minus best bid; none while a side is empty or crossing orders wait for a call."""
        spread = maker_of(sim).period.book.spread if self.params.is_trading else None
        return spread if spread is not None and spread > 0 else None

    @metric(
        is_share=True, theory="Gode and Sunder's model, with book=best", cumulative=True, row=Row("efficiency", place=2)
    )
    def efficiency(self, sim: MarketRun) -> float | None:
        """Surplus as a share of the maximum, over all closed periods; during the first period, the share so far."""
        if not self.params.is_trading or counters.POSSIBLE_SURPLUS.value(sim):
            return _ratio(sim, counters.SURPLUS, counters.POSSIBLE_SURPLUS)
        surplus, possible = period_surplus(sim)
        return surplus / possible if possible else None

    @metric(theory="the competitive equilibrium", cumulative=True, row=Row("mean price"))
    def mean_price(self, sim: MarketRun) -> float | None:
        """Mean price of all units traded."""
        return _ratio(sim, counters.TURNOVER, counters.UNITS)

    @metric(is_share=True, row=Row("price error"))
    def price_error(self, sim: MarketRun) -> float | None:
        """Root mean square distance of the last closed period's prices from the equilibrium, relative to it."""
        return counters.PRICE_ERROR.value(sim, None)

    cancelled = counter(notes.Cancelled, "orders that were cancelled while in the book", row=Row("cancellations"))

    # Solvers

    @hears(notes.Decided)
    def observe_verdict(self, sim: MarketRun, noted: Noted[notes.Decided]) -> None:
        marks = history.answer_marks(sim)
        history.record_question(sim, noted.data, marks)
        counters.CORRECT_VERDICTS.add(sim, int(noted.data.is_correct))
        first, final = marks[0], marks[-1]
        counters.FIRST_ANSWERS.add(sim, len(first) - first.count(history.NO_ANSWER))
        counters.CORRECT_FIRST_ANSWERS.add(sim, first.count(history.CORRECT))
        counters.FINAL_ANSWERS.add(sim, len(final) - final.count(history.NO_ANSWER))
        counters.CORRECT_FINAL_ANSWERS.add(sim, final.count(history.CORRECT))

    @metric(is_share=True, theory="Condorcet's jury theorem", cumulative=True, row=Row("correct"))
    def correct_share(self, sim: MarketRun) -> float | None:
        """Share of the questions whose verdict is correct."""
        return _ratio(sim, counters.CORRECT_VERDICTS, counters.VERDICTS)

    @metric(is_share=True, theory="the accuracy parameter", cumulative=True, row=Row("first answers"))
    def first_accuracy(self, sim: MarketRun) -> float | None:
        """Share of the solvers' answers that are correct before the exchange."""
        return _ratio(sim, counters.CORRECT_FIRST_ANSWERS, counters.FIRST_ANSWERS)

    @metric(is_share=True, cumulative=True, row=Row("final answers"))
    def final_accuracy(self, sim: MarketRun) -> float | None:
        """Share of the solvers' answers that are correct after the exchange."""
        return _ratio(sim, counters.CORRECT_FINAL_ANSWERS, counters.FINAL_ANSWERS)

    decided = counter(
        counters.VERDICTS,
        "questions that have a verdict",
        counts_operations=True,
        row=Row("questions", in_summary=False),
    )

    def metric_views(self, sim: MarketRun) -> tuple[MetricView, ...]:
        """Leave out the trading metrics in `solvers` mode, where they would push its own out of the pane."""
        rows = super().metric_views(sim)
        return rows if self.params.is_trading else tuple([row for row in rows if row.name in SOLVER_METRICS])
