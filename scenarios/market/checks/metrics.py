"""The metrics of the market scenario, and the observers that feed them."""

from __future__ import annotations

from math import sqrt

from engine.base.viewdata.panes import MetricView
from engine.declarations.decorators import counter, hears, metric
from engine.declarations.scenario import Scenario
from engine.runtime.trace.trace import Noted
from scenarios.market.protocol import notes
from scenarios.market.protocol.messages import Trade
from scenarios.market.protocol.params import MarketParams
from scenarios.market.queries import history
from scenarios.market.queries.cluster import maker_of
from scenarios.market.queries.equilibrium import period_surplus, schedules_of
from scenarios.market.queries.run import MarketRun

SOLVER_METRICS = ("correct_share", "first_accuracy", "final_accuracy", "decided")


def _ratio(sim: MarketRun, part: str, whole: str) -> float | None:
    return sim.meters.value(part) / total if (total := sim.meters.value(whole)) else None


class MarketMetrics(Scenario):
    """The metrics of all three modes. Those of another mode have no value."""

    params: MarketParams

    # Trading

    @hears(notes.Placed)
    def count_order(self, sim: MarketRun, noted: Noted[notes.Placed]) -> None:
        sim.meters.count("orders")

    @hears(notes.Traded)
    def observe_trade(self, sim: MarketRun, noted: Noted[notes.Traded]) -> None:
        traded = noted.data
        sim.meters.gauge("price", traded.price)
        sim.meters.count("units", traded.quantity)
        sim.meters.count("turnover", traded.quantity * traded.price)
        history.record_trade(sim, maker_of(sim).period.number, traded)

    @hears(notes.Closed)
    def observe_close(self, sim: MarketRun, noted: Noted[notes.Closed]) -> None:
        surplus, possible = period_surplus(sim)
        sim.meters.count("surplus", surplus)
        sim.meters.count("possible surplus", possible)
        equilibrium = schedules_of(sim).equilibrium
        trades = [record for record in maker_of(sim).trades.records if isinstance(record, Trade)]
        if equilibrium and trades:
            errors = [2 * trade.price - equilibrium.low - equilibrium.high for trade in trades]  # doubled, to be whole
            root_mean_square = sqrt(sum([error * error for error in errors]) / len(errors)) / 2
            sim.meters.gauge("price error", root_mean_square / equilibrium.price)

    trades = counter(notes.Traded, "trades in all periods", counts_operations=True)

    @metric(theory="the competitive equilibrium")
    def price(self, sim: MarketRun) -> int | None:
        """Price of the latest trade."""
        return int(sim.meters.gauges["price"]) if "price" in sim.meters.gauges else None

    @metric()
    def spread(self, sim: MarketRun) -> int | None:
        """Best ask minus best bid; none while a side is empty or crossing orders wait for a call."""
        spread = maker_of(sim).period.book.spread if self.params.is_trading else None
        return spread if spread is not None and spread > 0 else None

    @metric(is_share=True, theory="Gode and Sunder's model, with book=best", cumulative=True)
    def efficiency(self, sim: MarketRun) -> float | None:
        """Surplus as a share of the maximum, over all closed periods; during the first period, the share so far."""
        if not self.params.is_trading or sim.meters.value("possible surplus"):
            return _ratio(sim, "surplus", "possible surplus")
        surplus, possible = period_surplus(sim)
        return surplus / possible if possible else None

    @metric(theory="the competitive equilibrium", cumulative=True)
    def mean_price(self, sim: MarketRun) -> float | None:
        """Mean price of all units traded."""
        return _ratio(sim, "turnover", "units")

    @metric(is_share=True)
    def price_error(self, sim: MarketRun) -> float | None:
        """Root mean square distance of the last closed period's prices from the equilibrium, relative to it."""
        return sim.meters.gauges.get("price error")

    cancelled = counter(notes.Cancelled, "orders that were cancelled while in the book")

    # Solvers

    @hears(notes.Decided)
    def observe_verdict(self, sim: MarketRun, noted: Noted[notes.Decided]) -> None:
        marks = history.answer_marks(sim)
        history.record_question(sim, noted.data, marks)
        sim.meters.count("correct verdicts", int(noted.data.is_correct))
        for stage, row in (("first", marks[0]), ("final", marks[-1])):
            sim.meters.count(f"{stage} answers", len(row) - row.count(history.NO_ANSWER))
            sim.meters.count(f"correct {stage} answers", row.count(history.CORRECT))

    @metric(is_share=True, theory="Condorcet's jury theorem", cumulative=True)
    def correct_share(self, sim: MarketRun) -> float | None:
        """Share of the questions whose verdict is correct."""
        return _ratio(sim, "correct verdicts", "decided")

    @metric(is_share=True, theory="the accuracy parameter", cumulative=True)
    def first_accuracy(self, sim: MarketRun) -> float | None:
        """Share of the solvers' answers that are correct before the exchange."""
        return _ratio(sim, "correct first answers", "first answers")

    @metric(is_share=True, cumulative=True)
    def final_accuracy(self, sim: MarketRun) -> float | None:
        """Share of the solvers' answers that are correct after the exchange."""
        return _ratio(sim, "correct final answers", "final answers")

    decided = counter(notes.Decided, "questions that have a verdict", counts_operations=True)

    def metric_views(self, sim: MarketRun) -> tuple[MetricView, ...]:
        """Leave out the trading metrics in `solvers` mode, where they would push its own out of the pane."""
        rows = super().metric_views(sim)
        return rows if self.params.is_trading else tuple([row for row in rows if row.name in SOLVER_METRICS])
