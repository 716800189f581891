"""Helpers for running the streams scenario and reading its state."""

from scenarios.launch import launch
from scenarios.streams.queries import cluster


def run(script="", until=None, seed=1, **params):
    """Return a run at the time `until`, or at its end."""
    sim = launch("streams", params, seed, script)
    sim.finish(until=until)
    assert not sim.failures
    return sim


def agent(sim, name):
    return sim.agents[sim.ids[name]]


def notes(sim, kind):
    return [note.data for note in sim.trace.notes if note.kind == kind]


def assignment(sim):
    """Return each consumer's partitions as one text, such as `t0-0 t0-1`."""
    owners = sim.metrics()["owners"]
    return {name: " ".join(one for one in owners if owners[one] == name) for name in sorted(set(owners.values()))}


def stored_commands(sim):
    """Return the ids of the commands in the leaders' logs, with any duplicates."""
    logs = [cluster.leader_log(sim, partition) for partition in cluster.config_of(sim).input_partitions]
    return sorted(record.id for log in logs for batch in log.batches for record in batch.records)


def lost_commands(sim):
    metrics = sim.metrics()
    return metrics["lost"] - metrics["lost_results"]
