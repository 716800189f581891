"""The menu leads back to the run that the user has left."""

import pytest

from app.runs.live.replays import ensure_checked, open_replay_session
from app.runs.live.session import Session, experiment_session
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu.screen import MenuScreen
from app.ui.settings.settings import Settings
from scenarios.registry import find
from tests.support.app import (
    NARROW,
    Clock,
    forward,
    live,
    open_application,
    open_live_screen,
    press,
    resize,
    screen_text,
    settle,
    write,
)

pytestmark = pytest.mark.integration


def recorded_commands(file):
    """Return the commands of a recording, which must verify."""
    session = ensure_checked(open_replay_session(str(file)))
    assert session.differences is None
    return [line for line in file.read_text().splitlines() if " crash " in line or " restart " in line]


async def test_escape_returns_to_the_paused_run_with_its_branches_and_its_recording(tmp_path):
    file = tmp_path / "run.swarm"
    async with open_live_screen(size=NARROW) as (screen, pilot):
        screen.lifecycle.save(str(file))
        forward(screen, 60)
        await press(pilot, "comma", "comma", "c", "space")
        before = (screen.sim.now, screen.sim.digest, list(screen.driver.history.tree.branches))
        assert before[2] == [1, 2]

        await press(pilot, "m")
        assert "esc Return to Gossip, paused at" in screen_text(pilot.app)
        assert not [worker for worker in pilot.app.workers if worker.group == "driver" and worker.is_running]
        assert len(recorded_commands(file)) == 1

        await press(pilot, "tab", "escape")
        assert pilot.app.screen is screen and screen.driver.paused
        assert (screen.sim.now, screen.sim.digest, list(screen.driver.history.tree.branches)) == before
        assert [worker for worker in pilot.app.workers if worker.group == "driver" and worker.is_running]
        await press(pilot, "r")
        assert " restart " in file.read_text(), "a killed process would lose the command"
        await press(pilot, "m")
    assert len(recorded_commands(file)) == 2
    assert [one.name for one in tmp_path.glob("*run.swarm*")] == ["run.swarm"]
    assert not pilot.app.errors


async def test_escape_first_closes_the_form_the_search_and_the_list():
    async with open_live_screen() as (screen, pilot):
        await press(pilot, "m", "t", "slash")
        await write(pilot, "a")
        for keys in ("esc, esc, esc", "esc, esc", "esc"):
            assert screen_text(pilot.app).splitlines()[1].startswith(f" {keys} Return to Gossip")
            await press(pilot, "escape")
        assert pilot.app.screen is screen
        await press(pilot, "m", "p")
        assert "esc, esc Return to Gossip" in screen_text(pilot.app)
        await pilot.click("#menu-offer", offset=(12, 0))
        await settle(pilot)
        assert pilot.app.screen is screen


@pytest.mark.uses("pbft")
async def test_another_run_replaces_the_one_that_was_left():
    async with open_live_screen() as (first, pilot):
        await press(pilot, "m", "4")
        second = live(pilot.app)
        assert not first.is_attached
        await press(pilot, "m")
        assert isinstance(pilot.app.screen, MenuScreen)
        await resize(pilot, *NARROW)
        await press(pilot, "escape")
        assert pilot.app.screen is second
        assert second.has_class("-narrow") and second.size == NARROW


async def test_a_tutorial_continues_at_its_step():
    kind = find("pbft")
    session = experiment_session("pbft", kind, next(one for one in kind.experiments if one.steps))
    async with open_application(SwarmscopeApp(session, clock=Clock(), settings=Settings())) as pilot:
        screen = live(pilot.app)
        await press(pilot, "T", "T")
        step = screen.tutorial.runner.number
        await press(pilot, "m", "escape")
        assert pilot.app.screen is screen and screen.tutorial.runner.number == step > 0


async def test_the_menu_selects_the_scenario_of_the_run_that_was_left():
    async with open_live_screen({}, scenario="pow") as (_, pilot):
        await press(pilot, "m")
        menu = pilot.app.screen
        assert menu.entries.selected.key == "pow"
        await press(pilot, "down", "question_mark", "escape")
        assert menu.entries.selected.key == "pbft"
        pilot.app.play(Session("raft", {}, 1))  # as a link or an opened file does
        await settle(pilot)
        await press(pilot, "m")
        assert pilot.app.screen is menu and menu.entries.selected.key == "raft"
