"""Programs for Node.js and in Go run in virtual time. These tests need Node.js, tsx, and Go 1.21 or later."""

import json
import shutil
import subprocess
from pathlib import Path

import pytest

from app.runs.real_programs.realtime.processes import ProgramError
from app.runs.real_programs.virtual.program import recognize_program
from tests.support.cli import command_output
from tests.support.processes import EXAMPLE_NODES
from tests.support.virtual_time import loaded

FAULTS = "at 0.5s partition n1 | *\nat 1s heal\nat 2s crash n2\nat 2.5s restart n2"
PROBES = Path(__file__).with_name("node_probes.cjs")
TYPESCRIPT = """import { execSync } from "node:child_process";
import { readdirSync } from "node:fs";
function report(): void {
  console.log(new Date().toISOString(), readdirSync("."));
  execSync("true");
}
process.stdin.on("data", () => setTimeout(report, 30_000));
"""


@pytest.fixture(scope="module")
def start():
    with loaded("node", PROBES) as start:
        yield start


def test_random_numbers_of_nodejs_follow_from_the_seed(start):
    first, again, other = (start(seed).send("randomness").lines for seed in (1, 1, 2))
    assert len(first) == 3 and first == again
    assert set(first).isdisjoint(other)


def test_timers_of_nodejs_take_virtual_time(start):
    expected = [("immediate", 0), ("interval", 2), ("timeout", 3), ("interval", 4), ("promise", 5)]
    assert start().send("waits").run().lines == [f"{name} 2025-01-01T00:00:0{second}" for name, second in expected]


def test_files_of_nodejs_survive_a_restart(start):
    assert start().send("countStarts").start(2).send("countStarts").lines == ["1", "2"]


@pytest.mark.parametrize(
    ("probe", "problem"), [("openSocket", "opened a socket"), ("startProcess", "started a process")]
)
def test_nodejs_may_not_reach_outside_its_process(start, probe, problem):
    assert start().send(probe).last.problem.startswith(f"n1 {problem} at {PROBES}:")


@pytest.mark.parametrize("language", ["js", "go"])
def test_the_example_survives_faults_and_repeats_its_run(capsys, tmp_path, monkeypatch, language):
    source = EXAMPLE_NODES / f"broadcast.{language}"
    program = ["node", str(source)] if language == "js" else ["go", "run", str(source)]
    monkeypatch.setenv("GOCACHE", subprocess.check_output(["go", "env", "GOCACHE"], text=True).strip())
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    (tmp_path / "faults.txt").write_text(FAULTS, encoding="utf-8")
    options = ["-w", "broadcast", "--nodes", "3", "--time-limit", "3", "--script", str(tmp_path / "faults.txt")]
    first, again = (
        json.loads(command_output(capsys, "node", "--virtual-time", "--json", *options, *program)) for _ in range(2)
    )
    assert first["valid"] is True and len(first["commands"]) == 4
    assert first["digest"] == again["digest"]


def test_typescript_runs_through_npx_and_import(tmp_path, monkeypatch):
    tsx = shutil.which("tsx")
    assert tsx, "put tsx on the PATH"
    (tmp_path / "node_modules").symlink_to(Path(tsx).resolve().parents[2])
    (tmp_path / "main.ts").write_text(TYPESCRIPT, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    assert recognize_program(["node", "--import", "tsx", "main.ts"]).warnings() == []
    for launcher in (["npx", "--offline", "tsx"], ["node", "--import", "tsx"]):
        with loaded(*launcher, "main.ts") as start:
            node = start().send("line").run()
        assert node.lines == ["2025-01-01T00:00:30.000Z []"], node.log
        assert node.last.problem.startswith(f"n1 started a process at {tmp_path / 'main.ts'}:5,")


def test_an_error_of_the_go_compiler_is_shown(tmp_path, monkeypatch):
    (tmp_path / "main.go").write_text("package main\nfunc main() { missing() }", encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    with pytest.raises(ProgramError, match=r"main.go:2:15: undefined: missing.*--hunt --real-time"):
        recognize_program(["go", "run", "main.go"])
