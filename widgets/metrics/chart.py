"""Draws a small chart of the Metrics pane: its title, its scale and its area."""

from math import floor, isfinite, log10, nan

from engine.base.tone import Tone
from engine.base.viewdata.formatting import NO_VALUE, format_metric
from engine.base.viewdata.panes import MetricView
from widgets.kit.area import Area
from widgets.kit.glyphs import CURSOR, DIFFERS
from widgets.kit.numerals import NUMERALS, large_number
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, clip_words, fit, fit_line, line_cells, wrap
from widgets.metrics.pairs import DIVIDER, control_forms, pair_forms
from widgets.metrics.values import MIN_LABEL_WIDTH, full_label, long_unit, period_mark, value_forms, with_unit

SMALL_FRACTION = 0.1  # a percentage that stays below this is scaled to its maximum, not to 100%
ROUND_FACTORS = (1, 1.5, 2, 3, 4, 5, 6, 8, 10)  # an axis ends at one of these times a power of ten
MAX_SCALE_DIGITS = 4  # of a number on the axis that is written in full


def control_line(metric: MetricView) -> tuple[float, ...]:
    """Return the samples of the run without the fault, with NaN wherever they equal the run's own."""
    pairs = zip(metric.control_series, metric.series, strict=False)
    return tuple([nan if control == own else control for control, own in pairs])


def draw_chart(
    metric: MetricView, tone: Tone, width: int, height: int, title_height: int = 1, cursor_ink: str = ""
) -> list[Line]:
    """Return a chart below a title of `title_height` lines (1 or 2), with the ends of its scale at the left.

    If `cursor_ink` is given, the first column shows the selection cursor in that ink.
    """
    title = [fit_line(line, width) for line in _title_lines(metric, width, title_height, cursor_ink)]
    return title + draw_plot(metric, tone, width, height - title_height)


def draw_plot(metric: MetricView, tone: Tone, width: int, height: int) -> list[Line]:
    """Return a chart without a title."""
    sheet = Sheet(width, height)
    if not metric.series:
        _draw_value(sheet, clean(metric.value))
        return sheet.lines()
    low, high = _value_range(metric)
    top, bottom = _scale_label(metric, high), _scale_label(metric, low)
    scale_width = max(len(top), len(bottom))
    sheet.put(1, sheet.height - 1, bottom.rjust(scale_width), "dim")
    sheet.put(1, 0, top.rjust(scale_width), "dim")
    area = Area(sheet, scale_width + 2, low, high)
    area.fill(metric.series, tone)
    area.dot(metric.theory_series, "plain")
    area.dot(metric.rival_series, "warn!", 1)
    area.line(control_line(metric))
    area.mark(metric.marks, metric.span)
    return sheet.lines()


