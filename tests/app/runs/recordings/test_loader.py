"""A name without a branch number opens the branch that the user left, and each command and screen says which."""

from pathlib import Path

import pytest

from app.runs.live.launch import start_session
from app.runs.live.replays import ensure_checked, open_replay_session
from app.runs.live.saving.recent import RecentRun, recent_runs, remember_run
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session
from app.runs.recordings.reader import parse_recording, read
from app.ui.application import SwarmscopeApp
from app.ui.screens.menu.diff_dialog import DiffDialog
from app.ui.settings.settings import Settings
from engine.base.commands.grammar import parse
from engine.base.duration import SECOND
from tests.support.app import SMALL, Clock, live, open_application, open_menu, press, screen_text, settle, toasts, until

pytestmark = pytest.mark.integration
MESSAGE = "run.swarm: using branch 2 of 2; to choose another, add its number, as in "


@pytest.fixture(autouse=True)
def driver(tmp_path, monkeypatch):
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
    return driver


@pytest.mark.parametrize(
    ("command", "status"),
    [
        ("analyze {}", 0),
        ("export {} --to exercise --force", 0),
        ("link {} --site https://example.org/", 0),
        ("odds {} --condition 'a-02 crashed' --samples 10 --jobs 1", 0),
        ("diff {} run.swarm#1", 1),
        ("diff run.swarm#1 {}", 1),
        ("replay {}", 2),  # there is no terminal
    ],
)
def test_a_command_names_the_branch_of_a_bare_name(command, status, run_cli):
    assert run_cli(command.format("run.swarm"), status).err.count(MESSAGE) == 1
    assert "using branch" not in run_cli(command.format("run.swarm#2"), status).err


@pytest.mark.parametrize("names", ["run.swarm run.swarm#2", "./run.swarm#2 run.swarm"])
def test_diff_does_not_compare_the_saved_branch_with_itself(names, run_cli):
    output = run_cli(f"diff {names}", 1)
    assert "using branch 1 of 2" in output.err and "crash a-02" in output.out and "freeze a-02" in output.out


def test_an_open_file_follows_the_current_branch(driver):
    recording = LiveRecording(driver, Session("gossip", SMALL, 7), pytest.fail)
    recording.start("open.swarm")
    driver.go_to_time(SECOND // 2)
    driver.branch_off()
    for number in (3, 1, 2, 3, 2, 1):
        driver.switch(number)
        recording.update()
        assert open_replay_session("open.swarm").replay.branch == number
    recording.end()
    assert read("open.swarm").saved_branch == 1


def test_removing_the_saved_branch_is_an_edit(run_cli):
    assert "saved on  branch 2" in run_cli("replay run.swarm --verify").out
    before, _, after = Path("run.swarm").read_text(encoding="utf-8").rpartition("branch 2\n")
    edited = parse_recording(before + after)
    assert edited.saved_branch == 1 and edited.edited_line


def test_a_saved_run_keeps_its_branch_with_its_description():
    """Releases up to 0.8.0 stored the branch in the list, and not in the file."""
    remember_run(Session("gossip", SMALL, 7), "Gossip", "run.swarm#2", about="2s, branch 2 of 2")
    remember_run(open_replay_session("run.swarm#1"), "Gossip", "run.swarm#1")
    assert [(run.branch, run.about) for run in recent_runs()] == [(2, "2s, branch 2 of 2")]
    remember_run(Session("gossip", SMALL, 8), "Gossip", "run.swarm")  # another run takes the name
    assert [(run.branch, run.about) for run in recent_runs()] == [(1, "")]


@pytest.mark.parametrize("command", ["replay run.swarm --verify", "export run.swarm --to shiviz --branches all"])
def test_a_command_that_reads_all_branches_names_none(command, run_cli):
    assert run_cli(command).err == ""


@pytest.mark.parametrize(
    ("name", "branch", "expected"),
    [("run.swarm", 2, ["This is branch 2 of 2. Press x for the next branch."]), ("run.swarm#1", 1, [])],
)
async def test_the_screen_names_the_branch_of_a_bare_name_once(name, branch, expected):
    app = SwarmscopeApp(ensure_checked(open_replay_session(name)), clock=Clock(), settings=Settings())
    async with open_application(app) as pilot:
        assert toasts(app) == expected
        await press(pilot, "R")
        assert toasts(app) == [] and live(app).driver.history.branch.number == branch


async def test_saved_runs_are_compared_on_the_branches_that_the_user_left(driver):
    driver.switch(1)
    LiveRecording(driver, Session("gossip", SMALL, 7), pytest.fail).open_recorder("first.swarm").finish()
    first, second = (RecentRun("gossip", "Gossip", 7, 0, file=file) for file in ("first.swarm", "run.swarm"))
    async with open_menu() as (_, pilot):
        await pilot.app.push_screen(DiffDialog(first, [second]))
        await settle(pilot)
        await press(pilot, "enter")
        await until(pilot, lambda: "freeze a-02" in screen_text(pilot.app) or "identical" in screen_text(pilot.app))
        assert "identical" not in screen_text(pilot.app)
