"""The rows and the chart of the summary in particular runs."""

from functools import cache

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.frames import heading_of, with_control
from app.runs.control_run.scoreboard import format_latency, scoreboard_view
from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.runtime.observers.work_trail import RECENT_READINGS, Latency
from scenarios.quorum.protocol.notes import Wrote
from scenarios.raft.protocol.client import Answered
from tests.app.runs.control_run.support import history_of
from tests.support.scoreboard import row_values, summarize, summary_of
from tests.support.traffic import texts
from widgets.metrics.scoreboard import draw_scoreboard

pytestmark = pytest.mark.integration

POW_PARTITION = "at 20s partition miner-[1-4] | *; at 60s heal"


@cache
def summary_at(name, seed, script, seconds):
    return summarize(history_of(name, seed, script, 0), seconds)[0]


def test_proof_of_work_lists_the_time_of_a_payment_before_its_stale_blocks():
    labels = list(row_values(summary_at("pow", 7, "", 60)))
    assert labels.index("payment p50") + 1 == labels.index("stale blocks")


@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds", "label", "value"),
    [
        ("pbft", 1, "at 5s crash r0,r1; at 20s restart r0,r1", 23, "mean latency", "9.6 s"),
        ("pbft", 18801, "at 3s crash primary", 4.8, "mean latency", ">0.66 s"),
        ("pbft", 18801, "at 3s crash primary", 4.8, "worst latency", ">1.2 s"),
        ("pbft", 18801, "at 3s crash primary", 6, "view", "1"),
        ("raft", 1, "at 1s crash leader", 1.5, "leader's term", "3"),
        ("raft", 64029, "at 0.3s partition s1,s2 | *", 0.89, "leader's term", "1"),
        ("pow", 18133, POW_PARTITION, 60.1, "worst propagation time", ">35 s"),
        ("pow", 18133, POW_PARTITION, 65, "mean propagation time", ">8.9 s"),
        ("pow", 18133, POW_PARTITION, 65, "stale blocks, whole run", "7"),
        ("pow", 18165, "at 20s partition * > miner-5", 70, "worst propagation time", ">48 s"),
        ("pow", 18165, "at 20s partition * > miner-5", 70, "miners keeping up", "7 of 8"),
        ("pow", 4, "at 40s partition miner-5 | *", 100, "miners keeping up", "7 of 8"),
        ("gossip", 18131, "at 4s partition a-0[1-8] | *; at 23s heal", 24.8, "mean time to spread", "11 s"),
        ("interop", 18136, "at 8.5s crash tools", 13.1, "worst latency", ">4.1 s"),
        ("hybrid", 18167, "at 30s crash v1,v2", 100, "worst time to finality", ">83 s"),
        ("auction", 18113, "at 8.46s crash c-06", 18.2, "mean wait to start", "0.89 s"),
        ("auction", 18118, "at 7.79s byzantine 1 of contractor pretender", 16.6, "tasks completed", "7"),
        ("auction", 18118, "at 7.79s byzantine 1 of contractor pretender", 16.6, "tasks faked", "1"),
        ("scaling", 18808, "at 6s crash w-1,w-2", 13, "workers desired", "5"),
        ("scaling", 43774, "at 24s freeze coordinator", 31, "mean latency", ">4.5 s"),
        ("scaling", 43774, "at 24s freeze coordinator", 31, "worst latency", ">8.1 s"),
        ("streams", 1, "at 3s loss 100%", 9, "worst latency", ">6.0 s"),
        ("paxos", 1, "at 3s loss 100%", 9, "worst latency", ">5.8 s"),
        ("messaging", 1, "at 3s loss 100%", 9, "worst latency", ">5.7 s"),
    ],
)
def test_a_row_shows_the_harm(name, seed, script, seconds, label, value):
    assert row_values(summary_at(name, seed, script, seconds))[label][0] == value


def test_a_healed_partition_marks_its_reorg_and_compares_every_row():
    history = history_of("pow", 26407, "at 52s partition miner-[1-4] | *; at 98.25s heal", 103.75)
    sim, controls = history.sim, ControlRuns(history)
    while controls.has_work:
        controls.work(1)
    faults = controls.compared[-1]
    metrics = with_control(sim.scenario.metric_views(sim), controls.current, heading_of(faults))
    summary = scoreboard_view(sim, metrics, controls.verdict(faults), controls.current.history.sim)
    (reorg,) = [row for row in summary.rows if row.labels[0].startswith("deepest reorg")]
    assert (reorg.own, reorg.other, reorg.is_worse) == ("4", "1", True)
    assert all(row.other for row in summary.rows)


