"""Resident memory of the real application while a demo runs at max speed under a lasting fault.

    python -m tests.benchmarks.screen_memory [--seconds N] [DEMO…]

All times are the application's CPU time, so a busy machine does not shorten a run.
"""

import argparse
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import linear_regression
from tempfile import TemporaryDirectory
from time import perf_counter
from typing import NamedTuple

import psutil  # type: ignore[import-untyped]

from app.runs.rewinding.branches import BUDGET
from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import OutputTimeoutError, Terminal

CRASHES = {
    "pbft": "crash primary",
    "pow": "crash miner-1",
    "scaling": "crash coordinator",
    "auction": "crash m-1",
    "gossip": "crash a-01",
    "raft": "crash leader",
}
"""The demos, each with the crash of its most important agent."""

LOSS = "loss 40%"
SECONDS = 300.0
SAMPLES = 150
LAST_SAMPLES = 60  # over which the growth is measured
RUNS_AT_ONCE = 2
LIMIT_MB = 2 * BUDGET / 1e6
MAX_GROWTH_MB_PER_MINUTE = 5
STALL_TIMEOUT_S = 120.0  # real seconds to wait for one sample; a paused run uses no CPU time


class Sample(NamedTuple):
    """The resident memory after `seconds` of CPU time at max speed."""

    seconds: float
    megabytes: float


def measure(seconds: float = SECONDS, names: Sequence[str] = tuple(CRASHES)) -> list[Figure]:
    """Play each of the demos `names` for `seconds` of CPU time under loss, and as long after a crash."""
    return list(_measure_demos(seconds, names))


def _measure_demos(seconds: float, names: Sequence[str]) -> Iterator[Figure]:
    with ThreadPoolExecutor(RUNS_AT_ONCE) as pool:
        runs = [pool.submit(_measure_run, name, fault, seconds) for name in names for fault in (LOSS, CRASHES[name])]
        for run in runs:
            yield from run.result()


def _measure_run(name: str, fault: str, seconds: float) -> list[Figure]:
    with TemporaryDirectory() as folder:
        script = Path(folder) / "fault.txt"
        script.write_text(f"at 1s {fault}")
        with Terminal(["-m", "app", "play", name, "--preset", "demo", "--seed", "3", "--script", str(script)]) as shown:
            shown.wait_for("Pause", STALL_TIMEOUT_S)
            shown.press("f")
            shown.wait_for("max speed", STALL_TIMEOUT_S)
            return figures_of(f"{name}, {fault}", list(_samples(shown, seconds / SAMPLES)))


def figures_of(label: str, samples: Sequence[Sample]) -> list[Figure]:
    """Return the memory at the first of `samples`, its peak, and its growth over the last ones."""
    growth = _growth(samples[-LAST_SAMPLES:])
    return [
        Figure(f"{label}: memory at the start", samples[0].megabytes, "MB"),
        Figure(f"{label}: peak memory", max(sample.megabytes for sample in samples), "MB", at_most=LIMIT_MB),
        Figure(f"{label}: growth at the end", growth, "MB/CPU min", at_most=MAX_GROWTH_MB_PER_MINUTE),
    ]


def _growth(samples: Sequence[Sample]) -> float:
    """Return the slope of the least-squares line through `samples`, in MB per CPU minute."""
    seconds, megabytes = zip(*samples, strict=True)
    return 60 * linear_regression(seconds, megabytes).slope


def _samples(terminal: Terminal, interval: float) -> Iterator[Sample]:
    process = psutil.Process(terminal.process.pid)
    start = terminal.cpu_time()
    for number in range(SAMPLES + 1):
        _wait_for_cpu_time(terminal, start + number * interval)
        yield Sample(terminal.cpu_time() - start, process.memory_info().rss / 1e6)


def _wait_for_cpu_time(terminal: Terminal, seconds: float) -> None:
    """Discard the output of `terminal` until its program has used `seconds` of CPU time. Raises OutputTimeoutError."""
    deadline = perf_counter() + STALL_TIMEOUT_S
    while terminal.cpu_time() < seconds:
        if terminal.process.poll() is not None or perf_counter() > deadline:
            raise OutputTimeoutError(f"the run has stopped; its last output was {terminal.text[-300:]!r}")
        terminal.forget()
        terminal.rest(0.05)


def main() -> None:
    """Print the results of each run as soon as it has ended."""
    parser = argparse.ArgumentParser(description="Measure the memory of demos at max speed under a lasting fault.")
    parser.add_argument("names", nargs="*", choices=CRASHES, metavar="DEMO", help="default: all of them")
    parser.add_argument("--seconds", type=float, default=SECONDS, metavar="N", help="the CPU time of each run")
    options = parser.parse_args()
    for figure in _measure_demos(options.seconds, options.names or tuple(CRASHES)):
        print(f"{figure.name:<56}{figure.value:8.1f} {figure.unit}", flush=True)


if __name__ == "__main__":
    main()
