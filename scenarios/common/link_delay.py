"""Estimates how long a message takes with the present faults."""

from engine.base.commands.values import Constant, Uniform
from engine.runtime.topology.latency import FileLatency
from engine.simulation import Simulation


def typical_delay(sim: Simulation, source: int, target: int) -> int:
    """Return the median delay in µs from `source` to `target`."""
    latency = sim.network.link_settings(source, target).latency
    if isinstance(latency, FileLatency):
        return sim.network.file_latency(latency, source, target)
    if isinstance(latency, Constant):
        return latency.delay
    if isinstance(latency, Uniform):
        return (latency.low + latency.high) // 2
    return 0 if latency is None else latency.median
