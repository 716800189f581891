"""A recording or a link holds only what its run used of each input, and gives the same run."""

import json
import zlib
from base64 import b64decode
from pathlib import Path

import pytest

from app.runs.recordings.header import RecordingHeader
from app.runs.recordings.inputs import snapshot_inputs
from app.runs.recordings.loader import open_recording
from app.runs.recordings.reader import read
from app.runs.recordings.trust import Trust
from scenarios.common.tasks import read_tasks
from scenarios.common.traces import read_trace_file
from scenarios.inputs.excerpts import input_excerpts
from scenarios.inputs.topology import read_topology
from scenarios.knowledge.protocol.datasets import initial_facts
from scenarios.launch import launch
from scenarios.voting.protocol.preflib import read_preflib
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
TRACE = """\
PRIVATE export
email;date;time;service (ms);priority
PRIVATE;2025-01-02;10:00:03;1,5;high
# PRIVATE
PRIVATE;2025-01-02;10:00:00;;
PRIVATE;2025-01-02;10:00:01.234;2500;low
"""
TASKS = """\
PRIVATE plan
owner;id;size (ms);description;after;deadline
PRIVATE;#17;1500,5;"Cut; ""sand"" it";;9
# PRIVATE
PRIVATE;sum;500;;#17:0.5;
PRIVATE;a b;250;Zürich;sum|#17;12
"""
BALLOTS = """\
# TITLE: PRIVATE
# ALTERNATIVE NAME 7: Zürich
# ALTERNATIVE NAME 2: Bern #2
# ALTERNATIVE NAME 3: Chur
4: 2,{3,7} # PRIVATE
3: 7
1: {}
"""
EDGES = """\
PRIVATE network
source,target,latency_ms,owner
PRIVATE-1,b,20.5,PRIVATE
b,c,,PRIVATE
# PRIVATE
c,PRIVATE-1,0,PRIVATE
"""
GRAPHML = """\
<graphml xmlns="http://graphml.graphdrawing.org/xmlns"><!-- PRIVATE -->
<key id="k" for="node" attr.name="password" attr.type="string"/><graph edgedefault="undirected">
<node id="a"><data key="k">PRIVATE</data></node><node id="alone"/><node id="c"/><edge source="c" target="a"/>
</graph></graphml>
"""
TURTLE = r"""
@prefix : <http://example.org/> .  # PRIVATE
@prefix unused: <http://PRIVATE.example.org/> .
:bike a :cycle ; :name "Vélo \"1\"\n"@fr, "Rad" ; :weight 9.50, 07, true ; :part [ :colour <red> ], (:a :b) .
"""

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
    "trace": ("scaling -p trace={}/t.csv", {"t.csv": TRACE}),
    "tasks": ("scheduling -p tasks={}/t.csv", {"t.csv": TASKS}),
    "tasks-as-jobs": ("negotiation -p mode=resources -p tasks={}/t.csv", {"t.csv": "size,owner\n1,PRIVATE\n2,PRIVATE"}),
    "ballots": ("voting -p profile={}/b.toi", {"b.toi": BALLOTS}),
    "edge-list": ("gossip -p topology={}/ring", {"ring": EDGES}),
    "graphml": ("gossip -p protocol=rumour -p topology={}/net.graphml", {"net.graphml": GRAPHML}),
    "dataset": ("knowledge -p dataset={}/d.ttl", {"d.ttl": TURTLE}),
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
    replayed.finish(20)
    assert replayed.digest == original["digest"]
    assert replayed.result_tables().get("executions") == original.get("executions")


def test_the_header_of_a_link_holds_only_what_the_run_used_of_inline_values():
    resource = {"Type": "AWS::Serverless::StateMachine", "Properties": {"Definition": machine(A=state("Task"))}}
    template = {"Resources": {"a": resource, "PRIVATE": {}}}
    params = {"definition": json.dumps(template), "mocks": json.dumps(MOCKS), "test_case": "busy"}
    header = "\n".join(RecordingHeader("workflow", launch("workflow", params, 1).scenario, params, 1).lines(None))
    assert "later" in header and "PRIVATE" not in header


@pytest.mark.parametrize(
    ("scenario", "name", "text", "value_of"),
    [
        ("scaling", "trace", TRACE, lambda path: list(read_trace_file(path))),
        ("scheduling", "tasks", TASKS, read_tasks),
        ("voting", "profile", BALLOTS, lambda path: read_preflib(path)[:2]),
        ("gossip", "topology", EDGES, lambda path: read_topology(path).links),
        ("knowledge", "dataset", TURTLE, lambda path: initial_facts(path, 1)),
    ],
    ids=["trace", "tasks", "ballots", "topology", "dataset"],
)
def test_an_excerpt_reads_to_the_same_value_as_its_file(write, scenario, name, text, value_of):
    path = str(write("input.txt", text))
    excerpt = input_excerpts(launch(scenario, {name: path}, 1).scenario)[name]
    assert value_of(str(write("excerpt.txt", excerpt))) == value_of(path)


OWN_SCENARIO = """\
from swarmscope import Agent, LoadParams, Role, Scenario


class Mine(Scenario):
    name = "mine"
    title = "Mine"
    Params = LoadParams
    roles = (Role("a-{}", Agent, count=3),)
"""


def test_a_users_scenario_keeps_its_own_file_whole_and_the_labels_of_its_topology(write):
    edges = '# PRIVATE\na,"Zürich & ""b"""\na,c\n'
    params = {"trace": str(write("t.csv", TRACE)), "topology": str(write("net.csv", edges))}
    sim = launch(write("mine.py", OWN_SCENARIO), params, 1)
    stored = {name: zlib.decompress(b64decode(file.data)) for name, file in snapshot_inputs(sim.scenario).files.items()}
    assert stored["trace"] == Path(params["trace"]).read_bytes()
    assert b"PRIVATE" not in stored["topology"]
    assert read_topology(str(write("copy.csv", stored["topology"].decode()))).labels == ("a", 'Zürich & "b"', "c")


def test_a_variant_of_a_built_in_scenario_stores_only_what_its_reader_used(run_cli, tmp_path):
    variant, trace, recording = (tmp_path / name for name in ("variant.py", "t.csv", "r.swarm"))
    variant.write_text("from scenarios.scaling.scenario import Scaling\nclass Mine(Scaling):\n    pass\n", "utf-8")
    trace.write_text(TRACE, encoding="utf-8")
    run_cli(f"run {variant} -p trace={trace} --until 5 --record {recording}")
    stored = open_recording(str(recording), Trust(str(variant)))[0].inputs["trace"]
    assert b"PRIVATE" not in zlib.decompress(b64decode(stored.data))
    run_cli(f"replay {recording} --scenario {variant} --verify")
