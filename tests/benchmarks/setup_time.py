"""Measures how the CPU time to set up a run grows with the number of agents."""

import statistics
from functools import partial
from itertools import count

from scenarios.launch import launch
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved, median_ratio

GROWTH = 10


def measure(miners: int = 200, repetitions: int = 9) -> list[Figure]:
    """Return the time to set up `pow` with ten times as many miners, relative to `miners`."""
    seeds = count(1)  # a new seed each time, because keys and the genesis block are cached by seed

    def set_up(number: int) -> float:
        runs = []  # keeps the run, so that freeing it is not measured
        return cpu_seconds(lambda: runs.append(launch("pow", {"miners": number}, next(seeds))))

    set_up(2)  # imports the scenario
    many = GROWTH * miners
    taken = interleaved({"few": partial(set_up, miners), "many": partial(set_up, many)}, repetitions)
    growth = median_ratio(taken["many"], taken["few"])
    return [
        Figure(f"pow with {many:,} miners, relative to {miners:,}", growth, "×", at_most=12.0),
        Figure(f"pow with {miners:,} miners", 1000 * statistics.median(taken["few"]), "ms"),
        Figure(f"pow with {many:,} miners", 1000 * statistics.median(taken["many"]), "ms"),
    ]
