"""The rows and the chart of the summary, compared with plain runs with and without the faults."""

import re
from bisect import bisect_right
from random import Random

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.sentences import format_span
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural_noun
from engine.base.viewdata.formatting import format_metric
from engine.declarations.work import work_of
from engine.runtime.observers.work_trail import RECENT_READINGS
from engine.views.headline import format_stall_duration, headline
from scenarios.catalog import CATALOG
from scenarios.guides import scoreboard_of
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.app.runs.control_run.support import history_of
from tests.support.fault_sequences import DEMOS
from tests.support.scoreboard import row_values, summary_of
from tests.support.traffic import texts
from widgets.metrics.level_chart import column_levels
from widgets.metrics.scoreboard import draw_scoreboard

ALL_DEMOS = [item.name for item in CATALOG if item.name not in ("delegation", "finality")]
KINDS = ("crash", "partition", "loss", "latency")
COLUMNS = 37


def summarize(history, seconds):
    """Return the summary of the run at `seconds`, and its snapshot."""
    history.go_to_time(round(seconds * SECOND))
    controls, snapshot = ControlRuns(history), None
    if history.sim.fault_log.periods:
        while controls.has_work:
            controls.work(1)
        snapshot = controls.snapshot(controls.compared[-1])
    return summary_of(history.sim, snapshot, controls), snapshot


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


@pytest.mark.integration
def test_an_outage_has_one_length_in_the_status_line_the_verdict_and_the_row():
    history = history_of("pbft", 1, "at 3s crash r0,r1; at 9s restart r1", 0)
    summary, _ = summarize(history, 8)
    length = re.match(r"Stalled: no request answered for ([\d.]+ s)", headline(history.sim).texts[0])[1]
    assert summary.recovery.sentences[-1] == f"No request answered for {length}"
    assert summary.rows[1].own == (f">{length}",)
    assert float(length.split()[0]) <= 5


@pytest.mark.integration
def test_an_outage_starts_with_the_fault_or_the_first_waiting_request_and_ends_with_an_answer():
    script = "at 0.55s loss 30%\nat 1.33s loss 0%"
    plain, start, pauses = launch("raft", with_preset(find("raft"), DEMO, {}), 17357, script), None, []
    while plain.seconds < 2:
        done = work_of(plain).done
        plain.run(events=1)
        if start is not None and work_of(plain).done > done:
            pauses.append((max(start, round(0.55 * SECOND)), plain.now))
            start = None
        if start is None and work_of(plain).waiting:
            start = plain.now
    start, end = max(pauses, key=lambda pause: pause[1] - pause[0])
    history = history_of("raft", 17357, script, 0)
    assert summarize(history, 1.28)[0].recovery.sentences[-1].endswith(format_stall_duration(1_280_000 - start))
    after, _ = summarize(history, 2.16)
    assert after.recovery.sentences[0].startswith(f"Resumed after an outage of {format_span(end - start)}")
    assert after.chart.outage[2] == f"{format_span(end - start)} outage"


@pytest.mark.integration
def test_a_stalled_auction_shows_its_outage_in_place_of_a_healthy_wait():
    summary, _ = summarize(history_of("auction", 17435, "at 4s crash m-1,s-1", 0), 13)
    length, normal = row_values(summary)["outage"]
    assert normal == "none" and length in summary.recovery.sentences[0]
    assert float(length.split()[0]) <= 9 and "mean wait to start" not in row_values(summary)


@pytest.mark.integration
def test_after_the_recovery_no_row_includes_the_outage_and_the_chart_goes_on():
    summary, snapshot = summarize(history_of("pbft", 17223, "at 3s crash r0", 0), 9)
    assert (summary.recovery.state, summary.periods[0]) == ("recovered", "last 2.4 s")
    assert float(summary.rows[1].own[0].removesuffix("s")) < 0.4 and not any(row.is_worse for row in summary.rows)
    assert summary.chart.normal[-1][0] <= snapshot.recovery.ended < summary.chart.end == 9 * SECOND


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "script", "label", "value"),
    [
        ("pbft", "at 1s crash r3", "replicas up", "3 of 4; needs 3"),
        ("pbft", "at 1s partition r0,r1 | *", "replicas connected", "2 of 4; needs 3"),
        ("pbft", "at 1s byzantine r3 silent", "replicas correct", "3 of 4; needs 3"),
        ("raft", "at 1s freeze s1,s2,s3", "servers up", "2 of 5; needs 3"),
    ],
)
def test_the_margin_counts_only_members_that_can_form_a_quorum(name, script, label, value):
    assert row_values(summary_of(history_of(name, 1, script, 1.1).sim))[label] == (value, None)


@pytest.mark.integration
def test_a_run_without_faults_keeps_only_its_recent_readings():
    sim = history_of("raft", 1, "", 10).sim
    assert RECENT_READINGS <= len(sim.fault_log.trail.column("done", 0)) < 2 * RECENT_READINGS


def drawn(name, seed, script, seconds, size):
    """Return the lines of the summary at `seconds`, with single spaces."""
    summary, _ = summarize(history_of(name, seed, script, 0), seconds)
    return "\n".join([" ".join(line.split()) for line in texts(draw_scoreboard(summary, *size))])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "size", "expected"),
    [
        ("auction", 8354, "at 7s crash leader", 10.5, (39, 9), r"wait to start >[23]\.\d s 0\.1\ds"),
        ("auction", 8354, "at 7s crash leader", 16, (39, 9), r"mean wait to start [1-3]\.\d\ds 0\.1\ds"),
        ("scaling", 3571, "at 33s crash 2 of worker", 42, (22, 6), r"latency >\d\.\d s 2\.15s\nunfinished 18 \d"),
        ("pbft", 6633, "at 3s crash primary", 10, (22, 6), r"last 1\.\d+ s\n.*\n.*\nup 3 of 4; needs 3"),
        ("auction", 2093, "at 6s crash c-02,c-05; at 12s restart *", 26, (62, 16), "re-awarded, whole run 2"),
        (
            "gossip",
            4417,
            "",
            15,
            (22, 6),
            r"last 9 s\nreceived 29 \(3\.2/s\)\nmean spread time 3\.03s(?s:.*)msgs/agent",
        ),
        ("gossip", 4417, "at 4s partition a-0[1-8] | *", 8, (39, 9), r"time to spread >(\d\.\d) s >\1 s"),
        ("pow", 5907, "at 20s partition miner-[1-4] | *", 70, (62, 16), r"at most \d blocks? without(?s:.*) 8 +varies"),
    ],
    ids=["stuck", "started", "queued", "recovered", "whole run", "healthy", "spreading", "luck"],
)
def test_the_rows_give_each_wait_and_name_their_period(name, seed, script, seconds, size, expected):
    assert re.search(expected, drawn(name, seed, script, seconds, size))
