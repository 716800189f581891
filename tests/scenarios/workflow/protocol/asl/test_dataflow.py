"""Paths, intrinsic functions, JSONata and Choice Rules, as a state evaluates them."""

import json
import re
from fractions import Fraction

import pytest

from scenarios.workflow.protocol.asl.compiler import definition_from_text
from scenarios.workflow.protocol.asl.history import ExecutionStarted
from scenarios.workflow.protocol.asl.interpreter import replay
from scenarios.workflow.protocol.asl.values import MAX_NESTING
from tests.scenarios.workflow.support import machine, state

DATA = {
    "id": 2,
    "none": None,
    "a-b": {"c d": 1},
    "list": [1, 2, 3],
    "rows": [{"id": 1, "tag": "x"}, {"id": 2, "tag": "y", "extra": True}],
}


def execute(definition, input=DATA):
    return replay([ExecutionStarted(0, 1, definition_from_text(json.dumps(definition), "test"), input, 0)])


def evaluate(expression):
    execution = execute(machine(A=state("Pass", Parameters={"value.$": expression}, OutputPath="$.value")))
    return execution.error or execution.output


@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("$.a-b['c d']", 1),
        ("$.none", None),
        ("$.list[-1]", 3),
        ("$.list.[0]", 1),
        ("$.list[(@.length-1)]", 3),
        ("$.list.length()", 3),
        ("$.list[1:]", [2, 3]),
        ("$.list[0,2]", [1, 3]),
        ("$.rows[*].extra", [True]),
        ("$..tag", ["x", "y"]),
        ("$.rows[?(@.tag==y)].id", [2]),
        ("$.rows[?(@.id == $.id && @.extra == true)].tag", ["y"]),
        ("$.rows[?(@.id == $$.Execution.Input.id)].tag", ["y"]),
        ("$.rows[?(@.id > 5)]", []),
        ("$.[?(@.id > 1)].id", [2]),
        ("$.rows[1]['id', 'tag']", {"id": 2, "tag": "y"}),
        ("$$.State.EnteredTime", "2025-01-01T00:00:00.000Z"),
        ("$.missing", "States.Runtime"),
        ("$.missing[*]", []),
        ("$.missing.deeper[1:].id", []),
        ("$.missing[?(@.id > 1)]", []),
        ("$variable[*]", "States.Runtime"),
        ("$.id ", 2),
        ("$.list[0]\n", 1),
        ("$$.State.RetryCount", "States.Runtime"),
        ("$.rows[?(@.tag =~ /X|z/i)].id", [1]),
        ("$.rows[?(search(@.tag, 'y'))].id", [2]),
        ("States.Array(States.MathAdd(2.5, 0), States.MathAdd(-1.5, 0), States.MathAdd(-0.5, 0.5))", [3, -1, 1]),
        ("States.ArrayRange(0.5, 2.5, 0.5)", [1, 2, 3]),
        ("States.ArrayGetItem($.list, 0.5)", 2),
        ("States.ArrayPartition($.list, 2.5)", [[1, 2, 3]]),
        ("States.Array(States.StringToJson(''), States.StringToJson(' '))", [None, None]),
        ("States.Format('{} {}', $.rows[1], $.list)", "{id=2, tag=y, extra=true} [1, 2, 3]"),
        ("$variable", "States.Runtime"),
        (r"States.Format('it\'s \{\} {}, {}', $.id, 'a, (b)')", "it's {} 2, a, (b)"),
        ("States.Format('{} {}', 1)", "States.IntrinsicFailure"),
        ("States.StringToJson(States.JsonToString($.rows))", DATA["rows"]),
        ("States.StringToJson('nope')", "States.IntrinsicFailure"),
        ("States.Array(1, null, true, -2.5)", [1, None, True, -2.5]),
        ("States.ArrayPartition($.list, 2)", [[1, 2], [3]]),
        ("States.ArrayContains($.list, true)", False),
        ("States.ArrayRange(9, 1, -4)", [9, 5, 1]),
        ("States.ArrayRange(1, 1001, 1)", "States.IntrinsicFailure"),
        ("States.ArrayGetItem($.rows[?(@.tag == x)].id, 0)", 1),
        ("States.ArrayLength($.id)", "States.IntrinsicFailure"),
        ("States.ArrayUnique(States.Array(1, true, 1, 2))", [1, True, 2]),
        ("States.Base64Encode('Data to encode')", "RGF0YSB0byBlbmNvZGU="),
        ("States.Base64Decode('RGF0YQ')", "Data"),
        ("States.Base64Decode('YWJj=')", "States.IntrinsicFailure"),
        ("States.Hash('abc', 'SHA-1')", "a9993e364706816aba3e25717850c26c9cd0d89d"),
        ("States.JsonMerge($.rows[1], $.rows[0], false)", {"id": 1, "tag": "x", "extra": True}),
        ("States.MathAdd(States.MathRandom(4, 5), -1)", 3),
        ("States.StringSplit('a.b+,c', '.+,')", ["a", "b", "c"]),
    ],
)
def test_paths_and_intrinsic_functions(expression, expected):
    assert json.dumps(evaluate(expression)) == json.dumps(expected)


