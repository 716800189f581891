"""The summary in Metrics and its sentence under random sequences of faults, compared with two plain runs."""

import re
from itertools import pairwise
from random import Random

import pytest

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.sentences import recovery_view
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.base.plural import plural, plural_noun
from engine.declarations.work import work_of
from scenarios.catalog import CATALOG
from scenarios.launch import launch
from scenarios.pow.views import block_tree
from scenarios.presets import DEMO, with_preset
from scenarios.registry import find
from tests.support.fault_answers import Demo
from tests.support.fault_sequences import DEMOS, Step, fault_sequence, play_sequence
from tests.support.scoreboard import summary_of
from tests.support.traffic import texts
from widgets.main_view.kinds.chain.forks import find_fork
from widgets.metrics.scoreboard import draw_scoreboard

SIDE_BY_SIDE = ("delegation", "finality")
ALL_DEMOS = [item.name for item in CATALOG if item.name not in SIDE_BY_SIDE]
CHART_SIZES = [(18, 4), (22, 5), (22, 6), (22, 8), (30, 6), (41, 9), (70, 14)]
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


def check_counts(snapshot, own, normal):
    """Compare the sentence with the works of the two plain runs, by time."""
    view, end = recovery_view(snapshot), snapshot.time
    own_done, normal_done = (works[end].done - works[view.start].done for works in (own, normal))
    for text in view.sentences:
        for count in re.findall(r"(?:^|; |now |[Ww]as )([\d,]+) (?:\w+ )?(?:behind|fewer)", text):
            assert count == f"{normal_done - own_done:,}", text
        assert own_done > normal_done or not re.search("[Nn]o fewer", text)
        assert own_done == normal_done or not re.search("[Nn]o (gap|difference)", text)
        for count in re.findall(r"([\d,]+) (?:\w+ )?unfinished", text):
            assert count == f"{own[end].waiting or 0:,}", text
        for before, harm in zip(own[view.start].harms, own[end].harms, strict=True):
            if harm.origins is None and re.search(rf"\d {harm.noun[:-1]}\w+ {harm.verb}", text):
                assert f"{plural(harm.count - before.count, harm.noun)} {harm.verb}" in text


def check_nouns(snapshot, summary):
    """Check that each count has its noun in every form of the sentence, and that every size draws a whole form."""
    view, work = summary.recovery, snapshot.work
    nouns = [work.noun, *[harm.noun for harm in work.harms], "s", "agent", "invariant"]
    any_noun = "|".join([*nouns, *map(plural_noun, nouns)])
    for text in view.sentences:
        for count in re.finditer(r"(?<!instead of )(?<!and )(?<!\S)[\d,]+(?![\w.,%])", text):
            assert re.match(rf" (new |fewer |more )?({any_noun})\b", text[count.end() :]), text
    for size in CHART_SIZES:
        drawn = "".join(texts(draw_scoreboard(summary, *size))).replace(" ", "")
        assert any(drawn.startswith(text.replace(" ", "")) for text in view.sentences), (size, drawn)


def check_tree(demo):
    chain = block_tree(demo.sim)
    fork = find_fork(chain, {block.id: block for block in chain.blocks})
    assert work_of(demo.sim).fork_length == (max(len(one.blocks) for one in fork.contenders) if fork else 0)


def check_late_warning(snapshot):
    """Check that a run has no warning if it has kept pace for four windows, and no work has failed or stopped."""
    readings = [state.reading for state in snapshot.states[-41:]]
    gaps = [reading.gap for reading in readings]
    keeps_pace = max(gaps) - min(gaps) <= 2 and readings[-1].own.done > readings[-5].own.done
    has_failed = readings[0].own.harms != readings[-1].own.harms or snapshot.violations
    if keeps_pace and not has_failed and snapshot.recovery.outages.end < readings[0].time:
        assert snapshot.tone == "plain"


def play(name, seed, steps=None):
    demo, random, seen = Demo(name, seed), Random(f"{name} {seed}"), {}
    summaries = {}
    is_random, steps = steps is None, steps or fault_sequence(demo.sim, random)
    # The control run would get a loss below that of the parameters too.
    usual_loss = f"loss {demo.sim.params.loss:.0%}"
    steps = [step._replace(command=usual_loss) if step.command == "loss 0%" else step for step in steps]
    for _ in play_sequence(demo, steps, random):
        if snapshot := demo.snapshot():
            seen[demo.sim.now] = snapshot
            summaries[demo.sim.now] = summary_of(demo.sim, snapshot, demo.controls)
        if name == "pow":
            check_tree(demo)
    if is_random and not demo.snapshot().luck:  # a window of mining is too long
        demo.go_to(max(demo.sim.seconds, steps[-1].seconds + LATE_WINDOWS * demo.sim.meters.window / SECOND))
        check_late_warning(demo.snapshot())

    times = {time for snapshot in seen.values() for time in (snapshot.recovery.base.time, snapshot.time)}
    own, normal = plain_works(name, seed, steps, times), {}
    for time, snapshot in seen.items():
        start = snapshot.faults.first.start.time
        if start not in normal:
            normal[start] = plain_works(
                name, seed, [one for one in steps if round(one.seconds * SECOND) < start], times
            )
        check_counts(snapshot, own, normal[start])
        check_nouns(snapshot, summaries[time])

    time, snapshot = random.choice(list(seen.items()))
    demo.go_to(time / SECOND)
    assert recovery_view(demo.snapshot()) == recovery_view(snapshot), "a rewind shows the same"
    demo.controls = ControlRuns(demo.driver.history)
    assert recovery_view(demo.snapshot()) == recovery_view(snapshot), "a jump shows the same"


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 2])
@pytest.mark.parametrize("name", DEMOS)
def test_the_chart_stays_true_through_random_faults(name, seed):
    play(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize("name", [name for name in ALL_DEMOS if name not in DEMOS])
def test_the_chart_of_any_demo_agrees_with_the_two_runs(name):
    speed = find(name).default_speed
    play(name, 23, [Step(round(5.13 * speed, 4), "loss 40%"), Step(round(14.13 * speed, 4), "loss 0%")])


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3, 7))
@pytest.mark.parametrize("name", ALL_DEMOS)
def test_the_chart_of_any_demo_stays_true_through_random_faults(name, seed):
    play(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize(
    ("seed", "commands", "seconds"),
    [
        (15155, ["at 12s partition miner-[1-4] | *", "at 116s heal", "at 133s latency 10s"], 191),
        *[(seed, ["at 25s freeze *", "at 141s thaw *"], 200) for seed in (1, 2, 3)],
    ],
)
def test_an_outage_of_a_chain_is_the_time_for_which_it_did_not_grow(seed, commands, seconds):
    demo, grown_at = Demo("pow", seed), {}
    for command in commands:
        demo.give(command)
    plain = launch("pow", with_preset(find("pow"), DEMO, {}), seed, "\n".join(commands))
    while plain.seconds < seconds:
        plain.run(events=1)
        grown_at.setdefault(work_of(plain).done, plain.now)
    start, end = max(pairwise(grown_at.values()), key=lambda times: times[1] - times[0])
    demo.go_to(seconds)
    outages = demo.snapshot().recovery.outages
    fault = demo.snapshot().recovery.base.time
    assert (outages.count, outages.longest) == (1, end - max(start, fault))
