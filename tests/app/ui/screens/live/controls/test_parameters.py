"""The parameter form opens from a run, and starts a new one."""

import pytest

from app.ui.screens.fields import ParameterField
from app.ui.screens.live.dialogs.parameters import ParametersDialog
from tests.support.app import NARROW, live, open_live_screen, press, screen_text, settle, write

pytestmark = pytest.mark.integration


async def open_form(screen, pilot):
    screen.lifecycle.open_parameters_dialog()
    await settle(pilot)
    return pilot.app.screen


async def test_typing_a_size_starts_a_new_run_with_the_other_values_and_without_the_faults():
    async with open_live_screen(size=NARROW, speed=2.0) as (screen, pilot):
        screen.selection.select_agent(5)
        await press(pilot, "c")
        await open_form(screen, pilot)
        assert "enter Start" in screen_text(pilot.app)
        await write(pilot, "4")
        await press(pilot, "enter")
        new = live(pilot.app)
        assert (len(new.sim.agents), new.sim.seed, new.sim.scenario.params.topology) == (4, 7, "ring")
        assert not any(new.sim.lifecycle.is_down(agent) for agent in range(4))
        assert (new.driver.speed, new.driver.paused) == (2.0, True)
        assert screen not in pilot.app.screen_stack
        assert not pilot.app.errors


@pytest.mark.parametrize("paused", [True, False])
async def test_the_new_run_is_paused_only_if_the_old_one_was(paused):
    async with open_live_screen({}, scenario="pbft") as (screen, pilot):
        screen.driver.paused = paused
        await open_form(screen, pilot)
        await press(pilot, "enter")
        assert live(pilot.app) is not screen and live(pilot.app).driver.paused == paused


async def test_an_invalid_value_keeps_the_form_open_and_escape_keeps_the_run():
    async with open_live_screen({}, scenario="pbft", size=NARROW) as (screen, pilot):
        await open_form(screen, pilot)
        await write(pilot, "13")
        assert "42 agents in total" in screen_text(pilot.app)
        await write(pilot, "00")
        await press(pilot, "enter")
        assert isinstance(pilot.app.screen, ParametersDialog)
        assert screen_text(pilot.app).count("f must be 1 to 133") == 1
        await press(pilot, "escape")
        assert pilot.app.screen is screen


async def test_folded_parameters_follow_the_values_and_can_be_shown():
    async with open_live_screen({}, scenario="pow") as (screen, pilot):
        dialog = await open_form(screen, pilot)
        gamma, premined, attacker = (
            dialog.query_one(f"#field-{name}", ParameterField) for name in ("gamma", "premined", "attacker")
        )
        assert not gamma.display
        attacker.control.value = "selfish"
        await settle(pilot)
        assert (gamma.display, premined.display) == (True, False)
        await press(pilot, "up", "up")
        assert "Show 3 parameters that have no effect" in screen_text(pilot.app)
        await press(pilot, "enter")
        assert premined.display
