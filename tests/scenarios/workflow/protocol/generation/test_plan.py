"""Definitions that run with generated data, without an evaluation error and through all their states."""

import json

import pytest

from engine.base.errors import ParameterError
from scenarios.launch import launch
from tests.scenarios.workflow.support import first, machine, mock_file, run, save, state, throw
from tests.support.invariants import violated

JSONATA = {"QueryLanguage": "JSONata"}
INVOKE = "arn:aws:states:::lambda:invoke"
ENDS = {"Yes": state("Succeed"), "No": state("Succeed")}

pytestmark = pytest.mark.integration


def generated(definition, executions=20, seed=1, script=None, **params):
    return run(script, seed, definition=definition, data="generated", executions=executions, **params)


def executions(sim):
    return sim.result_tables()["executions"]


def assert_covered(definition):
    sim = generated(definition)
    assert first(sim)["status"] == "SUCCEEDED", first(sim)
    assert [entry for entry in executions(sim) if "failed in" in (entry.get("cause") or "")] == []
    assert (sim.result_tables()["unreached"], violated(sim)) == ([], [])
    return sim


def choice(*rules, default="No"):
    return state("Choice", Choices=[{"Next": "Yes", **rule} for rule in rules], Default=default)


def catching(error, target, **fields):
    return [{"ErrorEquals": [error], "Next": target, **fields}]


@pytest.mark.parametrize(
    "expression",
    [
        "$.order.lines[3].sku",
        "$['a b'].c",
        "$$.Execution.Input.customer.id",
        "States.MathAdd($.a, States.ArrayLength($.b))",
        "States.MathRandom($.low, $.high)",
        "States.ArrayRange($.from, $.to, $.step)",
        "States.ArrayPartition($.items, $.size)",
        "States.ArrayGetItem(States.StringSplit($.key, '/'), 4)",
        "States.MathAdd(States.StringToJson(States.Base64Decode($.blob)), 1)",
        "States.MathAdd(States.StringToJson(States.ArrayGetItem(States.StringSplit($.id, '#'), 1)), 1)",
        "States.JsonMerge($.a, $.b, false)",
        "States.ArrayGetItem($.rows[?(@.id =~ /SBJ.*/i)].id, 0)",
        "States.Hash($.text, $.algorithm)",
        "States.ArrayGetItem($.rows[?(@.size > 100 && @.kind == 'big')].id, 0)",
        "States.Array(States.ArrayGetItem($.tags[?(@.k == a)].v, 0), States.ArrayGetItem($.tags[?(@.k == b)].v, 0))",
    ],
)
def test_the_input_has_what_a_path_or_a_function_needs(expression):
    assert_covered(machine(A=state("Pass", Parameters={"value.$": expression})))


@pytest.mark.parametrize(
    "expression",
    [
        "$states.input.a.b + 1",
        "$sum($states.input.lines.(price * quantity)) / $count($states.input.lines)",
        "$map($states.input.rows, function($row) { $uppercase($row.name) & $row.n * 2 }) ~> $join(',')",
        "$parse($states.input.body).order.total * 2",
        "$split($states.input.key, '/')[3]",
        "$toMillis($states.input.due) - $millis()",
        "$number($states.input.Item.count.N) + 1",
        "$uppercase($states.input.tags[key = 'name'].value)",
        "$merge([$states.input.base, {'n': $states.input.n + 1}]).kept",
        "($f := function($x) { $x.inner.n - 1 }; $f($states.input.outer))",
        "$reduce($states.input.items, function($sum, $item) { $sum + $item.n }, 0)",
        "$states.input.rows^(>score)[0].name",
        "$lookup({'a': 1, 'b': 2}, $states.input.kind)",
        "$states.input.reply.**.text",
        "$states.input.tags ~> $filter(function($t) { $lookup($t, 'key') = 'owner' }) ~> $single ~> $lookup('value')",
        "$single($states.input.a, function($x) { $x.k = 1 }).v + $single($states.input.b[k = 2]).v",
        "$keys($states.input.table)",
    ],
)
def test_the_input_has_what_jsonata_needs(expression):
    assert_covered(machine(JSONATA, A=state("Pass", Output=f"{{% {expression} %}}")))


