"""The recovery bugs are real, and each needs every fault of its witness."""

import pytest

from scenarios.launch import launch
from scenarios.registry import find
from tests.bugs.recovery_witnesses import WITNESSES
from tests.support.planted import with_fault

# Numbers instead of names keep the bugs out of the test output.
each_witness = pytest.mark.parametrize("witness", WITNESSES, ids=range(1, len(WITNESSES) + 1))


def shows_harm(witness, scenario, faults):
    script = "\n".join([witness.workload, *faults])
    sim = launch(scenario, {**scenario.hunt_params, **witness.params}, witness.seed, script)
    sim.run(until=witness.until)
    assert not sim.failures
    return witness.harm(sim)


@pytest.mark.integration
@each_witness
def test_the_witness_shows_the_harm_only_with_the_bug(witness):
    assert shows_harm(witness, with_fault(witness.bug), witness.faults)
    assert not shows_harm(witness, find(witness.bug.scenario), witness.faults)


@pytest.mark.integration
@each_witness
def test_the_bug_does_no_harm_if_any_fault_is_left_out(witness):
    faulty = with_fault(witness.bug)
    assert not shows_harm(witness, faulty, ())
    for omitted in witness.faults:
        assert not shows_harm(witness, faulty, [fault for fault in witness.faults if fault != omitted])


def test_the_set_covers_many_scenarios_and_deep_bugs():
    assert len({witness.bug.scenario for witness in WITNESSES}) >= 8
    assert sum(len(witness.faults) > 1 for witness in WITNESSES) >= 6
    assert sum(witness.interrupts_recovery for witness in WITNESSES) >= 4
