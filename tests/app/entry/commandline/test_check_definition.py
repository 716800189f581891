"""A workflow definition in place of a scenario, and the mocks that `check` writes for it."""

import json
import shlex
from pathlib import Path

import pytest

import swarmscope
from app.entry.commandline.cli import main
from tests.scenarios.workflow.support import machine, save, state
from tests.support.cli import command_error, command_output

pytestmark = pytest.mark.integration

ORDER = machine(
    Kind=state("Choice", Choices=[{"Variable": "$.kind", "StringEquals": "gift", "Next": "Done"}], Default="Charge"),
    Charge=state(
        "Task",
        Resource="arn:aws:states:::lambda:invoke",
        OutputPath="$.Payload.receipt",
        Retry=[{"ErrorEquals": ["Busy"]}],
        Catch=[{"ErrorEquals": ["States.ALL"], "Next": "Failed"}],
        Next="Done",
    ),
    Done=state("Succeed"),
    Failed=state("Fail"),
)


def stack(*names):
    resource = {"Type": "AWS::Serverless::StateMachine", "Properties": {"DefinitionUri": "order.asl.json"}}
    return {"Resources": dict.fromkeys(names, resource)}


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    save(tmp_path, "order.asl.json", ORDER)
    save(tmp_path, "template.json", stack("Order"))


def results(capsys, *args):
    return json.loads(command_output(capsys, "run", *args, "--json"))


def test_the_report_marks_generated_data_and_lists_what_was_never_reached(capsys):
    text = command_output(capsys, "run", "order.asl.json")
    assert "generated_input" in text and "Charge → Failed (Catch)" in text and "runs all generated cases" in text
    unreached = results(capsys, "order.asl.json")["unreached"]
    assert {"type": "state", "state": "Failed"} in unreached
    assert {"type": "catch", "state": "Charge", "next": "Failed"} in unreached
    assert results(capsys, "order.asl.json", "-p", "executions=20")["unreached"] == []


def test_the_old_form_generates_nothing_by_default(run_cli):
    (execution,) = json.loads(run_cli("run workflow -p definition=order.asl.json --json", 1).out)["executions"]
    assert execution["error"] == "States.Runtime" and "generated_input" not in execution


@pytest.mark.parametrize(
    "source",
    [
        ["order.asl.json"],
        ["template.json"],
        ["order.asl.json", "-p", "input={}"],
        ["workflow", "-p", "definition=template.json", "-p", "data=generated"],
    ],
)
def test_a_recording_replays_without_its_files(capsys, source):
    status = main(["run", *source, "-p", "executions=6", "--record", "run.swarm"])
    assert status == ("input={}" in source)  # an empty input gives an evaluation error
    for file in ("order.asl.json", "template.json"):
        Path(file).unlink()
    assert "was not changed" in command_output(capsys, "replay", "run.swarm", "--verify")


def test_hunt_and_sweep_take_a_definition(capsys):
    assert "No violation found" in command_output(capsys, "hunt", "template.json", "--budget", "10", "--jobs", "1")
    Path("order.asl.json").rename("a,b.json")
    report = command_output(capsys, "sweep", "a,b.json", "-p", "workers=1,2", "--seeds", "2", "--jobs", "1")
    assert "definition=a,b.json -p data=generated" in report


def test_a_strict_hunt_passes_a_correct_definition_and_does_not_replace_it(capsys):
    text = command_output(capsys, "hunt", "order.asl.json", "--budget", "30", "--jobs", "1", "--strict")
    assert "No violation found" in text and "redefine" not in text


def test_python_takes_a_definition_file_and_python_values():
    sim = swarmscope.simulate(Path("order.asl.json"), {"input": {"kind": "gift", "note": None}})
    assert sim.result_tables()["executions"][0]["output"] == {"kind": "gift", "note": None}
    rows = swarmscope.sweep("order.asl.json", {"input": [{"kind": "gift"}, {"kind": "x"}]}, seeds=1, jobs=1)
    assert [row["metrics"]["effects"] for row in rows] == [0, 1]
    with pytest.raises(swarmscope.ParameterError, match="cannot be written as JSON"):
        swarmscope.simulate("workflow", {"input": {"items": {1, 2}}})


