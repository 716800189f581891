"""Measures key latency and max speed in a real terminal while a fault is active, and so a control run exists.

Keys are timed while the run plays and the control follows it, at max speed, and just after a pause, while the control
catches up. The benchmark reads only the screen, so it also runs in a checkout of an earlier release.
"""

import statistics
from pathlib import Path
from tempfile import TemporaryDirectory

from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.latency import FLOOD, Presser
from tests.benchmarks.max_speed import VIRTUAL_TIME, read_clocks
from tests.benchmarks.terminal import Terminal

CASES = {
    "pbft": (["pbft", "--preset", "demo"], "at 0.1s crash r0"),
    "pow": (["pow", "--preset", "demo"], "at 1s partition miner-[1-4] | *"),
    "1,000 agents": ([FLOOD, "--speed", "0.1"], "at 10ms slow a-0001 2x"),
}
"""The arguments of `play` and the fault of each case."""


def measure(presses: int = 40, seconds: float = 6.0, cases: tuple[str, ...] = tuple(CASES)) -> list[Figure]:
    """Return the latencies of `presses` keys in each state, and the speed over `seconds` of max speed."""
    return [figure for name in cases for figure in _measure_case(name, presses, seconds)]


def _measure_case(name: str, presses: int, seconds: float) -> list[Figure]:
    arguments, fault = CASES[name]
    with TemporaryDirectory() as folder:
        script = Path(folder) / "fault.txt"
        script.write_text(fault)
        with Terminal(["-m", "app", "play", *arguments, "--seed", "1", "--script", str(script)]) as terminal:
            terminal.wait_for(VIRTUAL_TIME)
            terminal.rest(seconds / 3)
            press = Presser(terminal)
            playing = [press.focus() for _ in range(presses)]
            terminal.press("f")
            start = read_clocks(terminal)
            terminal.rest(seconds)
            speed = read_clocks(terminal).since(start).speed
            at_max_speed = [press.focus() for _ in range(presses)]
            terminal.press(" ")
            terminal.wait_for("PAUSED")
            catching_up = [press.focus() for _ in range(presses)]
    figures = [Figure(f"{name}: max speed, relative to real time", speed, "×")]
    for state, latencies in (("playing", playing), ("at max speed", at_max_speed), ("after a pause", catching_up)):
        label = f"{name}: key to screen {state}"
        figures.append(Figure(f"{label}, median", statistics.median(latencies), "ms"))
        figures.append(Figure(f"{label}, 95th percentile", percentile(latencies, 0.95), "ms", at_most=50))
    return figures
