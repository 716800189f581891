"""After an undo, the run equals one in which the action was never given."""

import random
from itertools import permutations

import pytest

from app.runs.live.launch import start_session
from app.runs.live.pacing.runs import Runs
from app.runs.live.pacing.undo import UndoLog
from app.runs.live.replays import open_replay_session
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recent import recent_runs
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.session import Session
from app.ui.screens.menu.launchers import UNCHANGED, SavedRunLauncher
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from engine.base.errors import CommandError
from scenarios.launch import launch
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
    with pytest.raises(CommandError, match="Nothing to undo"):
        driver.undo()
    driver.switch(1)
    driver.go_to_end()
    assert state(driver) == crashed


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


@pytest.mark.parametrize("text", ["restart a-01", "stop when nobody crashed"])
def test_a_refused_command_is_not_an_action(text):
    driver = open_driver()
    with pytest.raises(CommandError):
        give(driver, text)
    assert not driver.undo_log


def test_undo_takes_back_breakpoints_and_leaves_the_run_where_it_is():
    driver = open_driver()
    for text in ("crash a-02", "stop when time > 70s", "stop when a-03 crashed", "stop never"):
        give(driver, text)
    driver.go_to_time(SECOND)
    before = state(driver)
    undone = [(driver.undo(), driver.sim.stops.conditions) for _ in range(3)]
    assert undone == [
        (["stop never"], ["time > 70s", "a-03 crashed"]),
        (["stop when a-03 crashed"], ["time > 70s"]),
        (["stop when time > 70s"], []),
    ]
    assert (state(driver), len(driver.history.tree.branches)) == (before, 1)
    assert driver.undo() == ["crash a-02"]


def test_a_read_only_run_can_take_back_a_breakpoint():
    driver = open_driver()
    driver.runs.refusal = "read-only"
    give(driver, "stop when time > 70s")
    assert driver.undo() == ["stop when time > 70s"] and not driver.sim.stops


class Logged:
    """A run and its undo log, without a driver."""

    def __init__(self):
        self.runs = Runs(launch(find("gossip"), SMALL, 7), Clock())
        self.log = UndoLog(self.runs)

    def give(self, text, after_events=0):
        """Run this number of events, give a command, and return the position just before the command."""
        self.runs.history.advance(NEVER, after_events)
        position = self.runs.history.position
        with self.log.recording(text, changes_run=not text.startswith("stop")):
            self.runs.apply(parse(text, typed=True))
        return position

    def seek(self, branch, index):
        history = self.runs.history
        history.seek_start(history.tree.branches[branch], index=index)
        history.seek_step(index=index)


def commands_of(branch):
    return [str(one.timed.command) for one in branch.given]


def test_the_log_returns_each_action_with_a_branch_that_lacks_it():
    run = Logged()
    first, second = run.give("crash a-02", 5), run.give("crash a-03", 5)
    undone = [run.log.take_back(), run.log.take_back()]
    assert [(one.steps, one.position) for one in undone] == [(["crash a-03"], second), (["crash a-02"], first)]
    assert [commands_of(one.branch) for one in undone] == [["crash a-02"], []]
    assert [one.branch.number for one in undone] == [2, 3]
    run.seek(3, first.events)
    assert not run.log


def test_an_action_that_started_a_branch_leads_back_to_the_branch_that_it_left():
    run = Logged()
    history = run.runs.history
    history.advance(NEVER, 10)
    run.seek(1, 5)
    run.give("crash a-02")
    assert (history.branch.number, run.log.take_back().branch.number, len(history.tree.branches)) == (2, 1, 2)


def test_an_earlier_action_leads_back_to_the_branch_without_the_later_one():
    run = Logged()
    run.give("crash a-01", 10)
    run.seek(1, 5)
    run.give("crash a-02")
    run.seek(1, 15)
    run.give("crash a-03")
    without_later = run.log.take_back().branch
    assert run.log.take_back().branch is without_later and commands_of(without_later) == ["crash a-01"]


def test_only_consecutive_changes_of_one_group_are_one_action():
    run, dialog = Logged(), object()
    for group, text in [(dialog, "loss 10%"), (dialog, "crash a-01"), (None, "crash a-02"), (dialog, "crash a-03")]:
        with run.log.one_action(group), run.log.one_action():
            run.give(text)
    steps = [run.log.take_back().steps for _ in range(3)]
    assert steps == [["crash a-03"], ["crash a-02"], ["loss 10%", "crash a-01"]]


@pytest.mark.parametrize("texts", list(permutations(["stop when time > 70s", "crash a-02"])))
def test_an_action_with_a_fault_and_a_breakpoint_loses_both(texts):
    run = Logged()
    with run.log.one_action():
        positions = {text: run.give(text, 5) for text in texts}
    steps, branch, position = run.log.take_back()
    assert (steps, commands_of(branch), position) == (list(texts), [], positions["crash a-02"])
    assert not run.runs.history.sim.stops


