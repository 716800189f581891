"""Measures whether `node --hunt --real-time` finds the bugs in tests/bugs/planted_nodes.py, and nothing else.

Each search has the default options. Its limit is wall-clock time, and includes the calibration and the minimization.
The searches need Node.js and Go, which is compiled to native code.

`python -m tests.benchmarks.real_time_hunting [--seed N] [NAME…]` prints a row for each named bug or correct program.
"""

import math
import time
from collections.abc import Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from app.runs.hunts.budget import Budget
from app.runs.hunts.runner import Hunt
from app.runs.real_programs.node.options import plan_test
from app.runs.real_programs.node.real_time_search.cluster import RealProgram
from app.runs.real_programs.node.real_time_search.folders import WorkingFolders
from app.runs.real_programs.node.real_time_search.search import RealTimeHunt, Reproduction, max_clusters, plan_search
from engine.tools.hunt.trial import NO_CODE_RAISES
from tests.benchmarks.figures import Figure
from tests.benchmarks.node_hunting import PROGRAMS, argument_parser, format_script
from tests.bugs.planted_nodes import BUGS, NODES, Bug, Node, build

LIMIT_S = 120.0
INIT_TIMEOUT_S = 10.0
TARGET_FOUND = 8


class Search(NamedTuple):
    """The result of a search. `found_s` is the time until its first violation, which is infinite if there is none."""

    found_s: float
    runs: int
    late_runs: int
    invariant: str | None
    script: list[str]
    reproduction: Reproduction


def search(subject: Bug | Node, limit: float = LIMIT_S, seed: int = 0) -> Search:
    """Search the runs of a bug or a correct program for up to `limit` seconds."""
    node = subject.node if isinstance(subject, Bug) else subject
    test = plan_test({"workload": node.workload}, (), is_maelstrom=False)
    found_s = math.inf

    def on_progress(hunt: Hunt) -> bool:
        nonlocal found_s
        if hunt.hunter.counterexample is not None:
            found_s = min(found_s, time.monotonic() - started)
        return True

    with TemporaryDirectory() as folder, WorkingFolders() as folders:
        command = build(subject.source, Path(folder, node.file), is_native=True)
        started = time.monotonic()
        spec = plan_search(RealProgram(tuple(command), INIT_TIMEOUT_S, folders), test, seed)
        budget = Budget(seconds=max(1e-3, started + limit - time.monotonic()))
        hunt = RealTimeHunt(spec, budget, max_clusters(test.params), on_progress)
        hunt.run()
    result = hunt.as_data()
    return Search(found_s, hunt.runs, hunt.runner.late_runs, result["invariant"], result["script"], hunt.reproduction)


def measure(bugs: Sequence[Bug] = BUGS, nodes: Sequence[Node] = NODES, limit: float = LIMIT_S) -> list[Figure]:
    """Return the time of each search that finds its bug, and the numbers of found bugs and of false alarms."""
    results = {bug.name: search(bug, limit) for bug in bugs}
    found = {name: result for name, result in results.items() if result.invariant not in (None, NO_CODE_RAISES)}
    correct = {node.file: search(node, limit) for node in nodes}
    return [
        *[Figure(f"finding {name}", result.found_s, "s") for name, result in found.items()],
        Figure("bugs found", len(found), "bugs", at_least=TARGET_FOUND),
        *[Figure(f"trials of the correct {file}", result.runs, "runs") for file, result in correct.items()],
        Figure("correct programs that fail", sum(bool(one.invariant) for one in correct.values()), "nodes", at_most=0),
    ]


def main() -> None:
    """Print a Markdown table with one search for each program that the command line names, or for all."""
    options = argument_parser("real_time_hunting").parse_args()
    print("| Program | Runs | Late runs | Found after (s) | Violation | Reproduced | Script |")
    print("|---|---:|---:|---:|---|---|---|")
    for name in options.names or PROGRAMS:
        result = search(PROGRAMS[name], seed=options.seed)
        failed, runs, _ = result.reproduction
        finding = f"{result.found_s:.0f} | {result.invariant} | {failed} of {runs}" if result.invariant else "– | – | –"
        print(
            f"| {name} | {result.runs} | {result.late_runs} | {finding} | {format_script(result.script)} |", flush=True
        )


if __name__ == "__main__":
    main()
