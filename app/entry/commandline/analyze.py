"""`swarmscope analyze`: print the findings of a recording."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

import click

from app.base.reports.plaintext import print_text
from app.entry.commandline.options import (
    allow_changed_option,
    json_option,
    print_json,
    scenario_file_option,
    side_option,
)
from app.entry.commandline.recordings import read_and_check_recording
from app.entry.commandline.types import UserPath
from engine.base.duration import brief_duration
from engine.base.plural import plural

if TYPE_CHECKING:
    from app.runs.recordings.recording import Recording
    from engine.analysis.findings import Finding
    from engine.simulation import Simulation

PROGRESS_INTERVAL_S = 0.1

Costs = list[dict[str, Any]]


@click.command()
@click.argument("file", metavar="RECORDING", type=UserPath())
@click.option("--every-event", is_flag=True, help="Do not sample long runs. This is slower, and finds brief faults.")
@side_option
@allow_changed_option
@scenario_file_option
@json_option
def analyze(
    file: str, every_event: bool, side: str | None, allow_changed: bool, scenario_file: str | None, as_json: bool
) -> None:
    """Find violations, bottlenecks, anomalies and patterns in a recording, and recommend changes.

    RECORDING#2 selects the second branch. Violated invariants and exceptions come first. The findings are the same as
    those of `run --json`. The cost of each fault comes from repeating the run without it, as on the screen.

    Exit status: 0 on success, with or without findings; 2 if the recording cannot be read.
    """

    recording, number = read_and_check_recording(file, allow_changed, "analyze", scenario_file)
    sides = range(len(recording.runs)) if side is None else [recording.side_index(side)]
    results = {recording.runs[index].label: _analyze(recording, number, index, every_event) for index in sides}
    if as_json:
        data = {label: _result_data(recording, *result) for label, result in results.items()}
        print_json(data if len(data) > 1 else data.popitem()[1])
    else:
        print_text("\n\n".join([_format_result(recording, label, *result) for label, result in results.items()]))


def _analyze(
    recording: Recording, number: int, side: int, every_event: bool
) -> tuple[Simulation, list[Finding], Costs]:
    """Replay one side of the branch `number` to its end, and return it with its findings and its faults' costs."""
    from app.base.reports.progress import ProgressLine
    from app.runs.control_run.report import fault_costs
    from app.runs.recordings.replay import start_replay
    from engine.analysis.analyzer import Analyzer

    history = start_replay(recording, number, side)
    sim = history.sim
    sim.trace_reader = analyzer = Analyzer(sim, every_event=every_event)
    index, now = history.branch.end_seek_target
    with ProgressLine() as progress:
        while not history.seek_step(index=index, now=now, budget_s=PROGRESS_INTERVAL_S):
            progress.update(sim.events / max(1, history.branch.events), f"analyzing, {sim.events:,} events")
        findings = analyzer.findings(sim)
        costs = fault_costs(history, lambda now: progress.update(now / max(1, sim.now), "running without the faults"))
    return sim, findings, costs


def _result_data(recording: Recording, sim: Simulation, findings: Sequence[Finding], costs: Costs) -> dict[str, Any]:
    """Return the result for one side, as `--json` prints it.

    For a side-by-side recording without `--side`, the top-level keys are the labels of the sides.

    Keys:
        scenario, seed, time, events, digest, failed: As in [`run`](#run).
        violated: The safety invariants that the run violated, in the form of `invariants` in `run`.
        findings: The run's [findings](#finding).
        fault_costs: The [cost](#cost-of-a-fault) of each period from a fault to its repair. The list is empty for real
            programs and side-by-side runs.
        blind_spots, part: Only for a recording of [`watch`](#watch).
    """
    from app.base.reports.output import run_result_data
    from app.runs.real_programs.watch.coverage import coverage_data

    results = run_result_data(sim)
    return {
        "scenario": sim.scenario.name,
        "seed": sim.seed,
        "time": sim.seconds,
        "events": sim.events,
        "digest": sim.digest,
        "violated": [one for one in results["invariants"] if one["kind"] == "safety" and one["holds"] is False],
        "failed": results["failed"],
        "findings": findings,
        "fault_costs": costs,
        **({"blind_spots": results["blind_spots"]} if "blind_spots" in results else {}),
        **coverage_data(recording, sim),
    }


def _format_result(recording: Recording, label: str, sim: Simulation, findings: Sequence[Finding], costs: Costs) -> str:
    from app.base.reports.formatting import format_table
    from app.runs.real_programs.watch.coverage import describe_coverage
    from scenarios.real_programs.continuation.scenario import history_start

    title = (
        f"{label or sim.scenario.name}, seed {sim.seed}: {plural(len(findings), 'finding')} "
        f"in {brief_duration(max(0, sim.now - history_start(sim)))} and {plural(sim.events, 'event')}"
    )
    rows = [(f"{finding.time:.3f}s", finding.kind, finding.message) for finding in findings]
    data = _result_data(recording, sim, findings, costs)
    failures = format_table(_failure_rows(data))
    verdicts = [row for period in costs for row in _verdict_rows(period)]
    unseen = format_table([("! warning", f"{one['text']}. {one['remedy']}.") for one in data.get("blind_spots", ())])
    coverage = describe_coverage(recording, sim)
    sections = title, failures, format_table(verdicts, right=[0]), coverage, unseen, format_table(rows, right=[0])
    return "\n\n".join(filter(None, sections))


def _verdict_rows(period: dict[str, Any]) -> list[tuple[str, str]]:
    """Return a row for the recovery from the faults of `period`, or else for its last verdict, if there is one."""
    from app.runs.control_run.fault_list import list_faults
    from app.runs.control_run.report import last_verdict

    last = last_verdict(period)
    return [(f"{last['time']:.3f}s", f"{list_faults(period['faults'])}: {last['text']}")] if last else []


def _failure_rows(data: dict[str, Any]) -> list[tuple[str, str, str]]:
    """Return a row for each violated safety invariant, and one for the first exception."""
    rows = [("✗ violated", one["name"], one["detail"]) for one in data["violated"]]
    for first in data["failed"][:1]:
        more = f" (and {len(data['failed']) - 1:,} more)" if len(data["failed"]) > 1 else ""
        rows.append(("✗ exception", first["agent"] or "the scenario", f"at {first['time']:g}s: {first['error']}{more}"))
    return rows
