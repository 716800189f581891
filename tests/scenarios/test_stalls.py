"""Every scenario measures its work, and its status line reports a stall exactly when that work is stuck."""

import re

import pytest

from engine.base.duration import SECOND
from engine.declarations.work import work_of
from engine.judge.harms import Measure, ReportedHarm
from engine.judge.sentences import VerdictKind
from engine.runtime.liveness.stalls import stall_of
from engine.views.verdict import VerdictHeadline
from scenarios.launch import launch
from scenarios.pbft.screen.views import main_view
from scenarios.registry import find
from tests.support.demos import recorded_demo
from tests.support.headlines import headline
from tests.support.scenarios import NAMES, SINGLE

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("few_samples")]

OUTAGE = ReportedHarm(Measure.OUTAGE)
STUCK = {
    **dict.fromkeys(NAMES, "loss 100%"),
    "generals": "crash *",  # without messages, the lieutenants retreat
    "pow": "crash *",  # without messages, each miner extends its own chain
    "finality": "crash *",
}
OTHER_MODES = [
    ("auction", {"mode": "single-item"}),
    ("blackboard", {"problem": "identification"}),
    ("crdt", {"rate": 0.02, "interval": 15.0}),
    ("gossip", {"protocol": "rumour", "k": 1, "update_interval": 40.0}),
    ("hybrid", {"mode": "committee"}),
    ("market", {"mode": "call"}),
    ("messaging", {"delivery": "at-most-once", "rate": 0.02}),
    ("negotiation", {"mode": "philosophers"}),
    ("negotiation", {"mode": "bargaining"}),
    ("pbft", {"rate": 0.05}),
    ("pbft", {"latency": 1.0, "timeout": 20.0}),
    ("pow", {"interval": 100.0, "mining": "sampled"}),
    ("quorum", {"rate": 0.02}),
    ("raft", {"election_timeout": "1500ms-3000ms"}),
    ("scaling", {"service_rate": 0.05, "arrival_rate": 0.05}),
    ("workflow", {"task_time": 30.0, "rate": 0.01}),
]


def reports_outage(line):
    return isinstance(line, VerdictHeadline) and (line.kind, line.harm) == (VerdictKind.STOPPED, OUTAGE)


def stalls(runs, name, seconds):
    """Run for `seconds` on the screen, and return the status line of each second in which a side is stalled."""
    lines = []
    for sim in runs:
        for _ in range(seconds):
            sim.run(until=sim.seconds + find(name).default_speed)
            if stall_of(sim):
                lines.append(headline(sim).texts[0])
        assert sim.sample_error is None
    return lines


@pytest.mark.parametrize("name", NAMES)
def test_a_demo_is_stalled_only_while_it_is_stuck(name):
    runs = recorded_demo(name)
    assert not stalls(runs, name, 30)
    for sim in runs:
        assert work_of(sim).done > 0
        sim.apply(STUCK[name])
    stalls(runs, name, 60)
    for sim in runs:
        assert stall_of(sim) and reports_outage(headline(sim))
        sim.apply("restart *" if STUCK[name] == "crash *" else "loss 0%")
    stalls(runs, name, 30)
    assert not any(map(stall_of, runs))


@pytest.mark.slow
@pytest.mark.parametrize("name", NAMES)
def test_a_healthy_demo_is_never_stalled(name):
    for seed in (2, 3):
        assert not stalls(recorded_demo(name, seed), name, 300), seed


@pytest.mark.parametrize(("name", "params"), OTHER_MODES)
def test_slow_work_and_other_modes_are_not_stalls(name, params):
    assert not stalls(recorded_demo(name, **params), name, 60)


@pytest.mark.slow
@pytest.mark.parametrize("name", SINGLE)
def test_a_run_with_the_defaults_is_never_stalled(name):
    sim = launch(find(name), {}, 1, record=True)
    assert not [line for line in stalls([sim], name, 100) if re.match(r"Stalled|No .* for ", line)]


@pytest.mark.parametrize(
    ("name", "script", "params"),
    [
        ("pbft", "at 2s crash c-*", {}),
        ("pbft", "at 5s crash r0,r1", {"requests": 2}),
        ("raft", "at 1s crash c-*", {}),
        ("scaling", "at 2s crash clients", {}),
        ("security", "at 2s crash broker", {"rate": 0.0}),
        ("crdt", "at 1s loss 100%", {"rate": 0.0}),
        ("market", "", {"rate": 0.0}),
    ],
)
def test_a_system_without_work_is_not_stalled(name, script, params):
    assert not stalls(recorded_demo(name, script=script, **params), name, 60)


@pytest.mark.parametrize(
    ("name", "script", "until", "expected"),
    [
        ("pbft", "at 2s crash r0\nat 2s byzantine r1 silent", 14, r"No quorum.* · no request answered for 1[12] s"),
        ("pbft", "at 2s byzantine r1,r2 liar", 20, r".*2 .* · no request answered for [\d.]+ s"),
        ("auction", "at 10s crash c-*", 60, r".*no contractor.* · no task completed for 5[01] s"),
        ("scaling", "at 25s partition coordinator | *", 43, r".*coordinator.* · no task completed for 1[78] s"),
    ],
)
def test_the_status_line_gives_the_cause_and_the_duration(name, script, until, expected):
    (sim,) = recorded_demo(name, script=script)
    sim.run(until=until)
    assert re.fullmatch(expected, headline(sim).texts[0]), headline(sim).texts


def test_a_stalled_pbft_shows_no_full_vote_and_no_countdown():
    (sim,) = recorded_demo("pbft", script="at 2s crash r0\nat 2s byzantine r1 silent")
    for until in (14, 300):
        sim.run(until=until)
        grid = next(part for part in main_view(sim).parts if hasattr(part, "banner"))
        assert grid.banner == "view 0 → 1: its primary r1 is silent"
        assert grid.wait is None and not any(row.timer for row in grid.rows)
        assert not [text for text in (*headline(sim).texts, *(row.note for row in grid.rows)) if "3 of 3" in text]


@pytest.mark.parametrize("name", ["auction", "gossip", "pbft", "pow", "scaling"])
def test_a_stall_is_the_same_after_a_rewind_and_wherever_the_run_was_paused(name):
    second = round(find(name).default_speed * SECOND)
    script = f"at {10 * second}us {STUCK[name]}"
    (direct,), (paused,) = recorded_demo(name, script=script), recorded_demo(name, script=script)
    direct.run_to(40 * second)
    paused.run_to(12 * second + 77)
    checkpoint = paused.checkpoint()
    paused.run_to(60 * second)
    paused.restore(checkpoint)
    while paused.now < 40 * second:
        paused.run_to(min(40 * second, paused.now + second // 3), 7)
    assert stall_of(direct) is not None
    assert (stall_of(paused), headline(paused)) == (stall_of(direct), headline(direct))
