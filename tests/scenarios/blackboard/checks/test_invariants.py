"""Each invariant of the blackboard fails when the rule behind it is broken."""

import pytest

from scenarios.blackboard.protocol.identification import IdentificationBoard
from scenarios.blackboard.protocol.sudoku.agents import SudokuBoard
from scenarios.launch import launch
from tests.scenarios.blackboard import planted
from tests.scenarios.blackboard.support import EASY_SOLUTION, HARD_SOLUTION
from tests.support.planted import Planted, with_fault


def failing(scenario, params=None, script="", until=5):
    sim = launch(scenario, params or {}, 1, script)
    sim.run(until=until)
    return {one["name"] for one in sim.invariants() if not one["holds"]}


@pytest.mark.parametrize(
    ("bug", "script", "invariant"),
    [
        (planted.KeepsDependents, "at 4s retract 31", "entries-supported"),
        (planted.AcceptsStaleContributions, "at 0s duplicate 100%", "no-duplicate-entries"),
        (planted.IgnoresRetractions, "at 2s retract 31", "replicas-agree"),
    ],
)
def test_a_planted_bug_violates_its_invariant(bug, script, invariant):
    assert invariant in failing(with_fault(Planted("blackboard", bug)), script=script)
    assert invariant not in failing("blackboard", script=script)


@pytest.mark.parametrize("solution", [f"0{EASY_SOLUTION[1:]}", f"3{EASY_SOLUTION[1:]}", HARD_SOLUTION])
def test_a_false_sudoku_solution_is_a_violation(monkeypatch, solution):
    monkeypatch.setattr(SudokuBoard, "solution", lambda self: solution)
    assert failing("blackboard", {"puzzle": EASY_SOLUTION}) == {"valid-solution"}


def test_an_unlikely_hypothesis_is_a_violation(monkeypatch):
    monkeypatch.setattr(IdentificationBoard, "solution", lambda self: "B")
    assert failing("blackboard", {"problem": "identification", "evidence": "A"}) == {"valid-solution"}


def test_the_liveness_invariants_are_pending_during_a_partition():
    assert failing("blackboard", script="at 0s partition controller | *") == {"run-completes", "subscribers-catch-up"}
