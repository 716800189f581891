"""The command that is printed on quitting gives the same run."""

import shlex
import shutil
from pathlib import Path

import pytest

from app.entry.commandline.cli import main
from app.runs.live.launch import start_session
from app.runs.live.saving.autosave import Autosave
from app.runs.live.saving.recording import LiveRecording
from app.runs.live.saving.repeat import repeat_command
from engine.base.commands.grammar import parse
from engine.base.duration import NEVER, SECOND
from tests.support.app import Clock

pytestmark = [pytest.mark.integration, pytest.mark.posix]

AWKWARD = 'it\'s a "$name"  é;#'


class Run:
    """The run of a session, saved as the live screen saves it."""

    def __init__(self, session):
        self.session = session.with_seed()
        self.driver = start_session(self.session, Clock())
        self.autosave = Autosave(self.driver, self.session, LiveRecording(self.driver, self.session, pytest.fail))
        self.driver.observers.append(self.autosave.start_if_changed)

    def digests_at(self, seconds):
        self.driver.history.advance(seconds * SECOND, NEVER)
        self.driver.runs.follow()
        return [history.sim.digest for history in self.driver.runs.histories]

    def give(self, seconds, text):
        self.digests_at(seconds)
        self.driver.apply(parse(text, {}))

    def quit(self):
        self.autosave.close()
        return repeat_command(self.driver.runs, self.session, self.autosave)


@pytest.fixture
def start(monkeypatch, tmp_path):
    """Return a function that runs a shell command up to the screen, and returns its run."""
    sessions = []
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr("app.entry.commandline.screen.has_terminal", lambda: True)
    monkeypatch.setattr("app.ui.application.run_app", lambda session, _: sessions.append(session) or 0)

    def start_command(command):
        assert main(shlex.split(command.removeprefix("swarmscope "))) == 0
        return Run(sessions.pop())

    return start_command


def repeated(start, run):
    """Quit `run` at 4s, check that its command gives the same run, also after that time, and return the command."""
    digests = run.digests_at(4)
    command = run.quit()
    again = start(command)
    assert (again.digests_at(4), again.digests_at(6)) == (digests, run.digests_at(6))
    return command


@pytest.mark.parametrize(
    ("typed", "printed"),
    [
        ("gossip", "gossip --preset demo --seed 1"),
        ("gossip --seed 5 --until 9", "gossip --preset demo --seed 5"),
        ("gossip --preset defaults -p agents=6", "gossip --preset defaults --seed 1 -p agents=6"),
        ("gossip --preset defaults", "gossip --preset defaults --seed 1"),
        ("scaling -p policy=budget --preset demo", "scaling --preset demo --seed 1 -p policy=budget"),
        ("auction -p 'stated_costs=3, 4'", "auction --preset defaults --seed 1 -p 'stated_costs=3, 4'"),
    ],
)
def test_a_run_without_commands_is_played_again(start, typed, printed):
    assert repeated(start, start(f"play {typed}")) == f"swarmscope play {printed}"


@pytest.mark.parametrize("options", ["pbft --preset demo -p f=2", "finality"])
def test_a_run_with_faults_is_replayed(start, options):
    run = start(f"play {options}")
    run.give(1, "loss 20%")
    run.give(2, "at 5s loss 90%")
    assert " replay " in repeated(start, run)


def test_a_script_is_kept_although_the_user_quits_at_once(start):
    Path("faults.txt").write_text("at 1s crash a-02\nat 5s crash a-03", encoding="utf-8")
    assert " replay " in repeated(start, start("play gossip --preset demo --script faults.txt"))


@pytest.mark.parametrize(
    ("options", "before", "after"),
    [
        ("scheduling -p tasks=input.csv", "size\n1\n2\n", "size\n3\n2\n"),
        ("gossip -p agents=3 -p topology=input.txt", "a-01 a-02\na-02 a-03\n", "a-01 a-03\na-02 a-03\n"),
    ],
)
def test_a_run_is_repeated_although_its_input_file_has_changed(start, options, before, after):
    file = Path(options.rpartition("=")[2])
    file.write_text(before, encoding="utf-8")
    run = start(f"play {options}")
    file.write_text(after, encoding="utf-8")
    assert " replay " in repeated(start, run)


@pytest.mark.parametrize("script", ["", "at 1s crash a-02"])
def test_the_command_names_the_file_of_a_program_that_is_not_on_the_path(start, monkeypatch, tmp_path, script):
    Path("faults.txt").write_text(script, encoding="utf-8")
    monkeypatch.setattr("sys.argv", [".venv/bin/swarmscope"])
    command = start("play gossip --script faults.txt").quit()
    assert shlex.split(command)[:2] == [f"{tmp_path}/.venv/bin/swarmscope", "replay" if script else "play"]


def test_a_value_with_a_tab_is_not_printed(start):
    assert " replay " in repeated(start, start("play auction -p 'stated_costs=3,\t4'"))


def test_the_command_names_the_saved_file_and_the_branch_that_the_user_left(start):
    run = start("play gossip")
    run.give(2, "crash a-02")
    run.driver.go_to_time(SECOND)
    run.give(1, "crash a-03")
    run.autosave.save_as(f"-{AWKWARD}.swarm")
    command = repeated(start, run)
    assert shlex.split(command)[2] == f"./-{AWKWARD}.swarm#2"

    replay = start(command)
    replay.driver.switch(1)
    assert shlex.split(repeated(start, replay))[2] == f"./-{AWKWARD}.swarm#1"

    changed = start(command)
    changed.give(3, "crash a-04")
    assert AWKWARD not in shlex.split(repeated(start, changed))[2]


def test_a_recording_that_was_overwritten_is_not_named(start):
    run = start("play gossip")
    run.give(2, "crash a-02")
    run.autosave.save_as("mine.swarm")
    run.autosave.close()
    Path("mine.swarm").write_text("other contents", encoding="utf-8")
    assert "mine.swarm" not in repeated(start, run)


def test_a_scenario_file_is_named_so_that_it_runs_without_a_question(start, relay):
    file = shutil.copy(relay, f"{AWKWARD}.py")
    run = start(repeated(start, start(f"play {shlex.quote(file)} -p latency=1")))
    run.give(1, "loss 50%")
    command = repeated(start, run)
    assert shlex.split(command)[3:] == ["--scenario", file]

    Path(file).write_text(Path(file).read_text(encoding="utf-8") + "# edited\n", encoding="utf-8")
    assert repeated(start, start(f"{command} --allow-changed")) != command
