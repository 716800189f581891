"""The rules by which the totals of a run and its control become a verdict. The fault lasts from 10 s to 20 s."""

import pytest

from app.runs.control_run.fault_list import MAX_LISTED_FAULTS, describe, list_faults
from app.runs.control_run.verdicts import Pair, judge
from engine.base.duration import NEVER, SECOND
from engine.declarations.work import Harm, Work
from engine.runtime.liveness.stalls import StallSpan
from engine.runtime.observers.fault_log import Assessment, FaultPeriod, SharedMoment
from engine.runtime.observers.totals import RunTotals
from engine.runtime.observers.work_trail import WorkPoint


def totals(done=0, waiting=0, expired=0, frauds=0, **changes):
    harms = Harm("task", "expired", expired), Harm("task", "stolen", frauds, is_fraud=True)
    work = Work("task", "done", done, waiting, harms=harms, delay="latency")
    return RunTotals((), 0, work, 0, ())._replace(**changes)


def point(**changes):
    return WorkPoint({}, *[0] * (len(WorkPoint._fields) - 1))._replace(**changes)


NOTHING = totals()


def moment(second):
    return SharedMoment(second * SECOND, NEVER, 0)


def verdicts(*sides, before=NOTHING, healthy=NOTHING):
    """Judge pairs of totals: the first at the repair, the others every 10 s after it."""
    pairs = [Pair(Assessment(moment(10 * at), at, 1, run), control) for at, (run, control) in enumerate(sides, 2)]
    assessments = tuple(pair.run for pair in pairs)
    period = FaultPeriod(("crash a",), 1, moment(10), before, assessments, assessments[0], assessments[-1].moment)
    return judge(period, pairs, SECOND, healthy)


def effects(*sides, **options):
    return [(one.kind, one.amount) for one in verdicts(*sides, **options)[-1].effects]


def stalled(start, end):
    return totals(stalls=(StallSpan(start * SECOND, end * SECOND, has_resumed=True),))


def test_effects_are_listed_from_the_worst_to_the_mildest():
    run = totals(expired=1, frauds=1, violated=("agreement",), exceptions=1, stalls=stalled(11, 19).stalls)
    kinds = [kind for kind, _ in effects((run, totals(done=5)))]
    assert kinds == ["violation", "fraud", "exception", "stall", "failed work", "less work"]


def test_completed_work_is_compared_only_up_to_the_repair():
    assert effects((totals(3), totals(5)), (totals(4), totals(50))) == [("less work", 2)]


@pytest.mark.parametrize(
    ("healthy", "in_control", "charged"),
    [(0, 0, 9), (1, 0, 6), (0, 1, 6)],
    ids=["unusual", "routine before the first fault", "in the control too"],
)
def test_harm_after_the_repair_counts_only_if_healthy_runs_have_none(healthy, in_control, charged):
    sides = (totals(expired=6), NOTHING), (totals(expired=9), totals(expired=in_control))
    assert effects(*sides, healthy=totals(expired=healthy)) == [("failed work", charged)]


@pytest.mark.parametrize(("own", "in_control", "charged"), [(5, 3, 0), (10, 3, 0), (11, 3, 8), (1, 0, 1)])
def test_harm_that_the_control_has_too_counts_only_well_beyond_chance(own, in_control, charged):
    assert dict(effects((totals(expired=own), totals(expired=in_control)))).get("failed work", 0) == charged


def test_a_stall_counts_from_the_first_fault_and_only_beyond_that_of_the_control():
    assert effects((stalled(2, 18), stalled(12, 15))) == [("stall", 5)]


def test_a_difference_of_one_step_is_within_the_precision_of_a_stall():
    assert effects((stalled(12, 16), stalled(12, 15))) == []


def test_the_time_to_resume_counts_from_the_repair():
    sides = (totals(stalls=(StallSpan(10 * SECOND, NEVER),)), NOTHING), (stalled(10, 23), NOTHING)
    assert [one.resumed_after for one in verdicts(*sides)] == [None, 3 * SECOND]


@pytest.mark.parametrize(("late", "waiting", "expected"), [(2, 0, [("delay", 2)]), (1, 0, []), (2, 1, [])])
def test_a_run_is_late_only_if_both_have_finished_and_more_than_a_step_apart(late, waiting, expected):
    assert effects((totals(5, waiting, done_at=late * SECOND), totals(5, waiting))) == expected


@pytest.mark.parametrize(("mean", "expected"), [(1.25, []), (1.5, [("delay", 0.5)])])
def test_mean_delays_cover_only_the_period_and_a_small_difference_is_luck(mean, expected):
    before = totals(point=point(delay_total=100 * SECOND, delay_count=100))
    run, control = (
        totals(point=point(delay_total=round((100 + 4 * one) * SECOND), delay_count=104)) for one in (mean, 1)
    )
    assert effects((run, control), before=before) == expected


def test_the_mean_delay_includes_the_work_that_still_waits():
    control = point(delay_total=4 * SECOND, delay_count=4)
    run = control._replace(open_total=14 * SECOND, open_count=2, longest_open=8 * SECOND)
    [verdict] = verdicts((totals(point=run), totals(point=control)), before=totals(point=point()))
    assert describe(verdict) == "Slower: mean latency >3 s instead of 1 s"


def test_the_verdict_on_an_outage_names_the_failed_work():
    sides = (
        (totals(stalls=(StallSpan(10 * SECOND, NEVER),)), NOTHING),
        (totals(expired=1, stalls=stalled(10, 23).stalls), NOTHING),
    )
    assert describe(verdicts(*sides)[-1]).startswith("Recovered after an outage of 13 s, with 1 task expired")


@pytest.mark.parametrize(("normal", "least"), [(2, 12), (20, 40)])
def test_a_backlog_must_be_both_twice_as_long_and_ten_longer(normal, least):
    control = totals(waiting=normal)
    assert effects((totals(waiting=least - 1), control)) == []
    assert effects((totals(waiting=least), control)) == [("backlog", least - normal)]


def test_after_the_repair_only_the_last_verdict_updates_the_amounts():
    found = verdicts(*[(totals(exceptions=count), NOTHING) for count in (1, 2, 3)])
    assert [one.effects[0].amount for one in found] == [1, 3]


def test_a_missing_control_makes_the_cost_unknown_only_up_to_the_repair():
    assert [one.unknown for one in verdicts((NOTHING, "it failed"))] == ["it failed"]
    assert [one.unknown for one in verdicts((NOTHING, NOTHING), (NOTHING, "it failed"))] == [""]


def test_a_repeated_fault_is_listed_once_with_its_count():
    assert list_faults(["a", "b", "a", "c"]) == "“a” (2 times), “b” and “c”"


def test_faults_beyond_the_limit_are_only_counted():
    faults = [str(number) for number in range(MAX_LISTED_FAULTS + 2)]
    assert list_faults([*faults, faults[0]]).endswith(f"“{MAX_LISTED_FAULTS - 1}” and 2 more faults")
