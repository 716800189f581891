"""Tasks, errors, timers, branches, votes and mocks in whole runs."""

import pytest

from engine.base.errors import ParameterError
from tests.scenarios.workflow.support import (
    first,
    machine,
    mock_file,
    notes_of,
    run,
    run_definition,
    save,
    state,
    throw,
)

CATCH_ALL = [{"ErrorEquals": ["States.ALL"], "Next": "Handler"}]
EACH = machine(Item=state("Task"))


def test_retriers_count_separately_and_then_the_catcher_applies(tmp_path):
    retry = [{"ErrorEquals": ["A", "B"], "MaxAttempts": 2}, {"ErrorEquals": ["C"], "IntervalSeconds": 5}]
    definition = machine(X=state("Task", Retry=retry, Catch=CATCH_ALL), Handler=state("Pass"))
    sim = run_definition(tmp_path, definition, mocks={"X": dict(zip("0123", map(throw, "ABCB"), strict=True))})
    assert [note.time / 1e6 for note in notes_of(sim, "retrying")] == [0, 1, 3]
    assert (first(sim)["output"], first(sim)["ended"]) == ({"Error": "B", "Cause": "mocked"}, 8)


@pytest.mark.parametrize(
    ("fields", "script", "name", "status"),
    [
        ({"TimeoutSeconds": 2}, "", "States.Timeout", "SUCCEEDED"),
        ({"TimeoutSeconds": 2}, "", "States.TaskFailed", "FAILED"),
        ({"HeartbeatSeconds": 2}, "at 0.1s crash w-1", "States.HeartbeatTimeout", "SUCCEEDED"),
        ({"HeartbeatSeconds": 2}, "at 0.1s crash w-1", "States.Timeout", "SUCCEEDED"),
    ],
)
def test_timeouts(tmp_path, fields, script, name, status):
    task = state("Task", **fields, Catch=[{"ErrorEquals": [name], "Next": "Handler"}])
    execution = first(run_definition(tmp_path, machine(X=task, Handler=state("Pass")), script=script, task_time=9))
    assert (execution["status"], execution["ended"]) == (status, 2)
    assert (execution.get("error") or execution["output"]["Error"]) == "States.Timeout"


def test_heartbeats_keep_a_long_task_alive(tmp_path):
    sim = run_definition(tmp_path, machine(X=state("Task", HeartbeatSeconds=1)), task_time=9, heartbeat=5)
    assert (first(sim)["status"], sim.metrics()["retries"]) == ("SUCCEEDED", 0)


def test_an_execution_times_out(tmp_path):
    execution = first(run_definition(tmp_path, machine({"TimeoutSeconds": 5}, W=state("Wait", Seconds=9))))
    assert (execution["status"], execution["error"], execution["ended"]) == ("TIMED_OUT", "States.Timeout", 5)


def test_a_failing_branch_stops_its_siblings(tmp_path):
    slow = machine(Slow=state("Wait", Seconds=9, Next="Never"), Never=state("Pass"))
    parallel = state("Parallel", Branches=[slow, machine(Bad=state("Fail", Error="E"))], Catch=CATCH_ALL)
    execution = first(run_definition(tmp_path, machine(P=parallel, Handler=state("Pass"))))
    assert (execution["states"], execution["output"]["Error"]) == (["P", "Slow", "Bad", "Handler"], "E")


def test_map_results_are_in_item_order(tmp_path):
    each = machine(W=state("Wait", SecondsPath="$.delay", OutputPath="$.index"))
    selector = {"delay.$": "$$.Map.Item.Value", "index.$": "$$.Map.Item.Index"}
    sim = run_definition(tmp_path, machine(M=state("Map", ItemProcessor=each, ItemSelector=selector)), [3, 1, 2])
    assert (first(sim)["output"], first(sim)["ended"]) == ([0, 1, 2], 3)


@pytest.mark.parametrize(("count", "error"), [(1, None), (0, "States.ExceedToleratedFailureThreshold")])
def test_a_map_tolerates_failures(tmp_path, count, error):
    definition = machine(M=state("Map", ItemProcessor=EACH, ToleratedFailureCount=count))
    mocks = {"Item": {"0": throw("E"), "1": {"Return": 1}}}
    assert first(run_definition(tmp_path, definition, [1, 2, 3], mocks)).get("error") == error


