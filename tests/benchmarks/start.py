"""Measures startup time: the menu against a minimal Textual app, and `--help` against an empty Python program."""

import statistics
import subprocess
import sys
import time
from collections.abc import Sequence

from tests.benchmarks.figures import Figure, interleaved, median_ratio
from tests.benchmarks.terminal import Terminal, usual_environment
from tests.support.paths import ROOT

MINIMAL = """
from textual.app import App
from textual.widgets import Static

class Minimal(App):
    def compose(self):
        yield Static("hello")

Minimal().run()
"""


def first_paint(argv: Sequence[str]) -> float:
    """Return the seconds from the start of `python ARGV…` to the first character on the screen."""
    with Terminal(argv) as terminal:
        return terminal.wait_for(r"\w") - terminal.began


def wall_seconds(argv: Sequence[str]) -> float:
    """Return the seconds that `python ARGV…` takes."""
    before = time.perf_counter()
    subprocess.run([sys.executable, *argv], cwd=ROOT, env=usual_environment(), check=True, capture_output=True)
    return time.perf_counter() - before


def measure(repetitions: int = 21) -> list[Figure]:
    """Return the first paint as a multiple of a minimal app's, and `--help` in ms."""
    first_paint(["-m", "app"])  # fills the bytecode cache
    paint = interleaved(
        {
            "menu": lambda: first_paint(["-m", "app"]),
            "minimal": lambda: first_paint(["-c", MINIMAL]),
        },
        repetitions,
    )
    bare = interleaved(
        {
            "help": lambda: wall_seconds(["-m", "app", "--help"]),
            "pass": lambda: wall_seconds(["-c", "pass"]),
        },
        repetitions,
    )
    return [
        Figure(
            "first paint of the menu, relative to a minimal app",
            median_ratio(paint["menu"], paint["minimal"]),
            "×",
            at_most=1.5,
        ),
        Figure("first paint of the menu", 1000 * statistics.median(paint["menu"]), "ms"),
        Figure("first paint of a minimal app", 1000 * statistics.median(paint["minimal"]), "ms"),
        Figure("--help", 1000 * statistics.median(bare["help"]), "ms"),
        Figure("python -c pass", 1000 * statistics.median(bare["pass"]), "ms"),
    ]
