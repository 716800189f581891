"""The story of a poll without a quorum, checked against the run."""

import pytest

from scenarios.voting.queries import chair_of
from scenarios.voting.screen.views import headlines, main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_poll_without_a_quorum_decides_nothing(seed, start_s):
    driver = start_demo("voting", seed)
    sim, stops = driver.sim, press_through(driver, "Crash most voters", start_s)

    text, poll = next(stops).told.stop.text, chair_of(sim).poll
    number = poll.proposal.poll
    assert text.startswith(f"The chair lost 4 of 7 voters. Poll {number} needed a quorum of {poll.quorum} votes")
    assert not poll.box and main_view(sim).warning == ("4 of 7 voters down",)

    assert f"Poll {number} had 3 of 4 required votes" in next(stops).told.stop.text
    assert sorted(poll.box) == [5, 6, 7] and poll.counted is None

    last = next(stops).told
    assert last.is_last and last.stop.text.startswith(f"Poll {number} closed without a winner: with 3 of 4")
    assert poll.counted.weight_present == 3 and not poll.winner
    assert sim.now - poll.opened == pytest.approx(3e6, abs=5e4)

    assert next(stops).told.stop.text.endswith("A poll could get 7 votes again, and needed 4.")
    last, poll = next(stops).told, chair_of(sim).poll
    assert last.is_last and last.stop.text.startswith(f"Poll {number + 1} reached its quorum, so “{poll.winner}” won")
    assert len(poll.box) >= poll.quorum
    assert not list(stops)


@pytest.mark.integration
def test_a_rigged_decision_after_a_repair_is_reported_as_a_violation():
    _, stops = responses_to("voting", "at 1s byzantine chair rigs; at 9s crash v-1; at 12s restart v-1", 20)
    assert stop_with(stops, "violated the invariant right-winner").tone == "bad"


@pytest.mark.integration
def test_a_crash_after_the_ballots_is_marked_and_follows_the_next_poll():
    driver = start_demo("voting", 1, "at 5s crash v-1,v-2,v-3,v-4")
    assert "Poll 3 needed" in next(play_through(driver, 6)).told.stop.text
    assert chair_of(driver.sim).poll.proposal.poll == 2
    assert main_view(driver.sim).warning[0] == "4 of 7 voters down; ballots already cast count"


@pytest.mark.integration
def test_the_status_line_names_only_the_rules_that_are_drawn():
    driver, counted = start_demo("voting", 1), 0
    for seconds in range(2, 60):
        driver.go_to_time(seconds * 1_000_000)
        view = main_view(driver.sim)
        hidden = {row.name for row in view.zoomed_parts[0].rules} - {row.name for row in view.parts[0].rules}
        text = " ".join([text for headline in headlines(driver.sim) for text in headline.texts])
        assert hidden and not [rule for rule in hidden if rule in text]
        counted += "1 other rule" in text
    assert counted


@pytest.mark.integration
@pytest.mark.parametrize(
    "fault",
    [
        "freeze v-1,v-2,v-3,v-4",
        "partition chair,v-1 | *",
        "partition * > chair",
        "latency 2s",
        "crash v-1,v-2; at 5.5s partition v-3,v-4 > *",
    ],
)
def test_any_fault_that_keeps_ballots_from_the_chair_lets_a_poll_lapse(fault):
    sim, stops = responses_to("voting", f"at 5s {fault}", 20)
    stop, poll = stop_with(stops, "closed without a winner"), chair_of(sim).poll
    assert stop.text.startswith(f"Poll {poll.proposal.poll} closed without a winner: with {len(poll.box)} of 4")
    assert not poll.winner and stop.tone == "warn"


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("voting", 1, ["crash v-1,v-2,v-3,v-4", "restart v-1", "crash v-5", "propose borda"])
