"""The screen says what follows from a seed, a reset and a save."""

import os
from pathlib import Path

import pytest
from textual.widgets import Input

from app.ui.application import print_repeat_command
from tests.support.app import forward, live, open_live_screen, press, screen_text, toasts
from widgets.kit.pane import Pane


@pytest.mark.integration
async def test_the_command_for_the_last_run_is_printed_only_to_a_terminal(capsys, monkeypatch):
    async with open_live_screen({"agents": 6}) as (_, pilot):
        await press(pilot, "ctrl+r", "m")
    print_repeat_command(pilot.app)
    assert capsys.readouterr() == ("", "")
    monkeypatch.setattr("app.ui.application.is_terminal", lambda stream: True)
    print_repeat_command(pilot.app)
    assert capsys.readouterr() == (
        "",
        "To repeat the last run:\n    swarmscope play gossip --preset defaults --seed 1 -p agents=6\n",
    )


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


@pytest.mark.integration
async def test_key_save(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    async with open_live_screen() as (screen, pilot):
        forward(screen, 60)
        await press(pilot, "s", "enter")
        assert (tmp_path / "gossip-7.swarm").read_text(encoding="utf-8").startswith("swarmscope recording 3")
        assert "swarmscope replay gossip-7.swarm" in toasts(screen.app)[-1]


@pytest.mark.integration
@pytest.mark.posix
@pytest.mark.parametrize("key", ["s", "e"])
async def test_the_screen_writes_to_new_files_only_and_waits_for_no_pipe(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, key: str
) -> None:
    monkeypatch.chdir(tmp_path)
    os.mkfifo("pipe")
    async with open_live_screen() as (screen, pilot):
        for name, said in (("pipe", "pipe already exists"), ("-", "in use by the screen"), ("", "needs a file")):
            await press(pilot, key)
            pilot.app.screen.query(Input).last().value = name
            await press(pilot, "enter")
            assert said in screen_text(screen.app)
            await press(pilot, "escape")


@pytest.mark.integration
async def test_key_over() -> None:
    async with open_live_screen() as (screen, pilot):
        forward(screen, 30)
        await press(pilot, "1", "z", "R")
        again = live(screen.app)
        assert again is not screen
        assert (again.sim.seed, again.sim.events) == (7, 0)
        assert [pane.number for pane in again.query(Pane) if pane.display] == [1]


@pytest.mark.integration
async def test_key_over_after_the_end_plays_the_run_again() -> None:
    async with open_live_screen() as (screen, pilot):
        screen.driver.paused = screen.driver.ended = True
        await press(pilot, "R")
        assert not live(screen.app).driver.paused


@pytest.mark.integration
async def test_key_new_seed() -> None:
    async with open_live_screen(speed=2.0) as (screen, pilot):
        await press(pilot, "ctrl+r")
        again = live(screen.app)
        assert (screen.sim.seed, again.sim.seed) == (7, 1)
        assert again.sim.params == screen.sim.params
        assert (again.driver.speed, again.driver.paused) == (2.0, True)
