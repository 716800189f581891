"""The judge never contradicts itself or the run, in any demo and under random stacked faults. It asserts no English."""

from contextlib import suppress
from itertools import groupby, pairwise
from random import Random
from typing import NamedTuple

import pytest

from app.runs.control_run.lines import closing_lines
from app.runs.control_run.report import fault_costs
from engine.base.duration import SECOND
from engine.base.errors import CommandError
from engine.declarations.stories import obstacle_of
from engine.declarations.work import work_of
from engine.judge.alone import verdict_without_control
from engine.judge.sentences import VerdictKind, describe_run
from engine.judge.verdict import Verdict
from engine.runtime.liveness.stalls import stall_of
from engine.views.verdict import VerdictHeadline, verdict_headline
from scenarios.catalog import CATALOG
from tests.support.fault_answers import Demo
from tests.support.fault_sequences import DEMOS, Step, fault_sequence

SIDE_BY_SIDE = ("delegation", "finality")
ALL_DEMOS = [item.name for item in CATALOG if item.name not in SIDE_BY_SIDE]
LOOKS_PER_STEP = 1.7  # so that most looks lie between two readings of the judge
LATE_WINDOWS = 4  # after the last command
WARNINGS = (VerdictKind.STOPPED, VerdictKind.HINDERED, VerdictKind.HARMED)


class Look(NamedTuple):
    """The state of the run and of the judge at one moment."""

    time: int
    changes: int  # to the faults
    done: int
    is_stalled: bool
    has_obstacle: bool
    line: VerdictHeadline | None
    verdict: Verdict | None
    alone: Verdict | None

    @property
    def kind(self):
        return self.line and self.line.kind

    @property
    def comparison(self):
        return self.verdict and self.verdict.faults.first.events


def look(demo):
    sim, verdict = demo.sim, demo.verdict()
    work = work_of(sim)
    return Look(
        sim.now,
        sim.fault_log.spans.changes + sum([len(period.faults) for period in sim.fault_log.periods]),
        work.done if work else 0,
        stall_of(sim) is not None,
        obstacle_of(sim) is not None,
        verdict_headline(sim, verdict),
        verdict,
        verdict_without_control(sim),
    )


def watch(demo, steps, late_windows=LATE_WINDOWS):
    """Give the `steps`, and return a look at the run about twice for each reading of the judge."""
    meters, looks = demo.sim.meters, []
    ends = [*[step.seconds for step in steps[1:]], steps[-1].seconds + late_windows * meters.window / SECOND]
    for step, end in zip(steps, ends, strict=True):
        demo.go_to(step.seconds)
        with suppress(CommandError):
            demo.give(step.command)
        for time in range(demo.sim.now + 1, round(end * SECOND), round(meters.step / LOOKS_PER_STEP)):
            demo.go_to(time / SECOND)
            if not demo.sim.over:
                looks.append(look(demo))
    return looks


def good_news_during_an_obstacle(looks):
    return [one for one in looks if (one.has_obstacle or one.is_stalled) and one.line and one.kind.is_good]


def outages_that_shrink(looks):
    """The counter of a present outage, and the longest outage of a comparison, never go back."""
    return [
        after
        for before, after in pairwise([one for one in looks if one.verdict])
        if after.comparison == before.comparison
        if after.verdict.outage < before.verdict.outage
        or (after.done <= before.done and after.verdict.latest.present_outage < before.verdict.latest.present_outage)
    ]


def outages_with_two_lengths(looks):
    """The length of an outage that has ended stays as it was first given."""
    lengths, changed = {}, []
    for one in [one for one in looks if one.verdict]:
        state = one.verdict.latest
        key = one.comparison, state.base_index, state.outages.count
        if lengths.setdefault(key, state.outages.longest) != state.outages.longest:
            changed.append(one)
    return changed


