"""Measures how long `W` takes to find a cause, and how quickly the dialog handles keys meanwhile."""

from __future__ import annotations

import statistics
import time
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.max_speed import VIRTUAL_TIME
from tests.benchmarks.terminal import Terminal
from tests.support.suggested_faults import FEATURED, Score, follow_suggestions

LARGE_RUN = ("pbft", "--preset", "demo", "-p", "f=10", "--seed", "1")
KEYS = ("j", "k")  # move the cursor down and up
CURSOR = "▸"
ANSWER = ("Cause:", "The cause is unknown", "This may be chance", "The run is no better")


def measure(searches: int = 3, seeds: int = 2) -> list[Figure]:
    """Return the latencies of keys during `searches` searches with 31 replicas, and the CPU time of an answer."""
    opening, latencies = _measure_keys(searches)
    return [
        Figure("key during a search, 31 replicas, 95th percentile", percentile(latencies, 0.95), "ms", at_most=50),
        Figure("keys pressed during those searches", len(latencies)),
        Figure("dialog opened, 31 replicas, median", statistics.median(opening), "ms"),
        *[figure for name in FEATURED for figure in _measure_answers(name, seeds)],
    ]


def _measure_answers(name: str, seeds: int) -> list[Figure]:
    """Return the CPU time of the answers at the stops of `N` in the demo `name`."""
    score = Score()
    for seed in range(21, 21 + seeds):
        follow_suggestions(name, seed, score, with_innocent=False)
    median, target = statistics.median(score.cpu_seconds), 3 if name == "pow" else 1
    return [
        Figure(f"CPU time of an answer in {name}, median", median, "s", at_most=target),
        Figure(f"CPU time of an answer in {name}, longest", max(score.cpu_seconds), "s"),
    ]


def _measure_keys(searches: int) -> tuple[list[float], list[float]]:
    """Return the ms until the dialog opens, and from each key during its search to the screen."""
    jitter, opening, latencies = Random(3), [], []
    with TemporaryDirectory() as folder:
        script = Path(folder) / "crash.txt"
        script.write_text("at 1s crash r0\n", encoding="utf-8")
        with Terminal(["-m", "app", "play", *LARGE_RUN, "--script", str(script), "--paused"]) as terminal:
            terminal.wait_for(VIRTUAL_TIME)
            terminal.press("g")
            terminal.rest(1)
            terminal.press("5s\r")
            terminal.wait_for(r"5\.00s", timeout=60)
            terminal.rest(10)  # for the control run
            for _ in range(searches):
                pressed = terminal.press("W")
                opening.append(1000 * (terminal.wait_for("Replaying the run") - pressed))
                deadline, presses = time.perf_counter() + 60, 0
                while not any(words in terminal.text for words in ANSWER) and time.perf_counter() < deadline:
                    pressed = terminal.send(KEYS[presses % 2])
                    latencies.append(1000 * (terminal.wait_for(CURSOR) - pressed))
                    presses += 1
                    terminal.rest(jitter.uniform(0.05, 0.1))
                terminal.press("\x1b")
                terminal.rest(1)
    return opening, latencies
