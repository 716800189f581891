"""Collects one metric from all runs of a sweep, and summarizes it by point."""

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from math import fsum, inf
from statistics import fmean
from typing import Any, Literal

from msgspec import Struct

from engine.base.commands.selection import suggest
from engine.base.errors import ParameterError
from engine.base.quantiles import interpolated_quantile
from engine.declarations.decorators import MetricSpec
from engine.declarations.scenario import Scenario
from engine.judge.cost_metrics import COST_METRICS, read_cost_metric
from engine.tools.sweep import statistics
from engine.tools.sweep.plan import Job, Plan, Point
from engine.tools.sweep.ranges import Value
from engine.tools.sweep.statistics import Estimate

MAX_COMPARED_VALUES = 4  # a parameter with more values gets neither paired comparisons nor one curve per value

PointKey = tuple[Value, ...]
"""The values of the varied parameters at one point."""


class SweepMetric(Struct, frozen=True):
    """The quantity that a sweep reports: a metric of the scenario, whether an invariant held, or a fault's cost."""

    name: str
    help: str = ""
    unit: str = ""
    is_share: bool = False
    is_invariant: bool = False
    is_total: bool = False
    """Whether it may grow with the duration of a run."""
    row_key: Literal["metrics", "fault_cost", "time"] = "metrics"

    @property
    def label(self) -> str:
        """The name as shown in tables and charts."""
        return f"{self.name} holds" if self.is_invariant else self.name.replace("_", " ")

    def read(self, row: Mapping[str, Any]) -> tuple[Any, bool]:
        """Return its value in the run of `row`, and whether that is only a lower bound."""
        if self.is_invariant:
            return verdict_in(row, self.name), False
        part = row.get(self.row_key)
        if part is None or self.row_key == "time":
            return part, False
        return read_cost_metric(part, self.name) if self.row_key == "fault_cost" else (part.get(self.name), False)


COSTS = tuple([SweepMetric(name, text, unit, row_key="fault_cost") for name, (unit, text) in COST_METRICS.items()])
DURATION = SweepMetric("duration", unit="s", row_key="time")


class Percentiles(Struct, frozen=True):
    """The spread of the values of single runs."""

    p10: float
    median: float
    p90: float


class PointSummary(Struct, frozen=True):
    """The statistics of the runs at one point. `estimate` and `percentiles` are None exactly if `runs` is 0."""

    params: Point
    runs: int
    """The number of runs with a value."""
    missing: int
    """The number of runs without a value. The statistics leave these out."""
    estimate: Estimate | None
    """The mean, or the share of "yes" for a binary metric."""
    percentiles: Percentiles | None
    theory: float | None
    lower_bounds: int = 0
    """The number of runs whose value is only a lower bound. With any, so are the statistics."""
    unmeasured: int = 0
    """The number of `missing` runs that an earlier release has stored without this quantity."""


class Comparison(Struct, frozen=True):
    """The mean difference when the parameter `name` is `other` instead of `base`, paired by seed."""

    name: str
    base: Value
    other: Value
    difference: Estimate
    """Its samples are the seeds. A seed has one pair of runs for each setting of the other parameters."""
    pairs: int
    """The number of pairs in which both runs have a value."""
    missing: int
    """The number of pairs in which a run has no value. `difference` leaves these out."""


