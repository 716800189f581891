"""The keys that pause a run, step through it and change its speed."""

import pytest

from tests.support.app import (
    forward,
    open_live_screen,
    press,
    screen_text,
    toasts,
)


async def test_key_pause() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "space")
        assert not screen.driver.paused
        await press(pilot, "space")
        assert screen.driver.paused


async def test_key_step() -> None:
    async with open_live_screen(paused=False) as (screen, pilot):
        before = screen.sim.events
        await press(pilot, "full_stop")
        assert screen.driver.paused
        assert screen.sim.events == before + 1


@pytest.mark.integration
async def test_key_step_says_when_nothing_is_left(relay: str) -> None:
    async with open_live_screen({"stumble": "yes"}, scenario=relay) as (screen, pilot):
        while screen.sim.step():
            pass
        await press(pilot, "full_stop")
        assert toasts(screen.app) == ["No events are pending. Inject a command or reset the run."]


async def test_key_back() -> None:
    async with open_live_screen() as (screen, pilot):
        sim = forward(screen, 20)
        digest = sim.digest
        sim.step()
        await press(pilot, "comma")
        assert (sim.events, sim.digest) == (20, digest)
        await press(pilot, "full_stop", "full_stop", "comma", "comma")
        assert (sim.events, sim.digest) == (20, digest)


@pytest.mark.integration
async def test_key_back_says_when_this_is_the_start() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "comma")
        assert toasts(screen.app) == ["This is the start of the run."]


async def test_key_faster() -> None:
    async with open_live_screen(speed=1.0) as (screen, pilot):
        await press(pilot, "plus", "equals_sign")
        assert screen.driver.speed == 4.0
        assert "4×" in screen_text(screen.app)


async def test_key_slower() -> None:
    async with open_live_screen(speed=1.0) as (screen, pilot):
        await press(pilot, "minus", "minus")
        assert screen.driver.speed == 0.25
        assert "1/4×" in screen_text(screen.app)


@pytest.mark.integration
async def test_key_real_time() -> None:
    async with open_live_screen(speed=16.0) as (screen, pilot):
        await press(pilot, "0")
        assert screen.driver.speed == 1.0


@pytest.mark.integration
async def test_key_flat_out() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f")
        assert screen.driver.speed is None
        assert "max speed" in screen_text(screen.app)
        await press(pilot, "minus")
        assert screen.driver.speed == 1.0
