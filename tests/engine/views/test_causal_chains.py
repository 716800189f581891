"""Which events belong to an agent or to an item of the main view."""

import pytest

from engine.runtime.events import Continuation
from engine.views.causal_chains import causal_chain, first_event_about, last_change_of_agent, last_event_of_agent
from tests.support.engine import MS, Do, puppet_run


def test_a_timer_is_an_agents_last_event_but_not_its_last_change_and_a_lost_message_is_neither() -> None:
    sim = puppet_run()
    sim.agents[0].ctx.send(1, "a")
    sim.agents[1].ctx.set_timer("tick", 2 * MS)
    sim.run(until=1)
    timer = sim.events
    sim.apply("loss 100%")
    sim.agents[0].ctx.send(1, "b")
    sim.run(until=2)
    assert (last_change_of_agent(sim.trace, 1), last_event_of_agent(sim.trace, 1)) == (timer - 1, timer)


@pytest.mark.parametrize(("name", "length"), [("tick", 1), (Continuation("tick"), 3)])
def test_a_chain_starts_at_a_timer_unless_it_is_a_continuation(name: str, length: int) -> None:
    sim = puppet_run()
    sim.agents[0].ctx.send(1, Do((("set_timer", name, MS),)))
    sim.run(until=1)
    assert len(causal_chain(sim.events, sim.trace.event)) == length


def test_an_item_is_found_by_its_field_or_by_a_long_enough_end_of_its_id() -> None:
    sim = puppet_run()
    sim.note(0, "found", {"seq": 7, "block": "cdef", "short": "ab"})
    keys = ("seq 7", "task 7", "abcdef", "cdefab", "ab12", "")
    assert [bool(first_event_about(sim.trace, key)) for key in keys] == [True, False, True, True, False, False]
