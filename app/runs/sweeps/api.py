"""Implements `swarmscope.sweep`. In a notebook, its result shows a chart and a table."""

import warnings
from collections.abc import Iterable, Mapping
from contextlib import ExitStack
from html import escape
from pathlib import Path
from typing import Any

from app.base.reports.chart_svg import as_svg
from app.base.reports.progress import ProgressLine
from app.base.storage.files import FileError, expand_home
from app.base.storage.temporary import temporary_folder
from app.base.system.worker_pool import WorkerError
from app.runs.sweeps.execution import Sweep
from app.runs.sweeps.folder import SweepFolder, flatten_row
from app.runs.sweeps.report import CHART_SIZE, SweepReport, summarize
from app.runs.sweeps.results import SweepResults
from app.runs.sweeps.resume import SweepRunner, new_folder_command
from app.runs.sweeps.spec import SPEC_FILE, SweepSpec
from app.runs.sweeps.trial import Row, format_params
from engine.base.errors import ParameterError, ScenarioError
from engine.base.plural import plural
from engine.declarations.params import check_count, parameter_text
from engine.declarations.scenario import Scenario
from engine.views.data_frame import data_frame
from scenarios.inputs.text import user_path
from scenarios.registry import SCENARIOS, canonical_name
from scenarios.scripts import Script
from widgets.sweep.chart import draw

DEFAULT_SEEDS = 10  # of swarmscope.sweep


class SweepRows(list[Row]):
    """The rows of a sweep, one dict per run, ordered by seed and then by point.

    A notebook displays them as a chart. With pandas, this gives the mean time that gossip needs for each size:

        rows = sweep("gossip", {"agents": [10, 20, 40], "mode": ["push", "pull"]}, seeds=5)
        rows.to_frame().groupby("params.agents")["metrics.time_to_all"].mean()

    Keys:
        params, seed: The inputs of the run.
        digest, events: The hash and the number of its events.
        time: Its duration in virtual seconds.
        metrics: Each metric by name.
        fault_cost: Only in a sweep with a script: the [cost of the run's faults](json.md#cost-of-a-run).
        invariants: Whether each invariant holds; None without a verdict.
        exercised: Whether each invariant checked anything.
        failures: The number of exceptions.
        hang: Whether the run is [stuck](verdicts.md#hangs), although no fault explains that.
        evaluation_error: Only if a workflow had an evaluation error: its text.
        theory: The theoretical value of each metric that has one for this run.
    """

    def __init__(self, wanted: SweepResults, rows: list[Row]) -> None:
        super().__init__(rows)
        self._results = wanted  # the argument's name is public

    def findings(self, metric: str | None = None) -> SweepReport:
        """Summarize a metric or invariant. The default is the first metric that differs between points."""
        return summarize(self._results, metric, self)

    def summary(self, metric: str | None = None) -> list[dict[str, Any]]:
        """Return a dict for each point, with `params`, `runs`, `median`, `theory`, and the mean as `value`.

        `low` and `high` are the ends of the mean's 95% confidence interval. `missing` counts the runs without a value.
        If no run of a point has one, its statistics are None. With a script, `metric` can be `"outage"`,
        `"caught_up_after"` or `"behind"`, and `lower_bounds` counts the runs that had not recovered.
        """
        points: list[dict[str, Any]] = self.findings(metric).as_data()["points"]
        return points

    def to_frame(self, library: str | None = None) -> Any:
        """Return a data frame with a row per run and the columns of `results.csv`, such as `params.agents`.

        The columns include `seed`, `digest`, `events`, `failures`, `hang`, `params.NAME`, `metrics.NAME`,
        `invariants.NAME` and `fault_cost.NAME`.

        `library` is `"pandas"` or `"polars"`; the default is whichever is installed, and pandas if both are. Raises
        ImportError if neither is.
        """
        return data_frame([flatten_row(row) for row in self], library)

    def _repr_html_(self) -> str:
        report = self.findings()
        svg = "" if report.chart is None else as_svg(draw(report.chart, *CHART_SIZE), f"{len(self):,} runs")
        return f'<div style="max-width: 60em">{svg}</div><pre>{escape(report.format_points())}</pre>'


