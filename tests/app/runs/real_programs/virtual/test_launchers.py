"""Finding the program behind a launcher. tests/external has npx, tsx and Go."""

import shlex
import sys

import pytest

from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual import launchers
from app.runs.real_programs.virtual.program import recognize_program
from tests.support.virtual_time import loaded

pytestmark = [pytest.mark.posix, pytest.mark.integration]
needs_proc = pytest.mark.skipif(sys.platform != "linux", reason="needs /proc")

PYTHON = shlex.quote(sys.executable)
NODE = """
import os, sys, time
if "move" in sys.argv:
    os.chdir("/")
for line in sys.stdin:
    print(time.strftime("%F"), os.environ.get("MODE"), *sys.argv[1:], flush=True)
    if "save" in sys.argv:
        open("state", "w").close()
"""


@pytest.fixture
def script(tmp_path, monkeypatch):
    """Return a function that writes the launcher bin/run, beside the program src/node.py."""
    for name in ("bin", "src"):
        (tmp_path / name).mkdir()
    (tmp_path / "src" / "node.py").write_text(NODE, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("MODE", "outer")

    def write(text, interpreter="/bin/sh"):
        (tmp_path / "bin" / "run").write_text(f"#!{interpreter}\n{text}\n", encoding="utf-8")
        (tmp_path / "bin" / "run").chmod(0o755)
        return "bin/run"

    return write


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (f'exec {PYTHON} src/node.py save "$@"', "outer save a b"),
        (f'cd "$(dirname "$0")/../src"\nMODE=$({PYTHON} -c "print(6 * 7)") {PYTHON} -m node\nexit', "42"),
        (f"unset MODE\nexec >&1 2>/dev/null\nif true; then {PYTHON} src/node.py move; fi", "None move"),
    ],
    ids=["exec", "folder and helper", "unset variable"],
)
def test_the_program_of_a_shell_script_runs_in_virtual_time(script, tmp_path, text, expected):
    with loaded(script(text), "a b") as start:
        assert start().send("line").lines == [f"2025-01-01 {expected}"]
    assert not (tmp_path / "state").exists()


def test_an_installed_launcher_in_python_is_not_taken_for_the_node(script):
    launcher = script("import subprocess, sys; subprocess.run(sys.argv[1:])", sys.executable)
    with loaded(launcher, sys.executable, "src/node.py") as start:
        assert start().send("line").lines == ["2025-01-01 outer"]


@pytest.mark.parametrize(
    ("text", "message"),
    [
        ("exec cat", "it starts cat, which is not Python.*--hunt --real-time"),
        (f"{PYTHON} missing.py", "cannot start bin/run: it ended without reading its input .*missing.py"),
        pytest.param(f"{PYTHON} src/node.py | cat", "Remove the pipe.*--real-time", marks=needs_proc),
    ],
    ids=["native", "failing", "pipe"],
)
def test_a_launcher_without_a_usable_program_is_refused(script, text, message):
    with pytest.raises(ProgramError, match=message):
        recognize_program([script(text)])


def test_a_launcher_that_hangs_is_stopped(script, monkeypatch):
    monkeypatch.setattr(launchers, "MAX_START_S", 0.1)
    with pytest.raises(ProgramError, match="did not read its input"):
        recognize_program([script("sleep 9999")])


def test_a_value_that_all_nodes_would_share_gets_a_warning(script):
    [warning] = recognize_program([script(f"# mktemp\nexec {PYTHON} src/node.py $$")]).warnings()
    assert "run:3: $$ gives all nodes the same value" in warning


def test_a_generated_id_and_stray_output_get_warnings(script):
    text = f"echo Starting\nID=$({PYTHON} -c 'import uuid; print(uuid.uuid4())') exec {PYTHON} src/node.py"
    output, shared = recognize_program([script(text)]).warnings()
    assert "writes 'Starting' to standard output" in output
    assert "run:3: uuid gives all nodes the same value" in shared
