"""The rows and the chart of the summary, compared with the traces of the runs with and without the faults."""

import re
from bisect import bisect_right
from functools import cache
from random import Random
from statistics import fmean

import pytest

from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import NO_VALUE, NOT_READY
from engine.declarations.metric_labels import summary_only_metrics
from engine.declarations.work import AgentMargin, work_of
from scenarios.catalog import CATALOG
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.app.runs.control_run.support import history_of
from tests.support.scoreboard import row_values, summarize, summary_of
from tests.support.traced_work import COMPLETE_READERS, READERS, Reading, Trace
from widgets.metrics.level_chart import column_levels

ALL_DEMOS = [item.name for item in CATALOG if item.name not in ("delegation", "finality")]
UNTRACED_DEMOS = ("crdt", "knowledge")  # their notes do not say how many updates a merge has brought
MINING_DEMOS = ("pow", "hybrid")
KINDS = ("crash", "partition", "loss", "latency")
COLUMNS = 37
SHARES = (0.3, 0.9, 1.3, 2.4)  # the moments after a fault, in windows; the repair comes after one
LOOKAHEAD = 5 * SECOND  # a message enters the trace only when it arrives or is lost
BEFORE_RUN = -1
LATENCY = re.compile(r"(>?)([\d,]+(?:\.(\d+))?) (s|ms)")
UNITS = {"s": SECOND, "ms": SECOND // 1000}

GAUGES = {
    "auction": ("lowest trust",),
    "pbft": ("view",),
    "pow": ("stale blocks",),
    "raft": ("term",),
    "scaling": ("workers ready", "workers desired"),
}


def traced_run(name, seed, script, end):
    """Return a function that gives the `Reading` of a run at any time up to `end` (µs), from its trace alone."""
    trace = Trace(launch(name, with_preset(find(name), DEMO, {}), seed, script), end + LOOKAHEAD)

    @cache
    def reading_at(time):
        return Reading(0, delays=()) if time == BEFORE_RUN else READERS[name](trace.until(time))

    return reading_at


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


def limits_of(summary, verdict, now, step):
    """Return the times (µs) of the readings between which each column counts, as the heading names them."""
    if summary.periods:
        start, end = verdict.chart.base.time, verdict.time
        named = [float(text.replace(",", "")) for text in re.findall(r"t=([\d.,]+)s", summary.periods[0])]
        assert named == pytest.approx([start / SECOND, end / SECOND][: 1 + (end != now or len(named) > 1)], abs=0.006)
        return (start, end), (start, end)
    time = numbers_in(summary.columns[0])[0] * SECOND
    start = round(time / step) if summary.columns[0].startswith("since") else max(0, (now - round(time)) // step + 1)
    assert summary.columns[1] == "whole run"
    return (start * step - 1, now), (BEFORE_RUN, now)


def numbers_in(text):
    return [float(number.replace(",", "")) for number in re.findall(r"\d[\d,]*(?:\.\d+)?", text)]


def cell(row, column):
    return row.other if column else row.own


def check_work(name, text, first, last):
    """Compare the completed work. The control has none where luck or the load decides it."""
    uncompared = [(one, "") for one in (*MINING_DEMOS, "scaling")]
    assert numbers_in(text) == [max(0, last.done - first.done)] or (name, text) in uncompared


def check_time(text, least, most, *, is_lower_bound):
    """Check that `text`, with its unit and its rounding, gives a time from `least` to `most` (µs)."""
    bound, number, decimals, unit = LATENCY.fullmatch(text).groups()
    shown, digit = float(number.replace(",", "")) * UNITS[unit], UNITS[unit] / 10 ** len(decimals or "")
    below, above = (digit, 0) if bound else (digit / 2, digit / 2)
    assert bool(bound) == is_lower_bound and least - below - 2 <= shown <= most + above + 2, (text, least, most)


def check_latency(texts, run, start, end, step):
    """Compare the mean and the worst time from the arrival. Unfinished work counts with its age."""
    mean, *worst = texts
    last = run(end)
    delays = last.delays[len(run(start).delays) :]
    if last.unfinished is None and any(text.startswith(">") for text in texts):
        return  # the trace does not have the arrivals of the unfinished work
    ages = [end - arrival for arrival in last.unfinished or ()]
    if not delays and not any(ages):
        assert set(texts) == {NO_VALUE}
        return
    finished, bound = fmean(delays or [0]), fmean([*delays, *ages])
    expected = bound if bound > 1.1 * finished else finished
    is_old = not delays or max(ages, default=0) > 2 * fmean(last.delays or [0])
    check_time(mean, expected, expected, is_lower_bound=is_old and expected != finished)
    for text in worst:
        # A longer delay just before the fault can hide those in the rest of its step.
        later = last.delays[len(run(min(end, (start + step) // step * step - 1)).delays) :]
        is_hidden = (start + 1) % step and max(run(start).delays, default=0) >= max(delays, default=0)
        highest = max([*delays, *ages])
        least = max([0, *later, *ages]) if is_hidden else highest
        is_open = text.startswith(">") if least < highest else max(ages, default=0) > max(delays, default=0)
        check_time(text, least, highest, is_lower_bound=is_old and is_open)


def check_harms(rows, column, sim, first, last):
    """Compare the count of each harm. One that has no row must not have occurred."""
    for index, (harm, count) in enumerate(zip(work_of(sim).harms, last.harms, strict=True)):
        if count is not None:
            texts = rows.get(f"{plural_noun(harm.noun)} {harm.verb}", ("0", "0"))
            shown = numbers_in(texts[column]) or [0]  # A metric with that label has no value for a part of the run.
            assert shown == [count - (first.harms[index] if first.harms else 0)], harm


def check_present_values(summary, column, sim, present):
    """Compare the margin and the gauges."""
    values, rows = [getattr(sim.scenario, spec.name)(sim) for spec in summary_only_metrics(sim.scenario)], summary.rows
    declared = [value for value in values if isinstance(value, AgentMargin)]
    if not column and (declared or present.margin):
        margin = next(row for row in rows if row.labels[0].startswith(declared[0].labels[0]))
        needed = re.findall(r"need (\d+)", margin.labels[0])
        assert (*map(int, needed), *numbers_in(margin.own)) == present.margin
    for label, value in zip(GAUGES.get(sim.scenario.name, ()), present.gauges, strict=False):
        row = next(row for row in rows if row.labels[0].partition(",")[0] == label)
        text = cell(row, column or (label == "stale blocks" and not summary.periods))
        assert numbers_in(text) == [value] or (column and text in ("", NOT_READY))


def check_rows(name, summary, sim, runs, limits):
    """Compare the first of the `runs` with the first column. The second has the control, or else the whole run."""
    for column, (start, end) in enumerate(limits):
        run = runs[column if summary.periods else 0]
        check_work(name, cell(summary.rows[0], column), run(start), run(end))
        if run(end).delays is not None:
            texts = [cell(row, column) for row in summary.rows[1:3] if row.labels[0].startswith(("mean", "worst"))]
            check_latency(texts, run, start, end, sim.meters.step)
        if run(end).harms is not None:
            check_harms(row_values(summary), column, sim, run(start), run(end))
        if summary.periods or not column:
            check_present_values(summary, column, sim, run(sim.now))


def check_samples(name, chart, runs, step):
    """Compare the level of each run at each reading. The chart may leave out a reading that follows no event.

    Only an auction's level can rise without an event, since tasks arrive even while all its managers are down.
    """
    for samples, run in zip((chart.own, chart.normal), runs, strict=True):
        readings = [sample for sample in samples if name != "pow" or sample[0] % step == step - 1]  # not a fork's marks
        assert readings == [(time, run(time).level) for time, _ in readings]
    times = [time for time, _ in chart.own]
    for time in range(chart.start + step - 1, chart.end, step):
        level, charted = runs[0](time).level, chart.own[bisect_right(times, time) - 1][1] if time >= times[0] else 0
        assert level == charted or (name == "auction" and level > charted)


def check_columns(chart, samples):
    """Compare each column with the highest of the `samples` that it covers, or else with the one before it."""
    width = chart.end - chart.start
    places = [min(COLUMNS - 1, max(0, (time - chart.start) * COLUMNS // width)) for time, _ in samples]
    levels = [level for _, level in samples]
    for x, drawn in enumerate(column_levels(samples, chart.start, chart.end, COLUMNS)):
        inside = [level for level, place in zip(levels, places, strict=True) if place == x]
        assert drawn == max(inside or levels[: bisect_right(places, x)][-1:], default=None)


def sweep(name, seed, commands, shares=SHARES):
    """Check the summary before the fault in `commands`, and at `shares` of a window after it."""
    script = "\n".join([f"at {time / SECOND}s {text}" for time, text in commands])
    history = history_of(name, seed, script, 0)
    step, window = history.sim.meters.step, history.sim.meters.window
    (start, _), (repair, _) = commands
    moments = [start // 2 + 7, *[start + round(share * window) + 7 for share in shares]]
    runs = [traced_run(name, seed, lines, moments[-1]) for lines in (script, "")] if name in READERS else []
    for now in moments:
        summary, verdict = summarize(history, now / SECOND)
        limits, chart = limits_of(summary, verdict, now, step), summary.chart
        if runs:
            check_rows(name, summary, history.sim, runs, limits)
            if runs[0](now).level is not None:
                check_samples(name, chart, runs, step)
        if chart is not None:
            check_columns(chart, chart.own)
            assert now < start or verdict is None or chart.start < verdict.chart.base.time
            assert [first for first, _ in chart.faults][:1] == ([start] if start < now else [])
            assert now < repair or max(last for _, last in chart.faults) == repair


def sweep_random_fault(name, kind, seed, shares=SHARES):
    commands = draw_faults(history_of(name, seed, "", 0).sim, kind, Random(f"{name} {kind} {seed}"))
    try:
        sweep(name, seed, commands, shares)
    except CommandError:
        if name != "scaling" or kind not in ("crash", "partition"):
            raise
        pytest.skip("the worker has left before the fault or the repair")


def test_each_demo_has_a_reader_unless_its_notes_lack_the_work():
    assert sorted([*READERS, *UNTRACED_DEMOS]) == sorted(ALL_DEMOS)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "kind", "shares"),
    [
        ("gossip", "crash", SHARES),
        ("auction", "loss", SHARES[:3]),
        ("pow", "partition", SHARES[:1]),
        ("pbft", "latency", SHARES),
        ("scaling", "loss", SHARES[:3]),
        ("raft", "partition", SHARES),
    ],
)
def test_each_row_and_column_agrees_with_the_two_traces(name, kind, shares):
    sweep_random_fault(name, kind, 1, shares)


@pytest.mark.slow
@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize(
    ("name", "seed"), [*[(name, 2) for name in ALL_DEMOS], *[(name, 3) for name in COMPLETE_READERS]]
)
def test_each_row_and_column_of_any_demo_agrees_with_the_two_traces(name, seed, kind):
    sweep_random_fault(name, kind, seed)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "seconds", "fault", "repair"),
    [
        ("gossip", 5, "partition a-01,a-02,a-03 | *", "heal"),
        ("auction", 7, "crash m-1", "restart m-1"),
        ("auction", 7, "crash m-1,s-1", "restart m-1,s-1"),
        ("auction", 7, "partition m-1 | *", "heal"),
        ("pow", 20, "partition miner-1,miner-2,miner-3,miner-4 | *", "heal"),
        ("pbft", 2, "crash r0", "restart r0"),
        ("pbft", 2, "partition r0,r1 | *", "heal"),
        ("scaling", 8, "crash coordinator", "restart coordinator"),
        ("raft", 1, "crash s1,s2,s3", "restart s1,s2,s3"),
    ],
)
def test_each_row_and_column_agrees_with_the_two_traces_in_an_outage(name, seconds, fault, repair):
    start = seconds * SECOND + 500
    sweep(name, 1, [(start, fault), (start + history_of(name, 1, "", 0).sim.meters.window, repair)])


@pytest.mark.parametrize(
    ("name", "row", "repetition"),
    [("gossip", "agents with f1", "coverage"), ("scaling", "workers ready", "workers")],
)
def test_the_summary_omits_a_metric_that_another_row_gives(name, row, repetition):
    sim = launch(name, {}, 1, record=True)
    sim.run(events=50)
    summary = summary_of(sim)
    labels = [one.labels[0] for one in (*summary.rows, *summary.spare_rows)]
    assert row in labels and repetition not in labels
    assert repetition in [metric.label for metric in sim.scenario.metric_views(sim)]