def sweep(
    scenario: str | Path | type[Scenario],
    params: Mapping[str, Any],
    seeds: int,
    seed: int,
    until: float | None,
    script: str,
    latin: int | None,
    jobs: int | None,
    out: str | Path | None,
    cluster: str | None,
) -> SweepRows:
    """Run or resume a sweep. `swarmscope.sweep` documents the arguments."""
    check_count("seeds", seeds, 1)
    check_count("jobs", jobs or 0)
    planned = None
    if not isinstance(scenario, type):
        scenario = expand_home(str(scenario))
        if scenario not in SCENARIOS:
            SweepFolder(Path(scenario)).check_was_started()
    if not isinstance(scenario, type) and scenario not in SCENARIOS and (Path(scenario) / SPEC_FILE).is_file():
        if params or seeds != DEFAULT_SEEDS or seed or script or (until, latin, out) != (None, None, None):
            raise ParameterError(f"{scenario} already defines its sweep; pass only jobs and cluster with a folder")
        out = scenario
    else:
        scenario_class = scenario if isinstance(scenario, type) else None
        name = scenario_class.name if scenario_class is not None else canonical_name(str(scenario))
        values = {name: _as_storable(value) for name, value in params.items()}
        spec = SweepSpec(name, "", until, script, seeds, seed, latin, values)
        planned = Sweep(spec, scenario_class, Script(script, typed=True))
    with ExitStack() as cleanup:
        path = user_path(out if out is not None else cleanup.enter_context(temporary_folder()))
        with ProgressLine() as progress:
            rerun_hint = new_folder_command if planned is None else _new_folder_hint
            runner = SweepRunner(SweepFolder(path), jobs, cluster, progress, rerun_hint)
            outcome = runner.resume() if planned is None else runner.run(planned)
        if outcome.is_interrupted:
            raise KeyboardInterrupt
        if outcome.failure:
            raise WorkerError(outcome.failure if out is None else f"{outcome.failure}; repeat the call to resume")
        results = outcome.results
        problems = outcome.warnings
        if out is not None and outcome.is_writable:
            try:
                results.folder.write_table(results)
            except FileError as error:
                problems.append(str(error))
        for problem in problems:
            warnings.warn(problem, stacklevel=3)  # the caller of swarmscope.sweep
        rows_by_run = {(frozenset(row["params"].items()), row["seed"]): row for row in results}
    keys = ((frozenset(job.params.items()), job.seed) for job in results.plan.jobs())
    rows = [rows_by_run[key] for key in keys if key in rows_by_run]
    if problem := _describe_exceptions(rows):
        if planned is not None:
            kept = "pass out= to keep the rows" if out is None else f"sweep({str(out)!r}) returns the rows"
            raise ScenarioError(f"{problem}; {kept}")
        warnings.warn(problem, stacklevel=3)
    return SweepRows(results, rows)


def _describe_exceptions(rows: list[Row]) -> str:
    """Say how many runs raised an exception and how to see the first, or return "" if none did."""
    failed = [row for row in rows if row["failures"]]
    if not failed:
        return ""
    return (
        f"the scenario's code raised an exception in {len(failed):,} of {plural(len(rows), 'run')}. To see the first, "
        f"call simulate with {format_params(failed[0]['params'])}, seed {failed[0]['seed']}"
    )


def _new_folder_hint(spec: SweepSpec, folder: SweepFolder, new: str) -> str:
    return f"pass out={new!r}"


def _as_storable(value: Any) -> Any:
    """Convert a range or an array to a list, and a dict to JSON, so that it can be stored."""
    if isinstance(value, Mapping):
        return parameter_text(value)
    value = value.tolist() if hasattr(value, "tolist") else value
    if not isinstance(value, Iterable) or isinstance(value, str):
        return value
    return [parameter_text(item) if isinstance(item, (Mapping, list)) else item for item in value]
