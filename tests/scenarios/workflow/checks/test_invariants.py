"""Effects that arrive after their execution has ended, and results under a skewed clock."""

import pickle

import pytest

from scenarios.launch import launch
from scenarios.workflow.checks import invariants
from tests.scenarios.workflow import planted
from tests.scenarios.workflow.support import first, machine, run, run_definition, save, state
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault

# w-1 gets no response to its first call, and repeats that call after e-1 has ended and e-2 has begun.
LATE_CALL = "at 0.12s partition w-1 | *\nat 22s heal"
SPACED = {"executions": 2, "rate": 0.05, "latency_model": "constant"}


def test_a_repeated_effect_after_the_end_of_its_execution_violates_effect_once():
    sim = launch(with_fault(Planted("workflow", planted.RunsLateCalls)), SPACED, 1, LATE_CALL)
    sim.run(until=21)
    assert first(sim)["status"] == "SUCCEEDED" and "effect-once" not in violated(sim)
    sim.finish()
    assert violated(sim) == ["effect-once"]
    assert not violated(run(LATE_CALL, **SPACED))


def test_a_first_effect_after_the_end_of_its_execution_is_allowed():
    sim = run("at 0.07s cancel-execution e-1", **SPACED)
    assert (first(sim)["status"], sim.metrics()["effects"], violated(sim)) == ("ABORTED", 7, [])


def test_the_record_of_effects_is_bounded_and_never_blames_a_first_effect(monkeypatch):
    monkeypatch.setattr(invariants, "MAX_UNSETTLED", 10)
    effects, sizes = invariants._Effects(), []
    for number in range(1_000, 1_100):
        effects.add(number, 0, is_running=True)
        effects.end(number, {0, 1})
        sizes.append(len(pickle.dumps(effects)))
    assert sizes[-1] == sizes[-50]
    assert effects.add(1_000, 1, is_running=False)
    assert [effects.add(1_099, visit, is_running=False) for visit in (0, 1, 1)] == [False, True, False]


@pytest.mark.parametrize("skew", ["+50%", "-50%", "+1h"])
def test_results_use_true_time(tmp_path, skew):
    script = f"at 0s skew orchestrator {skew}"
    sim = run_definition(tmp_path, machine(A=state("Task")), script=script, task_time=1, heartbeat=10)
    assert (first(sim)["started"], first(sim)["ended"], sim.metrics()["makespan"]) == (0, 1, 1)


@pytest.mark.parametrize(("wait", "skew", "is_pending"), [(80, "+50%", True), (50, "-50%", False)])
def test_a_long_wait_is_measured_in_true_time(tmp_path, wait, skew, is_pending):
    definition = save(tmp_path, "wait.json", machine(W=state("Wait", Seconds=wait)))
    sim = launch("workflow", {"definition": definition}, 1, f"at 0s skew orchestrator {skew}")
    sim.run(until=1)
    assert bool(sim.scenario.executions_end(sim)) == is_pending
