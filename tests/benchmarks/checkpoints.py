"""Measures taking and restoring a checkpoint in gossip runs of several sizes."""

import statistics
from functools import partial

import swarmscope
from tests.benchmarks.figures import Figure, cpu_seconds

AGENTS = (50, 500, 5000)


def measure(agents: tuple[int, ...] = AGENTS, until: float = 5.0, repetitions: int = 7) -> list[Figure]:
    """Return the CPU ms to take and to restore a checkpoint in the middle of a run, and its size."""
    figures = []
    for number in agents:
        sim = swarmscope.simulate("gossip", params={"agents": number}, seed=7, until=until)
        taken = [cpu_seconds(sim.checkpoint) for _ in range(repetitions)]
        point = sim.checkpoint()
        restored = [cpu_seconds(partial(sim.restore, point)) for _ in range(repetitions)]
        figures += [
            Figure(f"taking a checkpoint of {number} agents", 1000 * statistics.median(taken), "ms"),
            Figure(f"restoring a checkpoint of {number} agents", 1000 * statistics.median(restored), "ms"),
            Figure(f"size of a checkpoint of {number} agents", point.size / 1e6, "MB"),
        ]
    return figures
