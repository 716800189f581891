"""`run`, `check` and `hunt` state the evidence of a pass in one form, and `--strict` fails a result without any."""

import json

import pytest

from app.entry.commandline.cli import main
from tests.support.cli import command_output

pytestmark = pytest.mark.integration

SCENARIO = '''
from swarmscope import Agent, Role, Scenario, safety

class Peer(Agent):
    def on_start(self):
        self.ctx.broadcast(1)

    def on_message(self, sender, message):
        self.ctx.note("stored")

class Copy(Scenario):
    """Peers exchange a value."""
    name = "copy"
    title = "Copy"
    roles = (Role("p{}", Peer, 2),)

    @safety("stored", only_if=lambda sim, noted: CONDITION)
    def integrity(self, sim, noted, memory):
        """Nothing goes wrong."""
        return ""

SCENARIO = Copy
'''
SEARCHES = [("hunt", "--budget", "20"), ("hunt", "--exhaustive", "1")]


@pytest.fixture(autouse=True)
def scenario_files(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "checked.py").write_text(SCENARIO.replace("CONDITION", "True"))
    (tmp_path / "unchecked.py").write_text(SCENARIO.replace("CONDITION", "False"))


def rejected(capsys, *arguments):
    """Return the output and the error of a command that fails only with --strict."""
    assert main(arguments) == 0
    capsys.readouterr()
    assert main([*arguments, "--strict"]) == 1
    return capsys.readouterr()


@pytest.mark.parametrize("command", [("run",), ("check",), *SEARCHES], ids=" ".join)
def test_only_a_result_with_evidence_passes(capsys, command):
    evidence = json.loads(command_output(capsys, *command, "./checked.py", "--strict", "--json"))["evidence"]
    assert (evidence["inconclusive"], evidence["exercised"]) == (None, ["integrity"])
    assert bool(evidence["faults"]) == (command != ("run",))
    out, err = rejected(capsys, *command, "./unchecked.py")
    assert "? Inconclusive: no safety invariant was exercised (integrity: " in out
    assert "\nInvariants exercised: none; never exercised: integrity\nOperations completed: " in out
    assert "No violation" not in out and "✓ OK" not in out and "--strict: the result is inconclusive" in err


@pytest.mark.parametrize("search", SEARCHES, ids=" ".join)
def test_the_evidence_does_not_depend_on_the_number_of_jobs(capsys, search):
    one, two = (json.loads(command_output(capsys, *search, "./checked.py", "--json", "--jobs", jobs)) for jobs in "12")
    assert one["evidence"] == two["evidence"] and one["evidence"]["runs"] == one["runs"]


@pytest.mark.parametrize(("budget", "reason"), [("1", "the first fault"), ("3", "the search had tried every run")])
def test_an_exhaustive_search_must_be_complete(capsys, budget, reason):
    output = rejected(capsys, "hunt", "./checked.py", "--exhaustive", "1", "--budget", budget, "--jobs", "1")
    assert f"the budget ended before {reason}" in output.err


def test_each_side_of_a_comparison_has_its_own_evidence(capsys):
    out, err = rejected(capsys, "run", "delegation", "--events", "0", "--json")
    assert all(side["evidence"]["inconclusive"] for side in json.loads(out).values()) and "--strict: Central: " in err
    assert (
        command_output(capsys, "run", "delegation", "--events", "1000", "--strict").count("✓ No violation found.") == 2
    )


def test_an_evaluation_error_of_a_workflow_fails_but_a_fail_state_does_not(run_cli, tmp_path):
    def define(**state):
        (tmp_path / "flow.json").write_text(json.dumps({"StartAt": "A", "States": {"A": state}}))

    define(Type="Fail", Error="Declined")
    assert "Operations completed: 1;" in run_cli("run flow.json --strict -p executions=1").out
    define(Type="Pass", Parameters={"sum.$": "States.StringToJson('[')"}, End=True)
    assert "✗ Evaluation error in e-1: States.IntrinsicFailure" in run_cli("run flow.json", 1).out
    out = run_cli("hunt flow.json --budget 5 --jobs 1", 1).out
    command = out.partition("The error occurs in: swarmscope ")[2].splitlines()[0]
    assert "States.IntrinsicFailure" in run_cli(command, 1).out
