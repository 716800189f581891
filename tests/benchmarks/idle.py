"""Measures the CPU use and output of a paused run, which should draw and compute nothing."""

import time

from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import Terminal


def measure(seconds: float = 8.0, scenario: str = "gossip") -> list[Figure]:
    """Return the CPU use in percent of one core, and the output rate, over `seconds`."""
    with Terminal(["-m", "app", "play", scenario, "--preset", "defaults", "--seed", "1"]) as terminal:
        terminal.wait_for(r"time [\d.,]+s")
        terminal.rest(2)  # let the run start and the caches fill
        terminal.press(" ")
        terminal.wait_for("PAUSED")
        terminal.rest(1)
        terminal.forget()
        before, began = terminal.cpu_time(), time.perf_counter()
        terminal.rest(seconds)
        after, ended = terminal.cpu_time(), time.perf_counter()
        written = terminal.received
    return [
        Figure("CPU while paused", 100 * (after - before) / (ended - began), "%", at_most=1.0),
        Figure("terminal output while paused", written / (ended - began), "B/s"),
    ]
