"""The rows and the chart of the summary, compared with plain runs with and without the faults."""

import re
from bisect import bisect_right
from random import Random

import pytest

from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import format_metric
from engine.declarations.work import work_of
from scenarios.catalog import CATALOG
from scenarios.guides import scoreboard_of
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.app.runs.control_run.support import history_of
from tests.support.fault_sequences import DEMOS
from tests.support.scoreboard import row_values, summarize
from widgets.metrics.level_chart import column_levels

ALL_DEMOS = [item.name for item in CATALOG if item.name not in ("delegation", "finality")]
KINDS = ("crash", "partition", "loss", "latency")
COLUMNS = 37


class PlainRun:
    """A run that keeps no readings, and what it has at each of `times` (µs), before any command of that time."""

    def __init__(self, name, seed, commands, times):
        sim = launch(name, with_preset(find(name), DEMO, {}), seed, "")
        declared = scoreboard_of(find(name))
        self.works, self.delays, self.gauges, self.up = {}, {}, {}, {}
        for time, command in sorted([*commands, *[(time, "") for time in times]]):
            sim.run(until=time / SECOND)
            if command:
                sim.apply(command)
                continue
            self.works[time] = work = work_of(sim)
            meter = "wait at start" if name == "auction" else work and (work.spread_time or work.delay)
            delays = sim.meters.distributions.get(meter)
            self.delays[time] = (delays.total, delays.count) if delays else (0, 0)
            self.gauges[time] = {labels[0]: f"{read(sim):,}" for labels, read in declared.gauges}
            self.up[time] = sum(map(sim.lifecycle.is_up, range(len(sim.agents))))

    def level(self, time):
        work = self.works[time]
        return (work.waiting or 0) if work.fork_length is None else work.fork_length

    def counts(self, start, end):
        """Return the completed work and the harms from `start`, which is -1 for the start of the run, to `end`."""
        first, last = self.works.get(start), self.works[end]
        before = {(harm.noun, harm.verb): harm.count for harm in first.harms} if first else {}
        harms = {
            f"{plural_noun(harm.noun)} {harm.verb}": f"{harm.count - before.get((harm.noun, harm.verb), 0):,}"
            for harm in last.harms
        }
        return f"{max(0, last.done - (first.done if first else 0)):,}", harms

    def mean_delay(self, start, end):
        (total, count), (later_total, later_count) = self.delays.get(start, (0, 0)), self.delays[end]
        return (later_total - total) / (later_count - count) if later_count > count else None


def draw_faults(sim, kind, random):
    """Return a fault of `kind` and its repair, with their times (µs), which are not those of any reading."""
    who, window = random.choice(sim.names), sim.meters.window
    fault, repair = {
        "crash": (f"crash {who}", f"restart {who}"),
        "partition": (f"partition {who} | *", "heal"),
        "loss": ("loss 45%", f"loss {sim.params.loss:.0%}"),
        "latency": (f"latency {5 * sim.params.latency + 0.05:.3f}s", "latency default"),
    }[kind]
    start = random.randrange(window // 3, window) // 1000 * 1000 + 500
    return [(start, fault), (start + window // 1000 * 1000, repair)]


def limits_of(summary, snapshot, now, step):
    """Return the times (µs) of the readings between which the rows count, as the heading names them."""
    if summary.normal_label:
        start, end = snapshot.recovery.base.time, snapshot.time
        named = [float(text.replace(",", "")) for text in re.findall(r"t=([\d.,]+)s", summary.periods[0])]
        assert named == pytest.approx([start / SECOND, end / SECOND][: 1 + (end != now or len(named) > 1)], abs=0.006)
        return start, end
    named = re.fullmatch(r"last ([\d.,]+) s", summary.periods[-1])
    return (round((now - float(named[1].replace(",", "")) * SECOND) / step) * step if named else 0) - 1, now


def check_rows(summary, runs, start, end, now):
    """Compare the first of the `runs` with the column of this run, and the second with that of the control."""
    rows = row_values(summary)
    for column, run in enumerate(runs if summary.normal_label else runs[:1]):
        done, harms = run.counts(start, end)
        assert (summary.rows[0].own[-1], summary.rows[0].normal)[column] in (done, "varies")
        gauges = run.gauges[now] if end == now or not column else {}
        for label, value in {**harms, **gauges}.items():
            assert label not in rows or rows[label][column] == value, label
        work, shown, mean = run.works[end], list(rows.values())[1:2], run.mean_delay(start, end)
        if (work.delay or work.spread_time) and "outage" not in rows and not shown[0][column].startswith(">"):
            if summary.recovery and re.search(r"[Mm]ean delay", summary.recovery.sentences[0]) and summary.normal_label:
                assert shown[0][column] in summary.recovery.sentences[0]
                continue
            near = [f"{format_metric(mean + error)}s" for error in (-1e-6, 1e-6)] if mean else ["0.00s"]
            assert shown[0][column] in (("pending", "no data") if mean is None else near)


def check_chart(chart, runs, readings):
    """Compare each column with the highest level that a run had at the readings that it covers."""
    for samples, run in zip((chart.own, chart.normal), runs, strict=True):
        assert [value for _, value in samples] == [run.level(time) for time, _ in samples]
    times = [time for time, _ in chart.own]
    for time in [one for one in readings if times[0] <= one < chart.end]:  # one without events may be left out
        assert runs[0].level(time) == chart.own[bisect_right(times, time) - 1][1]
    places = [min(COLUMNS - 1, max(0, (time - chart.start) * COLUMNS // (chart.end - chart.start))) for time in times]
    for x, drawn in enumerate(column_levels(chart.own, chart.start, chart.end, COLUMNS)):
        inside = [time for time, place in zip(times, places, strict=True) if place == x]
        earlier = times[: bisect_right(places, x)][-1:]
        assert drawn == max(map(runs[0].level, inside or earlier), default=None)


def sweep(name, kind, seed):
    random, history = Random(f"{name} {kind} {seed}"), history_of(name, seed, "", 0)
    step, window = history.sim.meters.step, history.sim.meters.window
    commands = draw_faults(history.sim, kind, random)
    (start, _), (repair, _) = commands
    moments = [start // 2 + 7, *[start + round(share * window) + 7 for share in (0.3, 0.9, 1.3, 2.4)]]
    readings = list(range(step - 1, moments[-1], step))
    times = [*readings, start, *moments]
    try:
        runs = PlainRun(name, seed, commands, times), PlainRun(name, seed, [], times)
    except CommandError:
        pytest.skip("the agent has left before the fault or the repair")
    history = history_of(name, seed, "; ".join([f"at {time / SECOND}s {text}" for time, text in commands]), 0)
    for now in moments:
        summary, snapshot = summarize(history, now / SECOND)
        if summary is None:
            assert runs[0].works[now] is None
            continue
        check_rows(summary, runs, *limits_of(summary, snapshot, now, step), now)
        if summary.chart is not None:
            check_chart(summary.chart, runs, readings)
            assert now < start or snapshot is None or summary.chart.start < snapshot.recovery.base.time
            assert [first for first, _ in summary.chart.faults][:1] == ([start] if start < now else [])
            assert now < repair or max(last for _, last in summary.chart.faults) == repair


@pytest.mark.integration
@pytest.mark.parametrize(("name", "kind"), list(zip(DEMOS, KINDS * 2, strict=False)))
def test_each_row_and_column_agrees_with_the_two_runs(name, kind):
    sweep(name, kind, 1)


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("name", ALL_DEMOS)
def test_each_row_and_column_of_any_demo_agrees_with_the_two_runs(name, kind):
    sweep(name, kind, 2)
