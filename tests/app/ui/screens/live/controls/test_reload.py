"""The keys that load an edited scenario file."""

import pytest

from app.ui.bindings.keymap import KeyBindings
from app.ui.screens.live.dialogs.reload import ReloadDialog, ReloadReportDialog
from engine.base.duration import SECOND
from tests.support.app import live, open_live_screen, press, screen_text, toasts, until
from tests.support.edited_scenario import FIX, edit, write_scenario


def break_the_server(screen):
    for seconds, command in ((2.5, "crash server"), (3.5, "restart server")):
        screen.driver.go_to_time(round(seconds * SECOND))
        screen.run_command(command)
    screen.driver.go_to_time(6 * SECOND)


@pytest.mark.integration
async def test_key_reload_reports_the_changed_verdict_and_a_reset_then_starts_without_the_faults(tmp_path):
    path = write_scenario(tmp_path)
    async with open_live_screen(scenario=str(path)) as (screen, pilot):
        app = pilot.app
        break_the_server(screen)
        await press(pilot, "U")
        assert toasts(app) == ["tickets.py has not changed since it was loaded."]
        edit(path, *FIX)
        await press(pilot, "U")
        await until(pilot, lambda: isinstance(app.screen, ReloadReportDialog))
        assert "unique up to 6s: violated → OK" in screen_text(app)
        await press(pilot, "enter")
        sim = live(app).sim
        assert (sim.now, len(sim.commands), bool(sim.invariant_checker.broken)) == (6 * SECOND, 2, False)

        edit(path, "first = ", "first  = ")
        await press(pilot, "U")
        await until(pilot, lambda: toasts(app))
        assert toasts(app) == ["No verdict changed up to 6s. The events are the same as before."]

        edit(path, *FIX[::-1])
        await press(pilot, "R")
        assert toasts(app) == [
            "The run starts again without your faults and commands.",
            "Loaded the edited tickets.py, and reset the run to its start.",
        ]
        live(app).driver.go_to_time(6 * SECOND)
        assert (live(app).sim.commands, type(live(app).sim.agents[0]).durable) == ([], ())
        await press(pilot, "R")
        assert not toasts(app) and not app.errors


@pytest.mark.integration
async def test_an_error_and_escape_both_keep_the_run(tmp_path):
    path = write_scenario(tmp_path)
    async with open_live_screen(scenario=str(path)) as (screen, pilot):
        app = pilot.app
        break_the_server(screen)
        edit(path, "DURABLE = ()", "DURABLE = (")
        for key in "UR":
            await press(pilot, key)
            assert "the run is unchanged" in toasts(app)[0] and "SyntaxError" in toasts(app)[0]
        edit(path, "DURABLE = (", "DURABLE = ()")
        edit(path, "self.round += 1", "self.round += None")
        await press(pilot, "U")
        await until(pilot, lambda: "c1 failed at 1s: TypeError" in screen_text(app))
        await press(pilot, "escape")
        edit(path, "self.round += None", "pass")
        edit(path, 'set_timer("take", SECOND)', 'set_timer("take", 1)')  # millions of events
        await pilot.press("U")
        assert isinstance(app.screen, ReloadDialog)
        await press(pilot, "escape")
        assert app.screen is screen and screen.sim.now == 6 * SECOND and not app.errors


@pytest.mark.integration
async def test_a_built_in_scenario_has_no_file_to_reload():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "U")
        assert "no scenario file" in toasts(pilot.app)[0] and "reload" in screen.unavailable_actions


def test_settings_that_bind_the_key_to_another_action_keep_it():
    keys = KeyBindings()
    assert keys.bind("crash", ["U"]) == []
    assert keys.changed_keys() == {"crash": "U", "reload": ""}
