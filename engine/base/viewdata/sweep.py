"""View data for the charts of a sweep: curves with confidence bands, heat maps and histograms."""

from msgspec import Struct


class ChartPoint(Struct, frozen=True):
    """The estimate at one parameter value, with its 95% confidence interval and the theoretical value, if any."""

    x: float
    value: float
    low: float
    high: float
    theory: float | None = None
    is_partial: bool = False
    """Whether the estimate leaves out runs that have no value."""


class SweepCurve(Struct, frozen=True):
    """The points for one value of a second parameter, which `label` names."""

    label: str
    points: tuple[ChartPoint, ...]
    gaps: tuple[float, ...] = ()
    """The x of each requested point at which no run has a value."""


class SweepPlot(Struct, frozen=True):
    """A metric plotted against one parameter."""

    title: str
    x_label: str
    caption: str
    """The meaning of a point, such as "mean of 20 runs"."""
    curves: tuple[SweepCurve, ...]
    categories: tuple[str, ...] = ()
    """The values of a parameter that is not numeric. The points are then at x = 0, 1, 2 and so on."""
    is_log: bool = False
    is_share: bool = False


class HeatMap(Struct, frozen=True):
    """A metric by two parameters, as `values[row][column]`. The first row is at the top; None means no value."""

    title: str
    x_label: str
    y_label: str
    caption: str
    columns: tuple[str, ...]
    rows: tuple[str, ...]
    values: tuple[tuple[float | None, ...], ...]
    is_share: bool = False
    partial: frozenset[tuple[int, int]] = frozenset()
    """The row and column of each value that leaves out runs that have none."""


class SweepHistogram(Struct, frozen=True):
    """The distribution of a metric: the number of runs in each of the equal bins between `low` and `high`."""

    title: str
    caption: str
    counts: tuple[int, ...]
    low: float
    high: float
    mean: float
    theory: float | None = None
    is_share: bool = False


SweepChart = SweepPlot | HeatMap | SweepHistogram


class PointRow(Struct, frozen=True):
    """A row in the list of a sweep's points: its parameters, its estimate and the run that it opens, as text."""

    params: str
    value: str
    run: str
    chart_point: ChartPoint | None = None
