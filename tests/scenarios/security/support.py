"""Helpers for the tests of the `security` scenario."""

from scenarios.launch import launch
from scenarios.security.protocol.params import DEFENCES

UNDEFENDED = dict.fromkeys(DEFENCES, False)


def run(script="", seed=1, until=None, scenario="security", **params):
    sim = launch(scenario, params, seed, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def denials(sim):
    return {note.data.reason for note in sim.trace.notes if note.kind == "denied"}
