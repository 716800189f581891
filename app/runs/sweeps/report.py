"""Formats the results of a sweep: its chart, statistics and failures, and the commands that open example runs."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, count
from pathlib import Path
from typing import Any, NamedTuple

from app.base.reports.chart_output import write_png
from app.base.reports.chart_svg import as_svg
from app.base.reports.formatting import format_page, format_table
from app.base.storage.files import open_for_replacement, replace_file, shell_quote
from app.base.system.platforms import program_command
from app.runs.sweeps.results import SweepResults
from app.runs.sweeps.tables import format_comparisons, format_points
from app.runs.sweeps.trial import Row
from engine.base.commands.selection import suggest
from engine.base.errors import ParameterError
from engine.base.plural import plural
from engine.base.viewdata.formatting import format_metric
from engine.base.viewdata.sweep import SweepChart
from engine.declarations.scenario import Scenario
from engine.judge.cost_metrics import COST_METRICS, CatchUp
from engine.tools.sweep.charts import build_chart
from engine.tools.sweep.plan import Job
from engine.tools.sweep.ranges import format_value
from engine.tools.sweep.samples import DURATION, Comparison, PointSummary, Samples, SweepMetric, find_metric
from engine.tools.sweep.statistics import Estimate
from scenarios.changed_params import ChangedParams, changes_from_defaults
from scenarios.old_values import with_old_values
from scenarios.presets import DEFAULTS
from widgets.sweep.chart import draw

CHART_SIZE = 110, 26  # columns and rows of a saved chart
BROKE_PREFIX = "broke "  # of the keys under `broken` in the JSON output


class PlayCommand(NamedTuple):
    """The `play` command for the runs of a sweep.

    It names a `script` file, an `experiment` or both. The experiment and `preset` supply all parameters but
    `overrides`. `kind` is the class of `scenario`, or None if it is not loaded.
    """

    scenario: str
    kind: type[Scenario] | None
    script: str | None = None
    experiment: str | None = None
    overrides: tuple[str, ...] = ()
    preset: str | None = None
    has_old_values: bool = False

    def command(self, job: Job) -> str:
        """Return the command line that opens the run `job`."""
        if self.has_old_values and self.kind is not None:
            job = Job(with_old_values(self.kind, job.params), job.seed)
        words = [program_command(), "play", shell_quote(self.scenario)]
        preset, params = self._parameter_arguments(job)
        for option, value in (("--experiment", self.experiment), ("--script", self.script), ("--preset", preset)):
            if value:
                words += [option, shell_quote(value)]
        for name, value in params.items():
            words += ["-p", shell_quote(f"{name}={format_value(value)}")]
        return " ".join([*words, "--seed", str(job.seed)])

    def _parameter_arguments(self, job: Job) -> ChangedParams:
        if self.experiment is not None:
            overrides = {name: value for name, value in job.params.items() if name in self.overrides}
            return ChangedParams(self.preset or "", overrides)
        if self.script is not None:  # With a script, `play` starts from the default parameters.
            return ChangedParams("", job.params)
        if self.kind is None:
            return ChangedParams(DEFAULTS, job.params)
        return changes_from_defaults(self.kind, job.params)


class SweepReport:
    """The statistics of one metric, and the number of runs with each kind of failure."""

    def __init__(
        self, results: SweepResults, rows: Iterable[Row], metric: SweepMetric, costs: Sequence[SweepMetric] = ()
    ) -> None:
        self.samples = Samples(results.plan, metric)
        others = [Samples(results.plan, other) for other in (*costs, *([DURATION] if metric.is_total else []))]
        self.broken: Counter[str] = Counter()
        self.undecided: Counter[str] = Counter()
        """The runs in which a safety invariant has no verdict, by its name. They are not failures."""
        self.first_broken: Job | None = None
        self.runs = 0
        safety = results.safety_invariants
        telling: set[str] = set()  # the costs that are worth a column
        for row in rows:
            for samples in (self.samples, *others):
                samples.add(row)
            cost = row.get("fault_cost")
            if cost is None or cost["verdicts"]:
                telling.update(("outage", "caught_up_after"))
            if cost and cost["catch_up"] == CatchUp.STILL_BEHIND:
                telling.add("behind")
            self.runs += 1
            failures = [f"{BROKE_PREFIX}{name}" for name in safety if row["invariants"].get(name) is False]
            failures += ["raised an error"] if row["failures"] else []
            failures += ["hung without a fault"] if row.get("hang") else []
            failures += ["had an evaluation error"] if "evaluation_error" in row else []
            self.broken.update(failures)
            self.undecided.update([name for name in safety if row["invariants"].get(name, True) is None])
            if failures and self.first_broken is None:
                self.first_broken = Job(row["params"], row["seed"])
        self.beside = [
            one for one in others if one.metric.name in telling or (one.metric is DURATION and _differs(one))
        ]
        """The further columns of the table: the costs of the faults, and the durations if they affect the metric."""

    @property
    def chart(self) -> SweepChart | None:
        """The chart, or None if there is nothing to plot."""
        return build_chart(self.samples)

    def format_points(self) -> str:
        """Return a table with the statistics of each point, or "" if there are too many points."""
        return format_points(self.samples, self.beside)

    def as_data(self) -> dict[str, Any]:
        """Return the statistics that `--json` prints. The caller adds the definition, `runs`, `warnings` and `rows`.

        The output begins with the sweep's definition, as in `sweep.toml`: `scenario`, `source`, `until`, `script`,
        `seeds`, `seed`, `latin` (the value of `--lhs`), `params`, `safety`, `inputs`, `modules` and `version`. It omits
        those that have their default values. These keys follow.

        Keys:
            runs: The number of finished runs.
            figure: The name of the metric or invariant that the statistics describe.
            points: The [statistics of each point](#point-of-a-sweep).
            beside: The same for each further column of the table, by name, such as `outage` or `duration`.
            comparisons: The [differences between settings](#comparison-in-a-sweep).
            broken: The number of runs with each failure, under the keys `broke INVARIANT`, `raised an error`,
                `hung without a fault` and `had an evaluation error`.
            undecided: By safety invariant, the number of runs in which it has no verdict.
            warnings: The sweep's warnings.
            rows: A [row](python-api.md#sweeprows) for each run.
        """
        return {
            "figure": self.samples.metric.name,
            "points": [_point_data(point) for point in self.samples.summaries()],
            "beside": {other.metric.name: list(map(_point_data, other.summaries())) for other in self.beside},
            "comparisons": [_comparison_data(comparison) for comparison in self.samples.comparisons()],
            "broken": dict(self.broken),
            "undecided": dict(self.undecided),
        }


def _differs(samples: Samples) -> bool:
    """Return whether the table would show different means for the points."""
    return len({format_metric(point.estimate.value) for point in samples.summaries() if point.estimate}) > 1


def summarize(results: SweepResults, name: str | None, rows: Iterable[Row] | None = None) -> SweepReport:
    """Summarize one metric or invariant. Without a name, choose the first that differs between points, and prefer
    those with a theoretical value, and add the cost of the faults. `rows` replaces the rows in the folder. Raises
    ParameterError."""
    rows = results if rows is None else rows
    if name is not None:
        return SweepReport(results, rows, _find_metric(results, name))
    theory: dict[str, float] = next((row["theory"] for row in rows), {})
    own = [metric for metric in results.metrics if metric.row_key == "metrics"]
    candidates = sorted(own, key=lambda metric: metric.name not in theory)
    if not candidates:
        raise ParameterError(f"{results.folder.results} has no numeric metrics or invariants to show")
    costs = [metric for metric in results.metrics if metric.name in COST_METRICS and results.spec.script]
    reports = (SweepReport(results, rows, metric, [one for one in costs if one != metric]) for metric in candidates)
    first = next(reports)
    return next((report for report in chain([first], reports) if report.samples.varies), first)


def _find_metric(results: SweepResults, name: str) -> SweepMetric:
    if metric := next((metric for metric in results.metrics if metric.name == name), None):
        return metric
    if results.scenario_class is not None:
        return find_metric(results.scenario_class, name)
    names = [metric.name for metric in results.metrics]
    hint = suggest(name, names) or f"; they have {', '.join(names)}"
    raise ParameterError(f"the stored rows have no metric {name!r}{hint}")


def format_details(report: SweepReport, play: PlayCommand) -> str:
    """Return the text below the chart: comparisons, failures, and the commands that open example runs."""
    return format_page(
        "",
        ("", format_comparisons(report.samples)),
        ("", format_table([(line,) for line in _failure_lines(report)])),
        ("Open a run", _format_play_commands(report, play)),
    )


def _failure_lines(report: SweepReport) -> Iterator[str]:
    """Yield a line for each kind of failure, and for each reason to read the statistics with care."""
    total = plural(report.runs, "run")
    for failure, runs in report.broken.items():
        if failure.startswith(BROKE_PREFIX):
            failure = f"violated {failure.removeprefix(BROKE_PREFIX)}"
        yield f"✗ {runs:,} of {total} {failure}"
    for name, runs in report.undecided.items():
        yield f"? {name} has no verdict in {runs:,} of {total}"
    has_lower_bound = False
    for samples in (report.samples, *report.beside):
        summaries = samples.summaries()
        has_lower_bound |= any(point.lower_bounds for point in summaries)
        if 0 < (missing := sum(point.missing for point in summaries)) < report.runs:
            yield f"! {missing:,} of {total} have no value of {samples.metric.name}; the statistics omit them"
        if samples.metric is DURATION:
            yield "! The totals cover different durations. To compare them over the same time, add --until"
    if has_lower_bound:
        yield "! > marks a lower bound, with the number of runs that never resumed or never caught up"


def _format_play_commands(report: SweepReport, play: PlayCommand) -> str:
    """Return the commands that open the example runs, unwrapped so that they can be copied."""
    examples = {**report.samples.example_runs, "failed": report.first_broken}
    commands = {label: play.command(job) for label, job in examples.items() if job is not None}
    return "\n".join([f"  {label:<7}  {command}" for label, command in commands.items()])


def _point_data(point: PointSummary) -> dict[str, Any]:
    """Return the statistics of one point, as `--json` prints them.

    If no run of a point has a value, its statistics are null.

    Keys:
        params: The point's parameter values.
        value, low, high: The mean or the proportion, and the ends of its 95% confidence interval.
        median, tenth, ninetieth: The median, and the 10th and 90th percentiles.
        theory: The theoretical value, or null.
        runs, missing: The number of runs with a value, and without one.
        lower_bounds: The number of runs that had not recovered, so that their cost and the statistics are lower bounds.
    """
    spread = point.percentiles
    return {
        "params": point.params,
        "median": spread and spread.median,
        "theory": point.theory,
        "missing": point.missing,
        "lower_bounds": point.lower_bounds,
        "tenth": spread and spread.p10,
        "ninetieth": spread and spread.p90,
        **_estimate_data(point.estimate),
        "runs": point.runs,
    }


def _comparison_data(comparison: Comparison) -> dict[str, Any]:
    """Return the difference between two settings, as `--json` prints it.

    Keys:
        name, base, other: The parameter, and the two values that are compared.
        value, low, high: The mean difference with `other` instead of `base`, and the ends of its 95% confidence
            interval.
        runs, missing: The number of pairs in which both runs have a value, and in which one has none.
        seeds: The number of seeds on which the interval is based.
    """
    return {
        "name": comparison.name,
        "base": comparison.base,
        "other": comparison.other,
        **_estimate_data(comparison.difference),
        "runs": comparison.pairs,
        "seeds": comparison.difference.runs,
        "missing": comparison.missing,
    }


def _estimate_data(estimate: Estimate | None) -> dict[str, float | None]:
    if estimate is None:
        return dict.fromkeys(("value", "low", "high"))
    return {"value": estimate.value, "low": estimate.low, "high": estimate.high}


def _chart_name(folder: Path, stem: str) -> str:
    """Return `stem`, with a number if an SVG or PNG file of that name in `folder` is not a sweep's chart."""
    name = stem
    for number in count(2):
        svg, png = folder / f"{name}.svg", folder / f"{name}.png"
        is_own_chart = svg.is_file() and re.search(rb"Swarmscope: [\d,]+ runs", svg.read_bytes())
        if is_own_chart or not (svg.exists() or png.exists()):
            break
        name = f"{stem}-{number}"
    return name


def write_chart(report: SweepReport, folder: Path) -> list[str]:
    """Write the chart into `folder` as SVG and PNG, and return the file names. Raises FileError."""
    if report.chart is None:
        return []
    lines = draw(report.chart, *CHART_SIZE)
    name = _chart_name(folder, re.sub(r"[^\w.-]+", "-", report.samples.metric.name))
    replace_file(folder / f"{name}.svg", as_svg(lines, f"Swarmscope: {report.samples.plan.runs:,} runs").encode())
    with open_for_replacement(folder / f"{name}.png") as file:
        write_png(file, lines)
    return [f"{name}.svg", f"{name}.png"]
