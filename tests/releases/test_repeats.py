"""The commands that a release printed on quitting open the same runs."""

import json
import shlex
import shutil

import pytest

from app.entry.commandline.cli import main
from app.runs.live.launch import start_session
from engine.base.duration import NEVER, SECOND
from tests.support.app import Clock
from tests.support.paths import RELEASES

REPEATS = [
    pytest.param(path.parent, command, expected, id=f"{path.parent.name}-{number}")
    for path in sorted(RELEASES.glob("*/repeats.json"))
    for number, (command, expected) in enumerate(json.loads(path.read_bytes()).items(), 1)
]


@pytest.mark.parametrize(("release", "command", "expected"), REPEATS)
def test_a_printed_command_opens_its_run(release, command, expected, tmp_path, monkeypatch):
    sessions = []
    monkeypatch.chdir(shutil.copytree(release, tmp_path / "release"))
    monkeypatch.setenv("TERM", "xterm")
    monkeypatch.setattr("app.entry.commandline.screen.has_terminal", lambda: True)
    monkeypatch.setattr("app.ui.application.run_app", lambda session, _: sessions.append(session) or 0)
    assert main(shlex.split(command.replace("@STATE@", "state"))[1:]) == 0

    [session] = sessions
    history = start_session(session, Clock()).history
    history.advance(expected["time"] * SECOND, NEVER)
    assert (history.sim.events, history.sim.digest) == (expected["events"], expected["digest"])
