"""Measures how fast the example nodes run in virtual time, and whether a seed always gives the same run."""

from __future__ import annotations

import json
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from app.platforms import IS_WINDOWS
from app.worker_pool import available_cores
from tests.benchmarks.figures import Figure
from tests.support.processes import EXAMPLE_NODES
from tests.support.virtual_time import build_go_module

if not IS_WINDOWS:
    import resource

TEST = ("-w", "broadcast", "--nodes", "5", "--rate", "10", "--time-limit", "20", "--recovery", "10", "--seed", "7")
REAL_TIME_S = 30
TIMED_RUNS = 3
REPEATS = 20


def measure() -> list[Figure]:
    """Return the figures of all four examples. This needs Node.js and Go."""
    with tempfile.TemporaryDirectory() as folder:
        module = build_go_module(EXAMPLE_NODES / "broadcast.go", Path(folder))
        return [
            *measure_program("Python with threads", [sys.executable, str(EXAMPLE_NODES / "broadcast.py")], 20),
            *measure_program("Python with asyncio", [sys.executable, str(EXAMPLE_NODES / "broadcast_asyncio.py")], 10),
            *measure_program("Node.js", ["node", str(EXAMPLE_NODES / "broadcast.js")], 20),
            *measure_program("Go", [str(module)], 20),
        ]


def measure_program(name: str, program: Sequence[str], target: float, repeats: int = REPEATS) -> Iterator[Figure]:
    """Yield the speed of `program` relative to real time, and the digests of `repeats` runs on busy cores."""
    _run_test(program)  # compiles a module
    cpu_s = statistics.median(_cpu_seconds(program) for _ in range(TIMED_RUNS))
    yield Figure(f"{name}: speed relative to real time", REAL_TIME_S / cpu_s, "×", at_least=target)
    with ThreadPoolExecutor(available_cores() + 1) as pool:
        digests = set(pool.map(_run_test, [program] * repeats))
    yield Figure(f"{name}: different digests in {repeats} runs", len(digests), at_most=1)


def _run_test(program: Sequence[str]) -> str:
    """Run the command from its start to its exit, and return its digest. The test must pass."""
    command = [sys.executable, "-m", "app", "node", "--virtual-time", "--json", *TEST, "--", *program]
    digest: str = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)["digest"]
    return digest


def _cpu_seconds(program: Sequence[str]) -> float:
    """Return the CPU time of Swarmscope and all nodes together. They take turns, so this is an idle machine's wait."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    _run_test(program)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
