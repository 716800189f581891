"""Formats the results of a sweep: its chart, statistics and failures, and the commands that open example runs."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from itertools import count
from pathlib import Path
from typing import Any, NamedTuple

from app.base.reports.chart_output import write_png
from app.base.reports.chart_svg import as_svg
from app.base.reports.formatting import format_page, format_table
from app.base.storage.files import open_for_replacement, replace_file, shell_quote
from app.base.system.platforms import program_command
from app.runs.sweeps.results import SweepResults
from app.runs.sweeps.trial import Row
from engine.base.commands.selection import suggest
from engine.base.errors import ParameterError
from engine.base.plural import plural
from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.base.viewdata.sweep import SweepChart
from engine.declarations.scenario import Scenario
from engine.tools.sweep.charts import build_chart
from engine.tools.sweep.plan import Job
from engine.tools.sweep.ranges import format_value
from engine.tools.sweep.samples import Comparison, PointSummary, Samples, SweepMetric, find_metric
from engine.tools.sweep.statistics import Estimate
from scenarios.changed_params import ChangedParams, changes_from_defaults
from scenarios.old_values import with_old_values
from scenarios.presets import DEFAULTS
from widgets.sweep.chart import draw

CHART_SIZE = 110, 26  # columns and rows of a saved chart
BROKE_PREFIX = "broke "  # of the keys under `broken` in the JSON output
MAX_TABLE_POINTS = 30  # a longer table is omitted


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

    def __init__(self, results: SweepResults, rows: Iterable[Row], metric: SweepMetric) -> None:
        self.samples = Samples(results.plan, metric)
        self.broken: Counter[str] = Counter()
        self.undecided: Counter[str] = Counter()
        """The runs in which a safety invariant has no verdict, by its name. They are not failures."""
        self.first_broken: Job | None = None
        self.runs = 0
        safety = results.safety_invariants
        for row in rows:
            self.samples.add(row)
            self.runs += 1
            failures = [f"{BROKE_PREFIX}{name}" for name in safety if row["invariants"].get(name) is False]
            failures += ["raised an error"] if row["failures"] else []
            failures += ["hung without a fault"] if row.get("hang") else []
            failures += ["had an evaluation error"] if "evaluation_error" in row else []
            self.broken.update(failures)
            self.undecided.update([name for name in safety if row["invariants"].get(name, True) is None])
            if failures and self.first_broken is None:
                self.first_broken = Job(row["params"], row["seed"])

    @property
    def chart(self) -> SweepChart | None:
        """The chart, or None if there is nothing to plot."""
        return build_chart(self.samples)

    def format_points(self) -> str:
        """Return a table with the statistics of each point, or "" if there are too many points."""
        return _points_table(self.samples)

    def as_data(self) -> dict[str, Any]:
        """Return the statistics that `--json` prints. The caller adds the definition, `runs`, `warnings` and `rows`.

        The output begins with the sweep's definition, as in `sweep.toml`: `scenario`, `source`, `until`, `script`,
        `seeds`, `seed`, `latin` (the value of `--lhs`), `params`, `safety`, `inputs`, `modules` and `version`. It omits
        those that have their default values. These keys follow.

        Keys:
            runs: The number of finished runs.
            figure: The name of the metric or invariant that the statistics describe.
            points: The [statistics of each point](#point-of-a-sweep).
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
            "comparisons": [_comparison_data(comparison) for comparison in self.samples.comparisons()],
            "broken": dict(self.broken),
            "undecided": dict(self.undecided),
        }


def summarize(results: SweepResults, name: str | None, rows: Iterable[Row] | None = None) -> SweepReport:
    """Summarize one metric or invariant. Without a name, choose the first that differs between points, and prefer
    those with a theoretical value. `rows` replaces the rows in the folder. Raises ParameterError."""
    rows = results if rows is None else rows
    if name is not None:
        return SweepReport(results, rows, _find_metric(results, name))
    theory: dict[str, float] = next((row["theory"] for row in rows), {})
    candidates = sorted(results.metrics, key=lambda metric: metric.name not in theory)
    if not candidates:
        raise ParameterError(f"{results.folder.results} has no numeric metrics or invariants to show")
    for metric in candidates:
        report = SweepReport(results, rows, metric)
        if report.samples.varies:
            return report
    return SweepReport(results, rows, candidates[0])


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
        (
            "",
            format_table(
                [_comparison_cells(report.samples, comparison) for comparison in report.samples.comparisons()]
            ),
        ),
        ("", format_table([(line,) for line in _failure_lines(report)])),
        ("Open a run", _format_play_commands(report, play)),
    )