def test_a_backslash_before_the_other_quote_is_part_of_a_name():
    definition = machine(A=state("Pass", OutputPath=r"""$['a\"b']['c\'d']"""))
    assert execute(definition, {r"a\"b": {"c'd": 1}}).output == 1


def test_a_uuid_has_version_4_and_is_repeatable():
    assert re.fullmatch(
        r"[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}", evaluate("States.UUID()")
    )
    assert evaluate("States.UUID()") == evaluate("States.UUID()")


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"InputPath": "$.a", "ResultPath": "$.b.c"}, {"a": [1], "b": {"c": [1]}}),
        ({"InputPath": None}, {}),
        ({"Result": 5, "ResultPath": None}, {"a": [1]}),
        ({"Result": 5, "ResultPath": "$.a[0]"}, {"a": [5]}),
        ({"Result": None}, None),
        ({"OutputPath": None}, {}),
        ({"ResultPath": "$.a.b"}, "States.ResultPathMatchFailure"),
    ],
)
def test_input_and_output_processing_leaves_the_input_unchanged(fields, expected):
    input = {"a": [1]}
    execution = execute(machine(A=state("Pass", **fields)), input)
    assert (execution.error or execution.output, input) == (expected, {"a": [1]})


@pytest.mark.parametrize(
    ("value", "rule", "expected"),
    [
        (1, {"NumericEquals": 1.0}, "Yes"),
        (True, {"NumericEquals": 1}, "No"),
        ("1", {"NumericLessThan": 2}, "No"),
        (1, {"NumericLessThanEqualsPath": "$.value"}, "Yes"),
        ("a.log", {"StringMatches": "*.l*g"}, "Yes"),
        ("ab", {"StringMatches": "ab*b"}, "No"),
        ("a*", {"StringMatches": "a\\*"}, "Yes"),
        ("ab", {"StringMatches": "a\\*"}, "No"),
        ("2020-01-01T01:00:00+01:00", {"TimestampEquals": "2020-01-01T00:00:00Z"}, "Yes"),
        ("2020-13-01T00:00:00Z", {"IsTimestamp": True}, "No"),
        (None, {"IsPresent": True}, "Yes"),
        (False, {"IsBoolean": True}, "Yes"),
        (0, {"IsNull": False}, "Yes"),
    ],
)
def test_choice_rules(value, rule, expected):
    choice = state("Choice", Choices=[{"Variable": "$.value", **rule, "Next": "Yes"}], Default="No")
    definition = machine(C=choice, Yes=state("Succeed"), No=state("Succeed"))
    assert execute(definition, {"value": value}).states == ["C", expected]


@pytest.mark.parametrize(("input", "error"), [({"x": 2}, "States.NoChoiceMatched"), ({}, "States.Runtime")])
def test_a_choice_without_a_match_fails(input, error):
    choice = state("Choice", Choices=[{"Variable": "$.x", "NumericEquals": 1, "Next": "S"}])
    assert execute(machine(C=choice, S=state("Succeed")), input).error == error


