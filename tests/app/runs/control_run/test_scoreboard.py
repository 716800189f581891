"""The rows and the chart of the summary in particular runs."""

import re

import pytest

from app.runs.control_run.sentences import format_span
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.runtime.observers.work_trail import RECENT_READINGS
from engine.views.headline import format_stall_duration, headline
from scenarios.launch import launch
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.app.runs.control_run.support import history_of
from tests.support.scoreboard import row_values, summarize, summary_of
from tests.support.traffic import texts
from widgets.metrics.scoreboard import draw_scoreboard


@pytest.mark.integration
def test_an_outage_has_one_length_in_the_status_line_the_verdict_and_the_row():
    history = history_of("pbft", 1, "at 3s crash r0,r1; at 9s restart r1", 0)
    summary, _ = summarize(history, 8)
    length = re.match(r"Stalled: no request answered for ([\d.]+ s)", headline(history.sim).texts[0])[1]
    assert summary.recovery.sentences[-2:] == (f"No request answered for {length}", f"Stalled for {length}")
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
    assert (summary.recovery.state, summary.periods[0]) == ("recovered", "last 2.4 s, after the recovery")
    assert float(summary.rows[1].own[-1].removesuffix("s")) < 0.4 and not any(row.is_worse for row in summary.rows)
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
        ("auction", 8354, "at 7s crash leader", 16, (62, 9), r"mean wait to start [1-3]\.\d\ds, now \S+ 0\.1\ds"),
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


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "expected"),
    [
        ("gossip", 17220, "at 4s partition a-0[1-8] | *", 8, r"(\d+) agents out of date instead of (?s:.*)now: \1\n"),
        ("pbft", 17223, "at 3s crash r0", 4.6, r"The oldest request has waited (\S+ s)\n(?s:.*)latency >\1 "),
        ("auction", 8354, "at 7s crash leader", 14, r"Mean wait (\S+) instead of (\S+)\n(?s:.*)to start \1 \2\n"),
    ],
    ids=["missing updates", "stuck request", "late starts"],
)
def test_the_verdict_starts_with_a_harm_that_the_count_of_work_hides(name, seed, script, seconds, expected):
    assert re.match(expected, drawn(name, seed, script, seconds, (39, 9)))


@pytest.mark.integration
def test_the_latency_includes_a_request_that_waits_while_others_are_answered():
    history = history_of("pbft", 1, "at 2s partition c-1 | *", 0)
    summary, _ = summarize(history, 5)
    work = work_of(history.sim)
    assert history.sim.now - work.oldest_arrival > 2 * SECOND and summary.rows[0].own != ("0",)
    assert summary.rows[1].own == (f">{format_stall_duration(history.sim.now - work.oldest_arrival)}",)


@pytest.mark.integration
def test_under_extra_load_the_work_is_a_share_of_all_tasks():
    history = history_of("scaling", 14128, "at 33s spike 10x for 8s", 33)
    before = work_of(history.sim)
    summary, _ = summarize(history, 45)
    after = work_of(history.sim)
    shed = sum([harm.count for harm in after.harms]) - sum([harm.count for harm in before.harms])
    done = after.done - before.done
    assert shed and summary.rows[0].own == (f"{done}/{done + shed + after.waiting}",)


@pytest.mark.integration
def test_a_fork_ends_in_the_chart_when_it_ends_in_the_run():
    history = history_of("pow", 15816, "at 20s partition miner-[1-4] | *; at 80s heal", 0)
    summary, snapshot = summarize(history, 130)
    assert next(time for time, length in summary.chart.own if time > 80 * SECOND and not length) == (
        snapshot.resolved_fork.end
    )
    assert summary.recovery.sentences[-1].startswith("Fork ended")


@pytest.mark.integration
def test_a_later_update_does_not_look_like_harm_after_gossip_has_recovered():
    history = history_of("gossip", 17220, "at 4s partition a-0[1-8] | *; at 12s heal", 0)
    summary, _ = summarize(history, 20)
    assert summary.recovery.state == "recovered" and summary.chart.own[-1][1] > 0
    assert summary.recovery.sentences[0].endswith("an update reached all agents by t=14s")
    assert summary.chart.normal[-1][0] <= 14 * SECOND
    assert summary.rows[2].labels[0] == "have the update from t=18s"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("name", "script", "seconds", "size", "expected", "unwanted"),
    [
        ("messaging", "at 4s loss 45%", 8.5, (24, 8), r"\nduplicates \d", r"(?s)\ndelivered .*\ndelivered "),
        ("hierarchy", "at 5s loss 45%", 14, (22, 6), r"\ndone \d", "…"),
        ("scheduling", "at 6.7765s crash w-1", 15.8, (62, 16), r"\ndeadlines missed \d", r"\nmissed,"),
    ],
    ids=["same verb", "cut period", "same count"],
)
def test_no_two_rows_look_alike_and_none_loses_its_period(name, script, seconds, size, expected, unwanted):
    text = drawn(name, 5, script, seconds, size)
    assert re.search(expected, text) and not re.search(unwanted, text)


@pytest.mark.integration
def test_the_latency_says_that_it_is_back_to_normal_before_the_comparison_ends():
    summary, _ = summarize(history_of("auction", 8354, "at 7s crash leader", 0), 16)
    mean, latest, normal = map(float, re.findall(r"[\d.]+", f"{summary.rows[1].own[0]} {summary.rows[1].normal}"))
    assert ", now " in summary.rows[1].own[0] and not summary.rows[1].is_worse
    assert mean > 2 * normal and latest == pytest.approx(normal, rel=0.25)


@pytest.mark.integration
def test_after_the_recovery_the_latency_has_its_value_from_before_the_fault():
    history = history_of("pbft", 17223, "at 3s crash r0", 2.999)
    delays = history.sim.meters.distributions["latency"]
    before = delays.total / delays.count
    assert summarize(history, 9)[0].rows[1].own[0].endswith(f" ({before:.2f}s before)")


@pytest.mark.integration
def test_a_delay_has_the_past_tense_once_the_comparison_has_ended():
    history = history_of("raft", 20314, "at 2s crash leader", 0)
    during, after = [summarize(history, seconds)[0].recovery.sentences[-1] for seconds in (2.5, 2.8)]
    assert during.startswith("Mean delay 0.") and after.startswith("Mean delay was 0.")
