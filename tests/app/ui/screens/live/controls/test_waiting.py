"""A simulated run waits while the help, the list of actions, a form or an explanation covers it."""

import asyncio

import pytest

from app.runs.live.pacing.driver import FRAME
from engine.base.duration import SECOND
from tests.support.app import Clock, open_live_screen, press, settle, write

pytestmark = pytest.mark.integration


async def play(screen, pilot, clock, seconds):
    """Let real time pass, and wait until the driver has looked at the run again."""
    clock.pass_by(seconds)
    is_covered, looks = screen.driver.is_covered, []
    screen.driver.is_covered = lambda: looks.append(1) or is_covered()
    async with asyncio.timeout(60):
        while len(looks) < 6:
            await asyncio.sleep(FRAME / 10)
    screen.driver.is_covered = is_covered
    await settle(pilot)


async def test_a_run_waits_behind_the_help_the_list_and_forms_and_then_continues():
    clock = Clock()
    async with open_live_screen(clock=clock, paused=False, speed=2.0) as (screen, pilot):
        for key in "?ipg":
            await press(pilot, key)
            before = screen.sim.now
            await play(screen, pilot, clock, 0.5)
            assert screen.sim.now == before
            assert "PAUSED 2×" in screen.panes.header.draw_line(0).text

            await press(pilot, "escape")
            await play(screen, pilot, clock, 0)
            assert (screen.sim.now, screen.driver.paused) == (before, False)
            await play(screen, pilot, clock, 0.25)
            assert screen.sim.now == before + SECOND // 2


@pytest.mark.parametrize(("scenario", "key"), [("gossip", "w"), ("gossip", "W"), ("paxos", "W")])
async def test_a_run_waits_behind_an_explanation_and_then_continues(scenario, key):
    clock = Clock()
    async with open_live_screen(scenario=scenario, clock=clock, paused=False, speed=1.0) as (screen, pilot):
        await play(screen, pilot, clock, 0.2)
        await press(pilot, key)
        before = screen.sim.now
        await play(screen, pilot, clock, 0.2)
        assert pilot.app.screen is not screen and screen.sim.now == before
        await press(pilot, "escape")
        await play(screen, pilot, clock, 0)
        await play(screen, pilot, clock, 0.05)
        assert screen.sim.now > before and not screen.driver.paused


async def test_a_run_plays_behind_the_inspector_but_waits_for_its_help():
    async with open_live_screen(paused=False) as (screen, pilot):
        screen.causes.inspect_selection()
        await settle(pilot)
        assert pilot.app.screen is not screen and not screen.driver.is_waiting
        await press(pilot, "?")
        assert screen.driver.is_waiting


async def test_the_header_says_paused_behind_a_form_that_the_list_has_opened():
    clock = Clock()
    async with open_live_screen(clock=clock, paused=False) as (screen, pilot):
        await press(pilot, "i")
        await play(screen, pilot, clock, 0)
        await write(pilot, "go to a time")
        await press(pilot, "enter")
        await play(screen, pilot, clock, 0)
        assert screen.driver.is_waiting and "PAUSED" in screen.panes.header.draw_line(0).text


async def test_the_screen_leaves_the_frame_behind_a_dialog_to_the_driver(monkeypatch):
    clock = Clock()
    async with open_live_screen(clock=clock, paused=False) as (screen, pilot):
        await press(pilot, "?")
        await play(screen, pilot, clock, 0)
        frames = []
        monkeypatch.setattr(screen.renderer, "draw", lambda **options: frames.append(options))
        screen.on_screen_suspend()
        assert frames == []  # a frame here would delay the dialog
        await play(screen, pilot, clock, 0)
        assert len(frames) == 1