@pytest.mark.integration
@pytest.mark.parametrize(
    ("expression", "expected"),
    [
        ("$states.input.rows[id = 2].tag", "y"),
        ("$states.input.none", None),
        ("$sum($states.input.list) / 2", 3),
        ("[$now(), $toMillis('2025-01-01T00:00:01') - $millis()]", ["2025-01-01T00:00:00.000Z", 1000]),
        ("$partition($range(1, 5, 2), 2)", [[1, 3], [5]]),
        ("$parse('{\"a\": null}')", {"a": None}),
        ("$random(3) = $random(3) and $length($uuid()) = 36", True),
        ("${Count} + 1", 2),
        ("[$power($states.input.missing, 2), $states.input.list.$power(2), $power(6.25, 0.5)]", [1, 4, 9, 2.5]),
        ("$map([null, 1], function($v) {$v})", [None, 1]),
        ("[$type($states.input.none), $exists($states.input.none), $count([$states.input.none])]", ["null", True, 1]),
        ("[$parse('null'), $parse($states.input.missing), $parse('false')]", [None, False]),
        ("$hash(null, 'MD5') = $hash('null', 'MD5')", True),
        ("$distinct([1, null, true, 1, null, {'a': 1}, {'a': 1}])", [1, None, True, {"a": 1}]),
        ("$count($distinct([1..99999]))", 99999),
        ("$map([[1, 2], [3, 4]], $sum)", [3, 7]),
        ("$map(['1', 'null'], $parse)", [1, None]),
        ("$map([[1], [2]], $shuffle)", [[1], [2]]),
        ("$sort([{'p': 1, 'n': 1}, {'p': 1, 'n': 2}, {'p': 0, 'n': 3}], function($a, $b) {$a.p > $b.p}).n", [3, 1, 2]),
        (r"$replace('order-42-eu', /-(\d+)-/, function($m) {$m.groups[0]})", "order42eu"),
        ("$fromMillis($toMillis('13:45', '[H]:[m]'))", "2025-01-01T13:45:00.000Z"),
        ("$range(1, 9, 9)", 1),
        ("$range(1.9, 3.9, 1)", [1, 2, 3]),
        ("$range('a', 2, 1)", "States.QueryEvaluationError"),
        ("($f := function($n) { $n < 2 ? 1 : $n + $f($n - 1) }; $f(40))", 820),
        ("$states.input.missing", "States.QueryEvaluationError"),
        ("($f := function($n) { 1 + $f($n) }; $f(1))", "States.QueryEvaluationError"),
    ],
)
def test_jsonata(expression, expected):
    execution = execute(machine({"QueryLanguage": "JSONata"}, A=state("Pass", Output=f"{{% {expression} %}}")))
    assert (execution.error or execution.output) == expected


@pytest.mark.parametrize("levels", [501, 5000])
def test_a_text_that_is_nested_too_deeply_names_the_limit(levels):
    parse = state("Pass", Parameters={"value.$": f"States.StringToJson('{levels * '['}{levels * ']'}')"})
    assert "nested more than 500 levels deep" in execute(machine({}, A=parse)).cause


def output_of(expression):
    return execute(machine({"QueryLanguage": "JSONata"}, A=state("Pass", Output=f"{{% {expression} %}}")))


@pytest.mark.integration
@pytest.mark.parametrize("call", ["$power({}, {})", "({} ~> $power({}))", "('$pow' & 'er({}, {})' ~> $eval)"])
@pytest.mark.parametrize(("base", "exponent"), [(10, 23), (-10, 23), (1.05, 7), (-2, -2), (0, 0), (0, 3)])
def test_a_power_is_correctly_rounded(call, base, exponent):
    """10^23 lies halfway between two floats, and glibc rounds it to the odd one."""
    assert output_of(call.format(base, exponent)).output == float(Fraction(base) ** exponent)


@pytest.mark.integration
@pytest.mark.parametrize("arguments", ["-8, 0.5", "0, -1", "10, 400", "2, $missing", "null, 2", "'2', 2", "1, 2, 3"])
def test_an_invalid_power_has_the_error_of_the_library(arguments):
    jlens = pytest.importorskip("jlens")
    with pytest.raises(jlens.JlensError) as error:
        jlens.Expression(f"$power({arguments})").evaluate()
    assert output_of(f"$power({arguments})").cause.endswith(str(error.value))


