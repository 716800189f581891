"""Measures how fast the example nodes run in virtual time, and whether a seed always gives the same run."""

import json
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from app.base.system.platforms import IS_WINDOWS
from app.base.system.worker_pool import available_cores
from tests.benchmarks.figures import Figure
from tests.support.processes import EXAMPLE_NODES
from tests.support.virtual_time import build_go_module

if not IS_WINDOWS:
    import resource

TEST = ("-w", "broadcast", "--nodes", "5", "--rate", "10", "--time-limit", "20", "--recovery", "10", "--seed", "7")
BUSY_RATE, BUSY_TIME_S = 1_000, 20  # as in challenge 5b of Gossip Glomers
BUSY_TEST = ("-w", "kafka", "--node-count", "2", "--concurrency", "2n", "--rate", str(BUSY_RATE))
REAL_TIME_S = 30
TARGET_SPEED = 20  # relative to real time
TIMED_RUNS = 3
REPEATS = 20


def measure() -> list[Figure]:
    """Return the results of all four examples, and of a busy node. This needs Node.js and Go."""
    with tempfile.TemporaryDirectory() as folder:
        module = build_go_module(EXAMPLE_NODES / "broadcast.go", Path(folder))
        return [
            *measure_program("Python with threads", [sys.executable, str(EXAMPLE_NODES / "broadcast.py")]),
            *measure_program("Python with asyncio", [sys.executable, str(EXAMPLE_NODES / "broadcast_asyncio.py")], 10),
            *measure_program("Node.js", ["node", str(EXAMPLE_NODES / "broadcast.js")]),
            *measure_program("Go", [str(module)]),
            *measure_busy_node(),
        ]


def measure_program(
    name: str, program: Sequence[str], target: float = TARGET_SPEED, repeats: int = REPEATS
) -> Iterator[Figure]:
    """Yield the speed of `program` relative to real time, and the digests of `repeats` runs on busy cores."""
    yield measure_speed(name, program, target)
    with ThreadPoolExecutor(available_cores() + 1) as pool:
        digests = {result["digest"] for result in pool.map(_run_test, [program] * repeats)}
    yield Figure(f"{name}: different digests in {repeats} runs", len(digests), at_most=1)


def measure_speed(name: str, program: Sequence[str], target: float = TARGET_SPEED) -> Figure:
    """Return the speed of `program` relative to real time."""
    _run_test(program)  # compiles a module
    cpu_s = statistics.median(_run_timed(program)[0] for _ in range(TIMED_RUNS))
    return Figure(f"{name}: speed relative to real time", REAL_TIME_S / cpu_s, "×", at_least=target)


def measure_busy_node(time_limit_s: float = BUSY_TIME_S) -> Iterator[Figure]:
    """Yield the cost of a Go node that uses lin-kv, and the rate above which real time is faster."""
    program = ["go", "run", str(Path(__file__).with_name("kafka_node.go"))]
    _run_test(program, (*BUSY_TEST, "--time-limit", "0.1"))  # compiles the module
    cpu_s, result = _run_timed(program, (*BUSY_TEST, "--time-limit", str(time_limit_s)))
    yield Figure("Busy Go node: CPU time per event", cpu_s / result["events"] * 1e6, "µs")
    yield Figure("Busy Go node: break-even rate", BUSY_RATE * time_limit_s / cpu_s, "requests/s")


def _run_test(program: Sequence[str], test: Sequence[str] = TEST) -> Any:
    """Run the command from its start to its exit, and return its JSON result. The test must pass."""
    command = [sys.executable, "-m", "app", "node", "--virtual-time", "--json", *test, "--", *program]
    return json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=True).stdout)


def _run_timed(program: Sequence[str], test: Sequence[str] = TEST) -> tuple[float, Any]:
    """Return the CPU seconds of Swarmscope and all nodes, which take turns, and the result of the test."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    result = _run_test(program, test)
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, result
