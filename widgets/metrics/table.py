"""Metrics as a table: label, value, value without the fault, sparkline and theoretical value, one row per metric."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Any, ClassVar, NamedTuple

from engine.base.viewdata.formatting import NO_FAULT, NO_VALUE, NOT_READY, UNKNOWN, WHOLE_RUN
from engine.base.viewdata.panes import ControlHeading, MetricView
from widgets.kit.glyphs import CURSOR, DIFFERS, EQUAL
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, clip, clip_lines, fit, fit_line, line_cells, wrap
from widgets.metrics.legend import luck_caveat
from widgets.metrics.sparkline import sparkline, two_sparklines
from widgets.metrics.values import MAX_SYMBOL_LENGTH, full_label, long_unit, value_forms, with_unit

THEORY = " theory "
DIVIDER = "│"  # between the run's value and the value without the fault
TREND = "trend"  # above the sparklines
SAME = "same"  # instead of a value without the fault that equals the run's
MIN_TEXT_WIDTH = 14  # cells for a label and its value
MIN_LABEL_WIDTH = 6
VALUE_WIDTH = 5  # beside the longest label
TOTAL_WIDTH = 3  # beside the longest label with `so far`
MIN_VALUE_WIDTH = 2
MIN_ROWS = 3  # that remain when rows with long labels are left out
COLUMN_STEP = 7  # the widths of the other columns are multiples of this
MAX_VALUE_WIDTH = 16
MAX_UNIT_WIDTH = 14
MIN_THEORY_WIDTH = 5
MIN_SPARKLINE_WIDTH = 4
PREFERRED_SPARKLINE_WIDTH = 8
MAX_SPARKLINE_WIDTH = 36
COMPARISON_SIGN_WIDTH = 3  # cells for the sign between the values of two runs
CONTROL_WIDTH = len(NO_FAULT) + 1
NARROW_CONTROL_WIDTH = 5  # the divider, and a value with fewer digits and no unit


class Widths(NamedTuple):
    """The cells of each column. 0 leaves a column out.

    The label and the value share `text`. `rival` is the value in the other of two compared runs, and `whole_run`
    is the whole-run value of a row that shows a recent one. `control` is the value without the fault.
    """

    text: int = 0
    rival: int = 0
    unit: int = 0
    sparkline: int = 0
    theory: int = 0
    whole_run: int = 0
    control: int = 0
    short_text: int = 0  # what `text` needs without `so far`
    marks_totals: bool = True  # whether `so far` follows the label of each whole-run value


class MetricTable(LineList):
    """A table of metrics. With the focus, its last lines describe the selected metric."""

    ROWS_OPEN: ClassVar[bool] = False

    def __init__(self) -> None:
        super().__init__(has_cursor=False)
        self.pinned: tuple[str, ...] = ()
        """The names of the metrics to list before the others. The first one is marked."""
        self._given: tuple[MetricView, ...] = ()
        self._metrics: tuple[MetricView, ...] = ()  # those that have a row
        self._widths = Widths()
        self._footer_lines: list[Line] = []

    def show(self, metrics: tuple[MetricView, ...]) -> None:
        """Draw these metrics."""
        if self.pinned:
            ranks = {name: rank for rank, name in enumerate(self.pinned)}
            metrics = tuple(sorted(metrics, key=lambda metric: ranks.get(metric.name, len(ranks))))
        self._given = metrics
        self._update()

    def marks_totals(self, width: int) -> bool:
        """Return whether a table of `width` cells tells the whole-run values from the recent ones."""
        has_totals = any(metric.cumulative for metric in self._given)
        return not has_totals or fit_columns(needed_columns(self._given), width - 2).marks_totals

    @property
    def selected_metric(self) -> str:
        """The name of the metric under the cursor."""
        return self._metrics[self.cursor].name if self.cursor is not None and self.cursor < self.rows else ""

    @selected_metric.setter
    def selected_metric(self, name: str) -> None:
        index = next((index for index, metric in enumerate(self._metrics) if metric.name == name), None)
        if index is not None:
            self.move_cursor(index, announce=False)

    def move_cursor(self, index: int, announce: bool = True) -> None:
        """Select a metric and describe it."""
        super().move_cursor(index, announce)
        self._update()

    def on_resize(self) -> None:
        """Choose the columns that fit."""
        self._update()

    def watch_has_focus(self, has_focus: bool) -> None:
        """Show the cursor and the description only while the table has the focus."""
        self.has_cursor = has_focus
        self._update()

    def _update(self) -> None:
        self._widths = fit_columns(needed_columns(self._given), self.size.width - 2)
        self._list_metrics()
        header = 1 if self._widths.control else 0
        lines = self._draw_footer_lines(header)
        if (header, len(lines)) != (self.header, self.footer):
            self.header, self.footer = header, len(lines)
            self.clear_cache()
            if self.has_cursor and self.cursor is not None:
                self.reveal(self.cursor)
        self._footer_lines = lines
        self.rows_changed()

    def _list_metrics(self) -> None:
        """Leave out the metrics whose labels have no room beside the control's values, and keep the selection."""
        selected, metrics = self.selected_metric, self._given
        if self._widths.control:
            room = self._widths.text - 1 - MIN_VALUE_WIDTH
            fitting = tuple([one for one in metrics if cells(clean(one.label)) <= room or one.name in self.pinned])
            metrics = fitting if len(fitting) >= MIN_ROWS else metrics
        self._metrics = metrics
        self.rows = len(metrics)
        if metrics:
            position = min(self.cursor or 0, self.rows - 1)
            names = [metric.name for metric in metrics] if self.has_cursor else []
            self.cursor = names.index(selected) if selected in names else position

    def _draw_footer_lines(self, header: int) -> list[Line]:
        width, height = self.size
        if not self.has_cursor or self.cursor is None or self.cursor >= self.rows:
            caveat = luck_caveat(self._metrics) if header else ()
            return [[(f" {_first_that_fits(caveat, width - 1)}", "dim")]] if caveat and height > 2 else []
        text = wrap(clean(self._metrics[self.cursor].description), max(10, width - 2))
        max_lines = max(1, height // 4, height - header - self.rows)
        return [[(f" {line}", "dim")] for line in clip_lines(text, max_lines, width - 2)]

    def header_key(self) -> Any:
        return self._footer_lines, self._widths, [metric.control_heading for metric in self._metrics[:1]]

    def draw_header(self, y: int, width: int) -> Line:
        """Return the titles of the two columns of values."""
        heading = self._metrics[0].control_heading
        if heading.problem:
            return [(f" {_first_that_fits(heading.problem, width - 1)}", "warn")]
        return _control_titles(heading, self._widths)

    def placeholder(self) -> str:
        return "No metrics."

    def row_key(self, index: int) -> Any:
        return self._metrics[index], self._widths, self.pinned, self.has_cursor

    def draw_row(self, index: int, width: int) -> Line:
        """Return the row of a metric."""
        metric, widths = self._metrics[index], self._widths
        if widths.control:
            label, values = _label_and_both_values(metric, widths)
            widths = widths._replace(text=widths.text + widths.control)
        else:
            whole = widths.text + (widths.sparkline and widths.sparkline + 1)
            label, value = _label_and_value(metric, whole, marks_totals=widths.marks_totals)
            values = [(value, _value_ink(metric))]
        spark = self._draw_sparkline(metric)
        missing = line_cells(label) + 1 + line_cells(values) - widths.text
        if missing > 0 and spark:  # the row takes the cells from the start of its own sparkline
            taken = missing if widths.sparkline - missing >= MIN_SPARKLINE_WIDTH - 1 else widths.sparkline + 1
            spark = _without_start(spark, taken)
            widths = widths._replace(text=widths.text + taken)
        mark = CURSOR if metric.name in self.pinned[:1] and not self.has_cursor else " "
        line: Line = [(mark, "plain"), *fit_line(label, widths.text - line_cells(values)), *values]
        if widths.rival:
            line += _format_other_run_value(metric, widths.rival)
        if widths.unit:
            line.append((f" {fit(long_unit(metric), widths.unit)}", "dim"))
        if spark:
            line += [(" ", "plain"), *spark]
        if widths.whole_run:
            whole_run = "" if metric.whole_run == NO_VALUE else with_unit(metric, metric.whole_run)
            line.append((fit(f" {WHOLE_RUN} {whole_run}" if whole_run else "", widths.whole_run), "dim"))
        if widths.theory and metric.theory:
            line.append((THEORY + fit(clean(metric.theory), widths.theory), "dim"))
        return line

    def _draw_sparkline(self, metric: MetricView) -> Line:
        width = self._widths.sparkline
        if width and metric.rival_series and self._widths.rival:
            return two_sparklines(metric.series, metric.rival_series, metric.theory_series, width)
        return sparkline(metric.trend or metric.series, width) if width else []

    def draw_footer(self, y: int, width: int) -> Line:
        """Return a line of the description."""
        return self._footer_lines[y]


def needed_columns(metrics: tuple[MetricView, ...]) -> Widths:
    """Return the cells that the columns need.

    They depend on the labels and on rounded lengths, so they rarely move as values change, and never depend on earlier
    frames. A row with a longer value shortens its own sparkline.
    """

    def widest(texts: Iterable[str], limit: int) -> int:
        return min(limit, -(-max(map(cells, texts), default=0) // COLUMN_STEP) * COLUMN_STEP)

    has_whole_run = any(metric.whole_run and not metric.rival for metric in metrics)
    short_text = max([cells(clean(metric.label)) + 1 + VALUE_WIDTH for metric in metrics], default=0)
    return Widths(
        text=max([short_text, *[cells(full_label(metric)) + 1 + TOTAL_WIDTH for metric in metrics]]),
        short_text=short_text,
        rival=widest([with_unit(metric, metric.rival) for metric in metrics], MAX_VALUE_WIDTH),
        unit=widest([clean(metric.unit) for metric in metrics if len(metric.unit) > MAX_SYMBOL_LENGTH], MAX_UNIT_WIDTH),
        theory=widest([clean(metric.theory) for metric in metrics], MAX_SPARKLINE_WIDTH),
        whole_run=has_whole_run * (len(WHOLE_RUN) + 2 + COLUMN_STEP),
        control=CONTROL_WIDTH * any(metric.control for metric in metrics),
    )


def fit_columns(needed: Widths, width: int) -> Widths:
    """Divide `width` cells among the columns.

    In order of priority: the value and the start of the label, the value in the other run or the control, a short
    sparkline, the rest of the label, `so far`, a longer sparkline, the unit, the theoretical value, the whole-run
    value, and the full sparkline.
    """
    text = min(needed.text, MIN_TEXT_WIDTH, width)
    rest = width - text

    def reserve_column(wanted: int, overhead: int) -> int:
        nonlocal rest
        if not wanted or wanted + overhead > rest:
            return 0
        rest -= wanted + overhead
        return wanted

    rival = reserve_column(min(needed.rival, width // 4, max(COLUMN_STEP, width // 6)), COMPARISON_SIGN_WIDTH)
    if rival:  # in a comparison, the label is more useful than a sparkline
        text += reserve_column(min(needed.text - text, rest), 0)
    is_narrow = needed.short_text + needed.control > width
    control = reserve_column(min(needed.control, NARROW_CONTROL_WIDTH) if is_narrow else needed.control, 0)
    if control:  # the two values are more useful than a sparkline
        text += reserve_column(max(0, min(needed.short_text - text, rest)), 0)
    spark = reserve_column(MIN_SPARKLINE_WIDTH, 1)
    text += reserve_column(max(0, min(needed.short_text - text, rest)), 0)
    text += reserve_column(needed.text - text, 0)
    spark += reserve_column(min(PREFERRED_SPARKLINE_WIDTH - spark, rest), 0) if spark else 0
    unit = reserve_column(needed.unit, 1)
    room = max(MIN_THEORY_WIDTH, min(rest - len(THEORY), max(MAX_VALUE_WIDTH, width // 4)))
    theory = reserve_column(min(needed.theory, room), len(THEORY))
    whole_run = reserve_column(needed.whole_run, 0)
    spark += reserve_column(min(MAX_SPARKLINE_WIDTH - spark, rest), 0) if spark else 0
    if control and not spark:
        text += rest
    return Widths(text, rival, unit, spark, theory, whole_run, control, marks_totals=text >= needed.text)


def _control_titles(heading: ControlHeading, widths: Widths) -> Line:
    """Return the titles of the two columns of values."""
    names = [*[f"{faults}: with" for faults in heading.omits], "last: with"] if heading.omits else ["with fault", "now"]
    divider, room = (DIVIDER, "faint"), widths.text
    if widths.control < CONTROL_WIDTH:  # the titles are wider than the columns, so they form a legend
        divider, room = ("/", "dim"), widths.text + widths.control - 1 - cells(heading.label)
    titles = [(fit(_first_that_fits(names, room), 1 + room, "right"), "dim"), divider, (heading.label, "dim")]
    if widths.sparkline >= len(TREND) and not widths.unit:
        titles.append((TREND.rjust(widths.control - cells(heading.label) + widths.sparkline), "dim"))
    return titles


def _without_start(line: Line, count: int) -> Line:
    """Return `line` without its first `count` characters."""
    return [(character, ink) for text, ink in line for character in text][count:]


def _first_that_fits(texts: Sequence[str], width: int) -> str:
    return next((text for text in map(clean, texts) if cells(text) <= width), clip(texts[-1], width))


def _label_and_value(metric: MetricView, width: int, *, marks_totals: bool) -> tuple[Line, str]:
    """Return a row's label and its value in at most `width` cells. The value loses digits before the label is cut."""
    name, mark = clean(metric.label), f" {WHOLE_RUN}" if metric.cumulative and marks_totals else ""
    numbers = value_forms(metric.value)
    if cells(name + mark + numbers[-1]) >= width:
        mark = ""
    room = width - 1 - len(mark)
    values = [with_unit(metric, value) for value in numbers]
    if metric.control:  # its column takes the cells that a long row could borrow from the sparkline
        values.append(numbers[-1])
    value = next((value for value in values if cells(name + value) <= room), values[-1])
    value = clip(value, min(MAX_VALUE_WIDTH, room - min(cells(name), MIN_LABEL_WIDTH)))
    return [(_clip_label(name, room - cells(value)), "plain"), (mark, "dim")], value


def _label_and_both_values(metric: MetricView, widths: Widths) -> tuple[Line, Line]:
    """Return a row's label, its value and the value without the fault. Values that differ are bold."""
    differs = metric.control not in ("", NOT_READY, UNKNOWN, metric.value)
    controls = [SAME] if metric.control == metric.value else value_forms(metric.control)
    if widths.control >= CONTROL_WIDTH:
        controls = [with_unit(metric, value) for value in controls]
    label, value = _label_and_value(metric, widths.text, marks_totals=widths.marks_totals)
    control = fit(_first_that_fits(controls, widths.control - 1), widths.control - 1, "right")
    return label, [
        (value, "title!" if differs else _value_ink(metric)),
        (DIVIDER, "faint"),
        (control, "title" if differs else "dim"),
    ]


def _value_ink(metric: MetricView) -> str:
    return "dim" if metric.value == NO_VALUE else "title"


def _clip_label(label: str, width: int) -> str:
    """Return `label` in `width` cells. A short last word, such as p50, is kept."""
    front, _, end = label.rpartition(" ")
    if front and cells(label) > width >= 2 * cells(end) + 2:
        return f"{clip(front, width - cells(end) - 1)} {end}"
    return clip(label, width)


def _format_other_run_value(metric: MetricView, width: int) -> Line:
    """Return the value in the other run, after a sign that says whether it differs."""
    if not metric.rival:
        return [(" " * (COMPARISON_SIGN_WIDTH + width), "plain")]
    value = fit(with_unit(metric, metric.rival), width)
    if metric.rival == metric.value:
        return [(f" {EQUAL} ", "faint"), (value, "title")]
    return [(f" {DIFFERS} ", "warn!"), (value, "warn!")]