@pytest.mark.parametrize(
    "rule",
    [
        {"Variable": "$.a", "StringEquals": "x"},
        {"Variable": "$.a", "StringMatches": "logs/*.gz"},
        {"Variable": "$.a", "NumericGreaterThanPath": "$.b"},
        {"Variable": "$.a", "StringEqualsPath": "$.b.c"},
        {"Variable": "$.a", "TimestampLessThan": "2020-01-01T00:00:00Z"},
        {"Variable": "$.a", "TimestampGreaterThanPath": "$$.State.EnteredTime"},
        {"Variable": "$.a[0]", "IsPresent": True},
        {"Variable": "$.a.b.c", "IsPresent": True},
        {"Variable": "$.a", "IsNull": True},
        {"Variable": "$.a", "IsTimestamp": True},
        {"And": [{"Variable": "$.a", "NumericGreaterThan": 5}, {"Variable": "$.a", "NumericLessThan": 6}]},
        {"And": [{"Variable": f"$.f{number}", "BooleanEquals": number % 2 == 0} for number in range(12)]},
        {"Not": {"Or": [{"Variable": "$.a", "IsPresent": False}, {"Variable": "$.a.b", "StringEquals": "x"}]}},
    ],
)
def test_a_rule_is_made_true_and_false(rule):
    assert_covered(machine(C=choice(rule), **ENDS))


@pytest.mark.parametrize(
    "condition",
    [
        "$states.input.flag",
        "$states.input.kind in ['a', 'b'] and $states.input.n >= 1000",
        "$not($exists($states.input.token))",
        "$count($states.input.items) > 5",
        "$count($states.input.items[status = 'FAILED']) = 0",
        "$contains($lowercase($states.input.text), 'refund')",
        "$states.input.price * $states.input.quantity > 500",
        "$type($states.input.body) = 'string'",
        "$length($states.input.name) > 0",
        "($states.input.n > 9 ? 'high' : 'low') = 'high'",
        "$number($states.input.Item.stock.N) < 1",
    ],
)
def test_a_jsonata_condition_is_made_true_and_false(condition):
    assert_covered(machine(JSONATA, C=choice({"Condition": f"{{% {condition} %}}"}), **ENDS))


def test_data_is_followed_through_selectors_variables_maps_and_branches():
    iteration = machine(Price=state("Task", Parameters={"sku.$": "$.line.sku"}, ResultSelector={"n.$": "$.cents"}))
    lines = state("Map", ItemsPath="$.order.lines", ItemSelector={"line.$": "$$.Map.Item.Value"}, Iterator=iteration)
    sim = assert_covered(
        machine(
            Load=state(
                "Task",
                Resource=INVOKE,
                ResultSelector={"lines.$": "$.Payload.lines"},
                ResultPath="$.order",
                Assign={"tier.$": "$.Payload.tier"},
                Next="Fork",
            ),
            Fork=state(
                "Parallel", Branches=[machine(Lines=lines), machine(Pause=state("Wait", SecondsPath="$.s"))], Next="C"
            ),
            C=choice(
                {"And": [{"Variable": "$[0][0].n", "NumericEquals": 7}, {"Variable": "$tier", "StringEquals": "a"}]}
            ),
            **ENDS,
        )
    )
    assert first(sim)["generated_input"] == {"s": 2}
    assert first(sim)["generated_results"] == ["Load", "Price"]


def polling(number, following):
    rules = [{"Variable": "$.status", "StringEquals": "RUNNING", "Next": f"Wait{number}"}]
    rules += [{"Variable": "$.status", "StringEquals": "DONE", "Next": following}]
    return {
        f"Poll{number}": state("Task", Next=f"Done{number}"),
        f"Done{number}": state("Choice", Choices=rules, Default="Failed"),
        f"Wait{number}": state("Wait", Seconds=30, Next=f"Poll{number}"),
    }


def test_polling_loops_are_entered_and_end():
    states = polling(1, "Poll2") | polling(2, "Poll3") | polling(3, "Yes")
    sim = assert_covered(machine(**states, Yes=state("Succeed"), Failed=state("Fail")))
    assert max(len(entry["states"]) for entry in executions(sim)) < 30


def test_only_later_executions_get_errors_and_they_reach_every_catch():
    retry = [{"ErrorEquals": ["Busy"], "MaxAttempts": 2}]
    inner = machine(Inner=state("Task", Retry=retry))
    sim = assert_covered(
        machine(
            A=state("Task", Retry=retry, Catch=catching("Busy", "No") + catching("States.ALL", "Why"), Next="Fork"),
            Fork=state("Parallel", Branches=[inner], Catch=catching("States.Timeout", "No"), Next="Yes"),
            Why=state("Pass", Parameters={"cause.$": "States.StringToJson($.Cause)"}, Next="C"),
            C=choice({"Variable": "$.cause.errorType", "StringEquals": "Declined"}),
            **ENDS,
        )
    )
    assert first(sim)["states"] == ["A", "Fork", "Inner", "Yes"] and sim.metrics()["retries"] >= 3


