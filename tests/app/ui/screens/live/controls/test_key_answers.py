"""Keys do what the screen says, or say why they cannot."""

import pytest

from app.ui.screens.live.why.inspector import InspectScreen
from app.ui.settings.settings import Settings
from tests.support.app import forward, live, open_live_screen, press, screen_text, toasts, write

pytestmark = pytest.mark.integration


async def test_crash_and_restart_act_on_the_agent_in_the_inspector() -> None:
    async with open_live_screen() as (screen, pilot):
        sim = forward(screen, 20)
        await press(pilot, "c", "enter", "right_square_bracket", "r")
        assert toasts(pilot.app) == ["Cannot restart a-02: already running."]
        await press(pilot, "c")
        assert [sim.names[agent] for agent in sim.present() if sim.lifecycle.is_down(agent)] == ["a-01", "a-02"]
        assert isinstance(pilot.app.screen, InspectScreen)
        assert "crashed" in screen_text(pilot.app)
        await press(pilot, "r")
        assert [sim.names[agent] for agent in sim.present() if sim.lifecycle.is_down(agent)] == ["a-01"]


async def test_another_fault_key_in_the_inspector_says_how_to_reach_it() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "enter", "p")
        assert toasts(pilot.app) == ["“Partition” is not available in the inspector. Press esc to close it, then p."]
        assert isinstance(pilot.app.screen, InspectScreen)
        assert not screen.sim.commands


async def test_the_inspector_follows_rebound_fault_keys_but_keeps_its_own() -> None:
    async with open_live_screen(settings=Settings(keys={"crash": "f6", "restart": "i"})) as (screen, pilot):
        await press(pilot, "enter", "c")
        assert not screen.sim.commands
        await press(pilot, "f6", "i")
        assert live(pilot.app) is screen
        assert screen.sim.lifecycle.is_down(0)


async def test_a_read_only_run_refuses_the_fault_keys_in_the_inspector() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.driver.runs.refusal = "Read-only."
        await press(pilot, "enter")
        for key in "crp":
            pilot.app.clear_notifications()
            await press(pilot, key)
            assert toasts(pilot.app) == ["Read-only."], key


async def test_faster_stays_at_max_speed() -> None:
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "f", "plus")
        assert screen.driver.speed is None


async def test_restart_says_that_an_agent_is_frozen_and_how_to_thaw_it() -> None:
    async with open_live_screen(scenario="crdt", seed=1) as (screen, pilot):
        screen.run_command("freeze r1")
        await press(pilot, "r")
        assert toasts(pilot.app) == [
            "Cannot restart r1: it is frozen, not down. The command “thaw r1” resumes it. Press : to type a command."
        ]
        await write(pilot, ":thaw r1")
        await press(pilot, "enter")
        assert screen.sim.lifecycle.is_up(screen.sim.ids["r1"])
