"""A recording that a newer release wrote says so, whatever this release does not know in it."""

import re

import pytest

from app.runs.recordings.recording import is_newer_release
from app.version import __version__

UNKNOWN = {
    "line": ("seed 7\n", "seed 7\nbookmark 7 {}\n"),
    "line above the program": ("program ", "bookmark 7 {}\nprogram "),
    "scenario": ("scenario gossip", "scenario telepathy"),
    "parameter": ("seed 7\n", "seed 7\nparam mood=calm\n"),
    "value": (r"param protocol=\S+", "param protocol=telepathy"),
    "side": ("\nresults", "\nside Tendermint\nresults"),
    "attachment": ("\nresults", "\nattachment 1 7\nresults"),
    "command": ("\nresults", "\nat 1ms teleport a-01\nresults"),
}


@pytest.fixture
def edited(run_cli, tmp_path):
    def record_and_edit(program, kind):
        path = tmp_path / "run.swarm"
        run_cli(f"run gossip -p agents=5 --seed 7 --until 1 --record '{path}'")
        text = path.read_text(encoding="utf-8").replace(f"program {__version__}", f"program {program}")
        text, count = re.subn(*UNKNOWN[kind], text, count=1)
        assert count == 1
        path.write_text(text, encoding="utf-8")
        return f"'{path}'"

    return record_and_edit


@pytest.mark.parametrize("kind", UNKNOWN)
def test_the_message_names_the_newer_release(kind, edited, run_cli):
    output = run_cli(f"replay {edited('9.0.0', kind)} --verify", status=1 if kind == "command" else 2)
    assert "Swarmscope 9.0.0 wrote the file, and is newer than this release" in output.err


@pytest.mark.parametrize("program", ["0.2.0", __version__, "soon"])
def test_another_release_is_not_blamed(program, edited, run_cli):
    error = run_cli(f"replay {edited(program, 'line')} --verify", status=1).err
    assert "has no time" in error and "newer" not in error


@pytest.mark.parametrize(
    ("program", "installed", "is_newer"),
    [("0.10.0", "0.9.0", True), ("0.4.0", "0.4.0.dev0", True), ("0.4.0.dev0", "0.4.0", False), ("", "0.4.0", False)],
)
def test_versions_compare_as_numbers(program, installed, is_newer, monkeypatch):
    monkeypatch.setattr("app.runs.recordings.recording.__version__", installed)
    assert is_newer_release(program) == is_newer
