"""The user's place in a tutorial survives other seeds and other instances, and has one row in Saved runs."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot

from app.runs.links.reader import read_link
from app.runs.live.saving.autosave import MIN_WATCH_TIME_S
from app.runs.live.saving.recent import autosave_folder
from app.runs.live.tutorials.bookmark import load_bookmark
from app.runs.recordings.reader import read
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu.saved_runs_tab import SavedRunSource
from app.ui.settings.settings import Settings
from tests.support.app import Clock, live, open_application, press, screen_text, toasts

pytestmark = pytest.mark.integration

FIRST = "#gossip?tutorial=first"
TITLE = "Your first five minutes, seed 7"


class SavingApp(SwarmscopeApp):
    """Saves runs as in a terminal. A headless application saves none."""

    is_headless = False


@asynccontextmanager
async def open_tutorial(link: str = FIRST, clock: Clock | None = None) -> AsyncIterator[Pilot[Any]]:
    async with open_application(SavingApp(read_link(link), clock=clock or Clock(), settings=Settings())) as pilot:
        yield pilot


def skip(pilot: Pilot[Any], steps: int) -> None:
    screen = live(pilot.app)
    for _ in range(steps):
        screen.tutorial.runner.skip(screen.commands.run)
    screen.draw(everything=True)


async def resumed_step(link: str = FIRST) -> int:
    async with open_tutorial(link) as pilot:
        assert toasts(pilot.app) == []
        return live(pilot.app).tutorial.runner.number + 1


def saved_rows() -> list[str]:
    return [f"{entry.label}: {entry.note[0]}" for day in SavedRunSource(str).sections("") for entry in day.entries]


async def test_a_new_seed_keeps_the_place_and_says_so() -> None:
    async with open_tutorial() as pilot:
        skip(pilot, 4)
        await press(pilot, "ctrl+r")
        assert toasts(pilot.app) == ["The tutorial starts again with a new seed. Your place with seed 7 is kept."]
        seed = live(pilot.app).sim.seed
        skip(pilot, 2)
        await press(pilot, "m", "tab")
        assert "enter Resume at step 5 of 6" in screen_text(pilot.app)
    assert (await resumed_step(), await resumed_step(f"{FIRST}&seed={seed}")) == (5, 3)


@pytest.mark.parametrize(("change", "steps"), [("seed=8", 4), ("seed=8", 6), ("loss=0.01", 4)])
async def test_a_link_with_other_values_keeps_the_place(change: str, steps: int) -> None:
    async with open_tutorial() as pilot:
        skip(pilot, 3)
    async with open_tutorial(f"{FIRST}&{change}") as pilot:
        skip(pilot, steps)
    assert await resumed_step() == 4


async def test_closing_the_panel_keeps_the_place() -> None:
    async with open_tutorial() as pilot:
        skip(pilot, 3)
        await pilot.app.screen.run_action("tutorial('leave')")
    assert await resumed_step() == 4


async def test_a_resumed_tutorial_has_one_row_with_its_name_and_step() -> None:
    for step in (2, 3, 4):
        async with open_tutorial() as pilot:
            skip(pilot, 1)
        assert saved_rows() == [f"{TITLE}: step {step} of 6"]
    async with open_tutorial() as pilot:
        skip(pilot, 3)
    assert saved_rows() == [f"{TITLE}: completed"]
    assert len(list(autosave_folder().iterdir())) == 1


async def test_a_tutorial_that_stays_at_its_first_step_has_one_row() -> None:
    clock = Clock()
    for _ in range(2):
        async with open_tutorial(clock=clock):
            clock.pass_by(MIN_WATCH_TIME_S)
    assert saved_rows() == [f"{TITLE}: step 1 of 6"]


async def test_a_recording_that_the_user_saved_is_not_continued(tmp_path: Path) -> None:
    mine = tmp_path / "mine.swarm"
    async with open_tutorial() as pilot:
        skip(pilot, 1)
        live(pilot.app).lifecycle.save(str(mine))
    content = mine.read_bytes()
    async with open_tutorial() as pilot:
        skip(pilot, 3)
    assert mine.read_bytes() == content
    assert await resumed_step() == 5


@pytest.mark.parametrize("first_starts_saving", [False, True])
async def test_two_instances_in_one_tutorial_both_keep_their_runs(first_starts_saving: bool) -> None:
    async with open_tutorial() as pilot:
        skip(pilot, 1)
    async with open_tutorial() as first:
        if first_starts_saving:
            live(first.app).lifecycle.save_progress()
        async with open_tutorial() as second:
            live(second.app).run_command("crash a-09")
        skip(first, 3)
    commands = [str(read(str(file)).branches) for file in autosave_folder().iterdir()]
    assert sorted("a-09" in text for text in commands) == [False, True]
    assert load_bookmark("gossip", "first").step == 4
    assert await resumed_step() == 5
