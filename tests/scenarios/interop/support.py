"""Helpers for the tests of the `interop` scenario."""

from engine.runtime.events import KIND, MESSAGE, NOBODY, SOURCE, TARGET
from engine.views.messages.traffic import FATES
from scenarios.launch import launch

IDLE = {"rate": 0.0, "calls": 1}


def run(script="", *, until=None, seed=1, scenario="interop", **params):
    """Return a run at the time `until`, or at its end."""
    sim = launch(scenario, params, seed, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def notes_of(sim, kind):
    return [note.data for note in sim.trace.notes if note.kind == kind]


def traffic(sim):
    """Return the sender's name, the receiver's name and the message of each delivery or loss, oldest first."""
    events = [event for _, event in sim.trace.ring.newest() if event[KIND] in FATES and event[SOURCE] != NOBODY]
    return [(sim.names[event[SOURCE]], sim.names[event[TARGET]], event[MESSAGE]) for event in reversed(events)]