def test_the_log_forgets_the_actions_from_an_event_on():
    run = Logged()
    run.give("crash a-02", 5)
    run.log.forget_after(run.give("crash a-03", 5).events)
    steps, branch, position = run.log.take_back()
    run.seek(branch.number, position.events)
    assert steps == ["crash a-02"] and not run.log


def test_a_refused_undo_keeps_the_action():
    run = Logged()
    run.give("crash a-02")
    run.runs.refusal = "read-only"
    with pytest.raises(CommandError, match="read-only"):
        run.log.take_back()
    assert run.log


@pytest.mark.integration
@pytest.mark.parametrize("seed", [0, 1, *[pytest.param(seed, marks=pytest.mark.slow) for seed in range(2, 8)]])
@pytest.mark.parametrize("name", ["gossip", "delegation"])
def test_random_actions_rewinds_and_undos(name, seed, tmp_path, run_cli):
    rng, session = random.Random(seed), Session(name, find(name).presets["demo"], seed, paused=True)
    driver, end = open_driver(session), 6 * SECOND
    recording = LiveRecording(driver, session, pytest.fail)
    recording.start(str(tmp_path / "run.swarm"))
    expected, undone = [], 0
    for _ in range(40):
        move, agent = rng.choice(["command", "command", "undo", "seek", "step", "branch"]), rng.choice(driver.sim.names)
        if move == "seek":
            driver.go_to_time(rng.randrange(end))
        elif move == "step":
            rng.choice([driver.step, driver.back])()
        elif move == "undo" and expected:
            driver.undo()
            assert (state(driver), future(driver, end)) == expected.pop()
            undone += 1
        elif move != "undo":
            before = state(driver), future(driver, end)
            texts = [f"crash {agent}", "restart *", "loss 20%", "join", f"at 5s freeze {agent}", "cancel"]
            try:
                give(driver, rng.choice(texts)) if move == "command" else driver.branch_off()
            except CommandError:
                continue
            expected.append(before)
    assert undone
    recording.end()
    run_cli(f"replay {recording.file} --verify")


def test_saved_runs_open_and_name_the_branch_of_an_undo():
    session = Session("gossip", SMALL, 7, paused=True)
    driver = open_driver(session)
    autosave = Autosave(driver, session, LiveRecording(driver, session, pytest.fail))
    driver.observers.append(autosave.start_if_changed)
    give(driver, "crash a-02")
    driver.undo()
    assert SavedRunLauncher(recent_runs()[0]).session(UNCHANGED).replay.branch == 2
    autosave.close()
    [run] = recent_runs()
    launcher = SavedRunLauncher(run)
    assert "branch 2 of 2" in run.about and launcher.session(UNCHANGED).replay.branch == 2
    reopened = open_driver(launcher.session(UNCHANGED))
    reopened.go_to_time(SECOND)
    assert reopened.sim.events and reopened.sim.commands == []


def reopen(driver, session, file):
    """Save the run of `driver` in `file`, and return a driver at the start of that recording."""
    LiveRecording(driver, session, pytest.fail).open_recorder(str(file)).finish()
    return open_driver(open_replay_session(str(file)))


@pytest.mark.integration
@pytest.mark.parametrize("is_at_end", [False, True])
@pytest.mark.parametrize("name", ["gossip", "delegation"])
def test_the_commands_of_a_saved_run_are_undone_in_reverse_order(name, is_at_end, tmp_path, run_cli):
    session = Session(name, find(name).presets["demo"], 7, paused=True)
    driver, expected = open_driver(session), []
    one, other = driver.sim.names[1:3]
    for seconds, text in [(1, f"crash {one}"), (1, "loss 20%"), (2, f"freeze {other}"), (3, "at 5s loss 50%")]:
        driver.go_to_time(seconds * SECOND + 1234)
        expected.append(([text], state(driver), future(driver, 6 * SECOND)))
        give(driver, text)
    for number in range(2):  # the second recording has the branches of the first undos
        driver = reopen(driver, session, tmp_path / f"{number}.swarm")
        if is_at_end:
            driver.go_to_end()
        for _ in range(2):
            assert driver.undo_log
            assert (driver.undo(), state(driver), future(driver, 6 * SECOND)) == expected.pop()
    assert not driver.undo_log
    reopen(driver, session, tmp_path / "undone.swarm")
    run_cli(f"replay {tmp_path}/undone.swarm --verify")


def test_a_saved_fault_is_undone_with_its_own_scheduled_repair_only(tmp_path):
    session = Session("gossip", SMALL, 7, paused=True)
    driver = open_driver(session)
    for text in ("crash a-01", "at 8s restart a-01", "crash a-02", "at 9s restart a-02"):
        give(driver, text)
    driver = reopen(driver, session, tmp_path / "both.swarm")
    assert [driver.undo() for _ in range(4)] == [
        ["at 9s restart a-02"],
        ["at 8s restart a-01"],
        ["crash a-02"],
        ["crash a-01"],
    ]
    give(driver, "crash a-03")
    give(driver, "at 9s restart a-03")
    driver = reopen(driver, session, tmp_path / "one.swarm")
    assert driver.undo() == ["crash a-03", "at 9s restart a-03"]
    assert not driver.undo_log and driver.future_commands() == []