class Samples:
    """The values of one metric, by point and seed."""

    def __init__(self, plan: Plan, metric: SweepMetric) -> None:
        self.plan = plan
        self.metric = metric
        self.names = [axis.name for axis in plan.varied]
        self.values: dict[PointKey, dict[int, float | None]] = {}
        self.is_binary = metric.is_invariant
        self._minimum = inf
        self._maximum = -inf
        self._minimum_run: Job | None = None
        self._maximum_run: Job | None = None
        self._theory: dict[PointKey, list[float]] = {}
        self._lower_bounds: set[tuple[PointKey, int]] = set()  # by point and seed
        self._unmeasured: set[tuple[PointKey, int]] = set()

    def add(self, row: Mapping[str, Any]) -> None:
        """Add the row of one run."""
        params = row["params"]
        key = tuple([params[name] for name in self.names])
        name = self.metric.name
        value, is_lower_bound = self.metric.read(row)
        if is_lower_bound:
            self._lower_bounds.add((key, row["seed"]))
        elif self.metric.row_key not in row:
            self._unmeasured.add((key, row["seed"]))
        if isinstance(value, bool):
            self.is_binary = True
        number = float(value) if isinstance(value, (int, float)) else None
        self.values.setdefault(key, {})[row["seed"]] = number
        if number is not None and number < self._minimum:
            self._minimum = number
            self._minimum_run = Job(params, row["seed"])
        if number is not None and number > self._maximum:
            self._maximum = number
            self._maximum_run = Job(params, row["seed"])
        theory = row["theory"].get(name)
        if theory is not None:
            self._theory.setdefault(key, []).append(theory)

    @property
    def is_share(self) -> bool:
        """Whether estimates are shown as percentages."""
        return self.metric.is_share or self.is_binary

    @property
    def varies(self) -> bool:
        """Whether the metric differs between points, or between runs if there is only one point."""
        if len(self.values) > 1:
            finished = [point for point in self.summaries() if point.runs or point.missing]
            return len({point.estimate and point.estimate.value for point in finished}) > 1
        return self._minimum < self._maximum

    @property
    def example_runs(self) -> dict[str, Job]:
        """The runs with the lowest and highest value. For a binary metric, one run for each value that occurred."""
        if self._minimum_run is None or self._maximum_run is None:
            return {}
        if not self.is_binary:
            return {"lowest": self._minimum_run, "highest": self._maximum_run}
        extremes = (self._minimum, self._minimum_run), (self._maximum, self._maximum_run)
        return {"yes" if value else "no": job for value, job in extremes}

    def summaries(self, names: Sequence[str] | None = None) -> list[PointSummary]:
        """Summarize every point of the plan, ordered by the values of its parameters.

        With `names`, group the runs by those parameters only, and pool the values of the others.
        """
        group_names = self.names if names is None else names
        groups: dict[PointKey, dict[PointKey, None]] = {}  # a hypercube of integers can repeat a point
        for point in self.plan.each_point():
            group = groups.setdefault(tuple([point[name] for name in group_names]), {})
            group[tuple([point[name] for name in self.names])] = None
        ranks = {axis.name: {value: rank for rank, value in enumerate(axis.values)} for axis in self.plan.varied}

        def plan_order(key: PointKey) -> list[int]:
            return [ranks[name][value] for name, value in zip(group_names, key, strict=True)]

        return [
            self._summarize(dict(zip(group_names, key, strict=True)), groups[key])
            for key in sorted(groups, key=plan_order)
        ]

    def _summarize(self, params: Point, keys: Collection[PointKey]) -> PointSummary:
        results = [result for key in keys for result in self.values.get(key, {}).items()]
        measured = [(seed, value) for seed, value in results if value is not None]
        values = sorted([value for _, value in measured])
        theory = [value for key in keys for value in self._theory.get(key, ())]
        runs = [(key, seed) for key in keys for seed in self.values.get(key, ())]
        return PointSummary(
            params,
            runs=len(values),
            missing=len(results) - len(values),
            estimate=self._estimate(_means_by_seed(measured)) if values else None,
            percentiles=Percentiles(*[interpolated_quantile(values, at) for at in (0.1, 0.5, 0.9)]) if values else None,
            theory=fmean(theory) if theory else None,
            lower_bounds=len(self._lower_bounds.intersection(runs)),
            unmeasured=len(self._unmeasured.intersection(runs)),
        )

    def _estimate(self, values: Sequence[float]) -> Estimate:
        """Return the mean or proportion of the independent `values`, with its confidence interval."""
        if self.is_binary:
            return statistics.proportion(fsum(values), len(values))
        mean = statistics.mean(values)
        if self.metric.is_share and min(values) >= 0 and max(values) <= 1:  # Student's interval can be wider
            return Estimate(mean.value, max(0.0, mean.low), min(1.0, mean.high), mean.runs)
        return mean

    def comparisons(self) -> list[Comparison]:
        """For each parameter with a short list of values, compare the first value with each of the others."""
        estimate = statistics.difference_of_proportions if self.is_binary else statistics.mean
        comparisons = []
        for index, axis in enumerate(self.plan.varied):
            if len(axis.values) > MAX_COMPARED_VALUES or axis.range or self.plan.is_hypercube:
                continue
            base, *others = axis.values
            for other in others:
                pairs = list(self._paired_differences(index, other, base))
                measured = [(seed, difference) for seed, difference in pairs if difference is not None]
                if len(measured) > 1:
                    difference = estimate(_means_by_seed(measured))
                    missing = len(pairs) - len(measured)
                    comparisons.append(Comparison(axis.name, base, other, difference, len(measured), missing))
        return comparisons

    def _paired_differences(self, index: int, other: Value, base: Value) -> Iterator[tuple[int, float | None]]:
        """Yield the seed and the difference of each two runs that differ only in the varied parameter at `index`.

        The difference is the value with `other` minus that with `base`, or None unless both runs have an exact value.
        """
        for key, by_seed in self.values.items():
            if key[index] != other:
                continue
            base_key = (*key[:index], base, *key[index + 1 :])
            base_by_seed = self.values.get(base_key, {})
            for seed, value in by_seed.items():
                if seed in base_by_seed:
                    base_value = base_by_seed[seed]
                    is_bound = (key, seed) in self._lower_bounds or (base_key, seed) in self._lower_bounds
                    yield seed, None if value is None or base_value is None or is_bound else value - base_value


