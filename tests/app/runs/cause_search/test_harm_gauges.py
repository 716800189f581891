"""A gauge measures its harm within its period, and its words name that period from the start to the end."""

import pytest

from app.runs.cause_search.harm_gauges import HarmGauge, ReplayReading
from engine.base.duration import SECOND
from engine.declarations.work import ChainFork, Harm, Work
from engine.judge.harms import Measure, ReportedHarm
from engine.runtime.observers.work_trail import NO_WORK

# For each second from 0 to 7. The gauges span t=2s to t=6s.
DONE = (0, 10, 20, 20, 20, 20, 27, 90)
WAITING = (0, 30, 1, 5, 8, 9, 7, 40)
EXPIRED = (0, 1, 1, 2, 3, 4, 6, 50)
FORK_LENGTHS = (0, 20, 0, 1, 4, 0, 0, 30)
DELAY_SUMS = (0, 1, 2, 2, 2, 2, 12.5, 99)


def reading_at(second):
    harms = (Harm("task", "expired", EXPIRED[second]), Harm("task", "failed", 70 * second))
    work = Work("task", "done", DONE[second], WAITING[second], harms=harms, fork_length=FORK_LENGTHS[second], forks=())
    violated = frozenset({"agreement"} if second >= 4 else ())
    point = NO_WORK._replace(delay_total=round(DELAY_SUMS[second] * SECOND), delay_count=DONE[second])
    return ReplayReading(second * SECOND, work, point, violated)


READINGS = [reading_at(second) for second in range(8)]


def clause_of(harm, readings=READINGS, *, starts_at_fault=False):
    gauge = HarmGauge(harm, 2 * SECOND, 6 * SECOND)
    return gauge.quantity(readings[-1].work, starts_at_fault=starts_at_fault).clause(gauge.size(readings))


@pytest.mark.parametrize(
    ("harm", "clause"),
    [
        (ReportedHarm(Measure.WORK), "7 tasks done from t=2s to t=6s"),
        (ReportedHarm(Measure.FAILURES, kind=("task", "expired")), "5 tasks expired from t=2s to t=6s"),
        (ReportedHarm(Measure.VIOLATION, invariant="agreement"), "1 violation of agreement from t=2s to t=6s"),
        (ReportedHarm(Measure.BACKLOG), "7 tasks unfinished at t=6s"),
        (ReportedHarm(Measure.BACKLOG, is_past=True), "the largest backlog from t=2s to t=6s has 9 tasks"),
        (ReportedHarm(Measure.DELAY), "the mean latency from t=2s to t=6s is 1.5 s"),
        (ReportedHarm(Measure.FORK), "the longest fork from t=2s to t=6s has 4 blocks"),
        (
            ReportedHarm(Measure.OUTAGE),
            "the longest pause in tasks from t=2s to t=6s is about 3 s (not counting idle time)",
        ),
    ],
)
def test_a_harm_is_measured_within_the_period_that_its_words_name(harm, clause):
    assert clause_of(harm) == clause


def test_the_mean_latency_includes_the_ages_of_unfinished_work():
    last = READINGS[6]
    last = last._replace(point=last.point._replace(open_total=9_500_000, open_count=3))
    assert clause_of(ReportedHarm(Measure.DELAY), [*READINGS[:6], last]).endswith("is 2 s")


def test_a_period_that_starts_at_the_fault_names_only_its_end():
    assert clause_of(ReportedHarm(Measure.FORK), starts_at_fault=True) == "the longest fork up to t=6s has 4 blocks"


def test_a_fork_between_two_readings_counts_with_the_blocks_that_it_reverted():
    work = Work("block", "mined", 9, None, fork_length=0, forks=(ChainFork(3 * SECOND, 4 * SECOND, reverted=5),))
    readings = [ReplayReading(second * SECOND, work, NO_WORK, frozenset()) for second in (2, 6)]
    assert clause_of(ReportedHarm(Measure.FORK), readings).endswith("has 5 blocks")


def test_less_work_is_a_larger_harm():
    gauge = HarmGauge(ReportedHarm(Measure.WORK), 2 * SECOND, 6 * SECOND)
    assert gauge.size(READINGS[:6]) > gauge.size(READINGS)
