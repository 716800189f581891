"""`swarmscope sweep`: run a scenario over parameters and seeds, and chart the results."""

from __future__ import annotations

import os
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING

import click

from app.base.reports.plaintext import print_error, print_text
from app.base.system.platforms import portable_path
from app.entry.commandline.options import (
    complete_parameter,
    complete_scenario,
    expand_definition,
    experiment_option,
    json_option,
    normalize_scenario,
    parse_param_options,
    preset_option,
    read_run_options,
    script_option,
)
from app.entry.commandline.types import Seed, UserPath, VirtualTime, once_option
from app.program import EXIT_FAILED, EXIT_INTERRUPTED, EXIT_USAGE
from engine.base.duration import seconds

if TYPE_CHECKING:
    from app.runs.sweeps.execution import Sweep
    from app.runs.sweeps.folder import SweepFolder
    from app.runs.sweeps.report import PlayCommand, SweepReport
    from app.runs.sweeps.results import SweepResults
    from app.runs.sweeps.resume import SweepOutcome

DEFAULT_SEEDS = 10
MAX_CHART_WIDTH = 140
MIN_CHART_HEIGHT = 12
MAX_CHART_HEIGHT = 24
TEXT_HEIGHT = 12  # terminal rows reserved for the text around the chart


@click.command()
@click.argument("scenario", metavar="SCENARIO|FOLDER", shell_complete=complete_scenario)
@click.option(
    "-p",
    "--param",
    "settings",
    multiple=True,
    metavar="NAME=VALUES",
    shell_complete=complete_parameter,
    help="Values of a parameter, or of a ${NAME} in the script: 5..60:12, log 1..1000:4, sample 5..60:12, or .1,.2,.3.",
)
@preset_option
@click.option(
    "--seeds",
    type=click.IntRange(min=1),
    metavar="N",
    help="Number of seeds per point. Default: 10.",
)
@click.option("--seed", type=Seed(), metavar="N", help="First seed. Default: 0.")
@click.option(
    "--lhs",
    "latin",
    type=click.IntRange(min=2),
    metavar="N",
    help="Sample N points from all ranges with a Latin hypercube.",
)
@click.option("--until", type=VirtualTime(), metavar="T", help="Stop each run at this virtual time: 90, 1.5s, 2m.")
@script_option
@experiment_option
@once_option("--metric", metavar="NAME", help="Metric or invariant to chart, or outage, caught_up_after or behind.")
@click.option("--jobs", type=click.IntRange(min=1), metavar="N", help="Number of processes. Default: one per core.")
@click.option("--cluster", metavar="ADDRESS", help="Use the Dask scheduler at ADDRESS, such as tcp://10.0.0.1:8786.")
@click.option("--out", metavar="FOLDER", type=UserPath(), help="Store the results in FOLDER, and skip stored runs.")
@click.option("--parquet", is_flag=True, help="Also write results.parquet.")
@json_option
def sweep(
    scenario: str,
    settings: tuple[str, ...],
    preset: str | None,
    seeds: int | None,
    seed: int | None,
    latin: int | None,
    until: int | None,
    script: str | None,
    experiment: str | None,
    metric: str | None,
    jobs: int | None,
    cluster: str | None,
    out: str | None,
    parquet: bool,
    as_json: bool,
) -> int:
    """Run and chart a scenario over parameters and seeds.

    Every point uses the same seeds, so settings can be compared seed by seed. Ctrl+C stops the sweep and shows the
    finished runs. To resume a sweep that has --out, repeat the command, or pass the folder instead of the scenario.

    Exit status: 0 on success, 1 if a run violated a safety invariant, raised an exception, had a workflow's evaluation
    error or hung without a fault, 2 for a usage error, if --out has rows from earlier code or if the remaining runs
    cannot be executed, 130 after Ctrl+C.
    """
    from app.base.reports.progress import ProgressLine
    from app.base.storage.temporary import temporary_folder
    from app.runs.sweeps.execution import Sweep
    from app.runs.sweeps.folder import SweepFolder, check_parquet
    from app.runs.sweeps.report import PlayCommand, summarize
    from app.runs.sweeps.resume import SweepRunner
    from app.runs.sweeps.spec import SPEC_FILE, SweepSpec
    from scenarios.registry import SCENARIOS, find

    named: tuple[str, ...] = ()  # the parameters that the command line sets
    has_options = any([settings, preset, seeds, latin, script, experiment, out, seed is not None, until is not None])
    if scenario not in SCENARIOS:
        SweepFolder(Path(scenario)).check_was_started()
    if not (Path(scenario) / SPEC_FILE).is_file():
        scenario = normalize_scenario(scenario)
    if (Path(scenario) / SPEC_FILE).is_file() and not (has_options and scenario in SCENARIOS):
        if has_options:
            raise click.UsageError(
                f"{scenario} already defines its sweep; omit parameters, seeds, scripts, --until and --out"
            )
        out = scenario
        spec, written = None, None
    else:
        typed = settings
        scenario, settings = expand_definition(scenario, typed)
        overrides = parse_param_options(typed, find(scenario), warn=False)
        named = tuple(parse_param_options(settings, find(scenario), warn=False))
        values, written = read_run_options(find(scenario), settings, script, experiment, preset)
        spec = SweepSpec(
            scenario,
            until=None if until is None else seconds(until),
            script="" if written is None else written.stored_text(find(scenario), values),
            seeds=seeds or DEFAULT_SEEDS,
            seed=seed or 0,
            latin=latin,
            params={
                name: _with_portable_paths(value) if name in overrides else [value] for name, value in values.items()
            },
        )
    if parquet:
        check_parquet()
        if out is None:
            raise click.UsageError("--parquet needs a folder for the file; name one with --out")
    planned = None if spec is None else Sweep(spec, script=written)
    with ExitStack() as cleanup:
        path = Path(out if out is not None else cleanup.enter_context(temporary_folder()))
        folder = SweepFolder(path)
        if metric is not None:
            _check_metric(metric, folder, planned)
        with ProgressLine() as progress:
            runner = SweepRunner(folder, jobs, cluster, progress)
            outcome = runner.resume() if planned is None else runner.run(planned)
        results = outcome.results
        if not results.count:
            return _report_early_end(outcome, has_folder=out is not None)
        report = summarize(results, metric)
        if as_json:
            _print_json(outcome, report)
        else:
            is_script_stored = out is not None and results.spec.script and (script or not experiment)
            file = str(folder.script) if is_script_stored else script
            kind = results.scenario_class
            play = PlayCommand(
                results.spec.scenario, kind, file, experiment, named, preset, results.spec.has_old_values
            )
            _print_report(report, play)
        try:
            if out is not None and outcome.is_writable:
                _write_outputs(results, None if as_json else report, parquet=parquet)
        finally:
            for warning in outcome.warnings:
                print_error(warning)
    if outcome.is_interrupted or outcome.failure:
        return _report_early_end(outcome, has_folder=out is not None)
    if outcome.refusal and results.count < results.plan.runs:
        print_error(f"{results.count:,} of {results.plan.runs:,} runs are stored; the others were not run")
        return EXIT_USAGE
    return EXIT_FAILED if report.broken else 0