def test_the_chart_of_an_outage_rises_with_the_queues_of_the_clients_and_drains():
    history = history_of("pbft", 1, "at 5s crash r0,r1; at 20s restart r0,r1", 0)
    assert summarize(history, 20)[0].chart.own[-1][1] == 38
    chart = summarize(history, 23)[0].chart
    assert chart.own[-1][1] == 25
    assert chart.normal[-1][0] == chart.end and max([level for _, level in chart.normal]) < 10


@pytest.mark.parametrize(("name", "command"), [("raft", "put c-1 k1 a"), ("quorum", "put c1 k1 a")])
def test_a_command_counts_from_its_arrival_at_a_busy_client(name, command):
    history = history_of(name, 1, "; ".join([f"at 1s {command}"] * 8), 1.001)
    assert work_of(history.sim).waiting >= 8
    history.go_to_time(4 * SECOND)
    noted = [note.data for note in history.sim.trace.notes]
    served = [one.waited for one in noted if isinstance(one, Answered)]
    served += [one.latency for one in noted if isinstance(one, Wrote)]
    assert history.sim.meters.distributions["latency"].highest * SECOND > 3 * sum(served) / len(served)


@pytest.mark.parametrize(("name", "command"), [("raft", "put c-1 k1 a"), ("pbft", "pay c-1 c-2 5")])
def test_a_request_counts_from_its_arrival_across_a_crash_of_its_client(name, command):
    sim = history_of(name, 1, f"at 1s {command}; at 1s crash c-1; at 4s restart c-1", 7).sim
    assert sim.meters.distributions[work_of(sim).delay].highest > 3 and not sim.failure_count


def test_an_operation_that_times_out_counts_towards_the_latency():
    history = history_of("quorum", 1, "at 3s loss 100%", 0)
    worst, _ = row_values(summarize(history, 6)[0])["worst latency with timeouts"]
    assert worst == format_latency(Latency(round(history.sim.params.timeout * SECOND)))


def test_after_the_recovery_the_latency_is_normal_and_nothing_has_the_warning_colour():
    history = history_of("pbft", 18801, "at 3s crash primary", 0)
    assert [row.is_worse for row in summarize(history, 5.5)[0].rows[1:3]] == [True, True]
    summary, _ = summarize(history, 13)
    assert summary.columns[1] == "whole run" and not any(row.is_worse for row in summary.rows)
    present, whole = [float(text.strip("> s")) for text in row_values(summary)["worst latency"]]
    assert present < 1 and whole > 2
    assert summary.rows[0].other == f"{work_of(history.sim).done}"


def test_after_a_fork_has_ended_the_first_column_has_the_normal_propagation_time():
    summary = summary_at("pow", 71, POW_PARTITION, 175)
    present, whole = [float(text.strip("> s")) for text in row_values(summary)["worst propagation time"]]
    assert summary.columns[1] == "whole run" and present < 5 and whole > 30


@pytest.mark.parametrize(
    ("name", "script", "label", "value"),
    [
        ("pbft", "at 1s crash r3", "replicas up", "3 of 4"),
        ("pbft", "at 1s partition r0,r1 | *", "replicas connected", "2 of 4"),
        ("pbft", "at 1s partition r2 | r3", "replicas connected", "3 of 4"),
        ("pbft", "at 1s crash r1; at 1s partition r2 | r3", "replicas connected", "2 of 4"),
        ("pbft", "at 1s byzantine r3 silent", "replicas correct", "3 of 4"),
        ("raft", "at 1s freeze s1,s2,s3", "servers up", "2 of 5"),
        ("raft", "at 1s crash s1,s2; at 1s partition s3 | s4", "servers up", "3 of 5"),
    ],
)
def test_the_margin_counts_only_members_that_can_form_a_quorum(name, script, label, value):
    assert row_values(summary_of(history_of(name, 1, script, 1.1).sim))[f"{label} (need 3)"] == (value, "")


