"""The stories of silent validators, checked against the run."""

import pytest

from scenarios.hybrid.queries import canonical_node
from scenarios.hybrid.screen.views import main_view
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
    assert final.height and text.startswith(f"The chain is final up to height {final.height}. With v1 and v2 silent")
    assert main_view(sim).parts[1].voters == ("v1☠", "v2☠", "v3", "v4")

    text, node = next(stops).told.stop.text, canonical_node(sim)
    votes = node.statements.from_epoch(justified // 3 + 1)
    assert f"height {justified + 3} got 2 of 4 votes" in text
    assert {sim.names[vote.signer] for vote in votes} == {"v3", "v4"}

    text, node = next(stops).told.stop.text, canonical_node(sim)
    assert f"from height {tip} to {node.tree.tip.height}. Finality stays at height {final.height}," in text
    assert (node.final.id, node.justified.height) == (final.id, justified)

    assert f"Finality is at height {final.height}," in next(stops).told.stop.text

    text, node = next(stops).told.stop.text, canonical_node(sim)
    assert f"justified the checkpoint at height {node.justified.height}." in text and node.final.id == final.id

    last, node = next(stops).told, canonical_node(sim)
    assert last.is_last and f"from height {final.height} to {node.final.height}." in last.stop.text
    assert node.justified.height == node.final.height + 3
    assert final.height < node.tree.root.height or node.tree.descends_from(node.final, final)


@pytest.mark.integration
def test_an_early_repair_finalizes_with_the_first_link():
    driver = start_demo("hybrid", 1, "at 50s byzantine v1,v2 silent; at 51s byzantine v1,v2 honest")
    stops = [arrival.told for arrival in play_through(driver, 100)]
    assert [(told.number, told.is_last) for told in stops] == [(1, False), (1, False), (2, True)]
    assert "from height 6 to 9" in stops[-1].stop.text


@pytest.mark.integration
@pytest.mark.parametrize(
    "script",
    ["at 50s byzantine v1 silent", "at 49s crash v3; at 50s byzantine v1,v2 silent", "at 1s byzantine v1,v2 silent"],
)
def test_there_is_no_story_with_a_quorum_with_another_fault_or_without_a_final_block(script):
    assert not list(play_through(start_demo("hybrid", 1, script), 55))


@pytest.mark.integration
def test_rewinds_and_replays_tell_the_same_story():
    check_rewinds_and_replay("hybrid", 1, ["byzantine v1,v2 silent", "byzantine v1,v2 honest", "byzantine v3 silent"])
