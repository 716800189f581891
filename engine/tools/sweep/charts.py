"""Chooses the chart that suits a sweep, and builds its view data."""

from collections.abc import Sequence
from math import isqrt
from statistics import fmean

from engine.base.plural import plural
from engine.base.viewdata.sweep import ChartPoint, HeatMap, SweepChart, SweepCurve, SweepHistogram, SweepPlot
from engine.tools.sweep.ranges import Axis, format_value
from engine.tools.sweep.samples import MAX_COMPARED_VALUES, PointSummary, Samples

MAX_HEAT_MAP_COLUMNS = 60
MAX_HEAT_MAP_ROWS = 40
MIN_BINS = 8
MAX_BINS = 48


def build_chart(samples: Samples) -> SweepChart | None:
    """Return the chart for `samples`, or None if no run has a value.

    Two parameters with many values give a heat map, and no varied parameter gives a histogram. Otherwise the parameter
    with the most values is the x-axis, and one with few values selects the curve. Further parameters are pooled.
    """
    if not any(value is not None for by_seed in samples.values.values() for value in by_seed.values()):
        return None
    axes = sorted(samples.plan.varied, key=lambda axis: (_is_numeric(axis), len(axis.values)), reverse=True)
    if not axes:
        return _build_histogram(samples)
    x_axis, *others = axes
    if others and not samples.plan.is_hypercube:
        y_axis = others[0]
        if MAX_COMPARED_VALUES < len(y_axis.values) <= MAX_HEAT_MAP_ROWS and len(x_axis.values) <= MAX_HEAT_MAP_COLUMNS:
            return _build_heat_map(samples, x_axis, y_axis)
    curve_axis = next((axis for axis in others if len(axis.values) <= MAX_COMPARED_VALUES), None)
    return _build_plot(samples, x_axis, curve_axis)


def _is_numeric(axis: Axis) -> bool:
    return not any(isinstance(value, (str, bool)) for value in axis.values)


def _caption(samples: Samples, summaries: Sequence[PointSummary]) -> str:
    """Describe what a point stands for, such as `mean of 20 runs`."""
    run_counts = {summary.runs for summary in summaries if summary.runs}
    if run_counts == {1}:
        return "one run each"
    statistic = "share" if samples.is_binary else "mean"
    if any(summary.lower_bounds for summary in summaries):
        statistic = "mean or lower bound"
    runs = plural(max(run_counts), "run")
    return f"{statistic} of {runs}" if len(run_counts) == 1 else f"{statistic} of up to {runs}"


def _build_plot(samples: Samples, x_axis: Axis, curve_axis: Axis | None) -> SweepPlot:
    if curve_axis is None:
        summaries = samples.summaries([x_axis.name])
        curves = [_build_curve("", summaries, x_axis)]
    else:
        name = curve_axis.name
        summaries = samples.summaries([x_axis.name, name])
        curves = [
            _build_curve(
                f"{name} {format_value(value)}", [point for point in summaries if point.params[name] == value], x_axis
            )
            for value in curve_axis.values
        ]
    return SweepPlot(
        samples.metric.label,
        x_axis.name,
        _caption(samples, summaries),
        tuple(curves),
        categories=() if _is_numeric(x_axis) else tuple(map(format_value, x_axis.values)),
        is_log=x_axis.range is not None and x_axis.range.scale == "log",
        is_share=samples.is_share,
    )


def _build_curve(label: str, summaries: Sequence[PointSummary], x_axis: Axis) -> SweepCurve:
    is_numeric = _is_numeric(x_axis)
    points, gaps = [], []
    for summary in summaries:
        value = summary.params[x_axis.name]
        x = float(value if is_numeric else x_axis.values.index(value))
        if (point := chart_point(x, summary)) is None:
            gaps.append(x)
        else:
            points.append(point)
    return SweepCurve(label, tuple(sorted(points, key=lambda point: point.x)), tuple(gaps))


def chart_point(x: float, summary: PointSummary) -> ChartPoint | None:
    """Return the marker of `summary` at `x`, or None if no run has a value. A lower bound has no interval."""
    estimate = summary.estimate
    if estimate is None:
        return None
    low, high = (estimate.value, estimate.value) if summary.lower_bounds else (estimate.low, estimate.high)
    return ChartPoint(x, estimate.value, low, high, summary.theory, is_partial=summary.missing > 0)


def _build_heat_map(samples: Samples, x_axis: Axis, y_axis: Axis) -> HeatMap:
    summaries = samples.summaries([y_axis.name, x_axis.name])
    rows, columns = y_axis.values[::-1], x_axis.values
    values: dict[tuple[int, int], float] = {}
    partial = set()
    for point in summaries:
        tile = rows.index(point.params[y_axis.name]), columns.index(point.params[x_axis.name])
        if point.estimate is not None:
            values[tile] = point.estimate.value
            if point.missing:
                partial.add(tile)
    return HeatMap(
        samples.metric.label,
        x_axis.name,
        y_axis.name,
        _caption(samples, summaries),
        tuple(map(format_value, columns)),
        tuple(map(format_value, rows)),
        tuple([tuple([values.get((row, column)) for column in range(len(columns))]) for row in range(len(rows))]),
        is_share=samples.is_share,
        partial=frozenset(partial),
    )


def _build_histogram(samples: Samples) -> SweepHistogram:
    values = [value for by_seed in samples.values.values() for value in by_seed.values() if value is not None]
    low, high = min(values), max(values)
    if high > low:
        bins = min(MAX_BINS, max(MIN_BINS, 2 * isqrt(len(values))))
        counts = [0] * bins
        for value in values:
            counts[min(bins - 1, int(bins * (value - low) / (high - low)))] += 1
    else:
        counts = [len(values)]
    [summary] = samples.summaries()
    return SweepHistogram(
        samples.metric.label,
        plural(len(values), "run") + (f", {summary.missing:,} more without a value" if summary.missing else ""),
        tuple(counts),
        low,
        high,
        fmean(values),
        summary.theory,
        samples.is_share,
    )
