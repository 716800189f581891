"""Checks each stop of PBFT's stories against the run at that moment."""

import pytest

from engine.base.duration import SECOND
from engine.declarations.stories import Effect
from engine.views.framing import Framer
from scenarios.pbft.protocol import notes
from tests.scenarios.pbft.commentary.stop_checks import stops_after, true_stops
from tests.support.moments import notes_of
from tests.support.stop_facts import assert_gives, names_in, play_to
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration

LAST_STOPS = {
    "Crash the primary": ["LostPrimary.compare_logs", "CatchUp.rejoin"],
    "Partition the replicas": ["Split.fail_view_change", "Recovery.compare_logs"],
    "Let the primary lie": ["Lie.compare_logs"],
    "Crash a backup": ["LostBackup.compare_logs", "TooFewReplicas.fail_view_change", "Recovery.compare_logs"],
}
FAULTS_AND_REPAIRS = (
    "crash primary",
    "crash 1 of state:backup",
    "restart *",
    "partition r0,r1,c-1 | *",
    "partition r0 | *",
    "heal",
    "byzantine primary equivocator",
    "byzantine * honest",
    "freeze r1",
    "thaw *",
    "loss 20%",
    "crash c-1",
)


def reaches_last_stops(title, seed):
    driver = start_demo("pbft", seed)
    stops = true_stops(driver.sim, press_through(driver, title))
    last = [one.source for one in stops if one.told.is_last and not one.told.is_missed]
    return last[: len(LAST_STOPS[title])] == LAST_STOPS[title]


@pytest.mark.parametrize("seed", [2, 3])
@pytest.mark.parametrize("title", LAST_STOPS)
def test_each_suggested_fault_has_true_stops(title, seed):
    assert reaches_last_stops(title, seed)


@pytest.mark.slow
@pytest.mark.parametrize("title", LAST_STOPS)
def test_most_seeds_reach_the_last_stop(title):
    assert sum(reaches_last_stops(title, seed) for seed in range(100, 150)) >= 45


@pytest.mark.parametrize("fault", ["partition r0 | *", "freeze r0", "leave r0"])
def test_any_loss_of_the_primary_has_its_story(fault):
    _, stops = stops_after(f"at 3s {fault}", 9)
    result = play_to(stops, "LostPrimary.commit")
    assert result.story.execution.data.view == 1 and "r0" in names_in(result.text)
    last = next(stops)
    assert last.told.label == "6/6" and last.stop.tone == "good"


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(200, 206))
@pytest.mark.parametrize("title", ["Crash the primary", "Partition the replicas", "Let the primary lie"])
def test_a_suggested_fault_delays_requests_that_the_control_run_does_not(title, seed):
    driver, control = start_demo("pbft", seed), start_demo("pbft", seed)
    list(press_through(driver, title))
    control.go_to_time(driver.sim.now)
    is_late = [any(note.data.late for note in notes_of(one.sim, notes.Answered)) for one in (driver, control)]
    assert is_late == [True, False]


def test_a_crash_of_the_new_primary_has_its_own_story():
    *_, ending, first = stops_after("at 3s crash r0; at 5.7s crash r1", 5.71, f=2)[1]
    assert ending.told.is_last and first.source == "LostPrimary.open" and names_in(first.text) == ["r1"]


def test_without_a_request_the_story_waits_for_one():
    first, second, *_, last = stops_after("at 1s crash r0; at 6s pay c-1 c-2 5", 9, rate=0)[1]
    assert first.told.time == SECOND and second.told.time > 6 * SECOND and last.told.label == "6/6"


def test_a_second_crash_ends_the_first_story_at_once():
    *_, last = stops_after("at 3s crash r0; at 3.6s crash r2", 3.61)[1]
    assert last.source == "TooFewReplicas.open" and last.told.number == 1


def test_an_early_restart_keeps_the_request():
    _, stops = stops_after("at 3s crash r0; at 4.5s restart r0", 7)
    request = play_to(stops, "LostPrimary.lose_request").story.request
    assert play_to(stops, "Recovery.commit").story.request == request


def test_a_failed_view_change_is_not_credited_with_the_result():
    _, stops = stops_after("at 3s crash r0,r1", 9, f=2)
    assert play_to(stops, "LostPrimary.change_view").stop.note.data.view == 2
    assert_gives(next(stops).text, 2, "r0", "r1")


def test_a_second_fault_gets_a_story_after_that_of_a_lost_quorum_has_ended():
    driver = start_demo("pbft", 4, "at 3s crash r1,r2; at 9s skew r0 +1s")
    later = [story for told, story, _ in play_through(driver, 10) if told.time >= 9 * SECOND]
    assert later[0].change.effect is Effect.CLOCK


def test_a_broken_guarantee_is_told():
    script = "at 1s byzantine r0,r1 colluder; at 3s byzantine r0,r1 honest; at 4s crash r2,r3"
    driver = start_demo("pbft", 4, script)
    *_, (told, _, _) = play_through(driver, 12)
    assert "agreement" in driver.sim.invariant_checker.broken
    assert told.stop.tone == "bad" and told.stop.invariant in driver.sim.invariant_checker.broken


@pytest.mark.parametrize("seed", [1, 2, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 25)]])
def test_rewinds_and_replays_tell_the_same_story(seed):
    check_rewinds_and_replay("pbft", seed, FAULTS_AND_REPAIRS)


def test_a_departure_ends_once_the_new_view_has_answered_a_request():
    driver = start_demo("pbft", 18153, "at 2s leave primary")
    told = next(told for told, _, _ in press_through(driver, start_s=8) if told.is_last)
    assert told.time < 6 * SECOND and told.stop.tone == "good"


def test_events_has_each_view_that_starts_under_loss():
    driver = start_demo("pbft", 18202, "at 2s loss 30%")
    driver.go_to_time(6 * SECOND)
    starts = {note.index for note in notes_of(driver.sim, notes.NewView)}
    assert starts and starts <= {line.index for line in Framer(driver.sim).event_lines()}
