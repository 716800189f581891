"""Recognizing a program by its command line."""

import json
import sys

import pytest

from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual.go_build import split_arguments
from app.runs.real_programs.virtual.program import recognize_program

pytestmark = pytest.mark.posix


def kind_and_settings(*command):
    *_, kind, settings = recognize_program(command).server_command
    return kind, json.loads(settings)


def executable(file, content):
    file.parent.mkdir(exist_ok=True)
    file.write_bytes(content)
    file.chmod(0o755)
    return str(file)


@pytest.mark.parametrize(
    "line", ["{python}", "{python} -u", "/usr/bin/env {python}", "/usr/bin/env -S A=1 {python} -u"]
)
def test_a_script_runs_with_the_interpreter_of_its_first_line(tmp_path, monkeypatch, line):
    file = executable(tmp_path / "node", f"#!{line.format(python=sys.executable)}\n".encode())
    monkeypatch.chdir(tmp_path)
    kind, settings = kind_and_settings("./node", "-x")
    assert (kind, settings["mode"], settings["target"], settings["arguments"]) == ("python", "file", file, ["-x"])


def test_a_module_is_recognized_by_its_content_and_need_not_be_executable(tmp_path):
    (tmp_path / "node").write_bytes(b"\0asm\x01\0\0\0")
    assert kind_and_settings(str(tmp_path / "node"))[0] == "wasi"


def test_nodejs_is_recognized_in_the_first_line(tmp_path, monkeypatch):
    executable(tmp_path / "bin" / "node", b"\x7fELF")
    monkeypatch.setenv("PATH", str(tmp_path / "bin"))
    assert kind_and_settings(executable(tmp_path / "main.js", b"#!/usr/bin/env node\n"))[0] == "nodejs"


@pytest.mark.parametrize(
    ("mark", "advice"),
    [(b"", "docs/virtual-time.md"), (b"Go buildinf:", "`-- go run .`"), (b"/rustc/", "wasm32-wasip1/release/kv.wasm")],
)
def test_another_program_gets_instructions(tmp_path, mark, advice):
    with pytest.raises(ProgramError, match=f"is not Python, Node.js or a WebAssembly.*{advice}.*--hunt --real-time"):
        recognize_program([executable(tmp_path / "debug" / "kv", b"\x7fELF" + mark)])


def test_a_variable_that_a_module_may_read_gets_a_warning_unless_it_is_passed(tmp_path, monkeypatch):
    module = executable(tmp_path / "node.wasm", b"\0asm\x01\0\0\0PATHMODEtrue")
    monkeypatch.setenv("MODE", "a")
    monkeypatch.setenv("UNRELATED", "b")
    [warning] = recognize_program([module]).warnings()
    assert f'`-- env MODE="$MODE" {module}`' in warning
    assert recognize_program(["env", "MODE=a", module]).warnings() == []
    assert kind_and_settings("env", "MODE=a", module)[1]["variables"] == {"MODE": "a"}


@pytest.mark.parametrize("parts", [("", ".", "-v a.go"), ("-C x -tags a -v -mod=mod", "a.go b.go", "c d.go")])
def test_the_arguments_of_go_run_are_split_as_go_does(parts):
    assert split_arguments(" ".join(parts).split()) == tuple(part.split() for part in parts)


def test_a_relative_path_among_the_arguments_gets_a_warning(tmp_path, monkeypatch):
    (tmp_path / "node.py").touch()
    (tmp_path / "settings.json").touch()
    monkeypatch.chdir(tmp_path)
    [warning] = recognize_program([sys.executable, "node.py", "--settings=settings.json", "other"]).warnings()
    assert "settings.json does not exist; use an absolute path" in warning
