"""The view of the Metrics pane after a fault: a sentence, and the work with and without the fault as one chart."""

from __future__ import annotations

import re
from collections.abc import Sequence
from math import nan
from operator import gt

from engine.base.tone import Tone
from engine.base.viewdata.recovery import ComparedValue, RecoveryView
from widgets.kit.area import Area
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.clickable import hint_line
from widgets.kit.palette import text_ink
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit, fit_line, line_cells, wrap

MIN_RECOVERY_WIDTH, MIN_RECOVERY_HEIGHT = 20, 4  # a sentence, two lines of chart and the time axis
LABEL_ROWS = 2  # of a chart, one for each run
MIN_CHART_HEIGHT = 3  # before the sentence gets a second line, and before the title is drawn
MIN_HEIGHT_WITH_HINT_ROW = 8  # a lower pane names the keys wherever there is room
ROOMY_CHART_HEIGHT = 5  # before the values follow
MAX_VALUES = 4
MIN_SCALE = 4  # units of work, so that a single one does not fill the chart
OWN_LABEL, GAP_LABEL = "this run", "gap"
OWN_TONE: Tone = "accent"
GAP_TONE: Tone = "warn"
OWN_FADE_PERCENT, GAP_FADE_PERCENT = 16, 46  # some themes have one colour for both tones
GAP_GLYPH, GAP_INK = "▒", f"{GAP_TONE}~{GAP_FADE_PERCENT}/{GAP_TONE}~{GAP_FADE_PERCENT}"
FAULT_GLYPH, FAULT_INK = "━", "bad/bad~66"
_SPACE_BEFORE_UNIT = re.compile(r"(?<=\d) (?=s\b)")
_FIXED_SPACE = "\ue000"  # stands for that space while `wrap` runs, which also breaks at a no-break space
TABLE_HINTS = "Press {metrics}, then {face}, for the table", "Table: {metrics} {face}"


