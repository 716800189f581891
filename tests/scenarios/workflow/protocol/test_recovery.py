"""Crashes, commands, recordings, and runs in which each invariant fails."""

import json
from pathlib import Path

import pytest

from engine.base.errors import CommandError
from scenarios.launch import launch
from tests.scenarios.workflow import planted
from tests.scenarios.workflow.support import first, machine, mock_file, run, run_definition, save, state
from tests.support.cli import command_output
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault

OLD = machine(A=state("Wait", Seconds=5, Next="B"), B=state("Task"))
NEW = machine(A=state("Wait", Seconds=5, Next="C"), C=state("Pass", Result="né"))


@pytest.mark.parametrize("script", ["at 0.5s crash w-1", "at 0.5s crash w-1\nat 0.6s restart w-1"])
def test_the_task_of_a_dead_worker_is_retried_and_has_one_effect(script):
    metrics = run(script).metrics()
    assert [metrics[name] for name in ("succeeded", "retries", "effects", "deduplicated")] == [1, 1, 6, 1]


@pytest.mark.integration
@pytest.mark.parametrize("definition", ["order", "approval", "map-reduce"])
def test_a_crash_of_the_orchestrator_at_any_time_changes_no_result(definition):
    expected = run(definition=definition)
    for tenths in range(1, int(expected.seconds * 10), 3):
        sim = run(f"at {tenths / 10}s crash orchestrator\nat {tenths / 10 + 2:.1f}s restart *", definition=definition)
        assert (first(sim)["states"], first(sim)["output"]) == (first(expected)["states"], first(expected)["output"])
        assert (sim.metrics()["recoveries"], sim.metrics()["effects"]) == (1, expected.metrics()["effects"])
        assert not violated(sim)


def test_a_timer_of_days_survives_a_crash_and_costs_no_events(tmp_path):
    script = "at 24h crash orchestrator\nat 30h restart orchestrator"
    sim = run_definition(tmp_path, machine(W=state("Wait", Timestamp="2025-01-04T00:00:00Z")), script=script)
    assert sim.metrics()["makespan"] == 3 * 86_400 and sim.events < 20


@pytest.mark.parametrize("script", ["at 0s loss 30%", "at 0s latency 5s", "at 0s crash worker\nat 9s join"])
def test_executions_end_on_a_bad_network_and_with_new_workers(script):
    sim = run(script, executions=3)
    assert (sim.metrics()["succeeded"], sim.metrics()["effects"], violated(sim)) == (3, 18, [])


def test_redefine_moves_an_execution_or_says_why_not(tmp_path):
    script = f"at 6s redefine {save(tmp_path, 'new.json', NEW)}\nat 6.5s crash orchestrator\nat 7s restart *"
    sim = run_definition(tmp_path, OLD, script=script, executions=3, rate=0.25, task_time=3)
    assert [entry["states"] for entry in sim.result_tables()["executions"]] == [["A", "B"], ["A", "C"], ["A", "C"]]
    assert sim.warnings == (
        "at 6s: e-1 cannot move to new: it is in the state B, which the new definition does not have",
    )


def test_cancel_stops_one_execution():
    sim = run("at 1.5s cancel-execution e-1", executions=2)
    assert [entry["status"] for entry in sim.result_tables()["executions"]] == ["ABORTED", "SUCCEEDED"]


@pytest.mark.parametrize(
    ("script", "message"),
    [
        ("at 1s cancel-execution e-9", "there is no execution 'e-9'; running: e-1"),
        ("at 9s cancel-execution 1", "e-1 has already ended"),
        ("at 1s send-task-success e-1", "no task of e-1 waits for a callback"),
        ("at 1s crash orchestrator\nat 2s redefine order", "restart it first"),
        ("heal\nat 1s redefine nowhere.json", "line 2: nowhere.json cannot be read"),
    ],
)
def test_an_impossible_command_is_refused(script, message):
    with pytest.raises(CommandError, match=message):
        run(script)


@pytest.mark.parametrize("command", ["send-task-success e-1", "send-task-failure e-1.1 No"])
@pytest.mark.parametrize(
    ("time", "callback_time", "message"),
    [
        ("0.5s", 20, "send it while the execution is in a state that waits: T"),
        ("1.5s", 20, r"the task T \(e-1.1\) does not wait for its callback yet; send it later"),
        ("1.5s", 0, "with callback_time=0 a task gets its callback at once"),
    ],
)
def test_an_early_callback_is_refused_with_the_cause(tmp_path, command, time, callback_time, message):
    definition = machine(W=state("Wait", Seconds=1, Next="T"), T=state("Task", Resource="sqs.waitForTaskToken"))
    with pytest.raises(CommandError, match=message):
        run_definition(tmp_path, definition, script=f"at {time} {command}", task_time=1, callback_time=callback_time)


@pytest.mark.integration
def test_a_recording_replays_without_its_files(tmp_path, capsys, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    mocks = mock_file(B={"0": {"Return": 7}})
    mocks["StateMachines"] = {"other": {"TestCases": {"case": {}}}, "my flow": mocks["StateMachines"]["m"]}
    files = {
        "definition": save(tmp_path, "my flow.asl.json", OLD),
        "mocks": save(tmp_path, "mocks.json", mocks),
        "input": save(tmp_path, "input.json", {"a": 1}),
    }
    new = save(tmp_path, "new.asl.json", NEW)
    script = save(tmp_path, "script.txt", f"at 7s redefine {new}")
    recording = str(tmp_path / "run.swarm")
    options = [f"-p{name}={value}" for name, value in {**files, "executions": 2, "rate": 0.2}.items()]
    outcome = json.loads(
        command_output(capsys, "run", "workflow", *options, "--script", script, "--record", recording, "--json")
    )
    assert [entry["output"] for entry in outcome["executions"]] == [7, "né"]
    for file in (*files.values(), new, script):
        Path(file).unlink()
    assert "was not changed" in command_output(capsys, "replay", recording, "--verify")


RESTART = "at 1.5s crash orchestrator\nat 2s restart *"


@pytest.mark.parametrize(
    ("invariant", "bug", "params", "script"),
    [
        ("effect-once", None, {}, "at 0s byzantine worker new-keys\nat 0.5s crash w-1"),
        ("result-has-effect", None, {}, "at 0s byzantine w-1 fabricates"),
        ("executions-end", None, {}, "at 0s byzantine w-1 hangs"),
        ("replay-restores-state", planted.DropsLastEvent, {}, RESTART),
        ("execution-once", planted.VolatileCounter, {}, RESTART),
        (
            "approval-has-quorum",
            planted.CountsEveryVote,
            {"definition": "approval"},
            "at 0s byzantine worker rejects",
        ),
    ],
)
def test_each_invariant_can_fail(invariant, bug, params, script):
    sim = launch(with_fault(Planted("workflow", bug)) if bug else "workflow", params, 1, script)
    sim.run(until=20)
    assert invariant in violated(sim)
