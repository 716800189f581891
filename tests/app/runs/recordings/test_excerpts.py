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
from scenarios.common.tasks import MAX_LINES, TaskParams, read_tasks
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


def own_scenario(statement, top=""):
    return f"{top}\n{OWN_SCENARIO}\n    def begin(self, sim):\n        {statement}\n"


def stored_inputs(sim):
    return {name: zlib.decompress(b64decode(file.data)) for name, file in snapshot_inputs(sim.scenario).files.items()}


WITH_ADDRESSES = {
    "trace": "time,service,email\n1,1,ann@example.com\n",
    "topology": "from,to,email\na,b,ann@example.com\nb,c,\n",
}


@pytest.mark.parametrize(
    ("statement", "top"),
    [
        ("read_trace(self.params)", ""),
        ("print(f'{self.params.trace} on {self.params.topology}')", "import math"),
        ("read_trace(self.params) if self.params.trace else open", ""),
        ("open, read_trace(self.params), sim.trace, sim.topology", "import networkx"),
        ("read_trace(self.params), attrgetter('time')", "import logging\nfrom operator import attrgetter"),
        ("read_trace(self.params), msgspec.to_builtins([1])", "import logging, msgspec"),
    ],
)
def test_a_users_scenario_stores_only_what_the_built_in_readers_used(write, statement, top):
    params = {name: write(f"{name}.csv", text) for name, text in WITH_ADDRESSES.items()}
    sim = launch(write("mine.py", own_scenario(statement, f"from swarmscope import read_trace\n{top}")), params, 1)
    stored = stored_inputs(sim)
    assert stored.keys() == params.keys() and b"example.com" not in b"".join(stored.values())
    assert " ".join(sim.input_warnings).count("ignored column 'email'") == 2


@pytest.mark.parametrize("name", WITH_ADDRESSES)
@pytest.mark.parametrize(
    ("statement", "top"),
    [
        ("open(self.params.NAME, 'rb').close()", ""),
        ("path = f'{self.params.NAME}'; Path(path).read_bytes()", "from pathlib import Path"),
        ("Path(getattr(self.params, 'NAME')).read_bytes()", "from pathlib import Path"),
        ("open(attrgetter('params.NAME')(self), 'rb').close()", "from operator import attrgetter"),
        ("linecache.getline(self.params.NAME, 1)", "import linecache"),
        ("pass", "def later(params):\n    import pandas\n    return pandas.read_csv(params.NAME)"),
    ],
)
def test_a_file_that_the_author_also_reads_stays_whole_and_has_no_ignored_column(write, name, statement, top):
    params = {name: write(f"{name}.csv", text) for name, text in WITH_ADDRESSES.items()}
    sim = launch(write("mine.py", own_scenario(statement, top).replace("NAME", name)), params, 1)
    whole = [one for one, content in stored_inputs(sim).items() if content == WITH_ADDRESSES[one].encode()]
    [warning] = [text for text in sim.input_warnings if "ignored column" in text]
    assert whole == [name] and not warning.startswith(name)


def test_a_file_stays_whole_if_the_author_takes_all_parameters_at_once(write):
    source = own_scenario("p = self.params; open(msgspec.to_builtins(p)['trace'], 'rb').close()", "import msgspec")
    sim = launch(write("mine.py", source), {"trace": write("t.csv", WITH_ADDRESSES["trace"])}, 1)
    assert stored_inputs(sim)["trace"] == WITH_ADDRESSES["trace"].encode()


def test_an_attribute_called_open_reads_no_file(write):
    source = own_scenario("self.open = 0; self.label = f'{self.params.trace}: {self.open} open'")
    sim = launch(write("mine.py", source), {"trace": write("t.csv", WITH_ADDRESSES["trace"])}, 1)
    assert b"example.com" not in stored_inputs(sim)["trace"]


SECOND_TRACE = """\
from typing import Annotated
from msgspec.structs import replace
from swarmscope import LoadParams, param, read_trace

class Params(LoadParams, frozen=True, kw_only=True):
    night: Annotated[str, param("a second trace")] = ""

    def file_parameters(self):
        return (*super().file_parameters(), "night")
"""


def test_a_parameter_of_the_authors_that_goes_to_a_built_in_reader_stores_only_what_that_used(write):
    source = own_scenario("read_trace(replace(self.params, arrivals='trace', trace=self.params.night))", SECOND_TRACE)
    path = write("mine.py", source.replace("Params = LoadParams", "Params = Params"))
    stored = stored_inputs(launch(path, {"night": write("night.csv", WITH_ADDRESSES["trace"])}, 1))
    assert stored == {"night": b"time (s),service (s),priority\n1,1\n"}


def test_a_large_file_of_the_authors_does_not_make_the_trace_whole(write, monkeypatch):
    monkeypatch.setattr("app.runs.recordings.inputs.MAX_EMBEDDED_BYTES", 100)
    source = own_scenario("open(self.params.night, 'rb').close()", SECOND_TRACE)
    path = write("mine.py", source.replace("Params = LoadParams", "Params = Params"))
    params = {"trace": write("t.csv", WITH_ADDRESSES["trace"]), "night": write("night.txt", "x" * 200)}
    files = snapshot_inputs(launch(path, params, 1).scenario).files
    assert files["night"].path and b"example.com" not in zlib.decompress(b64decode(files["trace"].data))


def test_a_variant_that_reads_its_task_file_keeps_it_whole(write):
    source = "from scenarios.scheduling.scenario import Scheduling\nclass Mine(Scheduling):\n"
    source += "    def owners(self):\n        return open(self.params.tasks).read()\n"
    text = "id,size,owner\na,1,ann\n"
    sim = launch(write("variant.py", source), {"tasks": write("t.csv", text)}, 1)
    assert (stored_inputs(sim), sim.input_warnings) == ({"tasks": text.encode()}, ())


def test_the_longest_task_file_is_stored_without_its_ignored_columns(write):
    text = "size,owner\n" + "1,ann\n" * (MAX_LINES - 1)
    excerpt = TaskParams(tasks=write("t.csv", text)).input_excerpts()["tasks"]
    assert "ann" not in excerpt and len(read_tasks(write("excerpt.csv", excerpt))) == MAX_LINES - 1


def test_a_users_scenario_keeps_the_labels_of_its_topology_if_it_asks_for_them(write):
    edges = '# PRIVATE\na,"Zürich & ""b"""\na,c\n'
    params = {"topology": str(write("net.csv", edges))}
    assert b"rich" not in stored_inputs(launch(write("mine.py", OWN_SCENARIO), params, 1))["topology"]
    stored = stored_inputs(launch(write("asks.py", own_scenario("sim.topology.label(0)")), params, 1))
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
