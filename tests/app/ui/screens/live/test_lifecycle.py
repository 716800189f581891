"""The screen says what follows from a seed, a reset and a save."""

import pytest

from app.entry.commandline.play import create_session
from app.ui.application import SwarmscopeApp
from app.ui.settings.settings import Settings
from tests.support.app import Clock, live, open_application, open_live_screen, press, screen_text, toasts

NOT_THE_DEMO = "This run has the default parameters. For the demo, add --preset demo."


def session_of(scenario, **options):
    unset = dict.fromkeys(("preset", "seed", "speed", "script", "experiment", "tutorial"))
    return create_session(scenario, **{**unset, "settings": (), "paused": True, "read_only": False, **options})


@pytest.mark.parametrize("options", [{}, {"seed": 3, "preset": "demo"}, {"seed": 3, "settings": ("agents=6",)}])
def test_other_options_than_a_seed_alone_give_no_notice(options):
    assert session_of("gossip", **options).notice == ""


@pytest.mark.integration
async def test_a_seed_alone_says_once_that_the_run_is_not_the_demo():
    app = SwarmscopeApp(session_of("gossip", seed=3), clock=Clock(), settings=Settings())
    async with open_application(app) as pilot:
        assert (live(app).session.params, toasts(app)) == ({}, [NOT_THE_DEMO])
        await press(pilot, "R")
        assert toasts(app) == []


@pytest.mark.integration
@pytest.mark.parametrize(
    ("key", "start"), [("ctrl+r", "The run has a new seed, and starts"), ("R", "The run starts again")]
)
async def test_a_reset_says_that_it_drops_the_commands(key, start):
    async with open_live_screen() as (screen, pilot):
        screen.run_command("crash a-02")
        await press(pilot, key)
        assert toasts(pilot.app) == [f"{start} without your faults and commands."]
        assert live(pilot.app).sim.commands == []
        await press(pilot, key)
        assert toasts(pilot.app) == []


@pytest.mark.integration
async def test_the_save_dialog_says_that_the_file_keeps_changing():
    async with open_live_screen() as (_, pilot):
        await press(pilot, "s")
        assert "The file is updated as the run continues" in screen_text(pilot.app)