def test_the_written_mocks_reach_every_state_without_generated_data(capsys):
    commands = (
        command_output(capsys, "check", "order.asl.json", "--write-mocks", "mocks.json")
        .partition("and run:\n")[2]
        .splitlines()
    )
    runs = [results(capsys, *shlex.split(command)[2:], "-p", "data=given") for command in commands]
    assert {name for run in runs for name in run["executions"][0]["states"]} == set(ORDER["States"])
    assert {run["executions"][0].get("error") for run in runs} == {None}
    assert sum(run["metrics"]["retries"] for run in runs) > 0
    assert list(json.loads(Path("mocks.json").read_text())) == ["StateMachines", "MockedResponses"]


def lost_in_catch(**fields):
    catch = [{"ErrorEquals": ["States.ALL"], "Next": "Finish", **fields}]
    return machine(
        Charge=state("Task", ResultPath=None, Catch=catch, Next="Finish"), Finish=state("Pass", InputPath="$.orderId")
    )


def test_check_reports_an_evaluation_error_and_a_run_that_repeats_it(run_cli, tmp_path):
    save(tmp_path, "catch.json", lost_in_catch())
    assert run_cli("check catch.json", 1).out.startswith("✗ catch.json has 1 evaluation error\n")
    report = json.loads(run_cli("check catch.json --json", 1).out)
    [error] = report["evaluation_errors"]
    assert report["valid"] and error["message"].startswith("States.Runtime: the state Finish failed in InputPath")
    assert (report["evidence"]["runs"], report["evidence"]["faults"]) == (2, ["task error"])
    sim = swarmscope.simulate("workflow", report["evidence"]["evaluation_error"]["params"])
    assert sim.result_tables()["executions"][1]["error"] == "States.Runtime"


def catching_jsonata(error):
    task = state("Task", Output="{% $error('no') %}", Catch=[{"ErrorEquals": [error], "Next": "B"}])
    return machine({"QueryLanguage": "JSONata"}, A=task, B=state("Succeed"))


@pytest.mark.parametrize(
    "command",
    [
        ["check"],
        ["run", "-p", "executions=2"],
        ["hunt", "--budget", "5", "--jobs", "1"],
        ["sweep", "-p", "executions=2", "--seeds", "2", "--jobs", "1"],
    ],
)
@pytest.mark.parametrize(
    ("definition", "status"),
    [
        (lost_in_catch(), 1),
        (lost_in_catch(ResultPath="$.error"), 0),
        (catching_jsonata("States.ALL"), 1),
        (catching_jsonata("States.QueryEvaluationError"), 0),
    ],
)
def test_an_evaluation_error_fails_unless_the_definition_expects_it(tmp_path, command, definition, status):
    file = save(tmp_path, "mine.json", definition)
    assert main([*command, file]) == status


@pytest.mark.parametrize("is_nested", [False, True])
def test_a_catch_does_not_hide_a_state_that_always_fails(capsys, tmp_path, is_nested):
    faulty = state("Task", Resource="arn:aws:states:::lambda:invoke", ResultSelector={"id.$": "$.id"})
    charge = state("Parallel", Branches=[machine(Inner=faulty)]) if is_nested else faulty
    charge["Catch"] = [{"ErrorEquals": ["States.ALL"], "Next": "Done"}]
    file = save(tmp_path, "mine.json", machine(Kind=ORDER["States"]["Kind"], Charge=charge, Done=state("Succeed")))
    assert main(["check", file, "--strict"]) == 1
    assert "failed in ResultSelector.id.$" in capsys.readouterr().err


def test_check_is_inconclusive_if_no_case_ends(capsys, tmp_path):
    loop = state("Choice", Choices=[{"Variable": "$.more", "BooleanEquals": True, "Next": "A"}], Default="B")
    file = save(tmp_path, "loop.json", machine(A=loop, B=state("Task", Resource="arn:aws:states:::eks:call")))
    assert main(["check", file, "--strict", "-p", 'input={"more": true}']) == 1
    text = capsys.readouterr().out
    assert "Inconclusive: no generated case ended" in text and "did not reach B" in text and "not checked: B" in text


