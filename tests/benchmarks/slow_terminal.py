"""The time to quit on a terminal that accepts output more slowly than the application can draw."""

import time

from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import Terminal

BYTES_PER_SECOND = 60_000
READ_SIZE = 1024


def measure(seconds: float = 10.0) -> list[Figure]:
    """Play the gossip demo for `seconds` at 60 kB/s, then quit. Return the time and the output after the key."""
    with Terminal(["-m", "app", "play", "gossip"]) as terminal:
        terminal.wait_for("Pause")
        end = time.perf_counter() + seconds
        while time.perf_counter() < end:
            terminal.read_throttled(READ_SIZE, BYTES_PER_SECOND)
        pressed = terminal.send("q")
        while terminal.process.poll() is None:
            terminal.read_throttled(READ_SIZE, BYTES_PER_SECOND)
        return [
            Figure("time to quit at 60 kB/s", time.perf_counter() - pressed, "s", at_most=2.0),
            Figure("output after the key", terminal.received / 1000, "kB"),
        ]
