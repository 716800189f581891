"""Checks each stop of PBFT's stories against the run at that moment."""

import re

import pytest

from engine.base.duration import SECOND
from engine.views.framing import Framer
from scenarios.pbft.protocol import notes
from tests.scenarios.pbft.story_claims import AGREEMENT, CLAIMS, check_claims, noted, transcript
from tests.support.stop_rules import check_stop
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

pytestmark = pytest.mark.integration

STOPS_OF_FAULTS = {
    "Crash the primary": [6, 3],
    "Partition the replicas": [3, 4],
    "Let the primary lie": [6],
    "Crash a backup": [3, 3, 4],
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


def follow_fault(title, seed):
    """Return whether the fault's stories reached all their stops, and the checks that their sentences needed."""
    driver, endings, checks = start_demo("pbft", seed), [], set()
    for told, _, _ in press_through(driver, title):
        check_stop(told.stop, is_main_demo=True)
        checks |= check_claims(driver.sim, told.stop.text)
        if told.is_last:
            endings.append((told.number, bool(re.search(AGREEMENT, told.stop.text))))
    expected = [(stops, True) for stops in STOPS_OF_FAULTS[title]]
    return endings[: len(expected)] == expected and all(has_guarantee for _, has_guarantee in endings), checks


def test_each_suggested_fault_has_true_stops():
    results = [follow_fault(title, seed) for title in STOPS_OF_FAULTS for seed in (1, 2, 3)]
    assert all(is_complete for is_complete, _ in results)
    assert set().union(*[checks for _, checks in results]) == set(CLAIMS.values())


@pytest.mark.slow
@pytest.mark.parametrize("title", STOPS_OF_FAULTS)
def test_most_seeds_reach_the_last_stop(title):
    assert sum(follow_fault(title, seed)[0] for seed in range(100, 150)) >= 45


@pytest.mark.parametrize(
    "fault, cause", [("partition r0 | *", "was cut off"), ("freeze r0", "froze"), ("leave r0", "left")]
)
def test_any_loss_of_the_primary_has_its_story(fault, cause):
    texts = transcript(f"at 3s {fault}", 9)
    assert texts[0].startswith(f"1/… The primary r0 {cause}.")
    assert "in view 1 without r0" in texts[4] and texts[-1].startswith("6/6 All honest replicas executed")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(200, 206))
@pytest.mark.parametrize("title", ["Crash the primary", "Partition the replicas", "Let the primary lie"])
def test_a_suggested_fault_delays_requests_that_the_control_run_does_not(title, seed):
    driver, control = start_demo("pbft", seed), start_demo("pbft", seed)
    list(press_through(driver, title))
    control.go_to_time(driver.sim.now)
    is_late = [any(note.data.late for note in noted(one.sim, notes.Answered)) for one in (driver, control)]
    assert is_late == [True, False]


def test_a_crash_of_the_new_primary_has_its_own_story():
    texts = transcript("at 3s crash r0; at 5.7s crash r1", 5.71, f=2)
    assert texts[-2].startswith("6/6") and texts[-1].startswith("1/… The primary r1 crashed")


def test_without_a_request_the_story_waits_for_one():
    texts = transcript("at 1s crash r0; at 6s pay c-1 c-2 5", 9, rate=0)
    assert "Without a request, no timer runs" in texts[0] and "c-1 sent request 1" in texts[1]
    assert texts[-1].startswith("6/6")


def test_a_second_crash_ends_the_first_story_at_once():
    texts = transcript("at 3s crash r0; at 3.6s crash r2", 3.61)
    assert texts[-1].startswith("1/… The backup r2 crashed. Only 2 of 4 replicas could vote")


def test_an_early_restart_keeps_the_request():
    texts = transcript("at 3s crash r0; at 4.5s restart r0", 7)
    assert "c-2 sent request 5" in texts[1] and "c-2 got the result of request 5" in texts[-2]


def test_a_failed_view_change_is_not_credited_with_the_result():
    driver = start_demo("pbft", 4, "at 3s crash r0,r1", f=2)
    texts = [told.stop.text for told, _, _ in play_through(driver, 9)]
    assert texts[3].startswith("After view 1 failed too") and "r2's turn" in texts[3]
    assert "committed it in view 2 without r0 and r1" in texts[4]


def test_a_second_fault_gets_a_story_after_that_of_a_lost_quorum_has_ended():
    driver = start_demo("pbft", 4, "at 3s crash r1,r2; at 9s skew r0 +1s")
    later = [told.stop.text for told, _, _ in play_through(driver, 10) if told.time >= 9 * SECOND]
    assert later and later[0].startswith("The clock of r0 was set 1 s ahead.")


def test_a_broken_guarantee_is_told():
    script = "at 1s byzantine r0,r1 colluder; at 3s byzantine r0,r1 honest; at 4s crash r2,r3"
    driver = start_demo("pbft", 4, script)
    *_, (told, _, _) = play_through(driver, 12)
    assert "agreement" in driver.sim.invariant_checker.broken
    assert told.stop.tone == "bad" and told.stop.invariant in driver.sim.invariant_checker.broken


@pytest.mark.parametrize("seed", [1, 2, 3, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(4, 25)]])
def test_rewinds_and_replays_tell_the_same_story(seed):
    check_rewinds_and_replay("pbft", seed, FAULTS_AND_REPAIRS)


def test_a_departure_ends_once_the_new_view_has_answered_a_request():
    driver = start_demo("pbft", 18153, "at 2s leave primary")
    told = next(told for told, _, _ in press_through(driver, start_s=8) if told.is_last)
    assert told.time < 6 * SECOND and told.stop.tone == "good"


def test_events_has_each_view_that_starts_under_loss():
    driver = start_demo("pbft", 18202, "at 2s loss 30%")
    driver.go_to_time(6 * SECOND)
    text = "\n".join(line.text for line in Framer(driver.sim).event_lines())
    assert "View 2 started with primary r2" in text and "answer of view 1" not in text
