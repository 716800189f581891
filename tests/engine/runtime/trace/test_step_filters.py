"""At which events a filtered step stops."""

from __future__ import annotations

from engine.runtime.trace.step_filters import AgentFilter, NoteFilter
from tests.support.engine import S, puppet_run


def test_an_agents_step_skips_other_agents_lost_messages_and_idle_timers() -> None:
    sim, step, stops = puppet_run(), AgentFilter(1), []
    sim.apply("loss 100% p-3 > p-2")
    for sender, to in ((0, 1), (0, 2), (2, 1)):
        sim.agents[sender].ctx.send(to, "a")
    sim.agents[1].ctx.set_timer("tick", S)
    first = sim.events + 1
    for _ in range(4):
        sim.step()
        stops.append(step.stops_at(sim))
    assert stops == [True, False, False, False] and step.previous_stop(sim) == first


def test_a_note_step_stops_only_at_the_event_of_the_note() -> None:
    sim, step = puppet_run(), NoteFilter()
    sim.apply("crash p-3")
    noted = sim.events
    assert step.stops_at(sim) and step.previous_stop(sim) == 0
    sim.apply('send p-1 p-2 "a"')
    assert not step.stops_at(sim) and step.previous_stop(sim) == noted
