"""The screen of a PBFT run with a larger group, stopped agents, or batches that cannot fill."""

import re

import pytest

from engine.declarations.stories import obstacle_of
from scenarios.pbft.screen import views
from tests.support.app import open_live_screen, play_to, screen_text
from tests.support.demos import demo, recorded_demo
from widgets.main_view.layout import compose


@pytest.mark.integration
@pytest.mark.parametrize(("f", "clients"), [(2, 2), (3, 2), (1, 3), (1, 7)])
async def test_a_larger_run_has_a_lane_for_each_replica_and_one_client(f, clients):
    async with open_live_screen({"f": f, "clients": clients}, scenario="pbft", size=(120, 40)) as (screen, pilot):
        await play_to(screen, pilot, 6, everything=True)
        text = screen_text(pilot.app)
    lanes = re.findall(r"^│ (r\d+|c)(?:-\d+)? [♛ a-z]+[─●╰]", text, re.MULTILINE)
    assert lanes == ["c", *[f"r{replica}" for replica in range(3 * f + 1)]]


def test_the_rows_of_one_side_of_a_comparison_keep_the_quorum_and_the_phases():
    sim = demo("pbft", f=2)
    sim.run(until=0.5)
    text = "".join([text for line in compose((views.vote_matrix(sim),), 118, 8).lines for text, _ in line])
    assert "quorum 5 of 7" in text and "pre-prepare" in text and "3 more" in text


def test_the_main_metrics_have_labels_that_fit_beside_those_of_the_control_run():
    sim = demo("pbft")
    assert max([len(row.label) for row in sim.scenario.metric_views(sim)[:7]]) <= 13


@pytest.mark.integration
@pytest.mark.parametrize(("command", "word"), [("crash", "down"), ("freeze", "frozen")])
def test_a_stopped_agent_neither_waits_nor_changes_the_view(command, word):
    [sim] = recorded_demo("pbft", script="at 0s crash r0", f=2)
    while not all(replica.view_pending for replica in sim.agents[1:3]):
        sim.run(events=1)
    assert sim.agents[sim.ids["c-1"]].pending
    sim.apply(f"{command} r1,c-1")
    grid = views.vote_matrix(sim)
    assert (grid.rows[1].note, grid.rows[1].timer) == (word, None)
    assert grid.banner.endswith(f"r1 is {word}")
    assert f"r1 is {word}" in obstacle_of(sim).texts()[0]
    assert {lane.note for lane in views.sequence_diagram(sim).lanes if lane.name in ("r1", "c-1")} == {word}
    assert not [row for row in views.latency_bars(sim).rows if row.grows and row.name.startswith("c-1")]


@pytest.mark.integration
@pytest.mark.parametrize("clients", [1, 2, 7])
def test_batching_gives_a_warning_if_no_batch_has_two_requests(clients):
    sim = demo("pbft", batch=10, clients=clients)
    sim.run(until=4)
    largest = max([len(one.block.batch) for one in sim.agents[0].chain])
    assert any("needs more clients" in warning for warning in sim.warnings) == (largest == 1)