def _report_early_end(outcome: SweepOutcome, *, has_folder: bool) -> int:
    """Explain why the sweep stopped and how to resume it, and return the exit status."""
    stored = outcome.results.count
    if outcome.failure and not stored and not has_folder:
        print_error(outcome.failure)
        return EXIT_USAGE
    when = f"after {stored:,} of {outcome.results.plan.runs:,} runs" if stored else "before the first run finished"
    hint = "repeat the command to resume" if has_folder else "use --out to store finished runs"
    if outcome.failure:
        print_error(f"{outcome.failure}. The sweep stopped {when}; {hint}")
        return EXIT_USAGE
    print_error(f"interrupted {when}; {hint}")
    return EXIT_INTERRUPTED


def _check_metric(metric: str, folder: SweepFolder, planned: Sweep | None) -> None:
    """Raise ParameterError for an unknown metric before any run starts."""
    from app.runs.sweeps.report import summarize
    from app.runs.sweeps.results import SweepResults, read_results

    summarize(read_results(folder) if planned is None else SweepResults.from_sweep(folder, planned), metric, rows=())


def _write_outputs(results: SweepResults, report: SweepReport | None, *, parquet: bool) -> None:
    """Write the table. With `report`, also write its chart and list the files."""
    from app.runs.sweeps.folder import RESULTS_FILE, TABLE_FILE
    from app.runs.sweeps.report import write_chart
    from engine.base.plural import plural

    folder = results.folder
    folder.write_table(results)
    if parquet:
        folder.write_parquet(results)
    if report is not None:
        files = ", ".join([RESULTS_FILE, TABLE_FILE, *write_chart(report, folder.path)])
        print_text(f"\n{plural(report.runs, 'run')} in {folder.path}: {files}")


def _print_json(outcome: SweepOutcome, report: SweepReport) -> None:
    import msgspec

    from app.base.reports.output import as_json

    spec = msgspec.to_builtins(outcome.results.spec)
    rows = list(outcome.results)
    print_text(as_json({**spec, "runs": report.runs, **report.as_data(), "warnings": outcome.warnings, "rows": rows}))


def _print_report(report: SweepReport, play: PlayCommand) -> None:
    """Print the table, the chart and the details."""
    from shutil import get_terminal_size

    from app.base.reports.chart_output import print_lines
    from app.runs.sweeps.report import format_details
    from widgets.sweep.chart import draw

    if points := report.format_points():
        print_text(f"{points}\n")
    size = get_terminal_size()
    if report.chart is not None:
        width = min(size.columns - 1, MAX_CHART_WIDTH)
        height = max(MIN_CHART_HEIGHT, min(MAX_CHART_HEIGHT, size.lines - TEXT_HEIGHT))
        print_lines(draw(report.chart, width, height))
        print_text("")
    print_text(format_details(report, play))


def _with_portable_paths(values: str) -> str:
    """Write `/` in those of the comma-separated `values` that name files, because the rows store them."""
    return ",".join(portable_path(value) if os.path.isfile(value) else value for value in values.split(","))  # noqa: PTH113