def test_an_item_reader_gets_items_for_its_batches():
    reader = {"Resource": "arn:aws:states:::s3:listObjectsV2", "Parameters": {"Bucket.$": "$.bucket"}}
    inner = machine(A=state("Pass", OutputPath="$.Items[0].Key"))
    sim = assert_covered(
        machine(M=state("Map", ItemReader=reader, ItemBatcher={"MaxItemsPerBatch": 1}, Iterator=inner))
    )
    assert first(sim)["output"] == ["object", "object"] and not sim.input_warnings


def test_a_result_has_the_envelope_of_its_integration_and_nothing_that_aws_lacks():
    child = state("Task", Resource="arn:aws:states:::states:startExecution.sync")
    assert first(generated(machine(A=child), 1))["output"]["Output"] == "{}"
    wrong = first(generated(machine(A=state("Task", Resource=INVOKE, OutputPath="$.total")), 1))
    assert "A calls lambda:invoke, whose result has only" in wrong["cause"] and " Payload," in wrong["cause"]


def calling(action, **fields):
    return state("Task", Resource=f"arn:aws:states:::{action}", **fields)


@pytest.mark.parametrize(
    ("action", "path", "value"),
    [
        ("dynamodb:getItem", "$.Item.status", {"S": "status"}),
        ("aws-sdk:dynamodb:query", "$.Items[0].stock.M.left.N", "2"),
        ("aws-sdk:rds:describeDBInstances", "$.DbInstances[0].AllocatedStorage", 2),
        ("aws-sdk:s3:listObjectsV2", "$.IsTruncated", True),
        ("aws-sdk:sfn:describeExecution", "$.StartDate", "2025-01-01T00:00:00Z"),
        ("aws-sdk:sfn:describeExecution", "$.Status", "RUNNING"),
        ("ecs:runTask.sync", "$.Containers[0].ExitCode", 2),
    ],
)
def test_a_part_of_a_result_has_the_type_of_its_api(action, path, value):
    sim = generated(machine(A=calling(action, OutputPath=path)), 1)
    assert first(sim)["output"] == value and not sim.input_warnings


@pytest.mark.parametrize("action", ["sns:publish", "aws-sdk:sesv2:sendEmail", "glue:startJobRun.sync"])
def test_a_result_never_gets_a_field_that_its_api_lacks(action):
    sim = generated(machine(A=calling(action, Next="B"), B=state("Pass", InputPath="$.orderId")), 1)
    assert first(sim)["error"] == "States.Runtime" and "never selects anything" in sim.input_warnings[0]


@pytest.mark.parametrize(
    "rule", [{"Variable": "$.Item.status", "StringEquals": "OPEN"}, {"Variable": "$.Item.n.N", "NumericEquals": 1}]
)
def test_a_rule_with_the_wrong_type_never_matches(rule):
    sim = generated(machine(A=calling("dynamodb:getItem", Next="C"), C=choice(rule), **ENDS), 4)
    assert {entry["states"][-1] for entry in executions(sim)} == {"No"} and "never matches" in sim.input_warnings[0]


@pytest.mark.parametrize(
    "condition", ["ITEM ? true : false", "ITEM != null", "$contains($string(ITEM), 'Z')", "$number(ITEM.n.N) > 5"]
)
def test_a_condition_on_a_typed_result_is_made_true_and_false(condition):
    rule = {"Condition": f"{{% {condition.replace('ITEM', '$states.input.Item')} %}}"}
    sim = assert_covered(machine(JSONATA, A=calling("dynamodb:getItem", Next="C"), C=choice(rule), **ENDS))
    assert not sim.input_warnings


def test_a_loop_over_an_array_finds_its_last_item():
    pop = state("Pass", Parameters={"list.$": "$.list[1:]"}, Next="C")
    assert_covered(
        machine(C=choice({"Variable": "$.list[0]", "StringEquals": "END"}, default="Pop"), Pop=pop, Yes=ENDS["Yes"])
    )


def test_the_report_says_when_the_generated_data_is_uncertain():
    pick = state("Pass", Output="{% $states.input.rows[$hash(id, 'MD5') = 'x'].id %}")
    execution = first(generated(machine(JSONATA, A=calling("eks:call", Next="B"), B=pick), 1))
    assert execution["unknown_result_shapes"] == ["A"] and "the generated data may be the cause" in execution["hint"]


ROUTER = machine(
    Ask=state("Task", ResultPath="$.answer", Next="C"),
    C=choice({"Variable": "$.answer.id", "StringEqualsPath": "$.id"}),
    **ENDS,
)


def test_the_input_of_the_user_is_not_changed_and_results_are_fitted_to_it():
    sim = generated(ROUTER, input={"id": "mine"})
    assert {entry["output"]["id"] for entry in executions(sim)} == {"mine"}
    assert sim.result_tables()["unreached"] == [] and "generated_input" not in first(sim)
    assert "supply $.id in the parameter input" in first(generated(ROUTER, 1, input="{}"))["cause"]


