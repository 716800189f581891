"""The commands that name one pending message or timer."""

from __future__ import annotations

import pytest

from engine.base.errors import CommandError
from engine.runtime.events import NUMBER, TIME
from engine.runtime.execution.naming import EventCommands, find_pending
from engine.views.messages.pending import pending_view
from scenarios.presets import DEMO, presets_of
from scenarios.registry import find
from swarmscope import simulate


@pytest.mark.integration
@pytest.mark.parametrize("name", ["gossip", "auction", "pow", "pbft", "scaling", "raft", "paxos"])
def test_the_command_for_a_listed_item_releases_exactly_that_item(name: str) -> None:
    sim = simulate(name, params=dict(presets_of(find(name))[DEMO]), until=0.5)
    sim.apply("hold *")
    sim.apply("hold timers")
    released = 0
    for turn in range(25):
        view = pending_view(sim)
        assert view.is_manual and all(item.is_held for item in view.items)
        number = view.items[turn * 7 % len(view.items)].number
        try:
            command = EventCommands(sim, find_pending(sim, number)).deliver_or_fire()
        except CommandError as error:
            assert "has an earlier timer" in error.message
            continue
        sim.apply(str(command))
        assert [event[NUMBER] for event in sim.calendar if event[NUMBER] in sim.holds.released] == [number]
        assert find_pending(sim, number)[TIME] == sim.now
        sim.run_to(sim.now)
        assert find_pending(sim, number) is None
        released += 1
    assert released > 15


def test_a_filter_matches_agents_labels_and_timer_names() -> None:
    sim = simulate("pow", params={"miners": 3, "transactions": 0}, until=0.001)
    assert [item.agent for item in pending_view(sim, "FIND").items] == ["miner-1", "miner-2", "miner-3"]
    assert {item.agent for item in pending_view(sim, "miner-2").items} == {"miner-2"}