def test_a_map_reads_and_batches_mocked_items(tmp_path):
    reader = {"Resource": "s3", "ReaderConfig": {"MaxItems": 3}}
    fields = {"ItemReader": reader, "ItemBatcher": {"MaxItemsPerBatch": 2}, "ItemProcessor": machine(P=state("Pass"))}
    sim = run_definition(tmp_path, machine(M=state("Map", **fields)), mocks={"M": {"0": {"Return": [1, 2, 3, 4]}}})
    assert first(sim)["output"] == [{"Items": [1, 2]}, {"Items": [3]}]


@pytest.mark.parametrize(("mode", "status"), [("DISTRIBUTED", "SUCCEEDED"), ("INLINE", "FAILED")])
def test_each_iteration_of_a_distributed_map_has_its_own_history(tmp_path, monkeypatch, mode, status):
    monkeypatch.setattr("scenarios.workflow.protocol.asl.interpreter.MAX_STEPS", 50)
    processor = machine({"ProcessorConfig": {"Mode": mode}}, A=state("Pass", Next="B"), B=state("Pass"))
    sim = run_definition(tmp_path, machine(M=state("Map", ItemProcessor=processor)), input=[0] * 40)
    assert first(sim)["status"] == status


@pytest.mark.parametrize(
    ("limit", "error"), [("MAX_STEPS", "States.ExceedToleratedFailureThreshold"), ("MAX_TOTAL_STEPS", "States.Runtime")]
)
def test_an_infinite_loop_in_a_distributed_map_ends(tmp_path, monkeypatch, limit, error):
    monkeypatch.setattr(f"scenarios.workflow.protocol.asl.interpreter.{limit}", 50)
    loop = state("Choice", Choices=[{"Variable": "$", "IsNull": False, "Next": "Loop"}], Default="S")
    processor = machine({"ProcessorConfig": {"Mode": "DISTRIBUTED"}}, Loop=loop, S=state("Succeed"))
    sim = run_definition(tmp_path, machine(M=state("Map", ItemProcessor=processor)), input=[0])
    assert first(sim)["error"] == error


@pytest.mark.parametrize("fields", [{"ResultPath": None}, {"ResultSelector": {"a": 1}}, {}])
def test_the_result_of_a_task_has_a_size_limit_and_states_all_catches_it(tmp_path, fields):
    task = state("Task", Catch=[{"ErrorEquals": ["States.ALL"], "Next": "Caught"}], **fields)
    mocks = {"T": {"0": {"Return": "x" * 300_000}}}
    sim = run_definition(tmp_path, machine(T=task, Caught=state("Pass", OutputPath="$.Error")), mocks=mocks)
    assert first(sim)["output"] == "States.DataLimitExceeded"


def test_a_wait_of_more_than_68_years_fails(tmp_path):
    sim = run_definition(tmp_path, machine(W=state("Wait", Timestamp="2095-01-01T00:00:00Z")))
    assert first(sim)["error"] == "States.Runtime"


@pytest.mark.parametrize(
    ("resource", "has_envelope"),
    [
        ("arn:aws:states:::lambda:invoke", True),
        ("arn:${AWS::Partition}:states:::lambda:invoke", True),
        ("arn:aws:states:::lambda:invoke.waitForTaskToken", False),
        ("arn:aws:lambda:us-east-1:123456789012:function:f", False),
    ],
)
def test_an_unmocked_lambda_invoke_returns_its_envelope(tmp_path, resource, has_envelope):
    output = first(run_definition(tmp_path, machine(T=state("Task", Resource=resource))))["output"]
    assert (output["Payload"], output["StatusCode"]) == ({}, 200) if has_envelope else output == {}


def test_an_infinite_loop_ends(tmp_path, monkeypatch):
    monkeypatch.setattr("scenarios.workflow.protocol.asl.interpreter.MAX_STEPS", 50)
    loop = state("Choice", Choices=[{"Variable": "$.x", "IsPresent": False, "Next": "Loop"}], Default="S")
    assert first(run_definition(tmp_path, machine(Loop=loop, S=state("Succeed"))))["error"] == "States.Runtime"


