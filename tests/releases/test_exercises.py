"""Released exercises give the same runs, and their recorded solutions complete every step."""

import json
import re

import pytest

from app.program import EXIT_FAILED
from tests.support.paths import RELEASES

VIOLATING = {"own-batons"}  # It violates an invariant on purpose.
EXERCISES = sorted(RELEASES.glob("*/exercises/*.exercise"))

pytestmark = [
    pytest.mark.integration,
    pytest.mark.parametrize("path", EXERCISES, ids=lambda path: f"{path.parents[1].name}-{path.stem}"),
]


def own_scenario(path):
    """Return the scenario file of the exercise at `path`, or None if its scenario is built in."""
    return path.parents[1] / "scenarios" / f"{path.stem[4:]}.py" if path.stem.startswith("own-") else None


def test_an_exercise_gives_the_released_run(path, run_cli):
    scenario = own_scenario(path)
    target = f"{scenario} --experiment {path}" if scenario else path
    result = json.loads(run_cli(f"run {target} --json", EXIT_FAILED if path.stem in VIOLATING else 0).out)
    expected = json.loads((path.parents[1] / "expected.json").read_bytes())[f"exercises/{path.stem}.swarm"]
    for key in ("events", "time", "digest"):
        assert result[key] == expected[key]


def test_a_recorded_solution_completes_every_step(path, run_cli):
    scenario = own_scenario(path)
    option = f"--scenario {scenario}" if scenario else ""
    output = run_cli(f"replay {path.with_suffix('.swarm')} --verify --tutorial {path} {option}").out
    steps = len(re.findall(r"^step:", path.read_text(encoding="utf-8"), re.MULTILINE))
    assert f", {steps} of {steps} steps completed" in " ".join(output.split())
