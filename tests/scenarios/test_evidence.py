"""The evidence of built-in scenarios names only the checks that applied, and counts what clients asked for."""

import pytest

from engine.runtime.observers.evidence import Use, evidence_of
from scenarios.launch import launch

pytestmark = pytest.mark.integration


def evidence(name, script=None, until=10, **params):
    sim = launch(name, params, 1, script)
    sim.run(until=until)
    return evidence_of(sim), sim.metrics()


@pytest.mark.parametrize(
    ("name", "invariant", "without", "with_it"),
    [
        ("messaging", "nothing-twice", {"delivery": "at-least-once"}, {"delivery": "exactly-once"}),
        (
            "messaging",
            "correct-responses",
            {"delivery": "exactly-once"},
            {"delivery": "exactly-once", "pattern": "request"},
        ),
        ("auction", "trades-conserve-tasks", {}, {"mode": "neighbours"}),
        ("negotiation", "safe-state", {}, {"policy": "banker"}),
        ("quorum", "quorums-overlap", {"r": 1, "w": 1}, {"r": 2, "w": 2, "sloppy": False}),
        (
            "workflow",
            "replay-restores-state",
            {"script": "at 1s crash role:worker"},
            {"script": "at 1s crash orchestrator\nat 2s restart orchestrator"},
        ),
    ],
)
def test_an_invariant_is_exercised_only_where_it_applies(name, invariant, without, with_it):
    assert evidence(name, **without)[0].invariants[invariant].use == Use.NEVER
    assert evidence(name, **with_it)[0].invariants[invariant].use == Use.EXERCISED


def test_a_workflow_without_tasks_or_approvals_does_not_exercise_their_invariants(tmp_path):
    file = tmp_path / "wait.yaml"
    file.write_text("StartAt: Pause\nStates:\n  Pause: {Type: Wait, Seconds: 5, End: true}\n")
    result, _ = evidence("workflow", definition=str(file))
    assert list(result.invariants_with(Use.EXERCISED)) == ["execution-once", "executions-end"]


def test_a_transfer_of_pbft_is_one_operation():
    assert evidence("pbft", requests=6, until=30)[0].operations == 6


def test_a_request_is_complete_only_with_its_response():
    result, metrics = evidence("messaging", pattern="request", delivery="at-most-once", loss=0.3)
    assert 0 < result.operations < metrics["delivered"]