@pytest.mark.parametrize(
    ("script", "expected"),
    [
        ("", ({}, 60)),
        ('at 5s send-task-success e-1.1 {"ok": 1}', ({"ok": 1}, 5)),
        ("at 5s send-task-failure e-1 No", ("No", 5)),
    ],
)
def test_a_task_waits_for_its_token(tmp_path, script, expected):
    definition = machine(X=state("Task", Resource="sqs.waitForTaskToken", Parameters={"token.$": "$$.Task.Token"}))
    execution = first(run_definition(tmp_path, definition, script=script, callback_time=60))
    assert (execution.get("error") or execution["output"], execution["ended"]) == expected


@pytest.mark.parametrize(
    ("failing", "undone"),
    [
        ("Reserve", []),
        ("Charge", ["Release"]),
        ("Pack", ["Refund", "Release"]),
        ("Ship", ["Unpack", "Refund", "Release"]),
    ],
)
def test_the_order_saga_compensates_in_reverse_order(tmp_path, failing, undone):
    sim = run(mocks=save(tmp_path, "mocks.json", mock_file(**{failing: {"0": throw("E")}})))
    assert first(sim)["states"][-len(undone) - 2 :] == [failing, *undone, "Failed"]
    assert sim.metrics()["compensated"] == bool(undone)


@pytest.mark.parametrize(
    ("quorum", "script", "error"),
    [
        (3, "at 0s byzantine w-1 rejects", None),
        (4, "at 0s byzantine w-1 rejects", "Approval.Rejected"),
        (3, "at 0s crash w-1,w-2\nat 0s duplicate 100%", "States.Timeout"),
        (5, "", "Approval.Rejected"),
        ("all", "", "States.Runtime"),
    ],
)
def test_an_approval_needs_its_quorum_before_the_deadline(tmp_path, quorum, script, error):
    definition = machine(A=state("Task", Resource="swarmscope:approve", Parameters={"Quorum": quorum}))
    assert first(run_definition(tmp_path, definition, script=script)).get("error") == error


def test_tasks_go_only_to_capable_workers():
    sim = run(workers=2, capabilities="w-1=payments:*; w-2=stock:*,shipping:*")
    assert {note.data.state for note in notes_of(sim, "task-completed") if sim.names[note.data.worker] == "w-1"} == {
        "Charge",
        "Bill",
    }
    stalled = run(workers=1, capabilities="w-1=stock:*")
    assert "no worker can run 'Charge'" in stalled.warnings[0] and "no execution has advanced" in stalled.over


def test_the_state_machine_of_a_mock_file_is_chosen_by_name(tmp_path):
    mocks = mock_file(Reserve={"0": throw("E")})
    mocks["StateMachines"] = {"other": {"TestCases": {"case": {}}}, "Order": mocks["StateMachines"]["m"]}
    assert first(run(mocks=save(tmp_path, "mocks.json", mocks), test_case="case"))["status"] == "FAILED"


@pytest.mark.parametrize(
    ("params", "mocks", "message"),
    [
        ({"definition": "ordr"}, None, "did you mean 'order'"),
        ({"input": "{'a': 1}"}, None, "input, line 1, column 2: .*double quotes"),
        ({"input": "nowhere.json"}, None, "cannot be read"),
        ({"test_case": "x"}, None, "needs a mock file"),
        ({"capabilities": "stock"}, None, "write a worker and its resources"),
        ({"test_case": "cas"}, mock_file(), "did you mean 'case'"),
        ({}, {}, "must be an object with the field StateMachines"),
        ({}, mock_file(Ship={"first": {}}), r"line \d+, column \d+: 'first' is not an invocation"),
        ({}, mock_file(Ship={"0-2": {"Return": 1}, "2": {"Return": 1}}), "has two responses"),
        ({}, mock_file(Ship={"0": {"return": 1}}), "either Return or Throw"),
    ],
)
def test_bad_input_is_refused(tmp_path, params, mocks, message):
    files = {} if mocks is None else {"mocks": save(tmp_path, "mocks.json", mocks)}
    with pytest.raises(ParameterError, match=message):
        run(**params, **files)