class RecoveryChart(CachedDrawing, can_focus=True):
    """Draws a `RecoveryView`, and the keys that lead to the table."""

    def __init__(self) -> None:
        super().__init__()
        self.view: RecoveryView | None = None

    def show(self, view: RecoveryView | None) -> None:
        """Draw `view`."""
        if view != self.view:
            self.view = view
            self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the lines of the view, indented by one cell."""
        if self.view is None or width < MIN_RECOVERY_WIDTH or height < MIN_RECOVERY_HEIGHT:
            return []
        hints = [hint_line(hint, self.key_of) for hint in TABLE_HINTS] if self.shows_keys else []
        has_hint_row = bool(hints) and height >= MIN_HEIGHT_WITH_HINT_ROW
        lines = draw_recovery(self.view, width - 2, height - has_hint_row)
        lines += [[] for _ in range(height - len(lines))]
        return [[(" ", "plain"), *line] for line in _with_hint(lines, hints, width - 2)]


def _with_hint(lines: list[Line], hints: list[Line], width: int) -> list[Line]:
    """Return `lines` with the first of the `hints` that fits at the right end of the lowest line with room."""
    for y, line in reversed(list(enumerate(lines))):
        used = cells("".join([text for text, _ in line]).rstrip())
        if hint := first_fitting(hints, width - used - len("  "), []):
            return [*lines[:y], [*fit_line(line, width - line_cells(hint)), *hint], *lines[y + 1 :]]
    return lines


def draw_recovery(view: RecoveryView, width: int, height: int) -> list[Line]:
    """Return the sentence, the title, the chart, its time axis and the values, as far as they fit.

    The parts keep their places while their texts change, unless the shortest sentence needs another line.
    """
    spare = height - 2 - MIN_CHART_HEIGHT
    sentence, title_height = _sentence_lines(view.sentences, width, 1 + (spare >= 1)), int(spare >= 2)
    room = max(LABEL_ROWS, height - len(sentence) - title_height - 1)
    values_height = min(1 + MAX_VALUES, room - ROOMY_CHART_HEIGHT) if view.values is not None else 0
    values_height = values_height if values_height > 1 else 0
    ink = "title" if view.tone == "plain" else f"{text_ink(view.tone)}!"
    lines: list[Line] = [[(text, ink)] for text in sentence]
    titles = list(map(clean, view.titles))
    has_dated_title = title_height and any(cells(title) <= width for title in titles[:-1])
    if title_height:
        lines.append([(first_fitting(titles, width, clip(titles[-1], width)), "dim")])
    own_label = OWN_LABEL if title_height else clip(clean(view.unit), width // 2)
    time_label = view.end_label if has_dated_title else view.undated_end_label
    lines += _draw_chart(view, width, room - values_height, own_label, time_label)
    return (lines + _draw_values(view, width)[:values_height])[:height]


def _sentence_lines(texts: Sequence[str], width: int, height: int) -> list[str]:
    """Return the longest of `texts` that fits in `height` lines, broken between its clauses if possible.

    If none fits, return the last on more lines, since a cut could separate a number from its noun.
    """
    for text in map(clean, texts):
        for lines in (_wrap_clauses(text, width), _wrap_words(text, width)):
            if len(lines) <= height and max(map(cells, lines)) <= width:
                return lines + [""] * (height - len(lines))
    return _wrap_words(clean(texts[-1]), width)


def _wrap_words(text: str, width: int) -> list[str]:
    """Wrap `text`, and keep each number of seconds with its unit."""
    return [line.replace(_FIXED_SPACE, " ") for line in wrap(_SPACE_BEFORE_UNIT.sub(_FIXED_SPACE, text), width)]


def _wrap_clauses(text: str, width: int) -> list[str]:
    first, *clauses = text.split("; ")
    lines = [first]
    for clause in clauses:
        if cells(joined := f"{lines[-1]}; {clause}") < width:
            lines[-1] = joined
        else:
            lines[-1:] = f"{lines[-1]};", clause
    return lines


def _draw_chart(view: RecoveryView, width: int, height: int, own_label: str, time_label: str) -> list[Line]:
    """Return `height` lines of chart with the last values at the right, and the time axis.

    One colour always stands for this run, and the other only for the work that it lacks.
    """
    ends = [(round(view.own[-1]), own_label, f"{OWN_TONE}!")]
    if view.normal:
        ends.append((round(view.normal[-1]), view.normal_label, "title"))
    sign = "" if view.is_backlog else "+"  # the work counts from the fault, unlike the totals in other panes
    digits = max([2, *[len(f"{value:{sign},}") for value, _, _ in ends]])
    columns = max(1, width - 2 - digits - max([cells(label) for _, label, _ in ends]))
    plot = Sheet(columns, height)
    high = max(MIN_SCALE, *view.own, *view.normal)
    area = Area(plot, 0, 0, high)
    filled = view.own
    if has_gap := not view.is_backlog and any(map(gt, view.normal, view.own)):
        area.fill(view.normal, GAP_TONE, fade=GAP_FADE_PERCENT)
        area.hatch(GAP_GLYPH)
        least = high / (8 * height)  # a cell has one colour, and the gap matters more than the line at zero
        pairs = zip(view.own, view.normal, strict=True)
        filled = tuple([nan if own < least <= normal - own else own for own, normal in pairs])
    area.fill(filled, OWN_TONE, fade=OWN_FADE_PERCENT)
    if view.is_backlog:
        area.line(view.normal)

    sheet = Sheet(width, height + 1)
    sheet.paste(plot, 0, 0)
    y = -1
    for index, (value, label, ink) in enumerate(sorted(ends, key=lambda end: -end[0])):
        y = min(max(y + 1, area.row_of(value)), height - len(ends) + index)
        sheet.put(columns + 1, y, f"{value:>{sign}{digits},}", ink)
        sheet.put_text(columns + 2 + digits, y, label, "dim")
    free_rows = [y for y in range(height) if sheet.is_free(columns + 1, y, digits)]
    if has_gap and free_rows:
        sheet.put(columns + digits, free_rows[-1], GAP_GLYPH, GAP_INK)
        sheet.put(columns + 2 + digits, free_rows[-1], GAP_LABEL, "dim")
    _draw_axis(sheet, view, columns)
    sheet.put(columns + 1, height, first_fitting([time_label], width - columns - 1, ""), "dim")
    return sheet.lines()


def _draw_axis(sheet: Sheet, view: RecoveryView, columns: int) -> None:
    """Draw a bar below each time for which a fault was active. A label that is longer than the last bar follows it."""
    y, left, right = sheet.height - 1, 0, 0
    sheet.put(0, y, "─" * columns, "faint")
    for start, end in sorted(view.fault_times):
        x = min(columns - 1, round(columns * start))
        left, right = x if x > right else left, max(right, x + 1, round(columns * end))
        sheet.put(left, y, FAULT_GLYPH * (right - left), FAULT_INK)
    labels = list(map(clean, view.fault_labels))
    room = max(left, right - left, columns - right)  # a longer label would hide the end of the bar
    label = first_fitting([f" {label} " for label in labels], room, first_fitting(labels[-1:], columns, ""))
    if cells(label) <= right - left:
        x = (left + right - cells(label)) // 2
    else:
        x = right if right + cells(label) <= columns else max(0, left - cells(label))
    sheet.put_text(x, y, label, "plain")


def _draw_values(view: RecoveryView, width: int) -> list[Line]:
    """Return the values in two headed columns."""
    if not view.values:
        return []
    heading = ComparedValue("in this chart", OWN_LABEL, view.normal_label, is_much_worse=False)
    rows = heading, *view.values
    own_width, normal_width = 2 + max([cells(row.own) for row in rows]), 2 + max([cells(row.normal) for row in rows])
    label_width = min(width - own_width - normal_width, max([cells(clean(row.label)) for row in rows]))
    return [
        [
            (fit(clean(row.label), label_width + own_width - cells(row.own) - 1), "dim" if row is heading else "plain"),
            (f" {row.own}", "dim" if row is heading else "warn!" if row.is_much_worse else "plain"),
            (fit(row.normal, normal_width, "right"), "dim"),
        ]
        for row in rows
    ]
