"""Divides the width of the table of metrics among its columns."""

from collections.abc import Iterable
from typing import NamedTuple

from engine.base.viewdata.formatting import NO_FAULT, WHOLE_RUN
from engine.base.viewdata.panes import MetricView
from widgets.kit.text import cells, clean
from widgets.metrics.pairs import DIVIDER
from widgets.metrics.values import MAX_SYMBOL_LENGTH, full_label, theory_texts, with_unit

THEORY = " theory "
MIN_TEXT_WIDTH = 14  # cells for a label and its value
VALUE_WIDTH = 5  # beside the longest label
COLUMN_STEP = 7  # the widths of the other columns are multiples of this
MAX_VALUE_WIDTH = 16
MAX_UNIT_WIDTH = 14
MIN_THEORY_WIDTH = 5
MIN_SPARKLINE_WIDTH = 4
PREFERRED_SPARKLINE_WIDTH = 8
MAX_SPARKLINE_WIDTH = 36
COMPARISON_SIGN_WIDTH = 3  # cells for the sign between the values of two runs
CONTROL_WIDTH = len(DIVIDER) + 6
TITLED_CONTROL_WIDTH = len(DIVIDER + NO_FAULT)
MIN_CONTROL_WIDTH, NARROW_CONTROL_WIDTH = 1 + 4, 1 + 6  # the divider has no blanks
TREND = "trend"  # above the sparklines, beside a control run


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


def needed_columns(metrics: tuple[MetricView, ...], main: tuple[MetricView, ...]) -> Widths:
    """Return the cells that the columns need. Only the `main` metrics ask for a unit, which can displace the theory.

    They depend on the labels and on rounded lengths, so they rarely move as values change, and never depend on earlier
    frames. A row with a longer value shortens its own sparkline.
    """

    def widest(texts: Iterable[str], limit: int) -> int:
        return min(limit, -(-max(map(cells, texts), default=0) // COLUMN_STEP) * COLUMN_STEP)

    has_whole_run = any(metric.whole_run and not metric.rival for metric in metrics)
    short_text = max([cells(clean(metric.label)) + 1 + VALUE_WIDTH for metric in metrics], default=0)
    return Widths(
        text=max([short_text, *[cells(full_label(metric)) + 1 + VALUE_WIDTH for metric in metrics]]),
        short_text=short_text,
        rival=widest([with_unit(metric, metric.rival) for metric in metrics], MAX_VALUE_WIDTH),
        unit=widest([clean(metric.unit) for metric in main if len(metric.unit) > MAX_SYMBOL_LENGTH], MAX_UNIT_WIDTH),
        theory=widest([text for metric in metrics for text in theory_texts(metric)], MAX_SPARKLINE_WIDTH),
        whole_run=has_whole_run * (len(WHOLE_RUN) + 2 + COLUMN_STEP),
        control=CONTROL_WIDTH * any(metric.control for metric in metrics),
    )


def fit_columns(needed: Widths, width: int) -> Widths:
    """Divide `width` cells among the columns.

    In order of priority: the value and the start of the label, the value in the other run or the control, a short
    sparkline, the rest of the label, `so far`, a longer sparkline, the unit, the theoretical value, the whole-run
    value, and the full sparkline. Beside a control, a sparkline follows the whole label and needs room for its title.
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
    control = reserve_column(min(needed.control, MIN_CONTROL_WIDTH) if is_narrow else needed.control, 0)
    if control:
        text += reserve_column(max(0, min(needed.short_text + is_narrow - text, rest)), 0)  # one more for a unit
        control += reserve_column(min((NARROW_CONTROL_WIDTH if is_narrow else TITLED_CONTROL_WIDTH) - control, rest), 0)
    spark = reserve_column(1 + len(TREND) if control else MIN_SPARKLINE_WIDTH, 1)
    text += reserve_column(max(0, min(needed.short_text - text, rest)), 0)
    text += reserve_column(max(0, min(needed.text - text, rest)), 0)
    spark += reserve_column(min(PREFERRED_SPARKLINE_WIDTH - spark, rest), 0) if spark else 0
    unit = reserve_column(needed.unit, 1)
    room = max(MIN_THEORY_WIDTH, min(rest - len(THEORY), max(MAX_VALUE_WIDTH, width // 4)))
    theory = reserve_column(min(needed.theory, room), len(THEORY))
    whole_run = reserve_column(needed.whole_run, 0)
    spark += reserve_column(min(MAX_SPARKLINE_WIDTH - spark, rest), 0) if spark else 0
    if control and not spark:
        text += rest
    return Widths(text, rival, unit, spark, theory, whole_run, control)
