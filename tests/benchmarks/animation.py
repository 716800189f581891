"""Measures `swarmscope export --to gif` for 20 s of each featured demo, in CPU time from the start to the exit.

    python -m tests.benchmarks.animation [NAME...]

With a fault, the animation also has a control run, and holds the stops of a story. The benchmark uses only the command
line, so it also runs in a checkout of an earlier release.
"""

import os
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

from scenarios.catalog import FEATURED
from scenarios.registry import find
from tests.benchmarks.figures import Figure
from tests.benchmarks.terminal import usual_environment
from tests.support.paths import ROOT

PLAYING_S = 20.0


def measure(demos: Sequence[str] = (), playing_s: float = PLAYING_S) -> list[Figure]:
    """Return the time and the size of a GIF of `playing_s` seconds of each of the `demos`, or of the featured ones."""
    figures = []
    for name in demos or FEATURED:
        until = playing_s * find(name).default_speed
        for label, script in ((name, ""), (f"{name}, 50% loss", f"at {until / 4:g}s loss 50%")):
            seconds, size = _export(name, until, script)
            figures += [Figure(f"{label}: exporting a GIF", seconds, "s"), Figure(f"{label}: size", size / 1000, "kB")]
    return figures


def _export(name: str, until: float, script: str) -> tuple[float, int]:
    """Record a demo up to the time `until` (s), and return the CPU seconds and the bytes of its GIF."""
    with TemporaryDirectory() as folder:
        faults, recording, gif = (Path(folder, file) for file in ("faults.txt", "run.swarm", "run.gif"))
        faults.write_text(script, encoding="utf-8")
        _run("run", name, "--preset=demo", "--seed=7", f"--until={until:g}", "--script", faults, "--record", recording)
        _run("export", recording, "--to=gif", "--until=0", "--out", gif)  # fills the bytecode cache
        return _run("export", recording, "--to=gif", "--force", "--out", gif), gif.stat().st_size


def _run(*arguments: str | Path) -> float:
    """Run `swarmscope` with `arguments`, and return its CPU seconds."""
    before = os.times()
    command = [sys.executable, "-m", "app", *map(str, arguments)]
    subprocess.run(command, cwd=ROOT, env=usual_environment(), check=True, capture_output=True)
    after = os.times()
    return after.children_user + after.children_system - before.children_user - before.children_system


if __name__ == "__main__":
    from tests.benchmarks.__main__ import format_row

    print("\n".join(map(format_row, measure(sys.argv[1:]))))
