"""A program's own classes and its global settings do not disturb the built-in scenarios."""

import decimal

import pytest
from msgspec import defstruct

from engine.base import portable_math
from engine.base.duration import SECOND
from engine.base.viewdata.headline_text import dated_texts, without_own_time
from engine.views.data_frame import sample_rows
from engine.views.framing import Framer
from scenarios.registry import find
from swarmscope import Headline, live_metric, metric, simulate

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


@pytest.mark.parametrize("annotation", [int | None, int])
def test_a_subclass_of_headline_can_give_the_time_a_default(annotation):
    dated = defstruct("Dated", [("time", annotation, SECOND)], bases=(Headline,), frozen=True)
    assert dated_texts(without_own_time(dated(("Lost",)))) == ("Lost (at 1.00s)",)


@pytest.mark.parametrize(
    ("name", "columns"),
    [
        (
            "pow",
            "time blocks_mined height reorgs max_reorg_depth difficulty tx_confirmed tx_pending "
            "double_spends_tried double_spends_won tx_unconfirmed",
        ),
        (
            "hybrid",
            "time finalised_height justified_height blocks_mined height stale_rate heights_forked reorgs "
            "max_reorg_depth mean_block_interval difficulty propagation_p50 propagation_p90 double_spends_tried "
            "double_spends_won slashable conflicting tx_confirmed tx_pending tx_unconfirmed",
        ),
        (
            "gossip",
            "time heard f1 redundant_share coverage residue messages_per_agent updates_per_agent received_per_agent",
        ),
        (
            "scaling",
            "time done lost retried shed workers workers_wanted utilisation queue wait_mean wait_probability "
            "time_in_system_mean latency_p50 latency_p95 cost in_system ready offered queued_tasks "
            "completion_rate",
        ),
    ],
)
def test_the_columns_of_a_data_frame_keep_their_order(name, columns):
    assert " ".join(sample_rows(simulate(name, seed=1, until=5))[-1]) == columns
