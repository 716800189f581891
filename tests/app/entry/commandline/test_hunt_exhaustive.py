"""`swarmscope hunt --exhaustive`: the statement of coverage, the counterexample and the options."""

import json
from pathlib import Path

import pytest

import swarmscope
from app.runs.hunts import coverage, exhaustive
from app.runs.hunts.budget import Budget
from app.runs.hunts.runner import HuntSpec
from app.runs.recordings.reader import read
from app.runs.recordings.trust import Trust
from engine.base.errors import ParameterError
from engine.tools.hunt.enumeration import ExhaustiveOptions
from tests.support.cli import command_error, command_output
from tests.support.paths import ROOT
from tests.support.recordings import assert_reproduces

CORRECT = str(ROOT / "docs/examples/two_phase_commit.py")
SMALL = ("-p", "participants=2", "-p", "transactions=1", "--jobs", "1")
PARAMS = {"participants": 2, "transactions": 1}

pytestmark = pytest.mark.integration


def test_the_result_states_what_was_covered(capsys):
    lines = command_output(capsys, "hunt", CORRECT, *SMALL, "--exhaustive", "1", "--until", "3s").splitlines()
    data = json.loads(command_output(capsys, "hunt", CORRECT, *SMALL, "--exhaustive", "1", "--until", "3s", "--json"))
    runs = data["runs"]
    assert data["exhaustive"].items() >= {"faults": 1, "runs": runs, "complete": True, "until": 3.0}.items()
    assert lines[1] == "Invariants exercised: atomicity; no verdict: all-decided"
    assert [lines[0], *lines[4:]] == [
        f"No violation in any of the {runs} runs with at most 1 fault (seed 0, first 3s)",
        "Faults of one message: drop, duplicate, delay",
        "Faults of one agent: crash for 0s, 210ms or 460ms; isolate for 210ms or 460ms",
        "Liveness was not checked: the runs were stopped at 3s (--until)",
        "Options: --seed 0 -p transactions=1 -p participants=2 --exhaustive 1 --until 3s",
    ]


def test_a_budget_that_ends_first_leaves_the_smaller_number_of_faults_complete(capsys):
    options = (*SMALL, "--faults", "loss", "--exhaustive")
    text = command_output(capsys, "hunt", CORRECT, *options, "2", "--budget", "10")
    assert text.startswith("No violation in any of the 7 runs with at most 1 fault (seed 0, to the scenario's end)\n")
    assert "\nThe budget ended after 3 runs with 2 faults, none with a violation\n" in text
    assert "\nThe other runs with that many faults need about " in text
    for budget, expected in ((6, (False, 0, 1)), (7, (True, 1, 7))):
        covered = swarmscope.hunt(CORRECT, PARAMS, faults=["loss"], exhaustive=1, budget=budget, jobs=1).exhaustive
        assert (covered["complete"], covered["complete_faults"], covered["complete_runs"]) == expected


def test_the_counterexample_is_described_recorded_and_the_same_on_two_cores(capsys, faulty):
    text = command_output(capsys, "hunt", faulty, *SMALL, "--exhaustive", "2", status=1)
    assert "\nFound with 1 fault, after " in text and "\nNo violation in the run without faults" in text
    assert_reproduces(read("mine-atomicity.swarm", Trust(faulty, ()).find))
    [result] = swarmscope.hunt(faulty, PARAMS, exhaustive=2, jobs=2)
    assert all(f"\n    {line}\n" in text for line in (*result["script"], *result["exhaustive"]["injected"]))
    assert result.sim.invariant_checker.broken["atomicity"].index == result.sim.events


def test_a_script_is_a_fixed_prefix(capsys, tmp_path: Path):
    script = tmp_path / "prefix.txt"
    script.write_text("at 60ms crash coordinator\nat 1s restart coordinator\n")
    text = command_output(
        capsys, "hunt", CORRECT, *SMALL, "--exhaustive", "1", "--faults", "loss", "--script", str(script)
    )
    assert "\nFaults were placed after the script's last command, at 1s\n" in text


def test_progress_starts_again_for_each_number_of_faults():
    texts = []
    spec = HuntSpec(CORRECT, PARAMS, faults=("loss",), exhaustive=ExhaustiveOptions(2))
    shares = []

    def on_progress(hunt):
        texts.append(coverage.format_progress(hunt))
        shares.append(hunt.progress)
        return True

    exhaustive.ExhaustiveHunt(spec, Budget(), 1, on_progress).run()
    assert texts[-10].startswith("K=2: ") and texts[-10].endswith(" runs")
    assert shares[6:] == sorted(shares[6:]) and shares[6] == 0 and shares[-1] > 0.7


@pytest.mark.parametrize(
    ("options", "message"),
    [
        (("--until", "1s"), "--until applies only to an exhaustive search"),
        (("--exhaustive", "99"), "use a number from 0 to 20"),
        (("--exhaustive", "1", "--byzantine", "1"), "cannot inject the fault 'byzantine'"),
    ],
)
def test_invalid_options_are_refused(capsys, options, message):
    assert message in command_error(capsys, "hunt", CORRECT, *options)


@pytest.mark.parametrize("options", [{"script": "heal"}, {"exhaustive": True}, {"exhaustive": 1, "until": -1}])
def test_invalid_arguments_are_refused(options):
    with pytest.raises(ParameterError):
        swarmscope.hunt(CORRECT, **options)
