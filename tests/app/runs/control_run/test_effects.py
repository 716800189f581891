"""The effects that `analyze --json` lists, on made-up readings. A healthy run completes four tasks in each second."""

from types import SimpleNamespace

import pytest

from app.runs.control_run.effects import effects_of
from engine.base.duration import SECOND
from tests.support.made_readings import START, STOPPED, MadeRuns, Step


def effects(verdict, exceptions=()):
    """Return the kind and the amount of each effect. `exceptions` has the time (µs) of each one in the run."""
    failures = [SimpleNamespace(time=time) for time in exceptions]
    sim = SimpleNamespace(failures=failures, meters=SimpleNamespace(step=SECOND))
    return [(one.kind, one.amount) for one in effects_of(sim, verdict)]


def effects_after(own, normal):
    runs = MadeRuns()
    runs.play(1, own, normal)
    return effects(runs.verdict)


def test_effects_are_listed_from_the_worst_to_the_mildest():
    runs = MadeRuns()
    runs.play(1, Step(expired=1, stolen=1, latency=2))
    runs.play(8, STOPPED)
    found = effects(runs.verdict._replace(violations={"agreement": START}), exceptions=[START])
    assert [kind for kind, _ in found] == [
        "violation", "fraud", "exception", "stall", "failed work", "less work", "delay"
    ]  # fmt: skip


def test_an_exception_from_before_the_fault_is_not_charged():
    runs = MadeRuns()
    runs.play(2)
    assert effects(runs.verdict, exceptions=[START - 1, START + 1]) == [("exception", 1)]


def test_completed_work_and_latency_are_compared_only_up_to_the_repair():
    runs = MadeRuns()
    runs.play(2, Step(done=3))
    runs.repair()
    runs.play(4, Step(done=2, latency=3))
    assert effects(runs.verdict) == [("less work", 2)]


def test_work_that_fails_after_the_repair_is_charged():
    runs = MadeRuns()
    runs.play(1, Step(expired=6))
    runs.repair()
    runs.play(1, Step(expired=3))
    assert effects(runs.verdict) == [("failed work", 9)]


@pytest.mark.parametrize(("own", "in_control", "charged"), [(5, 3, 0), (10, 3, 0), (11, 3, 8), (1, 0, 1)])
def test_harm_that_the_control_has_too_counts_only_well_beyond_chance(own, in_control, charged):
    assert dict(effects_after(Step(expired=own), Step(expired=in_control))).get("failed work", 0) == charged


@pytest.mark.parametrize(("late", "waiting", "expected"), [(2, 0, [("delay", 2)]), (1, 0, []), (2, 1, [])])
def test_a_run_is_late_only_if_both_have_finished_and_more_than_a_step_apart(late, waiting, expected):
    runs, idle = MadeRuns(), Step(done=0, waiting=waiting)
    runs.play(1, Step(done=0), Step(done=1, waiting=waiting))
    runs.play(late - 1, Step(done=0), idle)
    runs.play(1, Step(done=1, waiting=waiting), idle)
    assert effects(runs.verdict) == expected


@pytest.mark.parametrize(("mean", "expected"), [(1.25, []), (1.5, [("delay", 0.5)])])
def test_mean_delays_cover_only_the_period_and_a_small_difference_is_luck(mean, expected):
    assert effects_after(Step(latency=mean), Step(latency=1)) == expected


def test_the_mean_delay_includes_the_work_that_still_waits():
    runs = MadeRuns()
    reading = runs.next_reading(Step(latency=1), Step(latency=1))
    own = reading.own._replace(open_total=14 * SECOND, open_count=2, longest_open=8 * SECOND)
    runs.judge.add(reading._replace(own=own), runs.faults)
    assert effects(runs.verdict) == [("delay", 2)]


@pytest.mark.parametrize(("normal", "least"), [(0, 5), (20, 35)])
def test_a_backlog_must_be_five_longer_and_beyond_chance(normal, least):
    assert effects_after(Step(waiting=least - 1), Step(waiting=normal)) == []
    assert effects_after(Step(waiting=least), Step(waiting=normal)) == [("backlog", least - normal)]