def test_the_mocks_of_the_user_are_not_changed():
    sim = generated(ROUTER, mocks=mock_file(Ask={"0": {"Return": {"id": "theirs"}}}))
    assert {entry["output"]["answer"]["id"] for entry in executions(sim)} == {"theirs"}
    assert (sim.result_tables()["unreached"], first(sim)["generated_results"]) == ([], [])
    assert first(generated(ROUTER, 1, mocks=mock_file(Ask={"0": throw("Boom")})))["error"] == "Boom"


def test_the_seed_decides_the_values_and_the_order_of_the_branches():
    runs = [executions(generated(ROUTER, 2, seed)) for seed in range(8)]
    assert {run[0]["states"][-1] for run in runs} == {"Yes", "No"}
    assert all(run[0]["states"] != run[1]["states"] for run in runs)
    assert runs[0] == executions(generated(ROUTER, 2, 0))
    free = machine(A=state("Pass", OutputPath="$.name"))
    assert len({entry["output"] for seed in range(3) for entry in executions(generated(free, 2, seed))}) == 6


def test_generated_data_survives_crashes_and_follows_a_new_definition(tmp_path):
    new = save(tmp_path, "new.json", machine(B=state("Task", OutputPath="$.fresh.value")))
    script = f"at 3s redefine {new}\nat 3.5s crash orchestrator\nat 3.5s crash service\nat 4s restart *"
    sim = generated(ROUTER, 2, script=script, rate=0.2)
    assert [entry["status"] for entry in executions(sim)] == ["SUCCEEDED"] * 2
    assert executions(sim)[1]["output"].startswith("value-")


def test_an_execution_that_cannot_move_keeps_its_generated_data():
    definition = machine(W=state("Wait", Seconds=5, Next="A"), A=state("Task", OutputPath="$.receipt"))
    script = "at 1s redefine order\nat 2s redefine order-v2\nat 3s crash service\nat 4s restart service"
    assert first(generated(definition, 1, script=script))["output"].startswith("receipt-")


def test_a_random_failure_has_a_cause_that_the_definition_can_parse():
    parse = state("Pass", Parameters={"cause.$": "States.StringToJson($.Cause)"}, OutputPath="$.cause.message")
    definition = machine(A=state("Task", Catch=catching("States.ALL", "B")), B=parse)
    assert first(generated(definition, 1, failure_rate=1))["output"].startswith("message-")


@pytest.mark.parametrize(("value", "ends"), [("FAILED", {"Yes", "No"}), ("${End}", {"Yes", "No"}), ("OK", {"No"})])
def test_an_enum_gets_only_the_values_of_the_api(value, ends):
    task = state("Task", Resource="arn:aws:states:::aws-sdk:sfn:describeExecution", Next="C")
    sim = generated(machine(A=task, C=choice({"Variable": "$.Status", "StringEquals": value}), **ENDS), 3)
    assert {entry["states"][-1] for entry in executions(sim)} == ends


@pytest.mark.parametrize(
    "fields",
    [
        {"Parameters": {"id.$": "States.ArrayGetItem(States.StringSplit($$.Execution.Id, ':'), 8)"}},
        {**JSONATA, "Output": '{% $split($states.context.Execution.Id, ":")[8] %}'},
    ],
)
@pytest.mark.parametrize(("resource", "status"), [("job", "SUCCEEDED"), ("job.sync", "FAILED")])
def test_a_definition_gets_an_express_id_if_it_needs_one_and_can_be_express(fields, resource, status):
    definition = machine(A=state("Pass", Next="B", **fields), B=state("Task", Resource=resource))
    assert first(generated(definition, 1))["status"] == status


def test_a_generated_input_needs_generated_data():
    with pytest.raises(ParameterError, match="input=generated needs data=generated"):
        launch("workflow", {"input": "generated"}, 1)


@pytest.mark.slow
def test_a_long_definition_is_analysed():
    states = {}
    for number in range(300):
        following = f"T{number + 1}" if number < 299 else "Yes"
        states[f"T{number}"] = state("Task", ResultPath=f"$.r{number % 20}.v", Next=f"C{number}")
        rule = {"Variable": f"$.r{number % 20}.v.ok", "BooleanEquals": True, "Next": following}
        states[f"C{number}"] = state("Choice", Choices=[rule], Default=f"P{number}")
        states[f"P{number}"] = state("Pass", Result=1, ResultPath=f"$.p{number}", Next=following)
    definition = json.dumps(machine(**states, Yes=state("Succeed")))
    assert first(generated(definition, 1, task_time=0))["status"] == "SUCCEEDED"
