"""Tests of how the menu lists and opens recent runs and recordings."""

import time
from pathlib import Path

import pytest
from textual.widgets import Input, Static

from app.runs.live.saving.recent import KEPT, format_age, recent_runs, remember_run
from app.runs.live.session import Session
from app.ui.screens.menu.open_dialog import OpenDialog
from scenarios.gossip.scenario import Gossip
from scenarios.launch import read_script
from tests.support.app import forward, live, open_live_screen, open_menu, press, screen_text, toasts, write

DAY = 86_400


@pytest.mark.integration
def test_the_last_run_comes_first_and_the_same_one_only_once() -> None:
    for seed in (1, 2, 1):
        remember_run(Session("gossip", {"agents": 8}, seed), "Gossip")
    assert [run.seed for run in recent_runs()] == [1, 2]
    remember_run(Session("gossip", {"agents": 8}, 2), "Gossip", "saved.swarm")
    assert [(run.seed, Path(run.file).name) for run in recent_runs()] == [(2, "saved.swarm"), (1, "")]
    for seed in range(KEPT + 5):
        remember_run(Session("pow", {}, seed), "Proof of work")
    assert len(recent_runs()) == KEPT


def test_a_run_in_a_file_of_the_user_has_the_name_of_that_file() -> None:
    remember_run(Session("gossip", {}, 1), "Gossip", "mine.swarm#2")
    remember_run(Session("gossip", {}, 2), "Gossip")
    assert [run.file_name for run in recent_runs()] == ["", "mine.swarm"]


def test_an_unreadable_entry_is_ignored() -> None:
    assert recent_runs() == []
    remember_run(Session("gossip", {}, 1), "Gossip")
    [file] = Path.home().rglob("recent.json")
    file.write_text("[{", encoding="utf-8")
    assert recent_runs() == []


def test_the_age_of_a_run_is_formatted() -> None:
    assert [format_age(at * DAY, 100 * DAY) for at in (100, 99, 90)] == ["today", "yesterday", "10 days ago"]


@pytest.mark.integration
async def test_a_recent_run_restarts_with_the_same_inputs() -> None:
    script = tuple(read_script("at 1s crash a-03", Gossip))
    remember_run(Session("gossip", {"agents": 9}, 4711, script), "Gossip")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab")
        assert all(text in screen_text(menu.app) for text in ("TODAY", "Gossip, seed 4711", "agents=9", "crash a-03"))
        await press(pilot, "enter")
        screen = live(menu.app)
        assert (screen.sim.seed, len(screen.sim.agents), screen.session.script) == (4711, 9, script)


@pytest.mark.integration
async def test_a_recent_run_whose_file_is_missing_gives_an_error() -> None:
    remember_run(Session("./gone.py", {}, 1), "Gone")
    async with open_menu() as (menu, pilot):
        await press(pilot, "shift+tab", "p")
        assert "cannot edit the parameters of a scenario file" in toasts(menu.app)[-1]
        assert "Gone" in screen_text(menu.app)
        await press(pilot, "enter")
        assert menu.app.screen is menu
        assert toasts(menu.app)[-1].endswith("cannot be read: No such file or directory")


@pytest.mark.integration
async def test_a_recording_is_saved_at_home_and_opened_from_the_menu(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(Path.home())
    async with open_live_screen() as (screen, pilot):
        forward(screen, 50)
        await press(pilot, "s", "end", "ctrl+u")
        await write(pilot, "~/kept.swarm")
        await press(pilot, "enter")
    assert (Path.home() / "kept.swarm").is_file()
    (Path.home() / "broken.swarm").write_text("nothing\n", encoding="utf-8")
    async with open_menu() as (menu, pilot):
        await press(pilot, "o")
        dialog = menu.app.screen
        assert isinstance(dialog, OpenDialog)
        assert "kept.swarm" in screen_text(menu.app)
        file = dialog.query_one("#open-file", Input)
        for name, words in (("~/broken.swarm", "is not a recording"), ("~/none.swarm", "cannot be read")):
            await press(pilot, "end", "ctrl+u")
            await write(pilot, name)
            await press(pilot, "enter")
            problem = dialog.query_one("#dialog-error", Static)
            assert menu.app.screen is dialog and words in str(problem.render())
            assert file.value == name
        await press(pilot, "end", "ctrl+u")
        await write(pilot, "~/kept.swarm")
        await press(pilot, "enter")
        history = live(menu.app).driver.history
        assert (history.sim.seed, history.branch.end_seek_target[0]) == (7, 50)


@pytest.mark.skipif(not hasattr(time, "tzset"), reason="Windows cannot change the time zone of a process")
def test_a_day_begins_at_midnight_in_summer_time(monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3")
        time.tzset()
        midnight = time.mktime((2026, 7, 1, 0, 0, 0, 0, 0, -1))
        ages = [format_age(midnight + seconds, midnight + 9 * 3600) for seconds in (-60, 60)]
    time.tzset()
    assert ages == ["yesterday", "today"]
