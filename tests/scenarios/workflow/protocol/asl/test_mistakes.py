"""Warnings about the mistakes that generated data would hide."""

import json

import pytest

from scenarios.workflow.protocol.asl.analysis.mistakes import data_warnings
from scenarios.workflow.protocol.asl.analysis.slots import INPUT
from scenarios.workflow.protocol.asl.compiler import definition_from_text
from tests.scenarios.workflow.support import machine, state


def warnings(supplied=(), **states):
    definition = definition_from_text(json.dumps(machine(**states)), "mine")
    return [problem.message for problem in data_warnings(definition, frozenset(supplied))]


def reading(*paths, **fields):
    return state("Pass", Parameters={f"v{index}.$": path for index, path in enumerate(paths)}, **fields)


def calling(action, **fields):
    return state("Task", Resource=f"arn:aws:states:::{action}", Next="B", **fields)


def after_query(expression):
    query = calling("aws-sdk:dynamodb:query", Assign={"total": 1, "table": [[{"a": 1}]]})
    return warnings(A=query, B=state("Pass", QueryLanguage="JSONata", Output=f"{{% {expression} %}}"))


@pytest.mark.parametrize("name", ["paymnet", "paymet", "paymant", "Payment"])
def test_a_misspelling_of_a_written_field_gets_a_warning(name):
    states = {"A": state("Task", ResultPath="$.payment", Next="B"), "B": reading(f"$.{name}.id")}
    [warning] = warnings(**states)
    assert warning.endswith(f"needs the field {name!r} in the input; did you mean 'payment', which A writes?")
    assert not warnings([INPUT], **states)


def test_the_rarer_of_two_spellings_gets_the_warning():
    [warning] = warnings(A=reading("$.a.order_id", "$.a.orderId", "$.a.orderId"))
    assert warning.startswith("the path $.a.order_id") and "did you mean 'orderId'" in warning


@pytest.mark.parametrize(
    "names", ["item items", "line1 line2", "state stage", "teamAScore teamBScore", "sv_file snv_file", "id _id"]
)
def test_different_words_are_not_misspellings(names):
    assert not warnings(A=reading(*[f"$.{name}" for name in names.split()]))


def test_a_result_that_is_read_too_early_gets_a_warning():
    before = reading("$.order.id", ResultPath=None, Next="B")
    [warning] = warnings(A=before, B=state("Task", Parameters={}, ResultPath="$.order"))
    assert "B writes that field, but has not done so yet" in warning
    assert not warnings(A=before, B=state("Task", InputPath="$.order", ResultPath="$.order"))
    assert not warnings(A=before, B=state("Task", ResultPath="$.order"))


@pytest.mark.parametrize("path", ["$.Execution.Id", "$.Task.Token", "$.Execution.Input.a"])
def test_a_missing_dollar_sign_gets_a_warning(path):
    for before in (state("Pass", Next="B"), calling("sns:publish")):
        [warning] = warnings(A=before, B=reading(path))
        assert warning.endswith(f"write ${path}")


def test_a_field_of_the_input_in_an_unknown_result_gets_a_warning():
    arguments = {"Parameters": {"Path.$": "$.orderId"}}
    [warning] = warnings(A=calling("eks:call", **arguments), B=reading("$.orderId", "$.ResponseBody"))
    assert "the fields of eks:call are unknown" in warning
    assert not warnings(A=state("Task", Next="B", **arguments), B=reading("$.orderId"))


@pytest.mark.parametrize(
    ("rule", "message"),
    [
        ({"Variable": "$.Status", "StringEquals": "Succeeded"}, "did you mean 'SUCCEEDED'"),
        ({"Variable": "$.Status", "StringEquals": "OK"}, "it lists RUNNING, SUCCEEDED"),
        ({"Variable": "$.RedriveCount", "StringEquals": "0"}, "has a number at $.RedriveCount"),
        ({"Variable": "$.output", "IsPresent": True}, "no field 'output', but has 'Output'"),
        ({"Variable": "$.Output.ok", "BooleanEquals": True}, "has a string at $.Output, which has no field 'ok'"),
    ],
)
def test_a_rule_that_the_api_never_satisfies_gets_a_warning(rule, message):
    choice = state("Choice", Choices=[{**rule, "Next": "C"}], Default="C")
    [warning] = warnings(A=calling("aws-sdk:sfn:describeExecution"), B=choice, C=state("Succeed"))
    assert message in warning


@pytest.mark.parametrize("path", ["$.Items[0].*", "$..S", "$.Items[*].a.S", "$.Items[0][?(@.a.S == 'x')].b"])
def test_a_correct_path_into_a_result_gets_no_warning(path):
    assert not warnings(A=calling("aws-sdk:dynamodb:query"), B=reading(path))


@pytest.mark.integration
@pytest.mark.parametrize(
    ("expression", "message"),
    [
        ("'n=' & $totl", "no earlier state assigns $totl, but one assigns $total"),
        ("$states.input.items", "but has 'Items'"),
        ("$states.input.Items[status = 'OPEN']", "never matches"),
        ("$states.input.Items[0].n.N > 3", "has a string at"),
        ("$states.input.Execution.Id", "write $states.context.Execution.Id"),
    ],
)
def test_jsonata_gets_the_same_warnings(expression, message):
    [warning] = after_query(expression)
    assert message in warning


@pytest.mark.integration
@pytest.mark.parametrize(
    "expression",
    [
        "$exists($later) ? $later.id : 0",
        "$states.input.Items#$i.{'n': $i, 'id': $uuid()} ~> $map($string)",
        "$states.input.Items.tags.L.S",
        "$states.input.Items.*.S",
        "$states.input.Count[0] + $total[0] + $table.a",
        "$states.input.**.S",
        "($states.input ~> |$|{'added': 1}|).added",
        "$merge([$states.input, {'added': 1}]).added",
        "$number($states.input.Items[0].n.N) > 3",
        "$reduce($states.input.Items, function($all, $item) { {'n': $all.n + 1} }, {})",
        "$each($states.input.Items[0], function($value) { $value.S })",
    ],
)
def test_correct_jsonata_gets_no_warning(expression):
    assert not after_query(expression)
