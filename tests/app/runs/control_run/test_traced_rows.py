"""The rows and the chart of the summary, compared with the traces of the runs with and without the faults."""

import re
from bisect import bisect_right
from functools import cache
from random import Random
from statistics import fmean

import pytest

from app.runs.control_run.latency_row import LATEST_STEPS
from app.runs.control_run.scoreboard import BY_LUCK
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import NOT_READY, format_metric
from engine.base.viewdata.panes import WINDOW_STEPS
from engine.declarations.work import work_of
from scenarios.catalog import CATALOG
from scenarios.guides import scoreboard_of
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.app.runs.control_run.support import history_of
from tests.support.scoreboard import row_values, summarize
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
MEAN = re.compile(r"[\d.,]+s")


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


def limits_of(summary, snapshot, now, step):
    """Return the times (µs) of the readings between which the rows count, as the heading names them."""
    if summary.normal_label:
        start, end = snapshot.recovery.base.time, snapshot.time
        named = [float(text.replace(",", "")) for text in re.findall(r"t=([\d.,]+)s", summary.periods[0])]
        assert named == pytest.approx([start / SECOND, end / SECOND][: 1 + (end != now or len(named) > 1)], abs=0.006)
        return start, end
    named = re.fullmatch(r"last ([\d.,]+) s", summary.periods[-1])
    return (round((now - float(named[1].replace(",", "")) * SECOND) / step) * step if named else 0) - 1, now


def numbers_in(text):
    return [float(number.replace(",", "")) for number in re.findall(r"\d[\d,]*(?:\.\d+)?", text)]


def cell(row, column):
    """Return the longest text of `row` for this run (column 0) or the control (column 1)."""
    return row.normal if column else row.own[0]


def check_work(name, text, run, start, end):
    """Compare the completed work, and its rate if `text` has one."""
    if text == BY_LUCK:
        assert name in MINING_DEMOS
        return
    done, *rate = numbers_in(text)
    assert done == max(0, run(end).done - run(start).done)
    if rate:
        unit = 60 * SECOND if "/min" in text else SECOND
        assert rate[0] == pytest.approx(done * unit / (end - start), rel=0.05, abs=0.005)


def check_mean(text, run, start, end, *, is_quoted):
    """Compare the mean of the delays that were measured in the period. `is_quoted` says that the verdict has it."""
    first, last = run(start), run(end)
    delays = last.delays[len(first.delays) :]
    if is_quoted and last.completed_delays is not None:
        delays = last.completed_delays[len(first.completed_delays) :]
    if delays:
        assert text in [f"{format_metric(max(0, fmean(delays) + error) / SECOND)}s" for error in (-1, 1)]
    else:
        assert not numbers_in(text)


def check_wait(text, run, end, step):
    """Check a lower bound such as `>1.4 s`, or an outage, which is accurate to a `step`. Both are rounded."""
    (seconds,) = numbers_in(text)
    since = end - round((seconds - (0.1 if "." in text else 1)) * SECOND)
    if not text.startswith(">"):
        assert run(min(end, since + step)).done >= run(end).done
    elif run(end).oldest is not None:
        assert run(end).oldest <= since


def check_latency(summary, column, run, start, end, step):
    text, fault = cell(summary.rows[1], column), summary.recovery and summary.recovery.start
    if further := re.fullmatch(r"(\S+)(?:, now (\S+)| \((\S+) before\))", text):
        text, latest, before = further.groups()
        first, last = (end - LATEST_STEPS * step, end) if latest else (fault - WINDOW_STEPS * step, fault)
        check_mean(latest or before, run, max(BEFORE_RUN, (first + 1) // step * step - 1), last, is_quoted=False)
    has_outage = re.fullmatch(r"[\d.,]+ s", summary.rows[1].own[0])
    if numbers_in(text) and not MEAN.fullmatch(text):
        check_wait(text, run, end, step)
    elif not has_outage:
        verdict = summary.recovery.sentences[0] if summary.normal_label else ""
        check_mean(text, run, start, end, is_quoted="mean delay" in verdict.lower())


def check_harms(rows, column, sim, first, last):
    """Compare the count of each harm. One that has no row must not have occurred."""
    for index, (harm, count) in enumerate(zip(work_of(sim).harms, last.harms, strict=True)):
        if count is not None:
            texts = rows.get(f"{plural_noun(harm.noun)} {harm.verb}", ("0", "0"))
            assert numbers_in(texts[column]) == [count - (first.harms[index] if first.harms else 0)], harm


def check_present_values(summary, column, sim, present):
    """Compare the margin, the gauges and the level. The control has no margin, and the others only while compared."""
    declared, rows = scoreboard_of(type(sim.scenario)), row_values(summary)
    if not column and (declared.margin or present.margin):
        assert tuple(numbers_in(rows[declared.margin(sim).labels[0]][0])) == present.margin
    texts = [rows[gauge.labels[0]][column] for gauge in declared.gauges]
    values = list(present.gauges)
    if present.level is not None:
        texts.append(cell(summary.level, column))
        values.append(present.level)
    for text, value in zip(texts, values, strict=True):
        assert numbers_in(text) == [value] or (column and text in ("", NOT_READY))


def check_rows(name, summary, sim, runs, start, end):
    """Compare the first of the `runs` with the column of this run, and the second with that of the control."""
    for column, run in enumerate(runs if summary.normal_label else runs[:1]):
        check_work(name, cell(summary.rows[0], column), run, start, end)
        if run(end).delays is not None:
            check_latency(summary, column, run, start, end, sim.meters.step)
        if run(end).harms is not None:
            check_harms(row_values(summary), column, sim, run(start), run(end))
        check_present_values(summary, column, sim, run(sim.now))


def check_samples(name, chart, runs, step):
    """Compare the level of each run at each reading. The chart may leave out a reading that follows no event.

    Only an auction's level can rise without an event, since tasks arrive even while all its managers are down.
    """
    for samples, run in zip((chart.own, chart.normal), runs, strict=True):
        assert list(samples) == [(time, run(time).level) for time, _ in samples]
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
        summary, snapshot = summarize(history, now / SECOND)
        limits, chart = limits_of(summary, snapshot, now, step), summary.chart
        if runs:
            check_rows(name, summary, history.sim, runs, *limits)
            if runs[0](now).level is not None:
                check_samples(name, chart, runs, step)
        if chart is not None:
            check_columns(chart, chart.own)
            assert now < start or snapshot is None or chart.start < snapshot.recovery.base.time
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
