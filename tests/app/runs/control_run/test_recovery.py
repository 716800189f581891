"""The verdict under random sequences of faults, compared with two plain runs and with Metrics."""

import re
from itertools import pairwise
from random import Random

import pytest

from app.runs.control_run.controls import ControlRuns
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural
from engine.declarations.work import work_of
from engine.judge.judgement import RunCondition
from engine.judge.sentences import describe_run
from scenarios.catalog import CATALOG
from scenarios.launch import launch
from scenarios.pow.screen.views import block_tree
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.fault_answers import Demo
from tests.support.fault_sequences import DEMOS, Step, fault_sequence, play_sequence
from tests.support.scoreboard import row_values, summary_of
from widgets.main_view.kinds.chain.forks import find_fork

SIDE_BY_SIDE = ("delegation", "finality")
ALL_DEMOS = [item.name for item in CATALOG if item.name not in SIDE_BY_SIDE]
LATE_WINDOWS = 8  # after the last command


def plain_works(name, seed, steps, times):
    """Return the work of a run without a control at each of `times` (µs), before any command of that time."""
    sim, works = launch(name, with_preset(find(name), DEMO, {}), seed, ""), {}
    commands = [(round(step.seconds * SECOND), step.command) for step in steps]
    for time, command in sorted([*commands, *[(time, "") for time in times]]):
        if time > max(times):
            break
        sim.run(until=time / SECOND)
        if not command:
            works[time] = work_of(sim)
            continue
        try:
            sim.apply(command)
        except CommandError:  # the demo has refused it too
            continue
    return works


def check_counts(verdict, own, normal):
    """Compare the verdict with the works of the two plain runs, by time."""
    sentence, start, end = describe_run(verdict), verdict.chart.base.time, verdict.latest.reading.time
    text = sentence.texts[0] if sentence else ""
    if counts := re.fullmatch(r"Slower: ([\d,]+) \D+ instead of ([\d,]+)", text):
        assert counts.groups() == tuple(f"{max(0, works[end].done - works[start].done):,}" for works in (own, normal))
    if count := re.match(r"(?:Backlog|Catching up): ([\d,]+)", text):
        assert count[1] == f"{own[end].waiting:,}", text
    if text.startswith("Failing"):
        harms = zip(own[start].harms, own[end].harms, strict=True)
        assert text in [f"Failing: {plural(now.count - then.count, now.noun)} {now.verb}" for then, now in harms]


def check_metrics(verdict, summary):
    """Check that Metrics has the values of a present harm, under the same names."""
    sentence = describe_run(verdict)
    text, rows = sentence.texts[0] if sentence else "", row_values(summary)
    if latency := re.fullmatch(r"Slower: (mean \D+) is (>?[\d.,]+ m?s) instead of (.+)", text):
        assert rows[latency[1]] == (latency[2], latency[3]), text
    if level := re.fullmatch(r"(?:Backlog|Catching up): ([\d,]+) (.+)", text):
        name = summary.chart.names[0].removesuffix(" at running agents")  # added while an agent is down
        assert (f"{summary.chart.own[-1][1]:,}", name) == level.groups(), text


def check_tree(demo):
    chain = block_tree(demo.sim)
    fork = find_fork(chain, {block.id: block for block in chain.blocks})
    assert work_of(demo.sim).fork_length == (max(len(one.blocks) for one in fork.contenders) if fork else 0)


def check_late_warning(verdict):
    """Check that a run that has kept pace for four windows, without a failure, shows only a true delay."""
    readings = [state.reading for state in verdict.states[-41:]]
    gaps = [reading.gap for reading in readings]
    keeps_pace = max(gaps) - min(gaps) <= 2 and readings[-1].own.done > readings[-5].own.done
    has_failed = readings[0].own.harms != readings[-1].own.harms or verdict.violations
    has_stopped = any(state.present_outage for state in verdict.states[-42:])
    if not keeps_pace or has_failed or has_stopped:
        return
    first, last = readings[0], readings[-1]
    if last.own.longest_open > last.time - first.time and verdict.condition is RunCondition.DELAYED:
        assert {state.condition for state in verdict.states[-20:]} == {RunCondition.DELAYED}, "it does not flicker"
    elif verdict.condition is RunCondition.SLOWER:  # a lasting delay costs no throughput
        assert last.latency_ratio(first) > 1.1 and verdict.faults.active_at(last.time)
    else:
        assert not verdict.is_harmed or verdict.condition is RunCondition.HINDERED


def play(name, seed, steps=None):
    demo, random, seen = Demo(name, seed), Random(f"{name} {seed}"), {}
    summaries = {}
    is_random, steps = steps is None, steps or fault_sequence(demo.sim, random)
    # The control run would get a loss below that of the parameters too.
    usual_loss = f"loss {demo.sim.params.loss:.0%}"
    steps = [step._replace(command=usual_loss) if step.command == "loss 0%" else step for step in steps]
    for _ in play_sequence(demo, steps, random):
        if verdict := demo.verdict():
            seen[demo.sim.now] = verdict
            summaries[demo.sim.now] = summary_of(demo.sim, verdict, demo.controls)
        if name == "pow":
            check_tree(demo)
    if is_random and not demo.verdict().luck:  # a window of mining is too long
        demo.go_to(max(demo.sim.seconds, steps[-1].seconds + LATE_WINDOWS * demo.sim.meters.window / SECOND))
        check_late_warning(demo.verdict())

    times = {time for verdict in seen.values() for time in (verdict.chart.base.time, verdict.latest.reading.time)}
    own, normal = plain_works(name, seed, steps, times), {}
    for time, verdict in seen.items():
        start = verdict.faults.first.start.time
        if start not in normal:
            normal[start] = plain_works(
                name, seed, [one for one in steps if round(one.seconds * SECOND) < start], times
            )
        check_counts(verdict, own, normal[start])
        check_metrics(verdict, summaries[time])

    time, verdict = random.choice(list(seen.items()))
    demo.go_to(time / SECOND)
    demo.controls = ControlRuns(demo.driver.history)
    assert describe_run(demo.verdict()) == describe_run(verdict), "a jump shows the same"


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("name", DEMOS)
def test_the_verdict_stays_true_through_random_faults(name, seed):
    play(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize("name", [name for name in ALL_DEMOS if name not in DEMOS])
def test_the_verdict_in_any_demo_agrees_with_the_two_runs(name):
    speed = find(name).default_speed
    play(name, 23, [Step(round(5.13 * speed, 4), "loss 40%"), Step(round(14.13 * speed, 4), "loss 0%")])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3, 7))
@pytest.mark.parametrize("name", ALL_DEMOS)
def test_the_verdict_in_any_demo_stays_true_through_random_faults(name, seed):
    play(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2, 3])
def test_an_outage_of_a_chain_is_the_time_for_which_it_did_not_grow(seed):
    commands, seconds = ["at 25s freeze *", "at 141s thaw *"], 200
    demo, grown_at = Demo("pow", seed), {}
    for command in commands:
        demo.give(command)
    plain = launch("pow", with_preset(find("pow"), DEMO, {}), seed, "\n".join(commands))
    while plain.seconds < seconds:
        plain.run(events=1)
        grown_at.setdefault(work_of(plain).done, plain.now)
    start, end = max(pairwise(grown_at.values()), key=lambda times: times[1] - times[0])
    demo.go_to(seconds)
    outages = demo.verdict().chart.outages
    fault = demo.verdict().chart.base.time
    assert (outages.count, outages.longest) == (1, end - max(start, fault))
