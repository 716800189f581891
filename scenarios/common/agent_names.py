"""Finds the agents that a suggested fault can name. Crashed agents count, so a fault does not change the choice."""

from engine.simulation import Simulation


def names_of(sim: Simulation, role: str) -> list[str]:
    """Return the names of the agents of `role` that have not left the run."""
    return [sim.names[agent] for agent in sim.present() if sim.agents[agent].role == role]


def nth_name(sim: Simulation, role: str, number: int) -> str:
    """Return the name of agent `number` (from 1) of `role`, that of the last if there are fewer, or "" if none."""
    names = names_of(sim, role)[:number]
    return names[-1] if names else ""
