"""Helpers for the tests of the `quorum` scenario."""

from scenarios.launch import launch
from scenarios.quorum.protocol.versions import live_values
from scenarios.quorum.queries.cluster import current_ring


def run(script="", *, until=None, seed=1, scenario="quorum", **params):
    """Return a run at the time `until`, or at its end. By default it has three nodes and no generated load."""
    sim = launch(scenario, {"nodes": 3, "rate": 0, **params}, seed, script)
    sim.finish(until)
    assert not sim.failures
    return sim


def not_holding(sim):
    """Return the names of the invariants that are violated or pending."""
    return {report["name"] for report in sim.invariants() if not report["holds"]}


def stored(sim, key="x"):
    """Return the values of `key` at each of its replicas, in the order of their ids."""
    return [live_values(sim.agents[node].data.get(key, ())) for node in sorted(current_ring(sim).replicas(key))]


def results(sim):
    """Return the values that each get has returned."""
    return [live_values(note.data.versions) for note in sim.trace.notes if note.kind == "got"]


def preference_list(sim, key="x"):
    return [sim.names[node] for node in current_ring(sim).preference_list(key)]
