"""Measures many small runs in one process, as in a sweep, and the cost of the first run with its imports."""

import statistics
import subprocess
import sys

import swarmscope
from tests.benchmarks.figures import Figure, cpu_seconds, interleaved
from tests.benchmarks.terminal import usual_environment
from tests.support.paths import ROOT

FIRST = """
import time
before = time.process_time()
import swarmscope
swarmscope.simulate("gossip", params={"agents": 20}, seed=0)
print(time.process_time() - before)
"""


def first_run() -> float:
    """Return the CPU seconds of the first run in a new process, imports included."""
    done = subprocess.run(
        [sys.executable, "-c", FIRST], cwd=ROOT, env=usual_environment(), check=True, capture_output=True, text=True
    )
    return float(done.stdout)


def measure(runs: int = 1000, agents: int = 20, batches: int = 5) -> list[Figure]:
    """Return the gossip runs per CPU second, and the time of one run with and without imports."""
    swarmscope.simulate("gossip", params={"agents": agents}, seed=0)
    first_run()  # fills the bytecode cache
    seeds = iter(range(runs))

    def batch() -> float:
        each = runs // batches
        return cpu_seconds(
            lambda: [swarmscope.simulate("gossip", params={"agents": agents}, seed=next(seeds)) for _ in range(each)]
        ) / each  # fmt: skip

    taken = interleaved({"small": batch, "first": first_run}, batches)
    small = statistics.median(taken["small"])
    return [
        Figure(f"runs of gossip with {agents} agents", 1 / small, "/s"),
        Figure("time per run", 1000 * small, "ms"),
        Figure("first run of a process, including imports", 1000 * statistics.median(taken["first"]), "ms"),
    ]
