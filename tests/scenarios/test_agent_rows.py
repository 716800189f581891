"""The values that tell the agents of a demo apart under a fault."""

import pytest

from engine.views.framing import Framer
from scenarios.pow.protocol.chain import short_id
from tests.support.demos import demo, partition_command, watch
from tests.support.scenarios import SINGLE


def column(sim, title):
    """Return the cells of a column of the Agents pane, by the agent's name."""
    view = Framer(sim).agents()
    index = [one.title for one in view.columns].index(title)
    return {row.name: row.cells[index] for row in view.rows}


def partitioned(name):
    sim = demo(name, 21)
    watch(sim, 10)
    sim.apply(partition_command(sim))
    watch(sim, 8)
    return sim


@pytest.mark.parametrize("name", SINGLE)
def test_every_agent_has_one_cell_for_each_column(name):
    view = Framer(demo(name)).agents()
    assert {len(row.cells) for row in view.rows} == {len(view.columns)} != {0}


@pytest.mark.integration(everywhere=True)
def test_a_gossiper_shows_the_version_that_it_holds():
    sim = partitioned("gossip")
    cells = column(sim, "update")
    assert cells == {agent.name: f"has v{agent.facts['f1'].version}" for agent in sim.agents}
    assert len(set(cells.values())) > 1


@pytest.mark.integration
def test_a_miner_shows_its_tip():
    sim = partitioned("pow")
    cells = column(sim, "tip")
    assert cells == {miner.name: f"#{miner.tree.tip.height} {short_id(miner.tree.tip.id)}" for miner in sim.agents}
    assert len(set(cells.values())) > 1


def test_a_crashed_worker_shows_what_the_coordinator_believes():
    sim = demo("scaling", 21)
    sim.run(until=10)
    sim.apply("crash w-2")
    beliefs = []
    while sim.seconds < 25:
        beliefs.append(column(sim, "detector").get("w-2"))
        sim.run(until=sim.seconds + 0.5)
    assert list(dict.fromkeys(filter(None, beliefs))) == ["undetected", "suspected", "declared dead"]
    assert column(sim, "detector")["w-1"] == ""


@pytest.mark.parametrize("strategic", [0, 1])
def test_a_voter_shows_its_preference_and_only_a_ballot_that_differs(strategic):
    sim = demo("voting", 1, strategic=strategic)
    sim.run(until=2)
    rows = Framer(sim).agents().rows[1:]
    preferences = column(sim, "prefers")
    assert all(">" in preferences[row.name] for row in rows)
    assert any(row.state != "voted" for row in rows) == bool(strategic)
    for row in rows:
        ballot = row.selector_state
        assert row.state == ("voted" if ballot == preferences[row.name] else f"voted {ballot}")


def test_a_gossiper_names_the_followed_update_if_there_are_several():
    sim = demo("gossip", 22)
    sim.run(until=12)
    sim.apply("rumour a-01 again")
    sim.apply("loss 80%")
    sim.run(until=24)
    cells = column(sim, "update")
    assert cells == {agent.name: "f2 v1" if "f2" in agent.facts else "no f2" for agent in sim.agents}
    assert len(set(cells.values())) == 2


def test_a_member_counts_a_suspect_as_a_member():
    sim = demo("membership", 907)
    sim.run(until=8)
    sim.apply("crash m3")
    sim.run(until=15.3)
    assert column(sim, "members")["m1"] == "8"
