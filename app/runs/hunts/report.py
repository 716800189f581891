"""Formats the progress and the result of a hunt as text, and its explanation also as data."""

import textwrap
from typing import Any

from app.base.reports.run_options import repeat_options
from app.base.system.platforms import program_command
from app.runs.hunts import coverage
from app.runs.hunts.counterexample import time_to_repeat
from app.runs.hunts.exhaustive import ExhaustiveHunt
from app.runs.hunts.runner import Hunt, HuntSpec
from engine.base.duration import seconds
from engine.base.plural import plural
from engine.declarations.scenario import Scenario
from engine.runtime.liveness.endings import until_option
from engine.runtime.observers.evidence import RepeatableRun
from engine.tools.explanation.violations.builder import ViolationReport
from engine.tools.explanation.violations.plain_text import event_lines
from engine.tools.hunt.trial import TrialResult
from widgets.kit.text import clean

REMARK_WIDTH = 118  # characters


def format_progress(search: Hunt | ExhaustiveHunt) -> str:
    """Return the text beside the progress bar."""
    return coverage.format_progress(search) if isinstance(search, ExhaustiveHunt) else _format_totals(search)


def format_interruption(search: Hunt | ExhaustiveHunt) -> str:
    """Return the message for a search that was interrupted before it found a violation."""
    if isinstance(search, ExhaustiveHunt):
        return f"interrupted after {plural(search.runs, 'run')}. {coverage.format_verdict(search.search)}"
    return f"interrupted after {_format_totals(search)}; no violation found"


def format_no_violation(search: Hunt | ExhaustiveHunt, options: str) -> str:
    """Return the result of a search that has found no violation. `options` says how to repeat it."""
    space, evidence = search.space, search.evidence
    if isinstance(search, ExhaustiveHunt):
        report = evidence.report(coverage.format_verdict(search.search))
        return "\n".join([report, *_error_run_lines(search), *coverage.coverage_lines(search), options])
    lines = [evidence.report(f"No violation found in {_format_totals(search)}"), *_error_run_lines(search)]
    if space.variants.choices:
        lines.append(f"Parameters varied: {', '.join(space.variants.choices)}")
    lines.append(f"Enabled faults: {', '.join(evidence.enabled_faults)}")
    return "\n".join([*lines, options])


def _error_run_lines(search: Hunt | ExhaustiveHunt) -> list[str]:
    """Return the options and the scripts with which `run` repeats an evaluation error and an undecided run."""
    evidence, kind = search.evidence, search.space.scenario
    lines = []
    if error := evidence.evaluation_error:
        lines += _run_lines(f"The error occurs in: {program_command()} run {kind.name}", kind, error)
    if evidence.search and (undecided := evidence.search.undecided_run):
        lines += _run_lines("An undecided run:", kind, undecided)
    return lines


def _run_lines(heading: str, kind: type[Scenario], run: RepeatableRun) -> list[str]:
    script = [f"    {line}" for line in run.script or ("(no faults needed)",)]
    return [f"{heading} {repeat_options(kind, run.seed, run.params)}", *script]


def format_run_options(counterexample: TrialResult, spec: HuntSpec) -> str:
    """Return the line of options with which `run` and `play` repeat the script of `counterexample`."""
    schedule = counterexample.schedule
    options = ["Options:", repeat_options(spec.load_scenario(), schedule.seed, schedule.params)]
    if until := time_to_repeat(counterexample, spec):
        options.append(until_option(until))
    return " ".join(options)


def format_counterexample(
    search: Hunt | ExhaustiveHunt,
    counterexample: TrialResult,
    explanation: ViolationReport,
    options: str,
    replay_command: str,
) -> str:
    """Return the violation, its script, how it was found and its `explanation`.

    `options` says how to repeat the run. `replay_command` is empty if nothing was recorded.
    """
    violation = counterexample.violation
    assert violation is not None
    lines = [
        f"✗ {violation}",
        "",
        *(f"    {line}" for line in counterexample.script or ("(no faults needed)",)),
        "",
        options,
    ]
    if isinstance(search, ExhaustiveHunt):
        lines += coverage.counterexample_lines(search.search)
    else:
        lines.append(f"Found after {_format_totals(search)}")
        if search.is_minimization_cut_short:
            lines.append("The budget ended during minimization; a larger --budget may give a shorter script")
    lines += ["", *_explanation_lines(explanation)]
    if replay_command:
        lines += ["", "Open the run at the violation, then press W to trace the cause:", f"    {replay_command}"]
    return "\n".join(lines)


def _explanation_lines(explanation: ViolationReport) -> list[str]:
    steps = [(seconds(event.time), text, event.index in explanation.selected) for event, text in explanation.summary]
    rows = map(clean, event_lines(steps, explanation.summary_scope))
    return ["Why:", *[f"  {row}" for row in (*rows, *textwrap.wrap(clean(explanation.remark), REMARK_WIDTH))]]


def explanation_data(explanation: ViolationReport | None) -> dict[str, Any] | None:
    """Return the summary of `explanation` in the form that `--json` prints. Times are in seconds.

    Keys:
        steps: The events of the explanation. Each has an `event`, a `time`, a `text`, and `main`, which is true for the
            [events to start with](explanations.md).
        scope: A sentence that says which events the steps include. It starts with "Includes all events" for a complete
            list, and with "This is a selection" otherwise.
        remark: The closing sentences.
    """
    if explanation is None:
        return None
    steps = [
        {"event": event.index, "time": seconds(event.time), "text": text, "main": event.index in explanation.selected}
        for event, text in explanation.summary
    ]
    return {"steps": steps, "remark": explanation.remark, "scope": explanation.summary_scope}


def _format_totals(search: Hunt) -> str:
    hunter = search.hunter
    coverage = plural(len(hunter.coverage), "note pair")
    if hunter.states:
        coverage += f" and {plural(len(hunter.states), 'abstract state')}"
    totals = f"{plural(hunter.runs, 'run')}, {plural(hunter.events, 'event')}, {coverage} covered"
    if search.shrinker and search.shrinker.trials:
        totals += f"; minimized in {plural(search.shrinker.trials, 'more run')}"
    return totals
