"""The Findings view of the Events pane."""

import pytest

from app.runs.live.background.findings import LiveFindings
from app.ui.screens.live.several_runs.compare import CompareScreen
from engine.base.duration import NEVER, SECOND
from tests.support.app import forward, open_live_screen, press, screen_text, toasts, until

pytestmark = pytest.mark.integration

GOSSIP = {"agents": 16, "update_interval": 6.0}


def slow_down(screen, agent):
    forward(screen, 300)
    screen.run_command(f"slow {agent} 5x")
    forward(screen, 900)


@pytest.mark.parametrize("size", [(120, 40), (80, 24)])
async def test_key_findings_opens_the_view_and_selecting_one_goes_to_its_moment(size):
    async with open_live_screen(GOSSIP, size=size) as (screen, pilot):
        slow_down(screen, "a-03")
        assert screen.sim.trace_reader is None
        await press(pilot, "F")
        assert "Anomaly: a-03 is slow" in screen_text(pilot.app)
        pattern, anomaly = screen.sim.findings()
        await press(pilot, "ctrl+end")
        assert screen.sim.events == anomaly.event
        await press(pilot, "up")
        assert screen.sim.events == pattern.event
        assert "> Anomaly: a-03 is slow" in screen_text(pilot.app)
        await press(pilot, "F")
        assert "Anomaly" not in screen_text(pilot.app)
        assert screen.sim.trace_reader is None


async def test_each_branch_has_its_own_findings():
    async with open_live_screen(GOSSIP) as (screen, pilot):
        await press(pilot, "F")
        slow_down(screen, "a-03")
        screen.driver.go_to(280)
        screen.run_command("slow a-07 5x")
        forward(screen, 1200)
        await until(pilot, lambda: "a-07 is slow" in screen_text(pilot.app))
        assert "a-03 is slow" not in screen_text(pilot.app)
        analysis = screen.sim.trace_reader
        assert isinstance(analysis, LiveFindings)
        assert analysis.findings(is_playing=False) == screen.sim.findings()
        await press(pilot, "x")
        assert "a-03 is slow" in screen_text(pilot.app)
        assert "a-07 is slow" not in screen_text(pilot.app)


async def test_key_try_runs_the_recommendation_side_by_side():
    async with open_live_screen({"latency": 0.08}, scenario="raft") as (screen, pilot):
        screen.driver.history.advance(6 * SECOND, NEVER)
        await press(pilot, "F", "X")
        assert isinstance(pilot.app.screen, CompareScreen)
        [advice] = [one.evidence for one in screen.sim.findings() if one.kind == "recommendation"]
        before, after = [side.sim for side in pilot.app.screen.branches.sides]
        assert (before.params.election_timeout, after.params.election_timeout) == ("150ms-300ms", advice["value"])
        assert after.metrics()["elections"] < before.metrics()["elections"]


async def test_key_try_says_when_there_is_no_recommendation():
    async with open_live_screen(GOSSIP, notifications=True) as (_, pilot):
        await press(pilot, "X")
        assert toasts(pilot.app) == ["Press F to see the findings, then try one of their recommendations."]
        await press(pilot, "5", "v", "X")
        assert toasts(pilot.app) == ["There is no recommendation for this run so far."]