@pytest.mark.integration
@pytest.mark.parametrize("code", ["'$ran' & 'dom()'", "'$shu' & 'ffle([1..50])'"])
def test_random_numbers_in_an_indirect_eval_are_repeatable(code):
    first, second = [output_of(f"{code} ~> $eval").output for _ in range(2)]
    assert first == second is not None


@pytest.mark.integration
@pytest.mark.parametrize(
    "expression",
    [
        "$parse($pad('', LEVELS, '[') & $pad('', LEVELS, ']'))",
        "$hash($reduce([1..LEVELS], function($a, $b) { {'a': $a} }, 1), 'MD5')",
        "$distinct([$reduce([2..LEVELS], function($a, $b) { {'a': $a} }, 1)])",
    ],
)
def test_the_nesting_of_an_intermediate_value_has_a_fixed_limit(expression):
    within, beyond = [output_of(f"$exists({expression})".replace("LEVELS", str(MAX_NESTING + n))) for n in (0, 1)]
    assert (within.output, beyond.error) == (True, "States.QueryEvaluationError")


@pytest.mark.parametrize("levels", [MAX_NESTING + 1, 1_200])
def test_deeply_nested_text_is_invalid_on_every_python(levels):
    assert evaluate(f"States.StringToJson('{'[' * levels}{']' * levels}')") == "States.IntrinsicFailure"


@pytest.mark.integration
@pytest.mark.parametrize(
    ("fields", "limit"),
    [
        ({"Output": "{% $contains($states.input.text, /^(a+)+$/) %}"}, "2,000 steps"),
        ({"Output": "{% $split($states.input.text, /(a|aa)+b/) %}"}, "2,000 steps"),
        ({"Output": "{% $pad('x', 3000000000) %}"}, "1,048,576 bytes"),
        ({"Output": "{% $reduce([1..40], function($a, $b) {$a & $a}, 'x') %}"}, "1048576 bytes"),
        ({"Output": "{% [1..9000000] %}"}, "100000 items"),
        ({"OutputPath": "$[?(@.text =~ /(a+)+/)]"}, "2,000 steps"),
        ({"OutputPath": "$[?(match(@.text, '(a+)+'))]"}, "2,000 steps"),
    ],
)
def test_work_inside_one_function_reaches_a_limit(monkeypatch, fields, limit):
    monkeypatch.setattr("scenarios.workflow.protocol.asl.jsonata_engine.MAX_STEPS", 2_000)
    language = {"QueryLanguage": "JSONata" if "Output" in fields else "JSONPath"}
    assert limit in execute(machine(language, A=state("Pass", **fields)), {"text": "a" * 60 + "!"}).cause


def test_jsonata_leaves_text_with_outer_spaces_and_the_suffix_of_jsonpath_alone():
    output = {"text": " {% x %} ", "a.$": "$.id"}
    definition = machine({"QueryLanguage": "JSONata"}, A=state("Pass", Output=output))
    assert execute(definition).output == output


@pytest.mark.integration
def test_variables_change_in_the_next_state_and_are_visible_in_branches():
    inner = machine(C=state("Pass", Output="{% $states.input * $x %}"))
    definition = machine(
        {"QueryLanguage": "JSONata"},
        A=state("Pass", Assign={"x": 1}, Next="B"),
        B=state("Pass", Assign={"x": "{% $x + 9 %}"}, Output="{% [$x, 2] %}", Next="M"),
        M=state("Map", ItemProcessor=inner),
    )
    assert execute(definition).output == [10, 20]


@pytest.mark.parametrize("parameters", [{"a.$": "$", "b.$": "$"}, {"a.$": "$"}], ids=["size", "depth"])
def test_growing_data_reaches_a_limit(parameters):
    again = state("Choice", Choices=[{"Variable": "$.a", "IsPresent": True, "Next": "Grow"}], Default="S")
    definition = machine(Grow=state("Pass", Parameters=parameters, Next="Again"), Again=again, S=state("Succeed"))
    assert execute(definition).error == "States.DataLimitExceeded"
