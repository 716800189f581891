"""Measures the CPU use and the terminal output of the featured demos at 120×40 and their default speed.

    python -m tests.benchmarks.demos [--against CHECKOUT] [--seconds N]

With `--against`, each demo also runs from another checkout, such as the last release, and the result is the ratios.
The two take turns, so that background load affects them equally.
"""

import argparse
import time
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from scenarios.catalog import FEATURED
from tests.benchmarks.figures import Figure
from tests.benchmarks.max_speed import VIRTUAL_TIME
from tests.benchmarks.terminal import Terminal
from tests.support.paths import ROOT

SECONDS = 20.0
WARM_UP_SHARE = 0.15  # of the measured time, for which a demo runs first
MAX_CPU_RATIO = 1.5
MAX_OUTPUT_RATIO = 2.0


class Usage(NamedTuple):
    """The CPU use in percent of one core, and the output in kB per second."""

    cpu: float
    output: float


def measure(seconds: float = SECONDS, names: Sequence[str] = FEATURED, against: Path | None = None) -> list[Figure]:
    """Return the usage of each demo over `seconds`, and its ratio to that of the checkout `against`."""
    figures = []
    for name in names:
        usage = _usage(ROOT, name, seconds)
        figures += [Figure(f"{name}: CPU", usage.cpu, "%"), Figure(f"{name}: terminal output", usage.output, "kB/s")]
        if against is not None:
            other = _usage(against.resolve(), name, seconds)
            figures += [
                Figure(f"{name}: CPU, relative", usage.cpu / other.cpu, "×", at_most=MAX_CPU_RATIO),
                Figure(f"{name}: output, relative", usage.output / other.output, "×", at_most=MAX_OUTPUT_RATIO),
            ]
    return figures


def _usage(checkout: Path, name: str, seconds: float) -> Usage:
    # -P keeps the current directory, which may be another checkout, off the module path.
    arguments = ["-P", "-m", "app", "play", name, "--preset", "demo", "--seed", "3"]
    with Terminal(arguments, environment={"PYTHONPATH": str(checkout)}) as terminal:
        terminal.wait_for(VIRTUAL_TIME)
        terminal.rest(WARM_UP_SHARE * seconds)
        terminal.forget()
        before, began = terminal.cpu_time(), time.perf_counter()
        terminal.rest(seconds)
        used, elapsed = terminal.cpu_time() - before, time.perf_counter() - began
        return Usage(100 * used / elapsed, terminal.received / elapsed / 1000)


def main() -> None:
    """Print the results as a table."""
    from tests.benchmarks.__main__ import format_row

    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.demos", description=__doc__.partition("\n")[0])
    parser.add_argument("--against", type=Path, metavar="CHECKOUT", help="also run this checkout, and print the ratios")
    parser.add_argument("--seconds", type=float, default=SECONDS, metavar="N", help="measure each demo for N seconds")
    options = parser.parse_args()
    if options.against is not None and not (options.against / "app" / "__main__.py").is_file():
        parser.error(f"{options.against} is not a checkout of Swarmscope")
    for name in FEATURED:
        print("\n".join(map(format_row, measure(options.seconds, [name], options.against))), flush=True)


if __name__ == "__main__":
    main()
