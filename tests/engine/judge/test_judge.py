"""The rules of the judge, on made-up readings. A healthy run completes four tasks in each step of one second."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach, Repetition
from engine.judge.harms import Measure
from engine.judge.judgement import RunCondition
from engine.judge.sentences import VerdictKind, describe_pattern, describe_run, summarize
from engine.runtime.observers.fault_kinds import FaultKind
from tests.support.made_readings import HEALTHY, STOPPED, MadeRuns, Step

LONG = 40  # steps, after which the judge has no doubt left


def after_outage(kind=FaultKind.CRASH, **options):
    """Return runs in which work has resumed after 12.5 s, and has caught up at once."""
    runs = MadeRuns(kind, **options)
    runs.play(12, STOPPED)
    runs.play(1, Step(done=52))
    return runs


def test_a_fault_without_an_effect_is_called_harmless_only_after_a_calm_time():
    conditions = MadeRuns().play(LONG)
    assert set(conditions) == {RunCondition.UNDECIDED, RunCondition.UNHARMED}
    assert (conditions[0], conditions[-1]) == (RunCondition.UNDECIDED, RunCondition.UNHARMED)


def test_a_byzantine_fault_without_an_effect_is_called_harmless_after_its_repair():
    runs = MadeRuns(FaultKind.BYZANTINE)
    assert set(runs.play(LONG)) == {RunCondition.UNDECIDED}
    runs.repair()
    assert runs.play(LONG)[-1] is RunCondition.UNHARMED


def test_an_outage_counts_from_the_fault_until_the_first_completion():
    runs = after_outage()
    outages = [state.longest_outage for state in runs.judge.states]
    assert outages == sorted(outages) and runs.verdict.outage == 12.5 * SECOND


def test_a_pause_that_the_control_has_too_is_no_outage():
    runs = MadeRuns()
    assert RunCondition.STOPPED not in runs.play(LONG, STOPPED, STOPPED) and runs.verdict.outage == 0


@pytest.mark.parametrize(("reach", "outage"), [(Reach.ALL, 2.5), (Reach.NONE, 0)])
def test_a_short_pause_is_an_outage_only_if_an_obstacle_holds_up_all_work(reach, outage):
    runs = MadeRuns(FaultKind.LOSS)
    runs.play(2, STOPPED._replace(obstacle=reach))
    runs.play(1)
    assert runs.verdict.outage == outage * SECOND


def test_the_end_of_an_outage_is_a_cost_before_it_is_a_recovery():
    runs = after_outage()
    assert describe_run(runs.verdict).kind is VerdictKind.COST
    runs.play(LONG)
    sentence = describe_run(runs.verdict)
    assert (sentence.kind, sentence.harm.measure) == (VerdictKind.RECOVERED, Measure.OUTAGE)


@pytest.mark.parametrize("reach", [Reach.SLOWS, Reach.SOME, Reach.ALL])
def test_a_run_has_not_recovered_while_it_has_an_obstacle(reach):
    runs = after_outage()
    assert set(runs.play(LONG, Step(obstacle=reach))) == {RunCondition.HINDERED}
    assert runs.play(LONG)[-1] is RunCondition.RECOVERED


@pytest.mark.parametrize("kind", [FaultKind.LOSS, FaultKind.LATENCY, FaultKind.BYZANTINE])
def test_a_run_has_not_recovered_while_its_fault_can_renew_the_harm(kind):
    runs = after_outage(kind)
    assert RunCondition.RECOVERED not in runs.play(LONG)
    runs.repair()
    assert runs.play(LONG)[-1] is RunCondition.RECOVERED


def test_an_outage_after_a_recovery_is_reported_and_the_next_recovery_needs_a_repair():
    runs = after_outage()
    assert runs.play(LONG)[-1] is RunCondition.RECOVERED
    assert runs.play(5, STOPPED)[-1] is RunCondition.STOPPED
    assert RunCondition.RECOVERED not in runs.play(1, Step(done=24)) + runs.play(LONG)
    runs.repair()
    assert runs.play(LONG)[-1] is RunCondition.RECOVERED and runs.verdict.outage == 12.5 * SECOND


def test_a_backlog_that_shrinks_is_catching_up():
    runs = MadeRuns()
    assert runs.play(5, Step(waiting=30))[-1] is RunCondition.BACKLOG
    runs.repair()
    assert [runs.play(1, Step(waiting=waiting))[0] for waiting in (25, 20, 15)] == 3 * [RunCondition.CATCHING_UP]


@pytest.mark.parametrize(("own", "normal", "is_long"), [(4, 1, False), (9, 1, True), (28, 20, False), (40, 20, True)])
def test_a_backlog_must_exceed_that_of_the_control_by_more_than_chance(own, normal, is_long):
    assert (RunCondition.BACKLOG in MadeRuns().play(5, Step(waiting=own), Step(waiting=normal))) == is_long


@pytest.mark.parametrize(
    ("kind", "latency", "is_slower"),
    [(FaultKind.LATENCY, 0.6, False), (FaultKind.LATENCY, 0.8, True), (FaultKind.CRASH, 0.8, False)],
)
def test_a_small_rise_in_latency_counts_only_if_the_fault_delays_messages(kind, latency, is_slower):
    assert (RunCondition.SLOWER in MadeRuns(kind).play(LONG, Step(latency=latency))) == is_slower


def test_a_run_that_keeps_falling_behind_does_less_work():
    assert MadeRuns().play(LONG, Step(done=2))[-1] is RunCondition.LESS_WORK


def test_a_single_failure_is_a_cost_and_never_a_present_harm():
    runs = MadeRuns()
    assert RunCondition.FAILING not in runs.play(1, Step(expired=1)) + runs.play(LONG)
    assert runs.verdict.has_recovered and [failure.count for failure in runs.verdict.failures] == [1]


@pytest.mark.parametrize(("is_repaired", "word"), [(False, "despite"), (True, "after")])
def test_a_recovery_is_not_said_to_follow_a_fault_that_lasts(is_repaired, word):
    runs = MadeRuns()
    runs.play(1, Step(expired=1))
    if is_repaired:
        runs.repair()
    runs.play(LONG)
    assert summarize(runs.verdict).startswith(f"Recovered {word} the crash")


def test_a_run_is_failing_only_while_work_keeps_failing():
    runs = MadeRuns()
    assert runs.play(5, Step(expired=1))[-1] is RunCondition.FAILING
    assert RunCondition.FAILING not in runs.play(LONG)[5:]


def test_a_recovery_names_the_outage_and_the_failed_work():
    runs = after_outage()
    runs.play(1, Step(expired=1))
    runs.play(LONG)
    assert summarize(runs.verdict) == "Recovered after an outage of 12.5 s, with 1 task expired"


@pytest.mark.parametrize(
    ("kind", "in_control", "count"),
    [(FaultKind.LOSS, 0, "8 elections, against none"), (FaultKind.LOSS, 1, ""), (FaultKind.CRASH, 0, "")],
)
def test_a_pattern_needs_a_lasting_fault_and_a_count_beyond_that_of_the_control(kind, in_control, count):
    runs = MadeRuns(kind)
    runs.play(8, Step(elections=1), Step(elections=in_control))
    texts = describe_pattern(runs.verdict, [Repetition("Leaders keep falling", "election", len)])
    assert count in texts[0] if count else not texts


def test_without_a_control_the_judge_measures_an_outage_but_never_calls_the_run_well():
    runs = after_outage(has_control=False)
    runs.repair()
    assert set(runs.play(LONG, Step(waiting=30, latency=5))) == {RunCondition.UNDECIDED}
    assert runs.verdict.outage == after_outage().verdict.outage and describe_run(runs.verdict).kind is VerdictKind.COST


def test_a_preview_starts_no_symptom_that_the_next_reading_could_take_back():
    runs = MadeRuns()
    runs.play(2, HEALTHY)
    judge, reading = runs.judge, runs.next_reading(Step(waiting=30))
    assert judge.preview(judge.states, reading, runs.faults).condition is RunCondition.UNDECIDED
    assert judge.advance(judge.states, reading, runs.faults).condition is RunCondition.BACKLOG


def test_the_comparison_is_over_once_the_run_is_well_and_repaired():
    runs = after_outage()
    runs.play(LONG)
    assert runs.verdict.chart.is_final and not runs.verdict.latest.is_over
    runs.repair()
    runs.play(LONG)
    assert runs.verdict.latest.is_over
