"""The sentences about the faults at the time of an event."""

import pytest

from engine.base.duration import MILLISECOND
from engine.runtime.observers.fault_spans import MAX_ENDED
from engine.views.fault_notes import describe_faults_at
from scenarios.launch import launch
from scenarios.registry import find


@pytest.mark.integration(everywhere=True)
def test_a_fault_that_has_left_the_record_is_not_denied():
    sim = launch(find("gossip"), {"agents": 3}, 1)
    sim.run_to(MILLISECOND)
    sim.apply("crash 1")
    first = sim.events
    assert describe_faults_at(sim, first, MILLISECOND)[0].startswith("Active fault")
    for number in range(2, MAX_ENDED + 10):
        sim.run_to(number * MILLISECOND)
        sim.apply("restart *")
        sim.apply("crash 1")
    assert describe_faults_at(sim, first, MILLISECOND) == ["The faults at t=1ms may no longer all be recorded."]
