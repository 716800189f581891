"""Tests of the differences on Windows. `.ci/windows` also tries whole commands there."""

import io
import os
import sys
from pathlib import Path

import pytest

from app.base.config.settings_file import settings_file
from app.base.storage.state import state_directory
from app.base.system import platforms
from app.base.system.platforms import is_terminal, program_command
from app.entry.commandline import cli
from app.runs.recordings import inputs
from engine.base.quoting import quote_word
from tests.support.cli import command_error
from tests.support.examples import RELAY

BALLOTS = "# NUMBER ALTERNATIVES: 2\n# ALTERNATIVE NAME 1: Tea\n# ALTERNATIVE NAME 2: Coffee\n4: 1,2\n5: 2,1\n"


@pytest.mark.posix
@pytest.mark.parametrize(
    ("started", "on_path", "command"),
    [
        ("venv/swarmscope", "venv", "swarmscope"),
        ("venv/swarmscope", "links", "swarmscope"),
        ("venv/swarmscope", "empty", "{folder}/venv/swarmscope"),
        ("venv/swarmscope", "other", "{folder}/venv/swarmscope"),
        ("swarmscope.py", "empty", "{python} {folder}/swarmscope.py"),
        ("notebook.py", "empty", "swarmscope"),
    ],
)
def test_the_program_is_named_so_that_the_shell_finds_it(tmp_path, monkeypatch, started, on_path, command):
    monkeypatch.chdir(tmp_path)
    for folder in ("venv", "other", "links"):
        Path(folder).mkdir()
    for file in ("venv/swarmscope", "other/swarmscope"):
        Path(file).touch(0o755)
    Path("links/swarmscope").symlink_to(tmp_path / "venv/swarmscope")
    monkeypatch.setenv("PATH", str(tmp_path / on_path))
    monkeypatch.delenv("UV", raising=False)
    monkeypatch.setattr(sys, "argv", [started])
    assert program_command() == command.format(folder=tmp_path, python=quote_word(sys.executable))


@pytest.mark.posix
@pytest.mark.parametrize(
    ("on_shell_path", "command"),
    [("empty", "{folder}/cache/swarmscope"), ("cache", "swarmscope"), ("links", "swarmscope")],
)
def test_the_folder_that_uv_adds_to_the_path_does_not_count(tmp_path, monkeypatch, on_shell_path, command):
    program = tmp_path / "cache" / "swarmscope"
    for folder in ("cache", "links"):
        (tmp_path / folder).mkdir()
    program.touch(0o755)
    (tmp_path / "links" / "swarmscope").symlink_to(program)
    monkeypatch.setenv("UV", "/usr/bin/uv")
    monkeypatch.setenv("PATH", f"{program.parent}{os.pathsep}{tmp_path / on_shell_path}")
    monkeypatch.setattr(sys, "argv", [str(program)])
    assert program_command() == command.format(folder=tmp_path)


def test_the_null_device_is_not_a_terminal():
    with Path(os.devnull).open(encoding="utf-8") as stream:
        assert not is_terminal(stream)


def test_the_tests_do_not_use_the_files_of_the_user(tmp_path_factory):
    for path in (settings_file(), state_directory(), inputs.user_cache_path("swarmscope"), Path.home()):
        assert path.is_relative_to(tmp_path_factory.getbasetemp())


def test_redirected_output_on_windows_is_utf_8_with_line_feeds(monkeypatch):
    output = io.TextIOWrapper(io.BytesIO(), encoding="cp1252", newline="\r\n")
    monkeypatch.setattr(cli, "IS_WINDOWS", True)
    monkeypatch.delenv("PYTHONIOENCODING", raising=False)
    monkeypatch.setattr(sys, "stdout", output)
    assert cli.main(["worksheet", "raft", "leader"]) == 0
    text = output.buffer.getvalue().decode()
    assert not text.isascii() and "\r" not in text


@pytest.mark.parametrize(
    "command", ["serve", "node -w echo -- python", "watch redis redis://127.0.0.1 --workers 1 -- python"]
)
def test_a_command_that_needs_posix_points_to_wsl(capsys, monkeypatch, command):
    monkeypatch.setattr(platforms, "IS_WINDOWS", True)
    assert command_error(capsys, *command.split()).endswith("on Windows, use WSL")


@pytest.fixture(params=["/", "\\"])
def separator(request, tmp_path, monkeypatch):
    """Work in an empty folder, and store paths as this release does, or as 0.3.0 did on Windows."""
    monkeypatch.chdir(tmp_path)
    if request.param != "/":
        for module in ("header", "inputs"):
            monkeypatch.setattr(f"app.runs.recordings.{module}.portable_path", lambda path: path.replace("/", "\\"))
    return request.param


@pytest.mark.parametrize("embedded_bytes", [10, 10_000])
def test_an_input_file_is_found_by_its_stored_path(run_cli, monkeypatch, separator, embedded_bytes):
    monkeypatch.setattr(inputs, "MAX_EMBEDDED_BYTES", embedded_bytes)
    Path("data").mkdir()
    Path("data/lunch.soc").write_text(BALLOTS, encoding="utf-8")
    run_cli(f"run voting -p profile={Path('data/lunch.soc')} --record run.swarm")
    assert f"profile=data{separator}lunch.soc" in Path("run.swarm").read_text(encoding="utf-8")
    run_cli("replay run.swarm --verify")


@pytest.mark.integration(everywhere=True)
def test_a_scenario_file_is_found_by_its_stored_path(run_cli, tmp_path, monkeypatch, separator):
    monkeypatch.setattr("app.base.config.settings_file.settings_file", lambda: tmp_path / "settings.toml")
    Path("settings.toml").write_text(f"[trust]\nfolders = ['{tmp_path}']", encoding="utf-8")
    Path("mine").mkdir()
    Path("mine/relay.py").write_text(RELAY, encoding="utf-8")
    run_cli(f"run {Path('mine/relay.py')} --record run.swarm")
    assert f"scenario mine{separator}relay.py" in Path("run.swarm").read_text(encoding="utf-8")
    run_cli("replay run.swarm --verify")
