"""At which events a filtered step stops."""

from engine.runtime.trace.step_filters import AgentFilter, NoteFilter, PhaseFilter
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


def test_an_agents_step_back_skips_an_idle_timer_and_stops_at_a_command_on_the_agent() -> None:
    sim = puppet_run()
    assert AgentFilter(2).previous_stop(sim) == 0
    sim.apply("slow p-3 2x")
    slowed = sim.events
    sim.apply("drill p-3 1s 2")
    sim.run()
    assert AgentFilter(2).previous_stop(sim) == slowed


def test_a_phase_step_stops_at_the_first_message_of_another_phase() -> None:
    sim, stops = puppet_run(), []
    sim.apply("send p-1 p-2 a")
    step, start = PhaseFilter(("text", "parcel"), sim), sim.events
    for command in ("send p-1 p-3 a", "parcel p-2 p-1 1 1", "heal", "parcel p-3 p-1 1 1", "send p-1 p-2 b"):
        sim.apply(command)
        stops.append(step.stops_at(sim))
    assert stops == [False, True, False, False, True] and step.previous_stop(sim) == start + 2
