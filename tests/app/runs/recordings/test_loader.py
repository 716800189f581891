"""Each command and screen that uses one branch of several says which."""

import pytest

from app.runs.live.launch import start_session
from app.runs.live.recent import RecentRun
from app.runs.live.recording import LiveRecording
from app.runs.live.replays import ensure_checked, open_replay_session
from app.runs.live.session import Session
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu.diff_dialog import DiffDialog
from app.ui.settings.settings import Settings
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from tests.support.app import SMALL, Clock, live, open_application, open_menu, press, screen_text, settle, toasts, until

pytestmark = pytest.mark.integration
MESSAGE = "run.swarm: using branch 1 of 2; to choose another, add its number, as in "


@pytest.fixture(autouse=True)
def recording_with_undo(tmp_path, monkeypatch):
    """Write run.swarm, in which the user crashed an agent, undid that, and froze it."""
    monkeypatch.chdir(tmp_path)
    session = Session("gossip", SMALL, 7, paused=True)
    driver = start_session(session, Clock())
    driver.go_to_time(SECOND)
    driver.apply(parse("crash a-02"))
    driver.go_to_time(2 * SECOND)
    driver.undo()
    driver.apply(parse("freeze a-02"))
    driver.go_to_time(2 * SECOND)
    LiveRecording(driver, session, pytest.fail).open_recorder("run.swarm").finish()


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("analyze {}", 0),
        ("export {} --to exercise --force", 0),
        ("link {} --site https://example.org/", 0),
        ("odds {} --condition 'a-02 crashed' --samples 10 --jobs 1", 0),
        ("diff {} run.swarm#2", 1),
        ("diff run.swarm#2 {}", 1),
        ("replay {}", 2),  # there is no terminal
    ],
)
def test_a_command_names_the_branch_of_a_bare_name(command, status, run_cli):
    assert run_cli(command.format("run.swarm"), status).err.count(MESSAGE) == 1
    assert "using branch" not in run_cli(command.format("run.swarm#1"), status).err


@pytest.mark.parametrize("command", ["replay run.swarm --verify", "export run.swarm --to shiviz --branches all"])
def test_a_command_that_reads_all_branches_names_none(command, run_cli):
    assert run_cli(command).err == ""


@pytest.mark.parametrize(
    ("name", "expected"), [("run.swarm", ["This is branch 1 of 2. Press x for the next branch."]), ("run.swarm#1", [])]
)
async def test_the_screen_names_the_branch_of_a_bare_name_once(name, expected):
    app = SwarmscopeApp(ensure_checked(open_replay_session(name)), clock=Clock(), settings=Settings())
    async with open_application(app) as pilot:
        assert toasts(app) == expected
        await press(pilot, "R")
        assert toasts(app) == [] and live(app).driver.history.branch.number == 1


async def test_saved_runs_are_compared_on_the_branches_that_the_user_left():
    first, second = (RecentRun("gossip", "Gossip", 7, 0, file="run.swarm", branch=branch) for branch in (1, 2))
    async with open_menu() as (_, pilot):
        await pilot.app.push_screen(DiffDialog(first, [second]))
        await settle(pilot)
        await press(pilot, "enter")
        await until(pilot, lambda: "freeze a-02" in screen_text(pilot.app) or "identical" in screen_text(pilot.app))
        assert "identical" not in screen_text(pilot.app)
