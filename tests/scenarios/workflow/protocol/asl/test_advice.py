"""The cause of an evaluation error says where it arose, and how to supply the missing data."""

import json

import pytest

from scenarios.workflow.protocol.asl.analysis.mistakes import data_warnings
from scenarios.workflow.protocol.asl.compiler import definition_from_text
from tests.scenarios.workflow.support import first, machine, run_definition, state, throw

READ = state("Pass", Parameters={"to": {"id.$": "$.order.id"}})


def cause(folder, definition, input=None, mocks=None):
    return first(run_definition(folder, definition, input, mocks))["cause"]


def test_a_missing_path_names_the_state_the_field_the_fix_and_the_data(tmp_path):
    assert cause(tmp_path, machine(Ship=READ), {"name": "Ada"}) == (
        "the state Ship failed in Parameters.to.id.$: the path $.order.id selects nothing; "
        'supply $.order.id in the parameter input. The data was {"name":"Ada"}'
    )


@pytest.mark.parametrize(
    ("before", "advice"),
    [
        (state("Task", Next="R"), "supply $.order.id in the result of A, with the parameter mocks"),
        (state("Task", ResultPath="$.order", Next="R"), "supply $.id in the result of A"),
        (state("Task", ResultPath="$.other", Next="R"), "supply $.order.id in the parameter input"),
        (state("Task", ResultPath=None, Next="R"), "supply $.order.id in the parameter input"),
        (
            state("Task", Resource="arn:aws:states:::lambda:invoke", OutputPath="$.Payload", Next="R"),
            "supply $.Payload.order.id in the result of A",
        ),
        (state("Pass", Parameters={"order.$": "$"}, Next="R"), "supply $.id in the parameter input"),
        (state("Pass", Parameters={"a": 1}, Next="R"), "the state A builds this data without the field 'order'"),
        (state("Parallel", Branches=[machine(B=state("Pass"))], Next="R"), "the state A puts an array there"),
        (state("Pass", Parameters={"orders": 1}, Next="R"), "If 'order' is a misspelling, write 'orders'"),
    ],
)
def test_the_advice_names_the_source_of_the_data(tmp_path, before, advice):
    assert advice in cause(tmp_path, machine(A=before, R=READ))


@pytest.mark.parametrize(
    ("mocks", "source"), [(None, "the result of A"), ({"A": {"0": throw("X")}}, "parameter input")]
)
def test_the_advice_follows_the_way_that_the_execution_took(tmp_path, mocks, source):
    task = state("Task", Catch=[{"ErrorEquals": ["X"], "ResultPath": "$.error", "Next": "R"}], Next="R")
    assert source in cause(tmp_path, machine(A=task, R=READ), mocks=mocks)


def test_after_a_loop_the_advice_names_the_task_that_ran_last(tmp_path):
    again = state("Choice", Choices=[{"Variable": "$.more", "BooleanEquals": True, "Next": "A"}], Default="S")
    definition = machine(C=again, A=state("Task", Next="C"), S=state("Succeed"))
    assert "supply $.more in the result of A" in cause(tmp_path, definition, {"more": True})


@pytest.mark.parametrize("fields", [{"Resource": "arn:aws:states:::lambda:invoke"}, {"ResultSelector": {"jobs": 1}}])
def test_the_advice_names_the_task_that_has_overwritten_the_data(tmp_path, fields):
    poll = state("Task", Parameters={"id.$": "$.job"}, Next="C", **fields)
    again = state("Choice", Choices=[{"Variable": "$.done", "IsPresent": True, "Next": "S"}], Default="Poll")
    text = cause(tmp_path, machine(Poll=poll, C=again, S=state("Succeed")), {"job": 1})
    assert "the output of Poll has replaced the earlier data, so set ResultPath" in text
    assert "supply" not in text and "misspelling" not in text


def test_the_advice_leads_out_of_a_map(tmp_path):
    definition = machine(M=state("Map", ItemsPath="$.rows", Iterator=machine(R=READ)))
    assert "supply $.rows[*].order.id in the parameter input" in cause(tmp_path, definition, {"rows": [{}]})


@pytest.mark.integration
@pytest.mark.parametrize(
    ("expression", "advice"),
    [
        ("$states.result.total + 1", "$states.result.total selects nothing; supply $.total in the result of A"),
        ("$states.input.a.b", 'supply $.a.b in the parameter input. The data was {"a":{}}'),
        ("$parse($states.result.Body)", "supply $.Body in the result of A"),
        ("$partition($states.result.rows, 2)", "supply $.rows in the result of A"),
        ("$price", "no earlier state assigns $price"),
    ],
)
def test_jsonata_gets_the_same_advice(tmp_path, expression, advice):
    definition = machine({"QueryLanguage": "JSONata"}, A=state("Task", Output={"x": f"{{% {expression} %}}"}))
    text = cause(tmp_path, definition, {"a": {}})
    assert text.startswith("the state A failed in Output.x: ") and advice in text


@pytest.mark.parametrize(
    ("failing", "field"),
    [
        (
            state("Choice", Choices=[{"Not": {"Variable": "$.x", "IsNull": True}, "Next": "B"}]),
            "Choices[0].Not.Variable",
        ),
        (state("Wait", SecondsPath="$.text", Next="B"), "SecondsPath"),
        (state("Pass", Parameters={"n.$": "States.MathAdd($.text, 1)"}, Next="B"), "Parameters.n.$"),
        (state("Pass", ResultPath="$.text.inner", Next="B"), "ResultPath"),
    ],
)
def test_every_evaluation_error_names_its_field(tmp_path, failing, field):
    assert f"the state A failed in {field}: " in cause(tmp_path, machine(A=failing, B=state("Succeed")), {"text": "x"})


def warnings(definition):
    return [problem.message for problem in data_warnings(definition_from_text(json.dumps(definition), "mine"))]


@pytest.mark.parametrize(
    ("before", "reason"),
    [
        (state("Task", ResultSelector={"ordr.$": "$.order"}, Next="R"), "without the field 'order'"),
        (state("Task", Resource="arn:aws:states:::lambda:invoke", Next="R"), "whose result has only"),
        (state("Map", Iterator=machine(B=state("Pass")), Next="R"), "the state A puts an array there"),
    ],
)
def test_a_path_that_no_data_can_satisfy_gets_a_warning(before, reason):
    [warning] = warnings(machine(A=before, R=READ))
    assert warning.startswith("the path $.order.id in Parameters.to.id.$ of R never selects") and reason in warning


def test_a_path_that_is_optional_or_that_one_way_supplies_gets_no_warning():
    test = state("Choice", Choices=[{"Variable": "$.order", "IsPresent": True, "Next": "S"}], Default="S")
    assert not warnings(machine(A=state("Pass", Result={}, Next="C"), C=test, S=state("Succeed")))
    task = state("Task", ResultSelector={}, Catch=[{"ErrorEquals": ["X"], "ResultPath": None, "Next": "R"}], Next="R")
    assert not warnings(machine(A=task, R=READ))
