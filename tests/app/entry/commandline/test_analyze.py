"""`swarmscope analyze`, and the findings of `run --json`."""

import json

import pytest

from app.entry.commandline.cli import main
from tests.support.cli import command_error, command_output

pytestmark = pytest.mark.integration


@pytest.fixture
def recorded(tmp_path, capsys):
    """Return the file and the JSON results of a run with a slow agent."""
    script, file = tmp_path / "faults.txt", str(tmp_path / "run.swarm")
    script.write_text("at 2s slow a-03 5x\n")
    options = ["--preset", "demo", "--until", "20", "--script", str(script), "--record", file, "--json"]
    return file, json.loads(command_output(capsys, "run", "gossip", *options))


def test_a_recording_has_the_findings_of_its_run(recorded, capsys):
    file, results = recorded
    analysis = json.loads(command_output(capsys, "analyze", file, "--json"))
    assert (analysis["findings"], analysis["digest"]) == (results["findings"], results["digest"])
    [anomaly] = [finding for finding in results["findings"] if finding["kind"] == "anomaly"]
    assert set(anomaly) == {"kind", "agents", "time", "message", "evidence", "event"}
    assert anomaly["agents"] == ["a-03"]
    assert 2 <= anomaly["time"] < 10


def test_the_text_lists_each_finding(recorded, capsys):
    text = command_output(capsys, "analyze", recorded[0], "--every-event")
    assert text.startswith("gossip, seed 0: 2 findings in 20s")
    assert "anomaly  a-03 is slow" in text


def test_a_violated_invariant_comes_first(tmp_path, capsys):
    script, file = tmp_path / "faults.txt", str(tmp_path / "run.swarm")
    script.write_text("at 0.1s byzantine a-03,a-04,a-05 liar\n")
    assert main(["run", "gossip", "--script", str(script), "--record", file]) == 1
    capsys.readouterr()
    assert command_output(capsys, "analyze", file).splitlines()[2].split()[:3] == [
        "✗",
        "violated",
        "one-text-per-version",
    ]
    violated = json.loads(command_output(capsys, "analyze", file, "--json"))["violated"]
    assert [one["name"] for one in violated] == ["one-text-per-version"]


def test_each_fault_gets_its_verdicts_as_text_and_as_json(tmp_path, capsys):
    script, file = tmp_path / "faults.txt", str(tmp_path / "run.swarm")
    script.write_text("at 2s crash r1,r2\nat 6s restart *\nat 10s crash r0\n")
    command_output(
        capsys, "run", "pbft", "--preset", "demo", "--until", "12", "--script", str(script), "--record", file
    )
    outage, remaining = json.loads(command_output(capsys, "analyze", file, "--json"))["fault_costs"]
    assert (outage["faults"], outage["start"], outage["repaired"]) == (["crash r1,r2"], 2, 6)
    assert [effect["kind"] for effect in outage["verdicts"][-1]["effects"]] == ["stall", "less work", "delay"]
    assert (remaining["repaired"], [verdict["time"] for verdict in remaining["verdicts"]]) == (None, [12])
    text = " ".join(command_output(capsys, "analyze", file).split())
    assert "“crash r1,r2”: Recovered after an outage of 4.2 s" in text and text.count("“crash r1,r2”") == 1
    assert f"“crash r0”: {remaining['recovery']['text']}" in text


def test_each_side_is_analyzed(tmp_path, capsys):
    file = str(tmp_path / "sides.swarm")
    results = json.loads(command_output(capsys, "run", "delegation", "--until", "10", "--record", file, "--json"))
    analysis = json.loads(command_output(capsys, "analyze", file, "--json"))
    assert list(analysis) == ["Central", "Hierarchy"]
    assert [side["findings"] for side in analysis.values()] == [side["findings"] for side in results.values()]
    assert json.loads(command_output(capsys, "analyze", file, "--json", "--side", "central")) == analysis["Central"]


def test_bad_input_is_refused(recorded, capsys):
    assert "has no branch 2" in command_error(capsys, "analyze", f"{recorded[0]}#2")
    assert "missing.swarm" in command_error(capsys, "analyze", "missing.swarm")