def test_writing_mocks_overwrites_nothing_without_force(capsys):
    Path("mocks.input.json").write_text("mine")
    assert "already exists" in command_error(capsys, "check", "order.asl.json", "--write-mocks", "mocks.json")
    assert (Path("mocks.input.json").read_text(), Path("mocks.json").exists()) == ("mine", False)
    assert "is an input" in command_error(
        capsys, "check", "template.json", "--write-mocks", "order.asl.json", "--force"
    )
    written = json.loads(
        command_output(capsys, "check", "order.asl.json", "--write-mocks", "mocks.json", "--force", "--json")
    )
    assert written["test_cases"][0] == {"name": "Default", "input": "mocks.input.json"}


def test_check_validates_all_state_machines_and_the_other_commands_need_one(capsys, tmp_path):
    save(tmp_path, "template.json", stack("One", "Two"))
    assert command_output(capsys, "check", "template.json").count("is a valid definition with 4 states") == 2
    for command in (["run"], ["hunt"], ["check", "--write-mocks", "mocks.json"]):
        assert "2 state machines: One, Two" in command_error(capsys, *command, "template.json")
    assert results(capsys, "template.json", "-p", "state_machine=Two")["executions"][0]["definition"] == "Two"


@pytest.mark.parametrize(
    ("args", "message"),
    [
        (["check", "raft", "--write-mocks", "mocks.json"], "needs a definition file"),
        (["check", "order.asl.json", "--write-mocks", "-"], "name a file such as mocks.json"),
        (["check", "order.asl.json", "-p", "workers=2"], "-p workers has no effect"),
        (["run", "order.asl.json", "-p", "definition=order"], "remove -p definition"),
        (["run", "order.asl.json", "-p", "state_machine=X"], "applies to a CloudFormation template"),
        (["run", "order.asl.json", "--record", "order.asl.json", "--force"], "is an input"),
        (["run", "template.json", "--record", "order.asl.json", "--force"], "is an input"),
        (["run", "ordr.asl.json"], "did you mean 'order.asl.json'"),
    ],
)
def test_a_mistake_is_refused(capsys, args, message):
    assert message in command_error(capsys, *args)


@pytest.mark.parametrize("command", ["check", "run", "hunt --budget 1 --jobs 1"])
@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("'1 + 2' ~> $eval", "$eval is not supported"),
        ("$map(['1', '2'], $eval)", "$eval is not supported"),
        ("$states.input.x ?? 5", "without the operator ??"),
        ("$states.input.x?:(5)", "without the operator ?:"),
        ("${Limit} ?? 5", "without the operator ??"),
    ],
)
def test_jsonata_that_aws_lacks_is_refused(run_cli, write, command, expression, message):
    assert message in run_cli(f"{command} {write('a.asl.json', passing(expression))}", 2).err


@pytest.mark.parametrize(
    "expression",
    [
        "'$eval'",
        "($eval := 3; $eval)",
        "'a ?? b ?: c' /* ?? */",
        "$contains('ab', /(?:a)b??/)",
        "{'a??': 1}.`a??`",
        "function($a)<s?:s>{ $a }('a')",
    ],
)
def test_jsonata_that_only_resembles_what_aws_lacks_runs(run_cli, write, expression):
    assert not run_cli(f"run {write('a.asl.json', passing(expression))}").err


def passing(expression):
    return json.dumps(machine({"QueryLanguage": "JSONata"}, A=state("Pass", Output=f"{{% {expression} %}}")))


def test_a_jsonpath_state_in_a_jsonata_state_machine_is_refused(run_cli, tmp_path):
    file = save(tmp_path, "a.json", machine({"QueryLanguage": "JSONata"}, A=state("Pass", QueryLanguage="JSONPath")))
    assert "AWS rejects a JSONPath state" in run_cli(f"run {file}", 2).err


def test_a_map_that_returns_the_metadata_of_its_iterations_is_refused(run_cli, tmp_path):
    processor = machine({"ProcessorConfig": {"Mode": "DISTRIBUTED"}}, Work=state("Task"))
    each = state("Map", ItemProcessor=processor, ResultWriter={"WriterConfig": {"Transformation": "NONE"}})
    assert "use COMPACT or FLATTEN" in run_cli(f"run {save(tmp_path, 'a.json', machine(Each=each))}", 2).err
