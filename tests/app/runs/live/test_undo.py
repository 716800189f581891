"""After an undo, the run equals one in which the action was never given."""

import random

import pytest

from app.runs.live.autosave import Autosave
from app.runs.live.launch import start_session
from app.runs.live.recent import recent_runs
from app.runs.live.recording import LiveRecording
from app.runs.live.session import Session
from app.ui.screens.menu.launchers import UNCHANGED, SavedRunLauncher
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from scenarios.registry import find
from tests.support.app import SMALL, Clock


def open_driver(session=None):
    return start_session(session or Session("gossip", SMALL, 7, paused=True), Clock())


def give(driver, text):
    driver.apply(parse(text, typed=True))


def state(driver):
    return driver.sim.now, driver.sim.digest


def future(driver, end):
    """Return the digests that the current branch has at the time `end` (µs), without moving the run."""
    copies = [history.copy_at_position() for history in driver.runs.histories]
    for copy in copies:
        copy.advance(end, NEVER)
    return [copy.sim.digest for copy in copies]


def test_undo_keeps_the_old_run_as_a_branch_and_the_run_playing():
    driver = open_driver()
    driver.go_to_time(SECOND)
    before = state(driver)
    give(driver, "crash a-02")
    driver.go_to_time(3 * SECOND)
    crashed = state(driver)
    driver.paused = False
    assert driver.undo() == ["crash a-02"]
    assert (state(driver), driver.paused, driver.future_commands()) == (before, False, [])
    driver.switch(1)
    driver.go_to_end()
    assert state(driver) == crashed
    with pytest.raises(CommandError, match="Nothing to undo"):
        driver.undo()


def test_an_earlier_undo_does_not_bring_back_a_later_action():
    driver = open_driver()
    driver.go_to_time(2 * SECOND)
    driver.go_to_time(SECOND)
    give(driver, "crash a-02")
    driver.switch(1)
    driver.go_to_end()
    give(driver, "crash a-03")
    assert (driver.undo(), driver.undo()) == (["crash a-03"], ["crash a-02"])
    assert driver.sim.now == SECOND and driver.future_commands() == []


def test_refused_commands_and_breakpoints_are_no_actions():
    driver = open_driver()
    give(driver, "stop when time > 5s")
    with pytest.raises(CommandError):
        give(driver, "restart a-01")
    assert not driver.undo_log


@pytest.mark.integration
@pytest.mark.parametrize("seed", [0, 1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 8)]])
@pytest.mark.parametrize("name", ["gossip", "delegation"])
def test_random_actions_rewinds_and_undos(name, seed, tmp_path, run_cli):
    rng, session = random.Random(seed), Session(name, find(name).presets["demo"], seed, paused=True)
    driver, end = open_driver(session), 6 * SECOND
    recording = LiveRecording(driver, session, pytest.fail)
    recording.start(str(tmp_path / "run.swarm"))
    expected = []
    for _ in range(40):
        move, agent = rng.choice(["command", "command", "undo", "seek", "step", "branch"]), rng.choice(driver.sim.names)
        if move == "seek":
            driver.go_to_time(rng.randrange(end))
        elif move == "step":
            rng.choice([driver.step, driver.back])()
        elif move == "undo" and expected:
            driver.undo()
            assert (state(driver), future(driver, end)) == expected.pop()
        elif move != "undo":
            before = state(driver), future(driver, end)
            texts = [f"crash {agent}", "restart *", "loss 20%", "join", f"at 5s freeze {agent}", "cancel"]
            try:
                give(driver, rng.choice(texts)) if move == "command" else driver.branch_off()
            except CommandError:
                continue
            expected.append(before)
    recording.end()
    run_cli(f"replay {recording.file} --verify")


def test_saved_runs_open_and_name_the_branch_of_an_undo():
    session = Session("gossip", SMALL, 7, paused=True)
    driver = open_driver(session)
    autosave = Autosave(driver, session, LiveRecording(driver, session, pytest.fail))
    driver.observers.append(autosave.start_if_changed)
    give(driver, "crash a-02")
    driver.undo()
    assert [run.branch for run in recent_runs()] == [2]
    autosave.close()
    [run] = recent_runs()
    launcher = SavedRunLauncher(run)
    assert "branch 2 of 2" in run.about and ".swarm#2" in launcher.command(UNCHANGED)
    reopened = open_driver(launcher.session(UNCHANGED))
    reopened.go_to_time(SECOND)
    assert reopened.sim.events and reopened.sim.commands == []
