"""Helpers for the tests of the `membership` scenario."""

from scenarios.launch import launch
from tests.support.demos import assert_safe

DETECTORS = ("swim", "lifeguard", "heartbeat", "phi")
DETECTION_ONLY = {"clients": 0, "drain": 0}


def run_group(script="", until=None, seed=1, **params):
    sim = launch("membership", params, seed, script)
    sim.finish(until)
    assert_safe(sim)
    return sim


def notes_of(sim, kind):
    return [note for note in sim.trace.notes if note.kind == kind]


def pending(sim):
    return sim.invariant_checker.unmet_liveness()