def _draw_value(sheet: Sheet, value: str) -> None:
    """Draw the value of a metric that has no time series, in large digits if it is a number that fits."""
    digits = value.removesuffix("%")
    rows = large_number(digits) if digits and set(digits) <= NUMERALS.keys() else ()
    if not rows or len(rows) > sheet.height or len(rows[0]) >= sheet.width:
        sheet.put(1, sheet.height - 1, "·" * (sheet.width - 1), "faint")
        if value != NO_VALUE and cells(value) == len(value):
            sheet.put(1, (sheet.height - 1) // 2, fit(value, sheet.width - 1, "center"), "title!")
        return
    for y, row in enumerate(rows, (sheet.height - len(rows) + 1) // 2):
        sheet.put((sheet.width - len(row) + 1) // 2, y, row, "dim")


def _value_range(metric: MetricView) -> tuple[float, float]:
    """Return the round ends of the vertical axis. It includes zero, and a percentage normally ends at 100%."""
    series = (*metric.series, *metric.rival_series, *metric.control_series, *metric.theory_series)
    values = [0.0, *filter(isfinite, series)]
    low, high = min(values), max(values)
    if low == high or (metric.is_share and SMALL_FRACTION < high <= 1):
        high = 1.0
    return -_round_up(-low), _round_up(high)


def _round_up(value: float) -> float:
    """Return the least round number that is at least `value`, which is not negative."""
    if not 1e-300 < value < 1e300:
        return value
    power = 10.0 ** floor(log10(value))
    return next(factor * power for factor in ROUND_FACTORS if factor * power >= value * (1 - 1e-9))


def _scale_label(metric: MetricView, value: float) -> str:
    if not value:
        return "0"
    if metric.is_share:
        return f"{100 * value:g}%"
    if abs(value) < 1_000 or abs(value) >= 1e12:
        return f"{value:g}"
    forms = value_forms(format_metric(round(value)))
    return next((form.replace(".0", "") for form in forms if len(form) <= MAX_SCALE_DIGITS), forms[-1])


def _title_lines(metric: MetricView, width: int, title_height: int, cursor_ink: str) -> list[Line]:
    """Return the metric's label and, right-aligned in the last line, its values."""
    label_width = 0 if title_height > 1 else 1 + cells(clean(metric.label))
    values = _values(metric, width - 1 - label_width, width - 1 - min(label_width, 1 + MIN_LABEL_WIDTH))
    above, name = _split_label(metric, width - 1, width - 2 - line_cells(values), title_height)
    room = width - 1 - line_cells(values) - (cells(name) + 2 if name else 0)
    theory = f"theory {clean(metric.theory)}  "
    if metric.theory and not (metric.rival or metric.control) and cells(theory) <= room:
        values, room = [(theory, "dim"), *values], room - cells(theory)
    if (unit := long_unit(metric)) and not metric.control and cells(unit) < room:
        values.append((f" {unit}", "title"))
    mark, ink = (CURSOR, cursor_ink) if cursor_ink else (" ", "plain")
    free = width - 1 - line_cells(values)
    front, _, end = name.rpartition(" ")
    if front and cells(name) >= free > cells(end) + 2:  # keep the last word, such as p50 or p99
        name = f"{(clip_words if above else clip)(front, free - cells(end) - 2)} {end}"
    last: Line = [(fit(name, free - 1) + " " if name and free > 0 else " " * free, ink), *values]
    return [[(mark, ink), (above, ink)], [(" ", ink), *last]] if title_height > 1 else [[(mark, ink), *last]]


def _values(metric: MetricView, beside_label: int, width: int) -> Line:
    """Return the metric's value, and its value in the control or the other run.

    They take at most `beside_label` cells if they stay precise, and otherwise if possible `width`.
    """
    if metric.control:
        forms, sign = control_forms(metric), (DIVIDER, "faint")
    elif metric.rival and metric.rival != metric.value:
        forms, sign = pair_forms(metric.value, metric.rival, metric.unit), (f" {DIFFERS} ", "title")
    else:
        return [(with_unit(metric, metric.value), "title")]
    pairs = (*forms.precise, *forms.coarse)
    if any(cells(sign[0].join(pair)) <= beside_label for pair in forms.precise):
        width = beside_label
    own, other = min(pairs, key=lambda pair: max(width, cells(sign[0].join(pair))))
    return [(own, "title"), sign, (other, "dim" if metric.control else "title")]


def _split_label(metric: MetricView, width: int, room: int, title_height: int) -> tuple[str, str]:
    """Return the label's part above the values, in `width` cells, and the part beside them, for which there is `room`.

    The `period_mark` stays in one piece, and is left out where it would displace the label or a value.
    """
    label, whole = clean(metric.label), full_label(metric)
    if title_height == 1:
        return "", whole if cells(whole) <= room else label
    if cells(whole) <= width:
        return whole, ""
    above, *more = wrap(label, width)
    beside = (" ".join(more) + period_mark(metric)).strip()
    return above, beside if cells(beside) <= room else " ".join(more)
