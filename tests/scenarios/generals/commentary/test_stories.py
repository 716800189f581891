"""The story of false or missing orders, checked against the run."""

import pytest

from scenarios.generals.screen import main_view, sequence_diagram
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_the_lieutenants_agree_by_majority(seed, start_s):
    driver = start_demo("generals", seed)
    sim, stops = driver.sim, press_through(driver, "Split the orders", start_s)
    lieutenants = sim.agents[1:]
    [traitor] = [one.name for one in lieutenants if one.mode != "honest"]

    text, order = next(stops).told.stop.text, sim.agents[0].campaign.number
    assert text.startswith(f"{traitor} became loyal, and the commander g0 ") and f"order {order}." in text
    assert "4 > 3 × 1" in text and main_view(sim).title.endswith(f"order {order}")
    assert not sequence_diagram(sim).passages
    assert [general.campaign.status for general in sim.agents] == ["traitor", "loyal", "loyal", "loyal"]

    assert "g1 and g3 to attack, and g2 to retreat" in next(stops).told.stop.text
    assert [one.campaign.received[(0,)][0].order for one in lieutenants] == ["attack", "retreat", "attack"]

    assert "2 for attack and 1 for retreat" in next(stops).told.stop.text
    for general in lieutenants:
        assert sorted(one.order for (one,) in general.campaign.received.values()) == ["attack", "attack", "retreat"]

    last = next(stops).told
    assert last.is_last and last.stop.text.startswith("All 3 loyal lieutenants chose to attack")
    assert [(one.campaign.number, one.campaign.decision) for one in lieutenants] == 3 * [(order, "attack")]
    assert sim.metrics()["valid"] and "valid" not in [row.name for row in sim.scenario.metric_views(sim)]
    assert len(sequence_diagram(sim).passages) == 9  # of this order only

    assert next(stops).told.stop.text.endswith(f"before order {order + 1}.")
    last, given = next(stops).told, sim.agents[0].campaign.received[()][0].order
    assert last.is_last and last.stop.text.startswith(f"All 3 loyal lieutenants chose to {given}, as g0 ordered")
    assert [one.campaign.decision for one in lieutenants] == 3 * [given]


@pytest.mark.integration
@pytest.mark.parametrize("title", ["Crash the commander", "Delay every message"])
@pytest.mark.parametrize(("seed", "start_s"), [(1, 3), (2, 12), (3, 21)])
def test_missing_orders_turn_an_attack_of_the_control_run_into_a_retreat(title, seed, start_s):
    driver, control = start_demo("generals", seed), start_demo("generals", seed)
    next(arrival for arrival in press_through(driver, title, start_s) if arrival.told.is_last)
    control.go_to_time(driver.sim.now + 10_000)
    loyal = [one.id for one in control.sim.agents[1:] if one.mode == "honest"]
    assert {control.sim.agents[one].campaign.decision for one in loyal} == {"attack"}
    assert {driver.sim.agents[one].campaign.decision for one in loyal} == {"retreat"}


@pytest.mark.integration
def test_a_split_during_a_campaign_follows_the_next_order_and_reports_a_tie():
    driver = start_demo("generals", 1, "at 0.5s byzantine g0 split", generals=5, traitors=0)
    texts = [arrival.told.stop.text for arrival in play_through(driver, 1.04)]
    assert "order 3" in texts[0] and texts[2].endswith("A tie counts as retreat.")
    assert texts[3].startswith("All 4 loyal lieutenants chose to retreat")


@pytest.mark.integration
@pytest.mark.parametrize("params", [{"traitors": 0, "generals": 3}, {"traitors": 0, "algorithm": "sm"}])
def test_there_is_no_story_where_the_majority_does_not_decide(params):
    assert not list(responses_to("generals", "at 0.5s byzantine g0 split", 1, **params)[1])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "tone"),
    [
        ("crash g0", "warn"),
        ("freeze g3", "good"),
        ("partition g0 > g1", "good"),
        ("byzantine g2 flip", "good"),
        ("loss 100%", "bad"),
    ],
)
def test_false_or_missing_messages_are_decided_by_majority(fault, tone):
    sim, stops = responses_to("generals", f"at 0.5s {fault}", 1.04, traitors=0)
    text = stop_with(stops, "lieutenants relayed").text
    votes = sim.agents[1].votes_for_path((0,), 2)
    assert f"{votes.count('attack')} for attack and {votes.count('retreat')} for retreat" in text
    last = next(stops)
    assert last.tone == tone and sim.agents[1].campaign.decision in last.text


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("generals", 1, ["byzantine * honest", "byzantine g0 split"], turns=8)
