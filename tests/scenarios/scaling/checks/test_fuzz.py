"""Random commands raise no errors and violate no invariants, and checkpoints reproduce the run."""

import pytest

from engine.base.streams import Stream
from engine.simulation import Simulation
from scenarios.launch import launch
from tests.scenarios.scaling.support import SETTINGS, random_command, undo_faults
from tests.support.commands import try_command


def play(sim: Simulation, draws: Stream, steps: int) -> None:
    for _ in range(steps):
        sim.run_to(sim.now + draws.between(1, 3_000_000))
        try_command(sim, random_command(draws))


def look(sim: Simulation) -> None:
    sim.metrics()
    sim.scenario.stage(sim)
    sim.scenario.metric_views(sim)
    for agent in sim.agents:
        sim.scenario.agent_row(sim, agent)
        sim.scenario.node_style(sim, agent)
        sim.scenario.detail(sim, agent.name)


@pytest.mark.integration
@pytest.mark.parametrize(("number", "seed"), [(number, number % 3) for number in range(len(SETTINGS))])
def test_random_commands_break_nothing(number: int, seed: int) -> None:
    params = {"horizon": 60, "heartbeat": 0.5, **SETTINGS[number]}
    sim, twin = launch("scaling", params, seed), launch("scaling", params, seed)
    draws = Stream(seed, f"fuzz/{number}")
    play(sim, draws, 15)
    assert len(sim.user_commands) >= 8
    look(sim)
    middle = sim.checkpoint()
    position = draws.position
    play(sim, draws, 15)
    failed = [note for note in sim.trace.notes if note.kind == "failed"]
    assert not failed, failed[0].data["traceback"]
    assert not [one for one in sim.invariants() if one["kind"] == "safety" and not one["holds"]]
    look(sim)

    twin.restore(middle)
    draws.position = position
    play(twin, draws, 15)
    assert twin.digest == sim.digest
    assert twin.metrics() == sim.metrics()

    undo_faults(sim)
    sim.finish(until=900)
    assert sim.over, "every task ends once all is well"
    assert not [one for one in sim.invariants() if not one["holds"]]
