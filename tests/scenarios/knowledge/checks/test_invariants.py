"""Each invariant of the knowledge scenario fails when it should."""

import pytest

from scenarios.launch import launch
from tests.scenarios.knowledge import planted
from tests.support.invariants import violated
from tests.support.planted import Planted, with_fault


@pytest.mark.parametrize(
    ("agent", "script", "invariant"),
    [
        (planted.KeepsInferences, "at 3s retract a1 weld subclass join", "inferences-supported"),
        (planted.BelievesTheLatest, "at 3s assert a6 bike at bay-2", "trusted-source-wins"),
        (
            planted.SkipsReasoningAfterRestart,
            "at 3s crash a2\nat 4s restart a2\nat 5s assert a1 x p y",
            "replicas-agree",
        ),
    ],
)
def test_a_bug_violates_a_safety_invariant(agent, script, invariant):
    sim = launch(with_fault(Planted("knowledge", agent)), {"rate": 0}, 1, script)
    sim.run(until=8)
    assert invariant in violated(sim)


def test_replicas_do_not_converge_while_a_source_withholds():
    sim = launch("knowledge", {"rate": 0}, 1, "byzantine a1 withhold\nat 10s byzantine a1 honest")
    sim.run(until=9)
    assert violated(sim) == ["replicas-converge"]
    sim.finish()
    assert not violated(sim)
