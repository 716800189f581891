"""A recording or a link holds only what its run used of each input, and gives the same run."""

import json
import zlib
from base64 import b64decode
from pathlib import Path

import pytest

from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.loader import open_recording
from app.runs.recordings.reader import read
from app.runs.recordings.trust import Trust
from engine.base.duration import SECOND
from scenarios.launch import launch
from tests.scenarios.workflow.support import machine, state

pytestmark = pytest.mark.integration

TEMPLATE = """\
# PRIVATE
Parameters:
  Delay: {Type: Number, Default: 2, Description: PRIVATE}
  Unused: {Type: String, Default: PRIVATE}
Conditions:
  IsLong: !Equals [!Ref Delay, 300]
Resources:
  Billing: {Type: AWS::Serverless::Function, Properties: {Environment: {Variables: {STRIPE_KEY: PRIVATE}}}}
  Orders:
    Type: AWS::Serverless::StateMachine
    Properties:
      Role: PRIVATE
      DefinitionSubstitutions: {Delay: !Ref Delay, Text: !If [IsLong, PRIVATE, Zürich], Unused: PRIVATE}
      DefinitionUri: orders.json
"""
DEFINITION = machine(
    {"Comment": "PRIVATE"},
    Pause=state("Wait", Seconds="${Delay}", Comment="PRIVATE", Next="Comment"),
    Comment=state("Task", ResultSelector={"Comment": "${Text}", "data": {"Ref": "x"}, "all.$": "$"}),
)
PLAIN = """\
# PRIVATE
StartAt: A
States:
  A: {Type: Task, Resource: work, ResultPath: $.result, Retry: [{ErrorEquals: [Busy]}], End: true}  # PRIVATE
"""
MOCKS = {
    "StateMachines": {
        "a": {"TestCases": {"busy": {"A": "Busy"}, "PRIVATE": {"A": "Other"}}},
        "PRIVATE": {"TestCases": {}},
    },
    "MockedResponses": {
        "Busy": {"0-1": {"Throw": {"Error": "Busy", "Cause": "later"}}, "2": {"Return": [None, -1, 1e-07, "no"]}},
        "Other": {"0": {"Return": "PRIVATE"}},
    },
}

CASES = {
    "template": ("workflow -p definition={}/t.yaml", {"t.yaml": TEMPLATE, "orders.json": json.dumps(DEFINITION)}),
    "template-and-copy": (
        "workflow -p definition={0}/t.yaml -p definition_uri={0}/copy.json -p data=generated",
        {"t.yaml": TEMPLATE, "copy.json": json.dumps(DEFINITION)},
    ),
    "definition-input-mocks": (
        "workflow -p definition={0}/a.asl.yaml -p input={0}/in.yaml -p mocks={0}/m.yaml -p test_case=busy",
        {"a.asl.yaml": PLAIN, "in.yaml": "name: Zoë 😀 # PRIVATE", "m.yaml": json.dumps(MOCKS)},
    ),
}


def contents_of(path):
    """Return the text of a recording, and of each file in it."""
    files = [zlib.decompress(b64decode(stored.data)).decode() for stored in read(str(path)).inputs.values()]
    return "\n".join([Path(path).read_text(encoding="utf-8"), *files])


@pytest.mark.parametrize("case", CASES)
def test_a_recording_holds_only_what_the_run_used(run_cli, tmp_path, case):
    arguments, files = CASES[case]
    folder = tmp_path / "PRIVATE"
    folder.mkdir()
    for name, text in files.items():
        (folder / name).write_text(text, encoding="utf-8")
    recording = tmp_path / "r.swarm"
    run = f"run {arguments.format(folder.as_posix())} --seed 1 --until 20 --json"
    original = json.loads(run_cli(f"{run} --record {recording.as_posix()}").out)
    assert read(str(recording)).inputs
    assert "PRIVATE" not in contents_of(recording)
    for name in files:
        (folder / name).unlink()
    assert "the replay matches" in run_cli(f"replay {recording.as_posix()} --verify").out
    restored, _ = open_recording(str(recording), Trust(None))
    replayed = launch(restored.kind, restored.params, 1)
    replayed.finish(20 * SECOND)
    assert replayed.digest == original["digest"]
    assert replayed.result_tables().get("executions") == original.get("executions")


def test_the_header_of_a_link_holds_only_what_the_run_used_of_inline_values():
    resource = {"Type": "AWS::Serverless::StateMachine", "Properties": {"Definition": machine(A=state("Task"))}}
    template = {"Resources": {"a": resource, "PRIVATE": {}}}
    params = {"definition": json.dumps(template), "mocks": json.dumps(MOCKS), "test_case": "busy"}
    header = "\n".join(RecordingHeader("workflow", launch("workflow", params, 1).scenario, params, 1).lines(None))
    assert "later" in header and "PRIVATE" not in header
