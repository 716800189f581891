"""The stories of missing votes, checked against the run."""

import pytest

from scenarios.hybrid.queries import canonical_node
from scenarios.hybrid.screen import main_view
from tests.support.responses import responses_to, stop_with
from tests.support.told_stories import check_rewinds_and_replay, play_through, press_through, start_demo

RUNS = [
    pytest.param(seed, start_s, marks=pytest.mark.integration if seed < 3 else pytest.mark.slow)
    for seed, start_s in enumerate([10, 0, 4.3, 27, 61] * 2, 1)
]


@pytest.mark.parametrize(("seed", "start_s"), RUNS)
def test_the_chain_grows_while_finality_stalls_and_then_resumes(seed, start_s):
    driver = start_demo("hybrid", seed)
    sim, stops = driver.sim, press_through(driver, "Silence half the stake", start_s)

    text, node = next(stops).told.stop.text, canonical_node(sim)
    final, justified, tip = node.final, node.justified.height, node.tree.tip.height
    assert final.height and text.startswith(f"v1 and v2 went silent when height {final.height} was final.")
    assert main_view(sim).parts[1].voters == ("v1☠", "v2☠", "v3", "v4")

    text, node = next(stops).told.stop.text, canonical_node(sim)
    votes = node.statements.from_epoch(justified // 3 + 1)
    assert f"height {justified + 3} failed: it got 2 of 4 votes" in text
    assert {sim.names[vote.signer] for vote in votes} == {"v3", "v4"}

    text, node = next(stops).told.stop.text, canonical_node(sim)
    assert f"from height {tip} to {node.tree.tip.height}. Finality stayed at height {final.height}," in text
    assert (node.final.id, node.justified.height) == (final.id, justified)

    assert f"with height {final.height} final" in next(stops).told.stop.text

    text, node = next(stops).told.stop.text, canonical_node(sim)
    assert f"checkpoint {node.justified.height}, so it became justified." in text and node.final.id == final.id

    last, node = next(stops).told, canonical_node(sim)
    assert last.is_last and f"from height {final.height} to {node.final.height}." in last.stop.text
    assert node.justified.height == node.final.height + 3
    assert final.height < node.tree.root.height or node.tree.descends_from(node.final, final)


@pytest.mark.integration
def test_a_checkpoint_without_a_link_to_the_next_is_final_only_through_a_later_one():
    sim = start_demo("hybrid", 38164, "at 51s byzantine v1,v2 silent; at 112s byzantine v1,v2 honest").sim
    sim.run_to(138_000_000)
    words = [poll.words for poll in main_view(sim).parts[1].polls if "◆" in poll.words]
    assert [one.partition("◆ ")[2] for one in words[-3:]] == ["final via 24", "final via 24", "finalized"]


@pytest.mark.integration
def test_an_early_repair_finalizes_with_the_first_link():
    driver = start_demo("hybrid", 1, "at 50s byzantine v1,v2 silent; at 51s byzantine v1,v2 honest")
    stops = [arrival.told for arrival in play_through(driver, 100)]
    assert [(told.number, told.is_last) for told in stops] == [(1, False), (1, False), (2, True)]
    assert "from height 6 to 9" in stops[-1].stop.text


@pytest.mark.integration
@pytest.mark.parametrize("fault", ["byzantine v1 silent", "crash v1", "loss 100% v1,v2 - miner-1"])
def test_no_stall_is_told_while_two_thirds_can_vote(fault):
    assert not list(responses_to("hybrid", f"at 50s {fault}", 55)[1])


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fault", "repair"),
    [
        ("crash v1,v2", "restart v1"),
        ("freeze v1,v2", "thaw v1,v2"),
        ("partition v1,v2 > *", "heal"),
        ("crash v1; at 51s byzantine v2 silent", "restart v1"),
    ],
)
def test_any_fault_that_takes_away_half_of_the_votes_stalls_finality(fault, repair):
    sim, stops = responses_to("hybrid", f"at 50s {fault}; at 130s {repair}", 250)
    stop_with(stops, "2 of 4 validators")
    height = int(stop_with(stops, "got 2 of 4 votes").brief.split()[1])
    assert canonical_node(sim).justified.height < height
    final = canonical_node(sim).final.height
    stop_with(stops, f"Finality stayed at height {final}, which no node")
    assert f"from height {final} to" in stop_with(stops, "No final block was reverted").text
    assert canonical_node(sim).final.height > final


@pytest.mark.integration
def test_two_adjacent_justified_checkpoints_are_not_enough_without_their_link():
    script = "at 50s byzantine v1,v2 silent; at 98.5s byzantine v1,v2 honest"
    sim, stops = responses_to("hybrid", script, 150, seed=4)
    assert "link it to its direct child" in stop_with(stops, "so it became justified").text
    text, node = next(stops).text, canonical_node(sim)
    assert {5, 6} <= set(node.tally.justified.values()) and node.final.height > 15
    assert text.startswith(f"Two thirds linked checkpoint {node.final.height} to its direct child")
    assert any(link.source == node.final.id and link.finalizes_source for link in node.tally.backing)


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("hybrid", 1, ["byzantine v1,v2 silent", "byzantine v1,v2 honest", "byzantine v3 silent"])
