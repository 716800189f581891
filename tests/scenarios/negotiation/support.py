"""Helpers for the tests of the `negotiation` scenario."""

from scenarios.launch import launch
from scenarios.negotiation.protocol.amounts import UNIT
from scenarios.negotiation.protocol.process import Process

TABLE = {"mode": "philosophers", "jobs": 1}


def run(script="", *, until=None, seed=1, scenario="negotiation", **params):
    """Return a run at the time `until`, or at its end."""
    sim = launch(scenario, params, seed, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def not_holding(sim):
    """Return the names of the invariants that are violated or pending."""
    return {report["name"] for report in sim.invariants() if not report["holds"]}


def held(sim, resource="A"):
    """Return the units of `resource` that each running process holds."""
    return [process.held.get(resource, 0) / UNIT for process in sim.alive(Process)]


def notes_of(sim, kind):
    return [note for note in sim.trace.notes if note.kind == kind]


def authors(sim, kind):
    return [sim.names[note.agent] for note in notes_of(sim, kind)]
