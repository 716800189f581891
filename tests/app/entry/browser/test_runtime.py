"""The parts of the site's runtime that also run outside a browser."""

import math
import shutil
from pathlib import Path
from unittest.mock import Mock

import msgspec
import pytest

from app.entry.browser.commands import WorkerProcess
from app.entry.browser.dropped import open_dropped_recording
from app.entry.browser.host import AnyEvent, CommandExit, CommandOutput, Host
from app.entry.browser.loop import SteppedLoop
from app.entry.browser.screen_place import ScreenPlace
from app.runs.live.replays import open_replay_session
from app.runs.live.saving.recent import autosave_folder, recent_runs, remember_run
from app.runs.recordings.recording import RecordingError
from tests.support.paths import ROOT


@pytest.fixture
def loop():
    loop = SteppedLoop()
    yield loop
    loop.close()


def test_a_step_runs_due_callbacks_and_returns_the_time_to_the_next(loop):
    calls = []
    assert loop.step() == math.inf
    loop.time = lambda: 0
    loop.call_soon(calls.append, "now")
    loop.call_later(60, calls.append, "later")
    assert (loop.step(), calls) == (60, ["now"])


def test_a_busy_loop_returns_so_that_input_can_arrive(loop):
    def repeat():
        loop.call_soon(repeat)

    repeat()
    assert loop.step() == 0


async def test_a_command_has_the_streams_and_the_status_of_a_process():
    host = Mock(Host)
    process = WorkerProcess(host, ["export"])
    host.start_command.assert_called_once_with('["export"]')
    for event in (CommandOutput("out", False), CommandOutput("err", True), CommandExit(2), CommandOutput("late", True)):
        process.receive(event)
    assert (await process.stdout.read(), await process.stderr.read(), await process.wait()) == (b"out\n", b"err\n", 2)


@pytest.mark.integration
def test_a_dropped_recording_runs_only_a_scenario_of_the_site_and_is_stored(tmp_path, monkeypatch, run_cli):
    monkeypatch.chdir(tmp_path)
    for name in ("student.py", "site.py"):
        shutil.copy(ROOT / "docs" / "examples" / "election.py", name)
    run_cli("run student.py --until 1 --record run.swarm")
    with pytest.raises(RecordingError, match=r"In a terminal, run: swarmscope replay run\.swarm --scenario FILE"):
        open_dropped_recording("run.swarm", [])
    session = open_dropped_recording("run.swarm", ["site.py"])
    assert (session.scenario, Path(session.file).parent) == ("site.py", autosave_folder())
    assert Path(session.file).read_bytes() == Path("run.swarm").read_bytes()


@pytest.mark.integration
def test_a_dropped_recording_has_one_row_which_keeps_the_name_of_its_file(tmp_path, monkeypatch, run_cli):
    monkeypatch.chdir(tmp_path)
    run_cli("run gossip --until 1 --record run.swarm")
    autosave_folder().mkdir(parents=True)
    (autosave_folder() / "run.swarm").touch()  # so that the copy gets another name
    for _ in range(2):
        dropped = open_dropped_recording("run.swarm", [])
        remember_run(dropped, "Gossip", dropped.file)
    remember_run(open_replay_session(dropped.file), "Gossip", dropped.file)
    assert [(run.file_name, Path(run.file).name) for run in recent_runs()] == [("run.swarm", "run-2.swarm")]


def test_the_place_that_an_earlier_release_stored_in_a_tab_is_read():
    event = '{"type": "Navigated", "number": 1, "address": "", "place": {"events": 131, "now": 1000000}}'
    assert msgspec.json.decode(event, type=AnyEvent).place == ScreenPlace(131, 1_000_000)