def _failure_lines(report: SweepReport) -> Iterator[str]:
    """Yield a line for each kind of failure, and one for the runs that the statistics leave out."""
    total = plural(report.runs, "run")
    for failure, runs in report.broken.items():
        if failure.startswith(BROKE_PREFIX):
            failure = f"violated {failure.removeprefix(BROKE_PREFIX)}"
        yield f"✗ {runs:,} of {total} {failure}"
    for name, runs in report.undecided.items():
        yield f"? {name} has no verdict in {runs:,} of {total}"
    missing = sum(point.missing for point in report.samples.summaries())
    if 0 < missing < report.runs:
        yield f"! {missing:,} of {total} have no value of {report.samples.metric.name}; the statistics omit them"


def _points_table(samples: Samples) -> str:
    summaries = samples.summaries()
    if not any(point.runs for point in summaries):
        return f"no run has a value of {samples.metric.name}"
    if len(summaries) > MAX_TABLE_POINTS:
        return ""
    is_share = samples.is_share
    unit = f" ({samples.metric.unit})" if samples.metric.unit and not is_share else ""
    rows = [(*samples.names, f"{samples.metric.label}{unit}", "95% interval", "median", "p10 to p90", "theory", "runs")]
    rows += [_point_cells(point, is_share) for point in summaries]
    hidden = {column for column in range(len(rows[0])) if {row[column] for row in rows[1:]} == {NO_VALUE}}
    if samples.is_binary or all(point.runs <= 1 for point in summaries):
        hidden |= {len(samples.names) + 2, len(samples.names) + 3}  # the median and the percentiles
    visible = [tuple(cell for column, cell in enumerate(row) if column not in hidden) for row in rows]
    return format_table(visible, right=range(len(visible[0]) - 1))


def _point_cells(point: PointSummary, is_share: bool) -> tuple[str, ...]:
    statistics: tuple[str, ...] = (NO_VALUE,) * 4
    if point.estimate is not None and (spread := point.percentiles) is not None:
        statistics = (
            _format_number(point.estimate.value, is_share),
            _format_interval(point.estimate, is_share),
            _format_number(spread.median, is_share),
            f"{_format_number(spread.p10, is_share)} to {_format_number(spread.p90, is_share)}",
        )
    return (
        *[format_value(value) for value in point.params.values()],
        *statistics,
        _format_number(point.theory, is_share),
        f"{point.runs:,}{_format_missing(point.missing)}",
    )


def _comparison_cells(samples: Samples, comparison: Comparison) -> tuple[str, ...]:
    is_share = samples.is_share
    sign = "+" if comparison.difference.value > 0 else ""
    points = " points" if is_share else ""
    seeds = comparison.difference.runs
    pairing = "with the same seed" if seeds == comparison.pairs else f"from {plural(seeds, 'seed')}"
    return (
        f"{comparison.name} {format_value(comparison.other)} instead of {format_value(comparison.base)}",
        f"{sign}{_format_number(comparison.difference.value, is_share)}".replace("%", points),
        _format_interval(comparison.difference, is_share).replace("%", ""),
        f"{plural(comparison.pairs, 'pair')} {pairing}{_format_missing(comparison.missing)}",
    )


def _format_missing(count: int) -> str:
    return f", {count:,} more without a value" if count else ""


def _format_interval(estimate: Estimate, is_share: bool) -> str:
    return (
        f"{_format_number(estimate.low, is_share)} to {_format_number(estimate.high, is_share)}"
        if estimate.runs > 1
        else NO_VALUE
    )


def _format_number(value: float | None, is_share: bool) -> str:
    return format_metric(value, percent=is_share)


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
    """
    spread = point.percentiles
    return {
        "params": point.params,
        "median": spread and spread.median,
        "theory": point.theory,
        "missing": point.missing,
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
        if svg.is_file() and re.search(rb"Swarmscope: [\d,]+ runs", svg.read_bytes()):
            break
        if not (svg.exists() or png.exists()):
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
