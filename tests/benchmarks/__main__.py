"""The benchmarks: `python -m tests.benchmarks [--json] [--runs N] [--all | --only NAME…]`.

See docs/evidence/performance.md.
"""

import argparse
import gc
import json
import os
import platform
import sys
from collections.abc import Sequence
from typing import Any

from app.entry.commandline.cli import GC_THRESHOLDS
from tests.benchmarks.catalog import BENCHMARKS, HEADLINE, run_benchmark
from tests.benchmarks.figures import Figure, combine_runs, in_new_process
from tests.benchmarks.terminal import OutputTimeoutError, usual_environment

BUSY = 0.7  # one-minute load average above which timings are unreliable


def repeat_benchmark(name: str, runs: int) -> list[Figure]:
    """Return the results of the benchmark `name`. With several `runs`, each has the median and all values."""
    if runs == 1:
        return run_benchmark(name)
    return combine_runs([in_new_process(run_benchmark, name) for _ in range(runs)])


def format_value(value: float) -> str:
    """Format `value` with three significant digits, or as a whole number from 1,000."""
    return f"{value:,.0f}" if value >= 1000 else f"{value:.3g}"


def format_row(figure: Figure) -> str:
    """Format one result as a table row."""
    verdict = {None: "", True: "met", False: "MISSED"}[figure.met]
    value = f"{format_value(figure.value)} {figure.unit}"
    spread = f"{format_value(min(figure.runs))} to {format_value(max(figure.runs))}".rjust(22) if figure.runs else ""
    return f"  {figure.name:<58}{value:>16}{spread}  {figure.target:<12}{verdict}".rstrip()


def main(arguments: Sequence[str] | None = None) -> int:
    """Run the selected benchmarks. Return 1 if one could not run; a missed target still returns 0."""
    parser = argparse.ArgumentParser(
        prog="python -m tests.benchmarks", description="Run benchmarks, by default `headline`."
    )
    parser.add_argument("--json", action="store_true", help="print all results as one JSON object")
    parser.add_argument("--runs", type=int, default=1, metavar="N", help="print the median and range of N runs")
    selection = parser.add_mutually_exclusive_group()
    selection.add_argument("--all", action="store_true", help="run every benchmark, which takes about three hours")
    selection.add_argument(
        "--only", action="append", choices=BENCHMARKS, metavar="NAME",
        help=f"run only this benchmark; can be repeated: {', '.join(BENCHMARKS)}",
    )  # fmt: skip
    options = parser.parse_args(arguments)
    if options.runs < 1:
        parser.error("--runs must be at least 1")
    gc.set_threshold(*GC_THRESHOLDS)  # as in the application
    busy = _is_busy()
    if busy:
        print("The machine is under load, so the measured times will be too long.", file=sys.stderr)
    results: dict[str, list[Figure]] = {}
    failed: dict[str, str] = {}
    for name, subject in BENCHMARKS.items():
        if not options.all and name not in (options.only or [HEADLINE]):
            continue
        if not options.json:
            print(f"{name}: {subject}", flush=True)
        try:
            results[name] = repeat_benchmark(name, options.runs)
        except OutputTimeoutError as error:
            failed[name] = str(error)
            print(f"{name} could not be measured: {error}", file=sys.stderr)
            continue
        if not options.json:
            print("\n".join(map(format_row, results[name])), flush=True)
    if options.json:
        print(json.dumps(report(results, failed, busy=busy), ensure_ascii=False, indent=2))
    return 1 if failed else 0


def report(results: dict[str, list[Figure]], failed: dict[str, str], *, busy: bool) -> dict[str, Any]:
    """Return the results as JSON data. Of the machine, they include only the Python version."""
    return {
        "python": platform.python_version(),
        "implementation": platform.python_implementation(),
        "busy": busy,
        "figures": [{"benchmark": name, **figure.as_data()} for name, found in results.items() for figure in found],
        "missed": [figure.name for found in results.values() for figure in found if figure.met is False],
        "failed": failed,
    }


def _is_busy() -> bool:
    return os.getloadavg()[0] > BUSY


if __name__ == "__main__":
    os.environ.update(usual_environment())  # keep benchmark runs out of the user's saved runs
    sys.exit(main())
