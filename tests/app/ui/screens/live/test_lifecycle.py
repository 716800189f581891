"""The screen says what follows from a seed, a reset and a save."""

import pytest

from app.ui.application import print_repeat_command
from scenarios.launch import read_script
from scenarios.registry import find
from tests.support.app import live, open_live_screen, play_to, press, screen_text, toasts

HINT = "For the demo, add --preset demo."


@pytest.mark.integration
async def test_the_hint_stays_until_the_first_key():
    async with open_live_screen(hint=HINT) as (screen, pilot):
        await play_to(screen, pilot, 30, everything=True)
        assert HINT in screen_text(pilot.app)
        for key in ("down", "R"):
            await press(pilot, key)
            assert HINT not in screen_text(pilot.app)


@pytest.mark.integration
async def test_the_hint_gives_way_to_a_fault():
    script = tuple(read_script("at 1s crash a-02", find("gossip")))
    async with open_live_screen(hint=HINT, script=script) as (screen, pilot):
        assert HINT in screen_text(pilot.app)
        await play_to(screen, pilot, 2, everything=True)
        assert HINT not in screen_text(pilot.app)


@pytest.mark.integration
async def test_the_command_for_the_last_run_is_printed_only_to_a_terminal(capsys, monkeypatch):
    async with open_live_screen({"agents": 6}) as (_, pilot):
        await press(pilot, "ctrl+r", "m")
    print_repeat_command(pilot.app)
    assert capsys.readouterr() == ("", "")
    monkeypatch.setattr("app.ui.application.is_terminal", lambda stream: True)
    print_repeat_command(pilot.app)
    assert capsys.readouterr() == ("", "To repeat the last run:\n    swarmscope play gossip --seed 1 -p agents=6\n")


@pytest.mark.integration
async def test_the_printed_command_keeps_the_spaces_and_joiners_of_a_file_name(capsys, monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr("app.ui.application.is_terminal", lambda stream: True)
    file = "run\u30001\u200c.swarm"
    async with open_live_screen() as (screen, pilot):
        screen.run_command("crash a-02")
        pilot.app.last_simulated_run.save(file)
        await press(pilot, "m")
    print_repeat_command(pilot.app)
    assert file in capsys.readouterr().err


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
