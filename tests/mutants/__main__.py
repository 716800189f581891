"""Break the rules of a protocol one at a time, and list the mutants that its quick tests do not kill."""

import argparse
import gc
import json
import os
import random
import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest

from scenarios.registry import names
from tests.mutants import runner
from tests.mutants.mutant import Mutant, mutants_of
from tests.mutants.rule_files import rule_modules

COPIED_FOLDERS = ("app", "docs", "engine", "scenarios", "styles", "tests", "widgets")
COPIED_FILES = ("pyproject.toml", "swarmscope.py")
# Other plugins and output capture would take longer than most handler tests.
PYTEST_OPTIONS = (
    "-qq",
    "-s",
    "--assert=plain",
    "--basetemp=tmp",
    "-pasyncio",
    "-pno:logging",
    "-pno:cacheprovider",
    "-oaddopts=",
    "--disable-warnings",
)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m tests.mutants", description=__doc__)
    parser.add_argument("name", choices=names(), metavar="NAME", help=", ".join(names()))
    parser.add_argument(
        "--only", nargs="+", default=[""], metavar="PREFIX", help="mutate only these, as in: client replica.Replica.on_"
    )
    parser.add_argument(
        "--tests", nargs="+", default=[""], metavar="FILE", help="run only these files of the scenario's test folder"
    )
    parser.add_argument("--sample", type=int, metavar="N", help="run a random sample of N mutants")
    parser.add_argument("--seed", type=int, default=1, help="the seed of the sample (default: 1)")
    parser.add_argument("--survivors", action="store_true", help="skip the mutants that their last run killed")
    parser.add_argument("--results", type=Path, help=argparse.SUPPRESS)  # passed to the process in the copy
    arguments = parser.parse_args()
    if arguments.sample is not None and arguments.sample < 1:
        parser.error("--sample must be at least 1")
    for file in arguments.tests:
        if not Path("tests/scenarios", arguments.name, file).exists():
            parser.error(f"tests/scenarios/{arguments.name} has no {file}; give --tests file names from that folder")
    return arguments


class MutationRun:
    """A pytest plugin that runs the collected tests against each selected mutant."""

    def __init__(self, arguments: argparse.Namespace) -> None:
        self.arguments = arguments

    def select_mutants(self) -> list[Mutant]:
        name, prefixes, size = self.arguments.name, tuple(self.arguments.only), self.arguments.sample
        modules = rule_modules(name)
        mutants = [mutant for module in modules for mutant in mutants_of(module) if mutant.name.startswith(prefixes)]
        if not mutants:
            files = ", ".join([module.__name__.rpartition(".")[2] for module in modules])
            pytest.exit(f"--only matches no mutant; begin with one of: {files}", returncode=2)
        if size is not None and size < len(mutants):
            print(f"Sampling {size} of {len(mutants)} mutants")
            return random.Random(self.arguments.seed).sample(mutants, size)
        return mutants

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        if session.testsfailed or not session.items:
            pytest.exit("a test file has an error, or no test is quick; run pytest on the files", returncode=2)
        results = self.arguments.results
        killed: dict[str, bool] = json.loads(results.read_text(encoding="utf-8")) if results.exists() else {}
        gc.unfreeze()  # `mutants_of` finds functions through the collector, which skips frozen objects
        mutants = self.select_mutants()
        pending = [mutant for mutant in mutants if not (self.arguments.survivors and killed.get(mutant.name))]
        print(f"Running {len(pending)} mutants against {len(session.items)} tests. Survivors:")
        gc.freeze()  # a collection in a fork would copy the whole heap
        paths = {mutant.path for mutant in pending}
        baselines = [runner.measure(item, paths) for item in session.items]
        try:
            for mutant in pending:
                killed[mutant.name] = runner.is_killed(mutant, baselines)
                if not killed[mutant.name]:
                    print(f"{mutant.line:4} {mutant.name}")
        finally:
            results.write_text(json.dumps(killed, indent=1), encoding="utf-8")
        count = sum(killed[mutant.name] for mutant in mutants)
        print(f"{self.arguments.name}: {count} of {len(mutants)} mutants killed ({count / len(mutants):.1%})")
        return True


def run_in_copy(name: str) -> int:
    """Repeat this command in a copy of the source, so that edits do not affect it. Return its exit status."""
    results = Path("build/mutants", f"{name}.json").resolve()
    results.parent.mkdir(parents=True, exist_ok=True)
    with TemporaryDirectory(prefix="mutants-") as copy:
        for folder in COPIED_FOLDERS:
            shutil.copytree(folder, Path(copy, folder))
        for file in COPIED_FILES:
            shutil.copy2(file, copy)
        command = [sys.executable, "-m", "tests.mutants", *sys.argv[1:], f"--results={results}"]
        return subprocess.call(command, cwd=copy, env=os.environ | {"PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1"})


def main() -> int:
    arguments = parse_arguments()
    if arguments.results is None:
        return run_in_copy(arguments.name)
    files = [f"tests/scenarios/{arguments.name}/{file}" for file in arguments.tests]
    return pytest.main([*PYTEST_OPTIONS, "-m", "quick", *files], plugins=[runner, MutationRun(arguments)])


if __name__ == "__main__":
    sys.exit(main())
