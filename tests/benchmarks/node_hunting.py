"""Measures whether `swarmscope node --hunt` finds the bugs in tests/bugs/planted_nodes.py, and nothing else.

Each search has the default options and one process. Its budget is the CPU time of Swarmscope and all nodes together,
so that the load of the machine matters little. That includes minimization, but not compiling or loading the program.
The searches need Node.js, and Go 1.21 or later.

`python -m tests.benchmarks.node_hunting [--seed N] [NAME…]` prints a table row for each named bug or correct program.
`--election-timeout SECONDS` changes that timeout of Raft, and `--without STRATEGY` leaves out a strategy.
"""

import argparse
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import psutil

from app.runs.hunts.budget import Budget
from app.runs.hunts.runner import Hunt
from app.runs.real_programs.node.options import plan_test
from app.runs.real_programs.node.search import plan_search
from app.runs.real_programs.node.virtual_time import ProgramUnderTest
from app.runs.real_programs.virtual.program import recognize_program
from engine.tools.hunt.hunter import Hunter
from engine.tools.hunt.strategies import STRATEGIES
from engine.tools.hunt.trial import NO_CODE_RAISES
from scenarios.real_programs.node.virtual_time.search import SearchedNodes
from tests.benchmarks.figures import Figure
from tests.benchmarks.hunting import strategies_without
from tests.bugs.planted_nodes import BUGS, NODES, RAFT, Bug, Node, build, with_election_timeout

LIMIT_S = 60.0
TARGET_FOUND = 11
MAX_SCRIPT_LINES = 5
PROGRAMS = {bug.name: bug for bug in BUGS} | {node.file: node for node in NODES}


class Search(NamedTuple):
    """The result of a search. `invariant` is the one that was violated, if any, and `script` is minimized."""

    cpu_s: float
    runs: int
    invariant: str | None
    script: list[str]

    @property
    def is_found(self) -> bool:
        """Whether a check of the workload has failed. A test that Swarmscope ends with an error does not count."""
        return self.invariant not in (None, NO_CODE_RAISES)


def search(
    subject: Bug | Node, limit: float = LIMIT_S, seed: int = 0, election_timeout_s: float = 0, without: str = ""
) -> Search:
    """Search the runs of a bug or a correct program for up to `limit` CPU seconds.

    `election_timeout_s` replaces the election timeout of Raft, and `without` names a strategy to leave out.
    """
    node = subject.node if isinstance(subject, Bug) else subject
    source = subject.source
    if election_timeout_s and node is RAFT:
        source = with_election_timeout(source, election_timeout_s)
    test = plan_test({"workload": node.workload}, (), is_maelstrom=False)
    with (
        TemporaryDirectory() as folder,
        ProgramUnderTest(recognize_program(build(source, Path(folder, node.file))), SearchedNodes) as program,
    ):
        program.runner.prepare(0)
        started = total_cpu_seconds()
        hunt = Hunt(plan_search(program, test, seed), Budget(), 1, lambda _: total_cpu_seconds() - started < limit)
        hunt.hunter = Hunter(hunt.space, strategies_without(without))
        hunt.run()
        result = hunt.as_data()
        return Search(total_cpu_seconds() - started, result["runs"], result["invariant"], result["script"])


def total_cpu_seconds() -> float:
    """Return the CPU time of this process and all its descendants, including those that have ended."""
    root = psutil.Process()
    total = 0.0
    for process in [root, *root.children(recursive=True)]:
        with suppress(psutil.NoSuchProcess):
            times = process.cpu_times()
            total += times.user + times.system + times.children_user + times.children_system
    return total


def measure(bugs: Sequence[Bug] = BUGS, nodes: Sequence[Node] = NODES, limit: float = LIMIT_S) -> list[Figure]:
    """Return the time of each search that finds its bug, and the numbers of found bugs and of false alarms."""
    found = {bug.name: result for bug in bugs if (result := search(bug, limit)).is_found}
    correct = {node.file: search(node, limit) for node in nodes}
    lengths = [len(result.script) for result in found.values()]
    return [
        *[Figure(f"finding and minimizing {name}", result.cpu_s, "s") for name, result in found.items()],
        Figure("bugs found", len(found), "bugs", at_least=TARGET_FOUND),
        Figure("longest script", max(lengths, default=0), "lines", at_most=MAX_SCRIPT_LINES),
        *[Figure(f"trials of the correct {file}", result.runs, "runs") for file, result in correct.items()],
        Figure("correct programs that fail", sum(bool(one.invariant) for one in correct.values()), "nodes", at_most=0),
    ]


def argument_parser(module: str) -> argparse.ArgumentParser:
    """Return a parser for a seed and the names of programs."""
    parser = argparse.ArgumentParser(prog=f"python -m tests.benchmarks.{module}")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("names", nargs="*", type=_check_name, metavar="NAME", help=", ".join(PROGRAMS))
    return parser


def _check_name(name: str) -> str:
    if name not in PROGRAMS:
        raise argparse.ArgumentTypeError(f"no such bug or program: {name}")
    return name


def format_script(script: Sequence[str]) -> str:
    """Format `script` as a cell of a Markdown table."""
    return "; ".join(script).replace("|", r"\|")


def main() -> None:
    """Print a Markdown table with one search for each program that the command line names, or for all."""
    parser = argument_parser("node_hunting")
    parser.add_argument("--election-timeout", type=float, default=0, metavar="SECONDS")
    parser.add_argument("--without", choices=STRATEGIES, default="")
    options = parser.parse_args()
    print("| Program | Runs | CPU time (s) | Violation | Script |\n|---|---:|---:|---|---|")
    for name in options.names or PROGRAMS:
        result = search(
            PROGRAMS[name], seed=options.seed, election_timeout_s=options.election_timeout, without=options.without
        )
        script = format_script(result.script)
        print(f"| {name} | {result.runs} | {result.cpu_s:.1f} | {result.invariant or '–'} | {script} |", flush=True)


if __name__ == "__main__":
    main()
