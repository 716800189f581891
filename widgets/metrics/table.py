"""Metrics as a table: label, value, value without the fault, sparkline and theoretical value, one row per metric."""

from collections.abc import Sequence
from typing import Any, ClassVar, NamedTuple

from msgspec.structs import replace
from textual.message import Message

from engine.base.viewdata.formatting import NO_VALUE, NOT_READY, UNKNOWN, WHOLE_RUN
from engine.base.viewdata.panes import ControlHeading, MetricView
from widgets.kit.glyphs import CURSOR, DIFFERS, EQUAL
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, clip, clip_lines, first_fitting, fit, fit_line, line_cells, wrap
from widgets.metrics.chart import draw_plot
from widgets.metrics.charts import AREA_TONE, has_changed
from widgets.metrics.columns import (
    COMPARISON_SIGN_WIDTH,
    CONTROL_WIDTH,
    MAX_VALUE_WIDTH,
    MIN_SPARKLINE_WIDTH,
    THEORY,
    TREND,
    VALUE_WIDTH,
    Widths,
    fit_columns,
    needed_columns,
)
from widgets.metrics.notes import luck_caveat, window_titles
from widgets.metrics.pairs import DIVIDER, Pair, PairForms, control_forms, differ_widely, pair_forms
from widgets.metrics.sparkline import sparkline, two_sparklines
from widgets.metrics.values import (
    MIN_LABEL_WIDTH,
    full_label,
    long_unit,
    period_mark,
    theory_texts,
    value_forms,
    with_unit,
)

MIN_PLOT_HEIGHT, MIN_PLOT_WIDTH = 3, 20  # a title and two lines


class _RowText(NamedTuple):
    """The text of a row. `other` is the value in the control or in the other run."""

    label: str
    mark: str  # the `period_mark`, if there is room
    value: str
    other: str = ""


