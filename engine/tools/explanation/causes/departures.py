"""Finds the decision that made an agent leave, which its causal chain lacks if the agent first finished its work."""

from engine.runtime.trace.trace import TraceEvent
from engine.simulation import Simulation
from engine.tools.explanation.shared.trace_queries import named_agents


def decision_to_remove(sim: Simulation, event: TraceEvent) -> int:
    """Return the event in which the sender of the message `event` last noted something about its receiver.

    Return 0 unless the receiver left the run because of that message, or if the trace has no such note.
    """
    if event.kind != "deliver" or sim.lifecycle.departures.get(event.agent_id) != event.time:
        return 0
    for note in reversed(sim.trace.notes):
        if note.index < event.index and note.agent == event.peer_id and event.agent_id in named_agents(sim, note):
            return note.index
    return 0
