"""Resident memory of the real application while a demo runs at max speed.

Memory rises until the checkpoints fill their budget. The benchmark waits for that, and then measures the growth in a
separate period. All times are the application's CPU time, so a busy machine does not shorten the run.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import count, islice
from statistics import linear_regression
from time import perf_counter
from typing import NamedTuple

import psutil  # type: ignore[import-untyped]

from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import OutputTimeoutError, Terminal

LIMIT_MB = 500
MAX_GROWTH_MB_PER_MINUTE = 5
LEVEL_SAMPLES = 60
"""The warm-up ends when this many consecutive samples grow by less than the target. A shorter window would end it in
the pause between filling the budget and compressing the checkpoints."""
MAX_WARM_UP_SAMPLES = 300
MEASURED_SAMPLES = 60
STALL_TIMEOUT_S = 120.0  # real seconds to wait for one sample; a paused run uses no CPU time

APPLICATION = """
import sys
from app.entry.commandline.cli import main
from app.runs.rewinding import history

history.CHECKPOINT_COST_RATIO /= 10
sys.exit(main())
"""
"""Swarmscope with more frequent checkpoints, which fill the same budget several times sooner."""


class Sample(NamedTuple):
    """The resident memory after `seconds` of CPU time at max speed."""

    seconds: float
    megabytes: float


def measure(interval: float = 2.0, scenarios: tuple[str, ...] = ("pow", "raft")) -> list[Figure]:
    """Run `scenarios` at the same time, and sample the memory of each every `interval` CPU seconds."""
    with ThreadPoolExecutor(len(scenarios)) as pool:
        runs = pool.map(partial(_measure_demo, interval=interval), scenarios)
        return [figure for figures in runs for figure in figures]


def _measure_demo(name: str, interval: float) -> list[Figure]:
    with Terminal(["-c", APPLICATION, "play", name, "--preset", "demo", "--seed", "1"]) as terminal:
        terminal.wait_for("Pause", STALL_TIMEOUT_S)
        terminal.press("f")
        terminal.wait_for("max speed", STALL_TIMEOUT_S)
        return figures_of(name, _samples(terminal, interval))


def figures_of(name: str, samples: Iterator[Sample]) -> list[Figure]:
    """Read `samples` until they level off or the warm-up limit is reached, and report on those that follow."""
    warm_up: list[Sample] = []
    for sample in islice(samples, MAX_WARM_UP_SAMPLES):
        warm_up.append(sample)
        if len(warm_up) >= LEVEL_SAMPLES and _growth(warm_up[-LEVEL_SAMPLES:]) <= MAX_GROWTH_MB_PER_MINUTE:
            break
    measured = list(islice(samples, MEASURED_SAMPLES))
    peak = max(sample.megabytes for sample in (*warm_up, *measured))
    return [
        Figure(f"{name}: warm-up", warm_up[-1].seconds, "CPU s"),
        Figure(f"{name}: peak memory", peak, "MB", at_most=LIMIT_MB),
        Figure(f"{name}: growth after the warm-up", _growth(measured), "MB/CPU min", at_most=MAX_GROWTH_MB_PER_MINUTE),
    ]


def _growth(samples: Sequence[Sample]) -> float:
    """Return the slope of the least-squares line through `samples`, in MB per CPU minute."""
    seconds, megabytes = zip(*samples, strict=True)
    return 60 * linear_regression(seconds, megabytes).slope


def _samples(terminal: Terminal, interval: float) -> Iterator[Sample]:
    process = psutil.Process(terminal.process.pid)
    start = terminal.cpu_time()
    for number in count(1):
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
