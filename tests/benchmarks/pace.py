"""Measures whether the featured demos play at a chosen speed in a real terminal, and how quick keys stay meanwhile.

    python -m tests.benchmarks.pace [CHECKOUT]

The pace is the speed reached, divided by the speed chosen. Each demo first plays at max speed, and then plays the same
part of its run at half of that speed. With a `CHECKOUT`, such as the last release, its application is measured instead.
"""

import argparse
from collections.abc import Sequence
from pathlib import Path

from app.runs.live.pacing.driver import MAX_SPEED
from scenarios.catalog import FEATURED
from tests.benchmarks.__main__ import format_row
from tests.benchmarks.figures import Figure, percentile
from tests.benchmarks.latency import FLOOD, Presser
from tests.benchmarks.max_speed import SEED, VIRTUAL_TIME, read_clocks
from tests.benchmarks.terminal import Terminal
from tests.support.paths import ROOT

SECONDS = 3.0  # at max speed
WARM_UP_SHARE = 0.25  # of the measured time, for which a demo runs first
SHARE_OF_MAX_SPEED = 0.5
TARGET = 0.95
LOWEST = "pace at half of max speed, lowest of the featured demos"


def measure(checkout: Path = ROOT) -> list[Figure]:
    """Return the pace of each featured demo, and the key latency of a run that cannot keep up."""
    return [*measure_pace(checkout=checkout), measure_keys(checkout=checkout)]


def measure_pace(seconds: float = SECONDS, names: Sequence[str] = FEATURED, checkout: Path = ROOT) -> list[Figure]:
    """Return the chosen speed and the pace of each demo, and the lowest pace."""
    figures, paces = [], []
    for name in names:
        chosen = min(MAX_SPEED, SHARE_OF_MAX_SPEED * speed_reached(checkout, name, None, seconds))
        paces.append(speed_reached(checkout, name, chosen, seconds / SHARE_OF_MAX_SPEED) / chosen)
        figures += [
            Figure(f"{name}: half of max speed", chosen, "×"),
            Figure(f"{name}: pace", paces[-1], "×", at_least=TARGET),
        ]
    return [*figures, Figure(LOWEST, min(paces), "×", at_least=TARGET)]


def speed_reached(checkout: Path, name: str, speed: float | None, seconds: float) -> float:
    """Return the virtual seconds per real second of a demo that plays for `seconds`. None is max speed."""
    with _play(checkout, name, "--preset", "demo", "--speed", str(speed or 1)) as terminal:
        terminal.wait_for(VIRTUAL_TIME)
        if speed is None:
            terminal.press("f")
            terminal.wait_for("max speed")
        terminal.rest(WARM_UP_SHARE * seconds)
        start = read_clocks(terminal)
        terminal.rest(seconds)
        return read_clocks(terminal).since(start).speed


def measure_keys(presses: int = 15, agents: int = 1000, checkout: Path = ROOT) -> Figure:
    """Return the key latency while the workload of `latency` plays at a fixed speed that it cannot reach."""
    with _play(checkout, FLOOD, "-p", f"agents={agents}", "--speed", f"{MAX_SPEED:g}") as terminal:
        terminal.wait_for(VIRTUAL_TIME)
        terminal.rest(1)
        press = Presser(terminal)
        latencies = [timed() for _ in range(presses) for timed in (press.focus, press.focus, press.letter)]
    return Figure("key to screen while behind, 95th percentile", percentile(latencies, 0.95), "ms", at_most=50)


def _play(checkout: Path, *arguments: str) -> Terminal:
    # -P keeps the current directory, which may be another checkout, off the module path.
    command = ["-P", "-m", "app", "play", *arguments, "--seed", str(SEED)]
    return Terminal(command, environment={"PYTHONPATH": str(checkout.resolve())})


if __name__ == "__main__":
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.pace")
    parser.add_argument("checkout", nargs="?", type=Path, default=ROOT, help="the checkout whose application plays")
    print("\n".join(map(format_row, measure(parser.parse_args().checkout))))
