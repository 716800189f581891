"""The options that `hunt` prints repeat its violation in the other commands."""

import io
import re
from pathlib import Path

import pytest

from tests.support.cli import command_output

pytestmark = pytest.mark.integration


def scenario_file(base, body):
    source = f"from tests.support import slow_and_stuck\n\nclass Mine(slow_and_stuck.{base}):\n    {body}\n"
    Path("mine.py").write_text(source, encoding="utf-8")
    return "./mine.py"


@pytest.fixture(autouse=True)
def _in_a_new_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def hunted(capsys, *arguments):
    """Return the options and the script of the violation that a search finds."""
    output = command_output(capsys, "hunt", *arguments, "--budget", "20", "--jobs", "1", status=1)
    Path("script.txt").write_text("\n".join(re.findall(r"^    (at .*)", output, re.MULTILINE)), encoding="utf-8")
    return [*re.search(r"^Options: (.*)", output, re.MULTILINE)[1].split(), "--script", "script.txt"]


def test_a_violation_after_the_goal(capsys, monkeypatch):
    file = scenario_file("LateReply", "name = 'mine'")
    options = hunted(capsys, file)
    assert "broken at 2.07" in command_output(capsys, "run", file, *options, status=1)
    assert "(no faults needed)" in command_output(
        capsys, "hunt", file, "--exhaustive", "1", "--jobs", "1", *options, status=1
    )
    monkeypatch.setattr("sys.stdin", io.StringIO())
    assert "the outcome changed" in command_output(capsys, "play", file, "--narrate", "--speed", "1000", *options)


@pytest.mark.parametrize("goal", ["", "converged"])
def test_an_invariant_that_keeps_failing_again(capsys, goal):
    file = scenario_file("Reconcile", f"name, goal = 'mine', {goal!r}")
    options = hunted(capsys, file, "-p", "bug=restart", "-p", "size=0", "--faults", "crash")
    assert re.search(r"\? Inconclusive: .* keeps failing again", command_output(capsys, "run", file, *options))


def test_run_says_how_to_continue_after_the_goal(capsys):
    file = scenario_file("LateReply", "name = 'mine'")
    assert "is violated at 2.08s; add --until 3s to see that" in command_output(capsys, "run", file)
    output = command_output(capsys, "run", scenario_file("Reconcile", "name, goal = 'mine', 'converged'"))
    assert output.endswith("to continue it\n")
