"""The screen for a sweep folder: a chart of the results, and a list of its points."""

from pathlib import Path

from textual import on
from textual.app import ComposeResult
from textual.binding import Binding

from app.runs.live.session import Session
from app.runs.recordings.old_inputs import with_stored_times
from app.runs.sweeps.folder import SweepFolder
from app.runs.sweeps.report import summarize
from app.runs.sweeps.results import plan_stored_sweep, read_results
from app.runs.sweeps.tables import format_mean
from app.ui.screens.dialog_keys import DialogKeys
from app.ui.screens.interfaces import app_services
from app.ui.screens.sized import SizedScreen
from engine.base.errors import SwarmscopeError
from engine.base.plural import plural
from engine.base.viewdata.sweep import ChartPoint, PointRow, SweepChart, SweepPlot
from engine.declarations.params import split_variables
from engine.tools.sweep.charts import chart_point
from engine.tools.sweep.plan import Job
from engine.tools.sweep.ranges import format_value
from engine.tools.sweep.samples import PointSummary, Samples
from scenarios.old_values import with_old_values
from widgets.kit.line_list import LineList
from widgets.kit.pane import Pane
from widgets.sweep.points import ChartDrawing, PointList


class SweepScreen(SizedScreen):
    """Shows a stored sweep. Enter on a point plays its run that is closest to the median."""

    BINDINGS = [Binding("escape,q,m", "close", "Back", id="swept.close")]  # noqa: RUF012

    def __init__(self, folder: str) -> None:
        """Raises SwarmscopeError for a folder without a sweep."""
        super().__init__()
        self._results = read_results(SweepFolder(Path(folder)))
        report = summarize(self._results, None)
        self._chart = report.chart
        samples = report.samples
        summaries = samples.summaries()
        self._jobs = [_run_nearest_median(samples, point) for point in summaries]
        columns = [_value_column(one) for one in (*report.beside, samples)]  # the chart shows the last one too
        values = ["  ".join(cells) for cells in zip(*columns, strict=True)]
        self._points = tuple([_point_row(*one, self._chart) for one in zip(summaries, values, self._jobs, strict=True)])
        self._title = f"{self._results.title}: {plural(report.runs, 'run')}"

    def compose(self) -> ComposeResult:
        yield from super().compose()
        yield Pane(ChartDrawing(self._chart), title=self._title, id="sweep-picture")
        yield Pane(PointList(self._points), title="Points", id="sweep-points")
        yield DialogKeys()

    def on_mount(self) -> None:
        self.query_one("#sweep-points", Pane).set_hint("{list.open} opens the run nearest to the median")
        self.focus_default()
        self._highlight(0)

    def focus_default(self) -> None:
        self.set_focus(self.query_one(PointList))

    @on(LineList.Moved)
    def _highlight_point_under_cursor(self, event: LineList.Moved) -> None:
        self._highlight(event.index)

    def _highlight(self, index: int) -> None:
        if self._points:
            self.query_one(ChartDrawing).highlight(self._points[index].chart_point)

    @on(LineList.Activated)
    def _play_run_of_point(self, event: LineList.Activated) -> None:
        """Play the run of a point."""
        job = self._jobs[event.index]
        spec = self._results.spec
        try:
            sweep = plan_stored_sweep(self._results.folder, spec)
            params, variables = split_variables(sweep.scenario_class.Params, job.params)
            params = with_stored_times(sweep.scenario_class, params, str(self._results.folder.path))
        except SwarmscopeError as error:
            self.notify(str(error), title="Cannot open this run", severity="error", timeout=15)
            return
        if spec.has_old_values:
            params = with_old_values(sweep.scenario_class, params)
        script = tuple(sweep.script.read(sweep.scenario_class, variables))
        app_services(self.app).play(Session(spec.scenario, params, job.seed, script))

    def action_close(self) -> None:
        self.dismiss()


def _run_nearest_median(samples: Samples, point: PointSummary) -> Job:
    """Return the run of `point` whose value is closest to the median, or its first run if none has a value."""
    seed = samples.plan.seeds[0]
    if point.percentiles is not None:
        runs = samples.values[tuple([point.params[name] for name in samples.names])]
        median = point.percentiles.median
        _, seed = min([(abs(value - median), seed) for seed, value in runs.items() if value is not None])
    return Job({**{axis.name: axis.values[0] for axis in samples.plan.axes}, **point.params}, seed)


def _value_column(samples: Samples) -> list[str]:
    """Return the name and the mean of a quantity for each point, all of one width."""
    texts, unit = [], "s" if samples.metric.unit == "s" else ""
    for point in samples.summaries():
        missing = point.missing if point.runs or not point.unmeasured else 0
        note = f" ({plural(missing, 'run')} without a value)" if missing else ""
        texts.append(f"{samples.metric.label} {format_mean(samples, point, unit)}{note}")
    width = max(map(len, texts), default=0)
    return [text.ljust(width) for text in texts]


def _point_row(point: PointSummary, value: str, job: Job, chart: SweepChart | None) -> PointRow:
    params = "  ".join([f"{name}={format_value(value)}" for name, value in point.params.items()])
    dot = _chart_dot(point, chart) if isinstance(chart, SweepPlot) else None
    return PointRow(params or "all runs", value, f"opens seed {job.seed}", dot)


def _chart_dot(point: PointSummary, plot: SweepPlot) -> ChartPoint | None:
    """Return the chart's dot for `point`, or None if it has none or that dot combines several points."""
    x_value = point.params[plot.x_label]
    x = float(plot.categories.index(format_value(x_value))) if plot.categories else float(x_value)
    expected = chart_point(x, point)
    return next((dot for curve in plot.curves for dot in curve.points if dot == expected), None)
