"""The benchmark's deeper bugs are real: each has a script that the correct protocol survives and the bug does not."""

import pytest

from engine.declarations.scenario import Scenario
from engine.simulation import Simulation
from scenarios.launch import launch
from scenarios.registry import find
from tests.scenarios.paxos import planted as paxos
from tests.scenarios.raft import planted as raft
from tests.support.planted import Report, Reproduction, reported_halves, with_fault

TUNING, HELD_OUT = reported_halves()


def run_script(scenario: type[Scenario], report: Report | Reproduction) -> Simulation:
    sim = launch(scenario, report.params, report.seed, report.script)
    sim.run(until=3)
    assert not sim.failures
    return sim


@pytest.mark.integration(everywhere=True)
@pytest.mark.parametrize(
    "report",
    [*TUNING, *HELD_OUT, *raft.REPRODUCTIONS, *paxos.REPRODUCTIONS],
    ids=lambda report: report.bug.agent.__name__,
)
def test_the_script_violates_a_safety_invariant_only_with_the_bug(report: Report | Reproduction) -> None:
    assert report.invariant in run_script(with_fault(report.bug), report).invariant_checker.broken
    assert not run_script(find(report.bug.scenario), report).invariant_checker.broken
