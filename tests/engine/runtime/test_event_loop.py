"""Exceptions in events that belong to no agent."""

from engine.simulation import Simulation
from tests.support.engine import PuppetScenario, S


def test_an_internal_command_that_raises_fails_the_run_but_no_agent():
    class Failing(PuppetScenario):
        def run_command(self, sim, name, args):
            raise ValueError("no data")

    sim = Simulation(Failing())
    sim.schedule_internal("refresh", S)
    sim.run()
    (failure,) = sim.failures
    assert (failure.agent, failure.time, len(sim.alive())) == ("", S, 3)
    assert "refresh raised ValueError: no data" in failure.error
