"""Published results on markets: price-time priority, the efficiency of random traders, and the jury theorem."""

import pytest

from scenarios.market.checks.theory import expected_efficiency
from scenarios.market.protocol.params import MarketParams
from tests.scenarios.market.support import resting, run_market, run_orders, tape
from tests.support.fidelity import Row, agree, mean

pytestmark = pytest.mark.fidelity
SOURCE = "Gode & Sunder 1993"


def test_price_time_priority(request):
    sim = run_orders("ask s-1 5 101", "ask s-2 3 100", "ask s-3 4 100", "bid b-1 10 101")
    assert tape(sim) == [("b-1", "s-2", 3, 100), ("b-1", "s-3", 4, 100), ("b-1", "s-1", 3, 101)]
    assert resting(sim, "ask") == [("s-1", 2, 101)]
    row = Row("total paid", 1003, -sim.agents[1].account.cash, 0, 1)
    agree(request, "a bid for 10 against three asks", [row], source="price-time priority")


@pytest.mark.parametrize(
    ("quotes", "trials", "published", "uncertainty"), [(100, 300, ".753", 0.003), (1000, 60, ".957", 0.001)]
)
def test_the_efficiency_of_zero_intelligence_traders(request, quotes, trials, published, uncertainty):
    """The published values are themselves estimates, so their uncertainty widens the bound."""
    params = {"book": "best", "quotes": quotes, "periods": 1}
    row = mean(
        "efficiency", [run_market(seed=seed, **params).metrics()["efficiency"] for seed in range(trials)], published
    )
    bound = row.bound + uncertainty
    rows = [
        Row(row.figure, row.expected, row.measured, bound, trials),
        Row("theory line", row.expected, expected_efficiency(MarketParams(**params)), bound, 60_000 // quotes),
    ]
    agree(request, f"10 buyers, 10 sellers, {quotes} quotes", rows)


def test_without_the_budget_constraint_every_unit_trades(request):
    params = {"book": "best", "quotes": 1000, "periods": 5, "strategy": "unconstrained"}
    metrics = run_market(**params).metrics()
    rows = [
        Row("trades per period", 10, metrics["trades"] / 5, 0, 5),
        Row("efficiency", 50 / 275, metrics["efficiency"], 1e-12, 5),
        Row("theory line", 50 / 275, expected_efficiency(MarketParams(**params)), 1e-12, 60),
    ]
    agree(request, "10 buyers, 10 sellers, unconstrained", rows)


@pytest.mark.parametrize(("solvers", "questions", "published"), [(5, 3000, ".68256"), (11, 1500, ".7535")])
def test_a_majority_of_solvers(request, solvers, questions, published):
    sim = run_market(mode="solvers", solvers=solvers, accuracy=0.6, rounds=0, questions=questions)
    correct = round(sim.metrics()["correct_share"] * questions)
    row = mean("correct verdicts", [1] * correct + [0] * (questions - correct), published)
    agree(request, f"{solvers} solvers, accuracy .6", [row], source="Condorcet 1785")
