"""The samples that the rows of the Metrics pane plot."""

from math import isfinite

import pytest

from engine.base.duration import SECOND
from engine.declarations.agent import Agent
from engine.declarations.decorators import Role, metric
from engine.declarations.scenario import Scenario
from scenarios.launch import launch
from widgets.kit.area import column_peaks
from widgets.metrics.sparkline import BARS, sparkline

OUTAGE = 1_230_000  # µs; the time of one sample


class Ticker(Agent):
    def on_start(self):
        self.ctx.set_timer("tick", SECOND)

    def on_timer(self, key):
        self.on_start()


class Outage(Scenario):
    """Each metric leaves its usual level for one sample."""

    name = title = "outage"
    roles = (Role("t{}", Ticker, 1),)

    @metric
    def delay(self, sim):
        return 9 if sim.now == OUTAGE else 4

    @metric(recent=lambda sim: 0 if sim.now == OUTAGE else 4)
    def throughput(self, sim):
        return 4


def rows(sim):
    return {row.name: row for row in sim.scenario.metric_views(sim)}


@pytest.mark.integration
@pytest.mark.parametrize(("name", "extreme"), [("delay", 9), ("throughput", 0)])
def test_a_chart_keeps_an_outage_in_its_place_for_the_rest_of_the_run(name, extreme):
    sim = launch(Outage, {}, 1, record=True)
    for until in (1.235, 1.25, 1.3, 2, 3, 5, 6, 9, 11, 15, 21, 30):
        sim.run(until=until)
        row = rows(sim)[name]
        assert set(row.series) == set(column_peaks(row.series, 30)) == {4, extreme}, until
        assert row.series.index(extreme) == pytest.approx(OUTAGE / row.span * len(row.series), abs=2)
    assert set(sim.series[name]) == {4}  # the samples themselves are those of their times


@pytest.mark.integration
@pytest.mark.parametrize(("name", "bar"), [("delay", BARS[-2]), ("throughput", BARS[0])])
def test_a_sparkline_keeps_an_outage(name, bar):
    sim = launch(Outage, {}, 1, record=True)
    for until in (1.3, 2, 3, 5, 6, 9):
        sim.run(until=until)
        bars = "".join([text for text, _ in sparkline(rows(sim)[name].trend, 12)])
        assert len(set(bars)) == 2 and bars.count(bar) == 1, (until, bars)


@pytest.mark.integration
def test_the_latency_of_a_view_change_stays_in_the_chart():
    sim = launch("pbft", {"requests": 0, "rate": 1.5}, 1, "at 5s crash primary", record=True)
    peaks = set()
    for until in (10, 15, 20, 30, 45):
        sim.run(until=until)
        peaks.add(max(filter(isfinite, rows(sim)["commit_latency_p50"].series)))
    assert len(peaks) == 1 and peaks.pop() > 2
