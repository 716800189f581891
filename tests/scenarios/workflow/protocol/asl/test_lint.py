"""Warnings about valid definitions that probably contain a mistake."""

import pytest

from app.entry.commandline.cli import main
from scenarios.workflow.protocol.inputs.loading import BUILT_IN, load_definition
from tests.scenarios.workflow.support import machine, run, save, state

JSONATA = {"QueryLanguage": "JSONata"}


def vote(**fields):
    return state("Task", Resource="swarmscope:approve", **fields)


def retrying(*names):
    return state("Task", Retry=[{"ErrorEquals": names}])


def warnings_of(folder, only_state):
    return [warning.message for warning in load_definition(save(folder, "a.json", machine(A=only_state))).warnings]


@pytest.mark.parametrize(
    ("mistake", "message"),
    [
        (state("Task", Resource="swarmscope:approval"), "did you mean 'swarmscope:approve'?"),
        (state("Task", Resource="Swarmscope:vote"), "did you mean 'swarmscope:approve'?"),
        (state("Task", Resource="swarmscop:approve"), "did you mean 'swarmscope:approve'?"),
        (vote(Parameters={"quorum": 4}), "ignores 'quorum'; did you mean 'Quorum'?"),
        (vote(Parameters={"Qourum.$": "$.n"}), "did you mean 'Quorum.$'?"),
        (vote(**JSONATA, Arguments={"QUORUM": 4}), "did you mean 'Quorum'?"),
        (vote(Parameters={"TimeoutSeconds": 4}), "set TimeoutSeconds on the state"),
        (retrying("Busy", "States.Timout"), "did you mean 'States.Timeout'?"),
        (retrying("states.all"), "did you mean 'States.ALL'?"),
        (state("Fail", Error="States.Mine"), "without the prefix 'States.'"),
        (state("Task", Parameters={"a": "$.name"}), "'$.name' is used as text and is not evaluated; end the field"),
        (state("Task", ResultSelector={"a": {"b": "$$.Task.Token"}}), "end the field name in .$"),
        (state("Pass", Assign={"a": "States.UUID()"}), "end the field name in .$"),
        (state("Pass", Parameters={"a": ["$.name"]}), "States.Array"),
        (state("Pass", Result={"a.$": "$.name"}), "replace Result with Parameters"),
        (state("Fail", Cause="$.cause"), "use CausePath"),
        (state("Task", Parameters={"a": "{% 1 %}"}), 'needs "QueryLanguage": "JSONata"'),
        (state("Fail", Cause="{% 1 %}"), 'needs "QueryLanguage": "JSONata"'),
        (state("Pass", **JSONATA, Output="$states.input"), "between {% and %}"),
        (state("Pass", **JSONATA, Output=" {% 1 %} "), "remove the spaces outside {% and %}"),
        (state("Pass", **JSONATA, Output={"a.$": "$.name"}), "the suffix .$ has no effect in JSONata"),
    ],
)
def test_a_probable_mistake_gives_one_warning(tmp_path, mistake, message):
    (warning,) = warnings_of(tmp_path, mistake)
    assert message in warning


@pytest.mark.parametrize(
    "correct",
    [
        vote(Parameters={"Quorum.$": "$.n", "Question": "Ship it?", "Amount": 3}),
        state("Task", Resource="payments:approve", Parameters={"quorum": 4}),
        retrying("States.Permissions", "States.Http.StatusCode.429", "Timout"),
        state("Pass", Parameters={"price": "$5", "cents": "$.99", "version": "$LATEST", "name": "${Name}"}),
    ],
)
def test_similar_values_give_no_warning(tmp_path, correct):
    assert warnings_of(tmp_path, correct) == []


@pytest.mark.integration
def test_built_in_definitions_give_no_warning():
    assert [warning for name in BUILT_IN for warning in load_definition(name).warnings] == []


@pytest.mark.integration
def test_check_run_and_redefine_show_the_warning(tmp_path, capsys):
    path = save(tmp_path, "a.json", machine(A=state("Task", Resource="swarmscope:approval")))
    for args in (["check", path], ["run", "workflow", "-p", f"definition={path}"]):
        assert main(args) == 0
        assert "line 6, column 4: the Resource 'swarmscope:approval' is not built in" in capsys.readouterr().err
    assert "a: the Resource 'swarmscope:approval'" in run(f"at 1s redefine {path}").warnings[0]


@pytest.mark.parametrize(
    ("suffix", "fields", "problem"),
    [
        (".waitForTaskToken", {}, "does not send its task token"),
        (".waitForTaskToken", {"Parameters": {"a.$": "$$.Execution.Id"}}, "pass $$.Task.Token in Parameters"),
        (".waitForTaskToken", {**JSONATA, "Arguments": "{% $states.input %}"}, "Task.Token in Arguments"),
        (".waitForTaskToken", {"Parameters": {"a.$": "$$"}}, ""),
        (".waitForTaskToken", {"Parameters": {"a.$": "$$['Task']['Token']"}}, ""),
        (".waitForTaskToken", {**JSONATA, "Arguments": "{% $states.context.Task %}"}, ""),
        ("", {"Parameters": {"a.$": "$$.Task.Token"}}, "does not wait for a callback"),
        ("", {**JSONATA, "Arguments": {"a": "{% $states.context.Task.Token %}"}}, "does not wait for a callback"),
        ("", {"Parameters": {"a.$": "$$"}}, ""),
        (".sync", {"Parameters": {"a.$": "$$.Task.Token"}}, ""),
        ("${Suffix}", {"Parameters": {"a.$": "$$.Task.Token"}}, ""),
    ],
)
def test_a_task_token_must_agree_with_the_resource(tmp_path, suffix, fields, problem):
    found = warnings_of(tmp_path, state("Task", Resource=f"arn:aws:states:::ecs:runTask{suffix}", **fields))
    assert [problem in warning for warning in found] == ([True] if problem else [])
