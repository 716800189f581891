"""The stories of a proposer that misses a choice, checked against the run."""

import pytest

from engine.views.framing import Framer
from scenarios.paxos.protocol import notes
from scenarios.paxos.protocol.acceptor import Acceptor
from scenarios.paxos.protocol.learner import Learner
from scenarios.paxos.screen import ballot_table
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_a_restarted_proposer_adopts_the_value_that_was_chosen_without_it(seed, start_s):
    driver = start_demo("paxos", seed)
    sim, stops = driver.sim, press_through(driver, "Crash a proposer", start_s)
    proposer, rival = sim.agents[:2]

    text = next(stops).told.stop.text
    slot, own = proposer.first_unchosen, next(iter(proposer.waiting.values())).text
    assert f"“{own}” for slot {slot}." in text and sim.lifecycle.is_down(proposer.id)
    assert f"slot {slot}" in [poll.group for poll in ballot_table(sim).polls]
    assert not any(slot in acceptor.accepted for acceptor in sim.alive(Acceptor))

    text, chosen = next(stops).told.stop.text, rival.chosen[slot].text
    assert f"“{chosen}”, so it was chosen in slot {slot}." in text and chosen != own
    first_ballot = max([one.accepted[slot][0] for one in sim.alive(Acceptor) if slot in one.accepted])

    assert f"wanted slot {slot} for “{own}”" in next(stops).told.stop.text
    proposer = sim.agents[0]
    assert proposer.slot == slot and not proposer.has_learned(slot)

    text = next(stops).told.stop.text
    assert f"ballot {proposer.ballot.round}:p-1 reported “{chosen}”" in text
    assert proposer.ballot > first_ballot and proposer.proposed[slot].text == chosen
    assert ballot_table(sim).polls[-1].words in (f"adopts “{chosen}”", f"adopted “{chosen}”")

    assert next(stops).told.stop.text.startswith(f"Slot {slot} kept one value, “{chosen}”")
    learned = [one.data for one in sim.trace.notes if isinstance(one.data, notes.Learnt) and one.data.slot == slot]
    assert [one.value for one in learned] == 3 * [chosen]
    assert own in [value.text for value in proposer.waiting.values()]

    last = next(stops).told
    (own_slot,) = {one.data.slot for one in sim.trace.notes if one.kind == "learnt" and one.data.value == own}
    assert last.is_last and f"“{own}” was chosen in slot {own_slot}." in last.stop.text and own_slot > slot
    assert ballot_table(sim).polls[-1].group == f"slot {own_slot}" and not list(stops)


@pytest.mark.integration
def test_lost_votes_lead_to_an_adoption():
    sim, stops = responses_to("paxos", "at 2s loss 30%", 15)
    proposed = stop_with(stops, "had to propose it").note
    slot = proposed.data.slot
    assert not sim.agents[proposed.agent].has_learned(slot)
    assert {one.chosen[slot].text for one in sim.alive(Learner) if slot in one.chosen} == {proposed.data.value}


@pytest.mark.integration
def test_a_selected_slot_overrides_the_story_and_stays_in_view():
    driver = start_demo("paxos", 1)
    list(press_through(driver, "Crash a proposer", 150))
    view = Framer(driver.sim).main_view("slot 2")
    assert "slot 2" not in [poll.group for poll in ballot_table(driver.sim).polls]
    assert view.title.endswith("following the selected slot 2") and view.parts[0].polls[-1].group == "slot 2"
    assert Framer(driver.sim).main_view("slot 999").title.endswith("is not in the trace")


@pytest.mark.integration
def test_the_table_marks_the_agents_that_are_down():
    driver = start_demo("paxos", 1, "at 2s crash a-2,p-1")
    driver.go_to_time(2_100_000)
    table = ballot_table(driver.sim)
    assert table.voters == ("a-1", "a-2✕", "a-3", "a-4", "a-5")
    assert {poll.name.partition(":")[2] for poll in table.polls} == {"p-1✕", "p-2"}


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("crash p-1", "restart p-1"),
        ("freeze p-1", "thaw p-1"),
        ("partition * > p-1", "heal"),
        ("crash a-1; at 2.1s partition p-1 | *", "heal"),
    ],
)
def test_any_fault_that_keeps_the_votes_from_a_proposer_is_told(fault, repair):
    sim, stops = responses_to("paxos", f"at 2s {fault}; at 4s {repair}", 10)
    text, slot = stop_with(stops, "so it was chosen").text, sim.agents[0].first_unchosen
    chosen = sim.agents[1].chosen[slot].text
    assert f"“{chosen}”, so it was chosen in slot {slot}." in text
    last = [stop for stop in stops if f"slot {slot} " in stop.text.lower()][-1]
    assert "Agreement held" in last.text or "learned the value" in last.text
    assert sim.agents[0].chosen[slot].text == chosen


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("paxos", 1, ["crash p-1", "restart p-1", "crash p-2", "restart p-2", "crash a-1"])
