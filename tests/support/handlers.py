"""Helpers that call one agent's handlers directly and return what it sends, without running the simulation."""

from collections.abc import Callable, Hashable
from typing import Any

from engine.declarations.agent import Agent
from engine.declarations.misbehaviour import world_of
from engine.runtime.events import IN_FLIGHT, KIND, MESSAGE, NUMBER, TARGET, TIME
from engine.simulation import Simulation
from scenarios.launch import launch


def started_run(scenario: str, **params: Any) -> Simulation:
    """Return a run at time 0 whose agents have started."""
    sim = launch(scenario, params, 1)
    sim.run(until=0)
    return sim


def agent_named(sim: Simulation, name: str) -> Any:
    return sim.agents[sim.ids[name]]


def sent_during(agent: Agent, action: Callable[..., object], *arguments: Any) -> list[tuple[int, Any]]:
    """Call `action`, and return the receiver and the message of everything that it sent in the run of `agent`."""
    calendar = world_of(agent).calendar
    before = calendar.number
    action(*arguments)
    events = [event for event in calendar if event[NUMBER] > before and event[KIND] in IN_FLIGHT]
    return [(event[TARGET], event[MESSAGE]) for event in sorted(events, key=lambda event: event[NUMBER])]


def receive(agent: Agent, sender: int, message: Any) -> list[Any]:
    """Pass `message` to `agent`, and return the messages that it sends."""
    return [sent for _, sent in sent_during(agent, agent.on_message, sender, message)]


def expire(agent: Agent, timer: Hashable) -> list[Any]:
    """Make `timer` expire now, and return the messages that `agent` sends."""
    agent.ctx.cancel_timer(timer)
    return [sent for _, sent in sent_during(agent, agent.on_timer, timer)]


def types_of(messages: list[Any]) -> list[type]:
    return [type(message) for message in messages]


def set_time(agent: Agent, time: int) -> None:
    """Set the time of the run to `time` µs without executing any event. The run cannot continue afterwards."""
    world_of(agent).calendar.now = time


def timer_delay(agent: Agent, timer: Hashable) -> int:
    """Return the µs until `timer` expires."""
    return agent.ctx.timers[timer][TIME] - agent.ctx.true_time


def restarted(agent: Agent) -> Any:
    """Crash and restart `agent`, and return it after its `on_restart`."""
    sim = world_of(agent)
    sim.apply(f"crash {agent.name}")
    sim.apply(f"restart {agent.name}")
    sim.run(until=sim.seconds)
    return sim.agents[agent.id]


def notes_of(agent: Agent, kind: type) -> list[Any]:
    """Return the notes of the class `kind` in the run of `agent`, oldest first."""
    return [noted.data for noted in world_of(agent).trace.notes if type(noted.data) is kind]
