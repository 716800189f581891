"""The keys that ask for a cause or go to a violation: `w`, `W`, `!`, and `enter` in the log."""

import pytest

from app.ui.screens.live.why.why import WhyScreen
from engine.runtime.observers.invariants import FirstViolation
from scenarios.registry import find
from tests.support.app import (
    forward,
    live,
    open_live_screen,
    press,
    screen_text,
    selection_line,
    settle,
    toasts,
)
from tests.support.commentary import set_stories
from widgets.messages.pane import MessagesPane


async def test_key_why() -> None:
    async with open_live_screen(scenario="paxos") as (screen, pilot):
        forward(screen, 30)
        for pane in "1234":
            await press(pilot, pane, "w")
            assert live(screen.app) is screen  # the first press numbers the causes in the panes
            assert "w Details" in selection_line(screen.app)
            await press(pilot, "w")
            assert isinstance(screen.app.screen, WhyScreen), pane
            await press(pilot, "escape", "escape")
            assert live(screen.app) is screen


@pytest.mark.integration
async def test_key_cause(monkeypatch) -> None:
    set_stories(monkeypatch, find("gossip"), None)  # `W` would explain the stop
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "W")
        assert screen.app.screen.has_class("-reason")  # of the healthy status
        await press(pilot, "escape")
        forward(screen, 20)
        await press(pilot, "c", "W")
        assert isinstance(screen.app.screen, WhyScreen)
        assert "Why: a-01 crashed" in screen_text(screen.app)


@pytest.mark.integration
async def test_key_broken() -> None:
    async with open_live_screen(scenario="pbft") as (screen, pilot):
        await press(pilot, "!")
        assert toasts(screen.app) == ["No invariant is violated."]
        forward(screen, 40)
        broken = {
            "agreement": FirstViolation(3_000, 20, "two blocks"),
            "validity": FirstViolation(4_000, 30, "made up"),
        }
        screen.sim.invariant_checker.broken.update(broken)
        screen.draw(everything=True)
        for name in ("agreement", "validity", "agreement"):
            await press(pilot, "!")
            assert f"✗ {name}  violated at " in selection_line(screen.app)
        await press(pilot, "escape")
        assert "✗" not in selection_line(screen.app)
        width = screen.app.size.width
        await pilot.click("#status", offset=(width - 4, 0))
        await settle(pilot)
        assert "✗ agreement" in selection_line(screen.app)


@pytest.mark.integration
async def test_enter_goes_to_the_event_that_violated_an_invariant() -> None:
    async with open_live_screen({"requests": 40}, scenario="pbft") as (screen, pilot):
        screen.run_command("at 2s byzantine r0,r1 colluder")
        screen.driver.history.advance(5_000_000, 10_000)
        screen.draw(everything=True)
        broken = screen.sim.invariant_checker.broken["agreement"]
        await press(pilot, "!")
        assert "enter Go there" in selection_line(screen.app)
        await press(pilot, "enter")
        assert screen.sim.events == broken.index
        assert "✗ agreement" in selection_line(screen.app)
        await press(pilot, "w")
        dialog = screen.app.screen
        while not dialog.events:  # it replays the run between frames
            await pilot.pause()
        assert dialog.events[-1].index == broken.index


@pytest.mark.integration
async def test_an_event_of_the_log_can_be_traced() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        await press(pilot, "3", "v", "v", "v")
        await press(pilot, "up", "up", "up")
        assert live(screen.app) is screen  # moving the cursor opens no dialog
        await press(pilot, "enter")
        assert isinstance(screen.app.screen, WhyScreen)
        assert screen.app.screen.events[-1].index == screen.query_one(MessagesPane).event_log.selected_event
