"""A program's own classes and its global settings do not disturb the built-in scenarios."""

import decimal

import pytest

from engine.base import portable_math
from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.registry import find
from swarmscope import live_metric, metric, simulate

pytestmark = pytest.mark.integration


@pytest.mark.parametrize("setting", ["traps", "precision"])
def test_no_result_depends_on_the_decimal_context(setting):
    def results():
        portable_math.power.cache_clear()
        return simulate("messaging", seed=1, until=5).digest, portable_math.power(1.1, 2.5)

    expected = results()
    traps = [decimal.FloatOperation, decimal.Inexact, decimal.Rounded] if setting == "traps" else []
    with decimal.localcontext(decimal.Context(prec=2, rounding=decimal.ROUND_DOWN, traps=traps)):
        assert results() == expected


@pytest.mark.parametrize("decorator", [metric, live_metric])
@pytest.mark.parametrize(("name", "seconds"), [("scaling", 3), ("pow", 20), ("gossip", 3), ("pbft", 2)])
def test_a_metric_that_raises_does_not_affect_the_others(name, seconds, decorator):
    class Extended(find(name)):
        @decorator()
        def ratio(self, sim):
            """a ratio that has no value in the first second"""
            return 1 / (sim.now // SECOND)

    plain, extended = [simulate(kind, seed=1, until=seconds, preset="demo") for kind in (find(name), Extended)]
    assert extended.series["ratio"][-1] > 0
    assert {key: extended.series[key] for key in plain.series.names()} == {
        key: plain.series[key] for key in plain.series.names()
    }
    assert extended.series.states == plain.series.states


def test_metrics_shows_the_other_rows_while_one_metric_raises():
    class Extended(find("scaling")):
        @metric()
        def ratio(self, sim):
            """the cost of a task"""
            return self.cost(sim) / self.done(sim)

    sim = simulate(Extended, seed=1, events=1)
    assert {row.name: row.value for row in Framer(sim).metrics()}["workers"] == "3"
    assert isinstance(sim.sample_error, ZeroDivisionError)


@pytest.mark.parametrize(("name", "overridden"), [("pow", "tx_pending"), ("scaling", "queue"), ("pbft", "throughput")])
def test_metrics_shows_an_overridden_metric_and_not_the_built_in_figure(name, overridden):
    kind = type("Overriding", (find(name),), {overridden: lambda self, sim: 4242})
    rows = {row.name: row.value for row in Framer(simulate(kind, seed=1, until=2)).metrics()}
    assert rows[overridden] == "4,242"
