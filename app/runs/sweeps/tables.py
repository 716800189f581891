"""The tables of a sweep: the statistics of its points, and the differences between them."""

from collections.abc import Sequence

from app.base.reports.formatting import GAP, format_table, page_width
from engine.base.plural import join_with_and, plural
from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.tools.sweep.ranges import format_value
from engine.tools.sweep.samples import Comparison, PointSummary, Samples
from engine.tools.sweep.statistics import Estimate

MAX_TABLE_POINTS = 30  # a longer table is omitted
NOT_MEASURED = "not measured"
SPREAD_HEADINGS = "95% interval", "median", "p10 to p90"


def format_points(samples: Samples, beside: Sequence[Samples]) -> str:
    """Return the statistics of each point, and the means of the quantities `beside` them; "" for too many points.

    In a narrow terminal, those means replace the other statistics.
    """
    summaries = samples.summaries()
    if not (beside or any(point.runs or point.unmeasured for point in summaries)):
        return f"no run has a value of {samples.metric.name}"
    if len(summaries) > MAX_TABLE_POINTS:
        return ""
    columns = [[name, *[format_value(point.params[name]) for point in summaries]] for name in samples.names]
    columns.append(_mean_column(samples, summaries))
    spreads = zip(*[_spread_cells(point, samples.is_share) for point in summaries], strict=True)
    interval, median, middle = [[heading, *cells] for heading, cells in zip(SPREAD_HEADINGS, spreads, strict=True)]
    theory = ["theory", *[_format_number(point.theory, samples.is_share) for point in summaries]]
    has_percentiles = not (samples.is_binary or all(point.runs <= 1 for point in summaries))
    columns += [interval, median, middle, theory] if has_percentiles else [interval, theory]
    columns += [_mean_column(other, other.summaries()) for other in beside]
    columns.append(["runs", *[f"{point.runs:,}{_format_missing(point.missing)}" for point in summaries]])
    visible = [column for column in columns if set(column[1:]) != {NO_VALUE}]
    for spare in (middle, median, theory, interval) if beside else ():
        if sum([len(GAP) + max(map(len, column)) for column in visible]) > page_width():
            visible = [column for column in visible if column is not spare]
    return format_table(list(zip(*visible, strict=True)), right=range(len(visible) - 1))


def format_mean(samples: Samples, point: PointSummary, unit: str = "") -> str:
    """Format the mean of `point`. A lower bound is followed by the number of runs that had not recovered."""
    if point.estimate is None:
        return NOT_MEASURED if point.unmeasured else NO_VALUE
    mean = f"{_format_number(point.estimate.value, samples.is_share)} {unit}".rstrip()
    return f">{mean} ({plural(point.lower_bounds, 'run')})" if point.lower_bounds else mean


def _mean_column(samples: Samples, summaries: Sequence[PointSummary]) -> list[str]:
    unit = f" ({samples.metric.unit})" if samples.metric.unit and not samples.is_share else ""
    return [samples.metric.label + unit, *[format_mean(samples, point) for point in summaries]]


def _spread_cells(point: PointSummary, is_share: bool) -> tuple[str, ...]:
    if point.estimate is None or (spread := point.percentiles) is None or point.lower_bounds:
        return (NO_VALUE,) * 3
    return (
        _format_interval(point.estimate, is_share),
        _format_number(spread.median, is_share),
        f"{_format_number(spread.p10, is_share)} to {_format_number(spread.p90, is_share)}",
    )


def format_comparisons(samples: Samples) -> str:
    """Return a row for each pair of settings that are compared seed by seed."""
    return format_table([_comparison_cells(samples, comparison) for comparison in samples.comparisons()])


def _comparison_cells(samples: Samples, comparison: Comparison) -> tuple[str, ...]:
    is_share = samples.is_share
    sign = "+" if comparison.difference.value > 0 else ""
    points = " points" if is_share else ""
    seeds = comparison.difference.runs
    pairing = "with the same seed" if seeds == comparison.pairs else f"from {plural(seeds, 'seed')}"
    change = f"{comparison.name} {format_value(comparison.other)} instead of {format_value(comparison.base)}"
    pooled = [name for name in samples.names if name != comparison.name]
    return (
        f"{change}, averaged over {join_with_and(pooled)}" if pooled else change,
        f"{sign}{_format_number(comparison.difference.value, is_share)}".replace("%", points),
        _format_interval(comparison.difference, is_share).replace("%", ""),
        f"{plural(comparison.pairs, 'pair')} {pairing}{_format_missing(comparison.missing)}",
    )


def _format_missing(count: int) -> str:
    return f", {count:,} more without a value" if count else ""


def _format_interval(estimate: Estimate, is_share: bool) -> str:
    if estimate.runs <= 1:
        return NO_VALUE
    return f"{_format_number(estimate.low, is_share)} to {_format_number(estimate.high, is_share)}"


def _format_number(value: float | None, is_share: bool) -> str:
    return format_metric(value, percent=is_share)
