"""The result of a check, as JSON and as text."""

from app.base.reports.formatting import GAP, wrap_after_prefix
from app.base.reports.output import Data
from app.base.reports.run_options import repeat_options
from app.entry.commandline.check.checks import Check
from app.entry.commandline.check.subject import Problem
from engine.declarations.scenario import Scenario


def check_result_data(check: Check, problem: Problem | None) -> Data:
    """Return the result of one check in the form that `check --json` prints.

    For a scenario, the output has its name as `scenario`, the [`evidence`](#evidence), and the list `checks`. Each
    check has these keys.

    Keys:
        name, promise: The name of the check, and the property that it tests.
        passed: Whether the scenario has that property. It is true if there is nothing to test, such as no tutorial;
            the text output omits such a check.
        problem: What went wrong; empty if the check passed.
        seed, params, script: The inputs that reproduce the problem; null or empty if the check passed.
    """
    result: Data = {"name": check.name, "promise": check.promise, "passed": problem is None}
    if problem is None:
        return {**result, "problem": "", "seed": None, "params": {}, "script": []}
    return {
        **result,
        "problem": problem.description,
        "seed": problem.seed,
        "params": problem.params,
        "script": list(problem.script),
    }


def format_check_result(result: Data, kind: type[Scenario]) -> str:
    """Format a check's `result` as text: one line, followed by the problem and how to reproduce it."""
    if result["passed"]:
        return f"✓ {result['promise']}"
    options = repeat_options(kind, result["seed"], result["params"])
    lines = [
        f"✗ {result['promise']}: failed",
        wrap_after_prefix(result["problem"], GAP * 2),
        f"{GAP * 2}reproduce with {options}",
    ]
    return "\n".join(lines + [f"{GAP * 3}{line}" for line in result["script"]])