def test_gossip_counts_the_agents_that_lack_any_update_and_names_the_followed_one():
    script = "at 4s partition a-0[1-8] | *; at 23s heal; at 25s rumour a-01 again; at 25s loss 80%; at 40s loss 0%"
    summary = summary_at("gossip", 18131, script, 41.6)
    assert summary.chart.own[-1][1] == 2 and row_values(summary)["agents with f2"][0] == "16 of 16"
    assert not [label for label in row_values(summary) if "worst" in label or "messages" in label]


def test_a_fork_between_two_readings_stays_in_the_chart():
    history = history_of("pow", 33117, "", 0)
    assert summarize(history, 62)[0].chart.own[-1][1] == 2
    assert max([level for _, level in summarize(history, 76.5)[0].chart.own]) == 2


def test_a_fork_lasts_in_the_chart_as_long_as_in_the_run():
    history = history_of("pow", 18133, POW_PARTITION, 0)
    chart = summarize(history, 100)[0].chart
    fork = max(work_of(history.sim).forks, key=lambda fork: fork.reverted)
    assert next(time for time, length in chart.own if time > fork.start and not length) == fork.end


@pytest.mark.parametrize(
    ("name", "seed", "script", "seconds"),
    [
        ("scaling", 14128, "at 33s spike 10x for 8s", 45),
        ("pow", 5907, "at 20s duplicate 30%", 40),
    ],
)
def test_work_that_the_load_or_luck_decides_is_not_compared(name, seed, script, seconds):
    summary = summary_at(name, seed, script, seconds)
    assert summary.columns[1] == "no fault" and (summary.rows[0].other, summary.rows[0].is_worse) == ("", False)
    assert all(any(map(str.isdigit, row.other)) for row in summary.rows if row.other)


def test_a_run_without_faults_keeps_only_its_recent_readings():
    sim = history_of("raft", 1, "", 10).sim
    assert RECENT_READINGS <= len(sim.fault_log.trail.column("done", 0)) < 2 * RECENT_READINGS


@pytest.mark.parametrize(
    ("name", "script", "seconds", "size"),
    [("messaging", "at 4s loss 45%", 8.5, (24, 8)), ("scheduling", "at 6.7765s crash w-1", 15.8, (62, 30))],
)
def test_no_two_rows_have_the_same_label(name, script, seconds, size):
    summary = summary_at(name, 5, script, seconds)
    labels = [
        line.split("  ")[0].removesuffix(" so far").removesuffix(", whole run")
        for line in texts(draw_scoreboard(summary, *size).lines)
    ]
    labels = [label for label in labels if label[:1].isalpha()]
    assert len(labels) == len(set(labels)) > 3


@pytest.mark.parametrize(
    ("latency", "text"),
    [(Latency(24_400), "24 ms"), (Latency(256_000), "0.26 s"), (Latency(4_190_000, is_lower_bound=True), ">4.1 s")],
)
def test_a_latency_has_its_unit_and_a_lower_bound_is_rounded_down(latency, text):
    assert format_latency(latency) == text


@pytest.mark.parametrize(
    ("name", "label"), [("market", "trades"), ("negotiation", "jobs done"), ("messaging", "delivered")]
)
def test_no_metric_repeats_the_completed_work(name, label):
    summary = summary_at(name, 3, "", 6)
    assert label not in [row.labels[0] for row in (*summary.rows[1:], *summary.spare_rows)]


def test_the_chart_of_a_broadcast_says_that_it_omits_a_crashed_agent():
    assert summary_at("knowledge", 1, "at 2s crash a3", 6).chart.names[0] == "statements missing at running agents"


def test_no_task_is_outstanding_between_two_jobs():
    assert summary_at("hierarchy", 73156, "at 15.2s crash lead-1", 19.4).chart.own[-1][1] == 0


def test_the_summary_names_what_it_counts_and_omits_a_cost_that_a_crash_lowers():
    summary = summary_at("scheduling", 48213, "at 13s crash w-2", 21.15)
    labels = [row.labels[0] for row in (*summary.rows, *summary.spare_rows)]
    assert "deadlines missed, whole run" in labels and not [label for label in labels if label.startswith("cost")]