def unreported_outages(looks):
    """A stall is an outage, and the control run changes neither an outage that the run shows alone nor its length."""
    missed = [one for one in looks if one.is_stalled and one.kind is not VerdictKind.STOPPED]
    for one in looks:
        if one.verdict and one.alone and (start := one.alone.latest.outages.start) is not None:
            normal = one.verdict.latest.reading.normal
            is_control_stalled = normal.waiting and normal.completed_at <= start
            if one.verdict.latest.outages.start != start and not (is_control_stalled or one.verdict.latest.is_over):
                missed.append(one)
    return missed


def warnings_after_a_recovery(looks):
    """No warning follows "Recovered" until the faults change."""
    early = []
    for _, same_faults in groupby(looks, lambda one: one.changes):
        has_recovered = False
        for one in same_faults:
            if has_recovered and one.kind in WARNINGS:
                early.append(one)
                break
            has_recovered |= one.kind is VerdictKind.RECOVERED
    return early


CHECKS = (
    good_news_during_an_obstacle,
    outages_that_shrink,
    outages_with_two_lengths,
    unreported_outages,
    warnings_after_a_recovery,
)


def check_figures_agree(demo, looks):
    """Events has each recovery in the words of the status line, and `analyze` has the outage of the screen."""
    events = {line.text.removesuffix(".") for line in closing_lines(demo.controls)}
    recoveries = [one for one in looks if one.kind is VerdictKind.RECOVERED and one.verdict.chart.is_final]
    assert {one.line.texts[0] for one in recoveries} <= events
    verdict = demo.verdict()
    if (
        verdict
        and len(demo.sim.fault_log.periods) == 1
        and (recovery := fault_costs(demo.driver.history)[0]["recovery"])
    ):
        assert recovery["outage"] == round(verdict.outage / SECOND, 4)


def check(name, seed):
    demo, random = Demo(name, seed), Random(f"{name} {seed}")
    looks = watch(demo, fault_sequence(demo.sim, random))
    assert any(one.verdict for one in looks)
    for find in CHECKS:
        assert not [(one.time, one.line) for one in find(looks)][:3], find.__name__
    check_figures_agree(demo, looks)
    earlier = random.choice([one for one in looks if one.verdict])
    demo.go_to(earlier.time / SECOND)
    assert describe_run(demo.verdict()) == describe_run(earlier.verdict), "a rewind shows the same"


@pytest.mark.integration
@pytest.mark.parametrize("name", DEMOS)
def test_the_verdict_of_a_main_demo_is_steady(name):
    check(name, seed=1)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(1, 11))
@pytest.mark.parametrize("name", ALL_DEMOS)
def test_the_verdict_of_any_demo_is_steady(name, seed):
    check(name, seed)


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 7])
@pytest.mark.parametrize(
    ("name", "steps"),
    [
        ("raft", [Step(0.6, "crash leader")]),
        ("raft", [Step(0.6, "crash 3 of server"), Step(2, "restart *")]),
        ("pbft", [Step(3, "crash r0")]),
        ("scaling", [Step(8, "crash coordinator"), Step(14, "restart *")]),
        ("auction", [Step(6, "crash m-1"), Step(20, "restart *")]),
    ],
)
def test_a_survived_crash_ends_in_one_recovery(name, steps, seed):
    looks = watch(Demo(name, seed), steps, late_windows=8)
    findings = [kind for kind, _ in groupby(one.kind for one in looks)]
    assert VerdictKind.STOPPED in findings and findings.count(VerdictKind.RECOVERED) == 1
    assert not [one for find in CHECKS for one in find(looks)]


@pytest.mark.integration
@pytest.mark.parametrize("seed", [1, 7])
@pytest.mark.parametrize("fault", ["partition c-1 | *", "partition * > s2", "loss 45%", "latency 400ms"])
def test_raft_is_never_well_while_a_fault_renews_its_harm(fault, seed):
    looks = watch(Demo("raft", seed), [Step(0.6, fault)], late_windows=8)
    harmed_from = next(number for number, one in enumerate(looks) if one.kind in WARNINGS)
    assert not [one for one in looks[harmed_from:] if one.line and one.kind.is_good]
    assert not [one for find in CHECKS for one in find(looks)]
