"""Measures the time that the analysis takes, as a share of the time of the run that it analyzes."""

import statistics
import time
from collections.abc import Sequence
from typing import Any

from engine.analysis.analyzer import Analyzer
from engine.simulation import Simulation
from tests.benchmarks.figures import Figure, cpu_seconds
from tests.support.demos import demo

Run = tuple[str, dict[str, Any], str]  # a scenario, changes to its demo, and a command

RUNS: tuple[Run, ...] = (
    ("gossip", {}, ""),
    ("gossip", {"agents": 1000}, ""),
    ("gossip", {"latency_model": "lognormal", "loss": 0.05}, ""),
    ("raft", {}, ""),
    ("raft", {}, "at 1s slow s2 5x"),
    ("pbft", {}, ""),
    ("scaling", {}, ""),
)
AIM_PERCENT = 10.0


class TimedAnalyzer(Analyzer):
    """Adds up its own CPU time. Timing both parts within one run keeps the ratio steady on a busy machine."""

    seconds = 0.0

    def read(self, sim: Simulation) -> None:
        began = time.process_time()
        super().read(sim)
        self.seconds += time.process_time() - began


def overhead_percent(run: Run, events: int) -> float:
    """Return the CPU time of the analysis as a percentage of that of the run without it."""
    name, params, command = run
    sim = demo(name, **params)
    sim.schedule(command)
    sim.trace_reader = analyzer = TimedAnalyzer(sim)
    total = cpu_seconds(lambda: sim.run(events=events))
    last_window = cpu_seconds(lambda: analyzer.findings(sim))
    return 100 * (analyzer.seconds + last_window) / (total - analyzer.seconds)


def measure(events: int = 200_000, repetitions: int = 3, runs: Sequence[Run] = RUNS) -> list[Figure]:
    """Return the overhead of each of `runs`, and that of the first if it is only a fiftieth as long."""
    figures = []
    for run, length, aim in [*[(run, events, AIM_PERCENT) for run in runs], (runs[0], events // 50, None)]:
        name, params, command = run
        label = " ".join([name, *[f"{key}={value}" for key, value in params.items()], command]).strip()
        percent = statistics.median([overhead_percent(run, length) for _ in range(repetitions)])
        figures.append(Figure(f"{label}, {length:,} events", percent, "%", at_most=aim))
    return figures