class MetricTable(LineList):
    """A table of metrics. With the focus, its last lines describe the selected metric.

    The description, or without the focus a plot, gets the lines that the main metrics leave. The others fill the rest.
    """

    ROWS_OPEN: ClassVar[bool] = False

    class LayoutChanged(Message):
        """Posted when `counts` or `window_titles` changes."""

    def __init__(self) -> None:
        super().__init__(has_cursor=False)
        self.pinned: tuple[str, ...] = ()
        """The names of the metrics to list before the others. The first one is marked."""
        self.window_titles = [""]
        """The ways in which the title bar can name the recent window, longest first."""
        self._main: tuple[MetricView, ...] = ()
        self._others: tuple[MetricView, ...] = ()
        self._metrics: tuple[MetricView, ...] = ()  # those that are listed
        self._widths = Widths()
        self._reported = self.window_titles, (0, 0)  # as of the latest `LayoutChanged`
        self._footer_lines: list[Line] = []

    def show(self, metrics: tuple[MetricView, ...], others: tuple[MetricView, ...] = ()) -> None:
        """Draw the main `metrics`, and then the `others`."""
        if self.pinned:
            ranks = {name: rank for rank, name in enumerate(self.pinned)}
            metrics = tuple(sorted(metrics, key=lambda metric: ranks.get(metric.name, len(ranks))))
        selected, self._main, self._others = self.selected_metric, metrics, others
        names = [metric.name for metric in metrics + others]
        if self.has_cursor and selected in names:
            self.cursor = names.index(selected)
        self._update()

    @property
    def counts(self) -> tuple[int, int]:
        """The number of visible metrics and of all metrics."""
        return min(self.rows, self.visible_rows), len(self._main) + len(self._others)

    @property
    def selected_metric(self) -> str:
        """The name of the metric under the cursor."""
        return self._metrics[self.cursor].name if self.cursor is not None and self.cursor < len(self._metrics) else ""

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
        margins = self.header, self.footer
        plot = self._draw_plot()
        self._metrics = self._main if plot else self._main + self._others
        needed = needed_columns(self._metrics, self._main)
        self._lay_out(fit_columns(needed, self.size.width - 2), plot)
        if self.rows > self.visible_rows and self._widths.sparkline:  # keep the sparklines off the scroll bar
            self._lay_out(fit_columns(needed, self.size.width - 3), plot)
        totals = [metric for metric in self._metrics if metric.cumulative]
        marks_totals = all(_row_text(metric, self._widths).mark for metric in totals)
        self.window_titles = window_titles(self._metrics, marks_totals=marks_totals)
        if (self.header, self.footer) != margins:
            self.clear_cache()
            if self.has_cursor and self.cursor is not None:
                self.reveal(self.cursor)
        self.rows_changed()
        if (self.window_titles, self.counts) != self._reported:
            self._reported = self.window_titles, self.counts
            self.post_message(self.LayoutChanged())

    def _lay_out(self, widths: Widths, plot: list[Line]) -> None:
        self._widths = widths
        self.rows = len(self._metrics)
        if self.rows:
            self.cursor = min(self.cursor or 0, self.rows - 1)
        header = 1 if widths.control else 0
        self._footer_lines = plot or self._draw_notes(header)
        self.header, self.footer = header, len(self._footer_lines)

    def _draw_plot(self) -> list[Line]:
        """Return the plot below the main metrics, or no lines if a note or the lack of room rules it out."""
        header = any(metric.control for metric in self._main)
        width, free = self.size.width - 1, self.size.height - header - len(self._main)
        if self.has_cursor or luck_caveat(self._main) or free < MIN_PLOT_HEIGHT or width < MIN_PLOT_WIDTH:
            return []
        return _draw_history(self._main, width, free)

    def _draw_notes(self, header: int) -> list[Line]:
        """Return the caveat about luck, or with the focus the description of the selected metric."""
        width, height = self.size.width - 1, self.size.height
        free = height - header - len(self._main)
        selected = self._metrics[self.cursor or 0] if self.has_cursor and self.selected_metric else None
        caveat = luck_caveat(self._metrics) if header and selected is None else ()
        texts = [_fitting(caveat, width)] if caveat else []
        if selected is not None:
            lines = wrap(clean(selected.description), max(10, width - 1))
            texts += clip_lines(lines, max(1, height // 4, free - len(texts)), width - 1)
        return [[(f" {text}", "dim")] for text in texts[max(0, len(texts) + header + 1 - height) :]]

    def header_key(self) -> Any:
        return self._footer_lines, self._widths, [metric.control_heading for metric in self._metrics[:1]]

    def draw_header(self, y: int, width: int) -> Line:
        """Return the titles of the two columns of values."""
        heading = self._metrics[0].control_heading
        if heading.problem:
            text = _fitting(heading.problem, width - 1)
            if self._metrics[0].control == NOT_READY:  # not an error, so it is drawn like the column's title
                return [(f" {text}".rjust(1 + self._widths.text + self._widths.control), "dim")]
            return [(f" {text}", "warn")]
        return _control_titles(heading, self._widths)

    def placeholder(self) -> str:
        return "No metrics."

    def row_key(self, index: int) -> Any:
        return self._metrics[index], self._widths, self.pinned, self.has_cursor

    def draw_row(self, index: int, width: int) -> Line:
        """Return the row of a metric."""
        metric, widths = self._metrics[index], self._widths
        text = _row_text(metric, widths)
        label = [(text.label, "plain"), (text.mark, "dim")]
        if widths.control:
            values = _format_control(metric, text, widths)
            widths = widths._replace(text=widths.text + widths.control)
        else:
            values = [(text.value, _value_ink(metric))]
        spark = self._draw_sparkline(metric)
        missing = line_cells(label) + 1 + line_cells(values) - widths.text
        if missing > 0 and spark:  # the row takes the cells from the start of its own sparkline
            taken = missing if widths.sparkline - missing >= MIN_SPARKLINE_WIDTH - 1 else widths.sparkline + 1
            spark = _without_start(spark, taken)
            widths = widths._replace(text=widths.text + taken)
        mark = CURSOR if metric.name in self.pinned[:1] and not self.has_cursor else " "
        line: Line = [(mark, "plain"), *fit_line(label, widths.text - line_cells(values)), *values]
        if widths.rival:
            line += _format_other_run_value(metric, text.other, widths.rival)
        if widths.unit:
            line.append((f" {fit(long_unit(metric), widths.unit)}", "dim"))
        if spark:
            line += [(" ", "plain"), *spark]
        if widths.whole_run:
            whole_run = "" if metric.whole_run == NO_VALUE else with_unit(metric, metric.whole_run)
            line.append((fit(f" {WHOLE_RUN} {whole_run}" if whole_run else "", widths.whole_run), "dim"))
        if widths.theory and (texts := theory_texts(metric)):
            line.append((THEORY + fit(_fitting(texts, widths.theory), widths.theory), "dim"))
        return line

    def _draw_sparkline(self, metric: MetricView) -> Line:
        width = self._widths.sparkline
        if width and metric.rival_series and self._widths.rival:
            return two_sparklines(metric.series, metric.rival_series, metric.theory_series, width)
        return sparkline(metric.trend or metric.series, width) if width else []

    def draw_footer(self, y: int, width: int) -> Line:
        """Return a line of the notes or of the description."""
        return self._footer_lines[y]


def _draw_history(metrics: Sequence[MetricView], width: int, height: int) -> list[Line]:
    """Plot the first recent rate or delay that has changed, if there is one. Its row already has its value."""
    metric = next((metric for metric in metrics if metric.window and has_changed(metric)), None)
    if metric is None or metric.rival:
        return []
    unit = "" if metric.is_share or not metric.unit else f" ({clean(metric.unit)})"
    name = f"{clean(metric.label)}{unit}"
    title = _fitting((f"{name} over time", name), width - 1)
    return [[(f" {title}", "dim")], *draw_plot(replace(metric, marks=()), AREA_TONE, width, height - 1)]


def _divider(widths: Widths) -> str:
    return DIVIDER if widths.control >= CONTROL_WIDTH else DIVIDER.strip()


def _control_titles(heading: ControlHeading, widths: Widths) -> Line:
    """Return the titles of the two columns of values and of the sparklines."""
    names = [*[f"{faults}: with" for faults in heading.omits], "last: with"] if heading.omits else ["with fault", "now"]
    overhang = max(0, cells(DIVIDER + heading.label) - widths.control)
    divider = (" / ", "dim") if overhang or _divider(widths) != DIVIDER else (DIVIDER, "faint")
    room = widths.text - overhang  # titles that are not above their columns form a legend
    label = fit(heading.label, widths.control + overhang - len(DIVIDER), "right")
    titles = [(fit(_fitting(names, room), 1 + room, "right"), "dim"), divider, (label, "dim")]
    if widths.sparkline:
        titles.append((TREND.rjust((widths.unit and widths.unit + 1) + 1 + widths.sparkline), "dim"))
    return titles


def _without_start(line: Line, count: int) -> Line:
    """Return `line` without its first `count` characters."""
    return [(character, ink) for text, ink in line for character in text][count:]


def _fitting(texts: Sequence[str], width: int) -> str:
    return first_fitting(map(clean, texts), width, clip(texts[-1], width))


def _row_text(metric: MetricView, widths: Widths) -> _RowText:
    """Return the text of a row. It loses its mark first, then digits, and last the end of its label."""
    name, width, other = clean(metric.label), widths.text, ""
    if metric.short_label and cells(name) + 1 + VALUE_WIDTH > width:
        name = clean(metric.short_label)
    room = width - 1 - cells(name)
    if widths.control:
        value, other = _fit_pair(control_forms(metric), room, widths.control - len(_divider(widths)))
    elif widths.rival and metric.rival:
        value, other = _fit_pair(pair_forms(metric.value, metric.rival, metric.unit), room, widths.rival)
    else:
        borrowed = widths.sparkline and widths.sparkline + 1  # a long row shortens its own sparkline
        values = [with_unit(metric, value) for value in value_forms(metric.value)]
        value = next((value for value in values if cells(value) <= room + borrowed), values[-1])
        width += borrowed
    value = clip(value, min(MAX_VALUE_WIDTH, width - 1 - min(cells(name), MIN_LABEL_WIDTH)))
    mark = period_mark(metric) if cells(full_label(metric) + value) < widths.text else ""
    return _RowText(_clip_label(name, width - 1 - cells(value)), mark, value, other)


def _fit_pair(forms: PairForms, own_width: int, other_width: int) -> Pair:
    """Return the best pair that fits. The first value may exceed its width, at the cost of the label."""
    for pairs in forms:
        if fitting := [pair for pair in pairs if cells(pair[1]) <= other_width]:
            return min(fitting, key=lambda pair: max(own_width, cells(pair[0])))
    return (forms.coarse or forms.precise)[-1]


def _format_control(metric: MetricView, text: _RowText, widths: Widths) -> Line:
    """Return the value and the value without the fault. Values that differ widely are bold."""
    differs = metric.control not in ("", NOT_READY, UNKNOWN) and differ_widely(metric.value, metric.control)
    divider = _divider(widths)
    return [
        (text.value, "title!" if differs else "dim" if metric.value == NO_VALUE else "plain"),
        (divider, "faint"),
        (fit(text.other, widths.control - len(divider), "right"), "title" if differs else "dim"),
    ]


def _value_ink(metric: MetricView) -> str:
    return "dim" if metric.value == NO_VALUE else "title"


def _clip_label(label: str, width: int) -> str:
    """Return `label` in `width` cells. A short last word, such as p50, is kept."""
    front, _, end = label.rpartition(" ")
    if front and cells(label) > width >= 2 * cells(end) + 2:
        return f"{clip(front, width - cells(end) - 1)} {end}"
    return clip(label, width)


def _format_other_run_value(metric: MetricView, value: str, width: int) -> Line:
    """Return the `value` in the other run, after a sign that says whether it differs."""
    if not metric.rival:
        return [(" " * (COMPARISON_SIGN_WIDTH + width), "plain")]
    if metric.rival == metric.value:
        return [(f" {EQUAL} ", "faint"), (fit(value, width), "title")]
    return [(f" {DIFFERS} ", "warn!"), (fit(value, width), "warn!")]
