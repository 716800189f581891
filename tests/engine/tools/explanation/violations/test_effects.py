"""A change is described by the part of the value that changed."""

from dataclasses import dataclass

import pytest

from engine.base.duration import NEVER
from engine.tools.explanation.violations.effects import describe_changes
from engine.tools.explanation.violations.run_log import RunLog
from engine.tools.explanation.violations.symptom import Symptom
from scenarios.launch import launch
from tests.engine.tools.explanation.violations.support import Locking


@dataclass
class Entry:
    owner: str
    state: str


@pytest.mark.parametrize(
    ("before", "after", "text"),
    [
        ([1, 2], [2], "x [1, 2] → [2]"),
        ([1, 2, 3, 4], [1, 2, 3, 4, 5], "x gains [5]"),
        ({1, 2, 3, 4}, {1, 2, 4}, "x loses [3]"),
        ({1: 5, 2: 6}, {1: 5, 3: 7}, "x loses [2: 6] and gains [3: 7]"),
        ({1: 5, 2: 6}, {1: 5, 2: 7}, "x[2] 6 → 7"),
        ({(1, 2): "a"}, {(1, 2): "b"}, "x[1, 2] a → b"),
        ((1, 2, 3, 4), (1, 2, 3, 4, 5), "x gains [5]"),
        ([1, 2, 3, 4, 5, 6], [2, 3, 4, 5, 6], "x loses [1]"),
        ({1: Entry("t", "open")}, {1: Entry("u", "done")}, "x[1] (owner t → u, state open → done)"),
        ("x" * 50 + "b", "x" * 50 + "c", "x changes"),
        ({1: Entry("t", "open")}, {1: Entry("t", "done")}, "x[1].state open → done"),
    ],
)
def test_a_change_names_what_differs(before, after, text):
    sim = launch(Locking, {}, 0, "")
    log, lock = RunLog(sim, Symptom("", "", NEVER, NEVER)), sim.agents[0]
    for index, value in enumerate((before, after)):
        lock.x = value
        log.states.record(index, [lock], 1)
    assert describe_changes(log, lock.id, 1, 1, ()) == text
