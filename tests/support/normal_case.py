"""Tells the story "How it works" in a headless run."""

from engine.base.duration import NEVER
from engine.declarations.stories import stories_of
from scenarios import registry

DEMOS = [name for name in registry.SCENARIOS if getattr(stories_of(registry.find(name)), "normal_case", None)]


def run_to_next_stop(sim):
    """Run to the next stop, and return it. Return None after the last one."""
    log = sim.fault_log.normal_case
    count = len(log.stops)
    while len(log.stops) == count and log.next_chance < NEVER:
        sim.run_to(log.next_chance, NEVER)
    return log.stops[count] if len(log.stops) > count else None


def tell(sim, agent=None):
    """Ask for the story with the agent named `agent` selected, run to its last stop, and return its stops."""
    log = sim.fault_log.normal_case
    log.select(agent and sim.ids[agent])
    log.begin()
    while run_to_next_stop(sim):
        pass
    return log.stops
