"""Writes a sheet for each bug that `hunt` finds, to measure whether a reader can tell its mechanism from `W` alone.

`python -m tests.benchmarks.reader_sheets FOLDER [PROTOCOL[:BUG]…]` writes the sheets to FOLDER/sheets, and the answers
to FOLDER/key.md. A sheet has the docstrings of the protocol and the explanation, but neither the bug nor the script.
`--package` names other protocols in the format of tests/bugs/textbook: `PROTOCOLS`, and `BUGS` in a module `bugs`.
"""

import argparse
import inspect
import sys
from collections.abc import Iterator, Sequence
from hashlib import blake2b
from importlib import import_module
from pathlib import Path
from typing import Any

import swarmscope
from engine.tools.explanation.violations.plain_text import event_lines
from engine.tools.explanation.violations.symptom import symptom_at, symptom_of
from tests.bugs.textbook.bugs import Bug

RUNS = 2_000  # the budget of one search
QUESTION = "The implementation has one bug. Say which rule of the protocol it breaks, and how that led to this result."


def describe_protocol(protocol: Any) -> str:
    """Return the docstrings of the module, the scenario and the invariants of `protocol`."""
    invariants = [
        f"- {spec.name}: {inspect.getdoc(getattr(protocol, spec.method, None)) or spec.name}"
        for spec in protocol.invariants
        if spec.guarantee is None
    ]
    invariants += [f"- {spec.name}" for spec in protocol.invariants if spec.guarantee is not None]
    docstrings = [inspect.getdoc(sys.modules[protocol.__module__]), inspect.getdoc(protocol)]
    return "\n\n".join([*filter(None, docstrings), "Invariants:", "\n".join(invariants)])


def kind_of(protocol: Any, invariant: str) -> str:
    """Return `safety` or `liveness`. An exception counts as a safety violation."""
    return next((spec.kind for spec in protocol.invariants if spec.name == invariant), "safety")


def sheet_of(protocol: Any, find: Any) -> str:
    """Return the sheet for the counterexample `find`."""
    symptom = symptom_of(find.sim, find["invariant"]) or symptom_at(find.sim, find.sim.events)
    heading = [f"Why: {symptom.title}", f"✗ {symptom.detail}"] if symptom else []
    report = find["explanation"]
    steps = [(step["time"], step["text"], step["main"]) for step in report["steps"]]
    explanation = "\n".join([*heading, *event_lines(steps, report["scope"]), report["remark"]])
    title = f"# {protocol.title} ({kind_of(protocol, find['invariant'])})"
    return "\n\n".join([title, describe_protocol(protocol), f"```text\n{explanation}\n```", QUESTION]) + "\n"


def write_sheets(
    folder: Path, package: str, names: Sequence[str] = (), seeds: int = 1, runs: int = RUNS
) -> Iterator[str]:
    """Search for the bugs that `names` select, by default all, and yield each row of the key once it is written.

    Raise ValueError for an unknown name.
    """
    protocols = import_module(package).PROTOCOLS
    bugs: Sequence[Bug] = import_module(f"{package}.bugs").BUGS
    if unknown := set(names) - {name for bug in bugs for name in (bug.protocol, bug.label)}:
        raise ValueError(f"{min(unknown)} is not a protocol or bug of {package}, which has {', '.join(protocols)}")
    (folder / "sheets").mkdir(parents=True, exist_ok=True)
    rows = ["| Sheet | Kind | Bug | Mechanism | Seed | Script |", "|---|---|---|---|---:|---|"]
    for bug in bugs:
        for seed in range(seeds if not names or {bug.protocol, bug.label} & set(names) else 0):
            protocol = protocols[bug.protocol]
            name, kind, script = "–", "not found", "–"
            for find in swarmscope.hunt(protocol, {"bug": bug.name}, seed, budget=runs, jobs=1):
                kind, script = kind_of(protocol, find["invariant"]), "; ".join(find["script"]).replace("|", r"\|")
                name = f"{kind}-{blake2b(f'{bug.label} {seed}'.encode(), digest_size=3).hexdigest()}.md"
                sheet = sheet_of(protocol, find).replace(bug.name, "[the bug]")
                (folder / "sheets" / name).write_text(sheet, encoding="utf-8")
            rows.append(f"| {name} | {kind} | {bug.label} | {bug.description} | {seed} | {script} |")
            (folder / "key.md").write_text("\n".join(rows) + "\n", encoding="utf-8")
            yield rows[-1]


def main() -> None:
    """Write the sheets that the command line selects."""
    parser = argparse.ArgumentParser(prog="python -m tests.benchmarks.reader_sheets")
    parser.add_argument("folder", type=Path, metavar="FOLDER")
    parser.add_argument("names", nargs="*", metavar="PROTOCOL[:BUG]")
    parser.add_argument("--package", default="tests.bugs.textbook")
    parser.add_argument("--seeds", type=int, default=1)
    parser.add_argument("--budget", type=int, default=RUNS)
    options = parser.parse_intermixed_args()
    try:
        for row in write_sheets(options.folder, options.package, options.names, options.seeds, options.budget):
            print(row, flush=True)
    except (ModuleNotFoundError, ValueError) as error:
        parser.error(str(error))


if __name__ == "__main__":
    main()