def verdict_in(row: Mapping[str, Any], invariant: str) -> bool | None:
    """Return whether `invariant` held in the run of `row`; None if it has no verdict, or checked nothing."""
    holds: bool | None = row["invariants"].get(invariant)
    return None if holds and not row.get("exercised", {}).get(invariant, True) else holds


def _means_by_seed(results: Iterable[tuple[int, float]]) -> list[float]:
    """Return the mean of the values of each seed.

    Runs with the same seed share their random draws, whatever their parameters. Only these means are independent, as
    a confidence interval requires.
    """
    by_seed: dict[int, list[float]] = {}
    for seed, value in results:
        by_seed.setdefault(seed, []).append(value)
    return [fmean(values) for values in by_seed.values()]


def metrics_of(scenario: type[Scenario]) -> list[SweepMetric]:
    """Return the numeric metrics of `scenario`, followed by its invariants. Raises ParameterError if it has neither."""
    metrics = [
        SweepMetric(spec.name, spec.help, spec.unit, spec.is_share, is_total=_is_total(spec))
        for spec in scenario.metrics
        if not spec.is_name
    ]
    metrics += [SweepMetric(spec.name, spec.help, is_invariant=True) for spec in scenario.invariants]
    if not metrics:
        raise ParameterError(f"{scenario.name} declares neither metrics nor invariants, so there is nothing to compare")
    return metrics


def _is_total(spec: MetricSpec) -> bool:
    """Return whether a metric may be a sum over the run. Shares, percentiles, rates and single times are not."""
    return (spec.cumulative or spec.unit != "s") and not (spec.is_share or spec.of or spec.unit.endswith("/s"))


def find_metric(scenario: type[Scenario], name: str) -> SweepMetric:
    """Return the metric or invariant called `name`. Raises ParameterError if there is none, or if it is not numeric."""
    if any(spec.name == name and spec.is_name for spec in scenario.metrics):
        raise ParameterError(f"{name} is a name, which has no mean; choose a numeric metric, or read it from the rows")
    metrics = metrics_of(scenario)
    for metric in metrics:
        if metric.name == name:
            return metric
    if name in COST_METRICS:
        raise ParameterError(f"{name} is the cost of a fault, but this sweep has none; add one with --script")
    names = [metric.name for metric in metrics]
    hint = suggest(name, names) or f"; it has {', '.join(names)}"
    raise ParameterError(f"{scenario.name} has no metric {name!r}{hint}")
