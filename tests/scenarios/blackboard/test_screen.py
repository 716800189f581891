"""The blackboard on the screen: statuses, details, and the support that `w` shows."""

import re

import pytest

from engine.base.duration import NEVER, SECOND
from tests.scenarios.blackboard.support import EASY_SOLUTION, run_board
from tests.support.app import NARROW, WIDE, open_live_screen, press, screen_text


def statuses(sim):
    return {entry.text: entry.status for entry in sim.scenario.stage(sim).parts[0].entries}


def test_a_guess_is_shown_as_assumed_or_conflicting_and_then_as_retracted():
    sim = run_board("at 0s assume r1c3 4\nat 0s assume r1c4 5", until=0.1)
    found = statuses(sim)
    assert (found["r1c2 = 3"], found["r1c3 = 4"]) == ("given", "assumed")
    assert found["r1c4 = 5"] == found["r1c1 = 5"] == "conflicting"
    sim.run(until=0.8)
    assert (statuses(sim)["r1c4 = 5"], statuses(sim)["r1c4 ≠ 5"]) == ("retracted", "derived")
    assert ("retracted", "bad") in sim.scenario.detail(sim, "entry 32").lines


def test_the_metrics_pane_shortens_the_solution():
    sim = run_board()
    assert {row.name: row.value for row in sim.scenario.metric_views(sim)}["solution"] == "534678912…"


def test_the_solution_does_not_widen_the_table_of_the_run_command(run_cli):
    lines = run_cli("run blackboard --preset naked-singles").out.partition("Invariants exercised")[0].splitlines()
    [widest] = [line for line in lines if len(line) > 80]
    assert widest.split() == ["solution", EASY_SOLUTION]


@pytest.mark.integration
@pytest.mark.parametrize("size", [NARROW, WIDE])
async def test_w_marks_the_support_of_the_selected_entry(size):
    async with open_live_screen({"sources": "naked"}, scenario="blackboard", size=size) as (screen, pilot):
        screen.driver.history.advance(20 * SECOND, NEVER)
        screen.draw(everything=True)
        await press(pilot, "1", "right", "right", "right")
        assert "r1c3 = 4" in screen_text(pilot.app) and "posted by naked" in screen_text(pilot.app)
        await press(pilot, "w")
        assert sorted(re.findall(r"\[(\d)\]", screen_text(pilot.app))) == list("12356789")
        await press(pilot, "w")
        assert "Why: the causes of entry" in screen_text(pilot.app)
