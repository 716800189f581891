"""Figures as a table: one line for each, with its course, and what theory expects where there is a theory."""

from __future__ import annotations

from functools import lru_cache
from math import isfinite, nan
from typing import Any, ClassVar

from engine.views.panes import MetricView
from widgets.figures import SYMBOL, unit_of
from widgets.kit.canvas import BRAILLE, spark
from widgets.kit.glyphs import ALIKE, DIFFERS
from widgets.kit.linelist import LineList
from widgets.kit.text import Line, cells, clean, clip_lines, fit, wrap

_THEORY, _THEORY_SHORT = "  ┈┈ theory ", " theory "
_VALUE = 16  # most columns of a figure …
_BRIEF, _ROOMY = 9, 100  # … and of one beside that of another run, where a line has fewer columns than this
_SPARK = (6, 36)  # least and most columns of a course
_THIN = 0x47  # the left one of the two columns of dots of a cell
COURSE, RIVAL = "⠒⠒", "⠂⠂"
"""How the courses of two runs look, for a legend: the second one has single dots."""
_BETWEEN = 3  # columns between the figures of two runs: whether they differ


class MetricTable(LineList):
    """A row for each figure, and the chosen one's help below them."""

    OPENS: ClassVar[bool] = False

    def __init__(self) -> None:
        super().__init__(footer=1)
        self._metrics: tuple[MetricView, ...] = ()
        self._widths = (0, 0, 0, 0, 0, 0)
        self._before_theory = _THEORY

    def show(self, metrics: tuple[MetricView, ...]) -> None:
        """Draw these figures."""
        self._metrics = metrics
        self.rows = len(metrics)
        if self.cursor is None and metrics:
            self.cursor = 0
        self._measure()
        self._make_room()
        self.rows_changed()

    @property
    def chosen(self) -> str:
        """The name of the figure that is explained."""
        return self._metrics[self.cursor].name if self.cursor is not None and self.cursor < self.rows else ""

    @chosen.setter
    def chosen(self, name: str) -> None:
        at = next((at for at, metric in enumerate(self._metrics) if metric.name == name), None)
        if at is not None:
            self.move_cursor(at, tell=False)

    def move_cursor(self, index: int, tell: bool = True) -> None:
        """Choose a figure, and give its help as many lines as it needs and the figures leave."""
        super().move_cursor(index, tell)
        self._make_room()
        self.rows_changed()

    def _make_room(self) -> None:
        self.footer = max(1, min(len(self._help()), self.size.height - self.rows))

    def _help(self) -> tuple[str, ...]:
        """The chosen figure's help, in lines that fit."""
        if self.cursor is None or self.cursor >= self.rows:
            return ()
        metric = self._metrics[self.cursor]
        return wrap(clean(metric.help or metric.name), max(10, self.size.width - 2))

    def _measure(self) -> None:
        """Columns: label, course, value, that of the other run, unit, theory. They grow with what is shown and never
        shrink."""
        label, _, value, rival, unit, theory = self._widths
        for metric in self._metrics:
            label = max(label, cells(clean(metric.label)))
            value = max(value, cells(clean(metric.value)))
            rival = max(rival, cells(clean(metric.rival)))
            unit = max(unit, cells(clean(metric.unit)))
            theory = max(theory, cells(clean(metric.theory)))
        width = self.size.width - 2
        names, label = label, min(label, max(8, width // 3))
        most = _BRIEF if rival and width < _ROOMY else _VALUE
        value, rival, unit = min(value, most), min(rival, most), min(unit, 14)
        theory = min(theory, max(_VALUE, width // 4))
        rest = width - label - value - unit - 4 - (rival + _BETWEEN if rival else 0)
        missing = names - label
        self._before_theory = _THEORY
        if theory:
            if rest - theory - len(_THEORY) < _SPARK[0] + missing:
                self._before_theory = _THEORY_SHORT
            if rest - theory - len(_THEORY_SHORT) < (_SPARK[0] if rival else missing):
                theory, self._before_theory = 0, ""  # two courses say more than the words of a theory, and names, too
            rest -= theory + len(self._before_theory)
        if missing > rest:  # a figure says less without its name than without its unit, unless that is a symbol
            symbol = max([len(one.unit) for one in self._metrics if len(one.unit) <= SYMBOL], default=0)
            rest, unit = rest + unit - symbol + (unit > 0 and not symbol), symbol
        label += max(0, min(missing, rest))
        rest -= missing
        course = min(_SPARK[1], rest) if rest >= _SPARK[0] else 0
        if (label, course, value, rival, unit, theory) != self._widths:
            self._widths = (label, course, value, rival, unit, theory)
            self.forget()

    def on_resize(self) -> None:
        """Measure anew."""
        self._measure()
        self._make_room()

    def header_key(self) -> Any:
        """The help changes with the cursor and with the columns."""
        metric = self._metrics[self.cursor] if self.cursor is not None and self.cursor < self.rows else None
        return (metric.name, metric.help) if metric else None, self._widths

    def empty_line(self) -> str:
        """What to say when there is nothing to measure."""
        return "this scenario has no metrics"

    def row_key(self, index: int) -> Any:
        """A row is drawn anew when its figure changes."""
        return self._metrics[index], self._widths

    def draw_row(self, index: int, width: int) -> Line:
        """Label, course, value with that of the other run and unit, theory."""
        metric = self._metrics[index]
        label, course, value, rival, unit, theory = self._widths
        if not course:  # a long name has what a short value leaves
            spare = max(0, value - cells(clean(metric.value)))
            label, value = label + spare, value - spare
        line: Line = [(" " + fit(clean(metric.label), label) + " ", "plain")]
        if course:
            if metric.rival_series:
                line.extend(draw_courses(metric.series, metric.rival_series, metric.theory_series, course))
            else:
                line.extend(draw_course(metric.series, metric.theory_series, course))
            line.append((" ", "plain"))
        line.append((fit(clean(metric.value), value, "right"), "title"))
        if rival:
            line.extend(_beside(metric, rival))
        if unit:
            said = unit_of(metric)
            line.append((" " + fit("" if unit <= SYMBOL < len(said) else said, unit), "dim"))
        if metric.theory and theory:
            line.append((self._before_theory, "dim"))
            line.append((fit(clean(metric.theory), theory, "right"), "dim"))
        return line

    def draw_footer(self, y: int, width: int) -> Line:
        """The chosen figure's help; of one without room for all of it, the beginning."""
        lines = clip_lines(self._help(), self.footer, width - 2)
        return [(" ", "plain"), (lines[y], "dim")] if y < len(lines) else []


@lru_cache(maxsize=256)
def _course_bits(series: tuple[float, ...], theory: tuple[float, ...], width: int) -> tuple[bytes, bytes]:
    low, high = _scale(tuple(filter(isfinite, (*series, *theory))))
    expected = bytes(spark(theory, width, low, high)) if theory else bytes(width)
    return bytes(spark(series, width, low, high)), expected


def draw_course(series: tuple[float, ...], theory: tuple[float, ...], width: int) -> Line:
    """A series as a row of `width` cells; where theory runs elsewhere it is drawn dim, with gaps."""
    if not any(map(isfinite, series)):
        return [(" " * width, "faint")]  # dots would be taken for a level course
    measured, expected = _course_bits(_numbers(series), _numbers(theory), width)
    line: Line = []
    for at in range(width):
        if measured[at]:
            line.append((BRAILLE[measured[at]], "accent"))
        elif expected[at] and at % 2 == 0:
            line.append((BRAILLE[expected[at]], "dim"))
        else:
            line.append((" ", "accent"))
    return line


def draw_courses(series: tuple[float, ...], rival: tuple[float, ...], theory: tuple[float, ...], width: int) -> Line:
    """Two series in one row of `width` cells. Where both run alike they are one course; elsewhere they take turns, cell
    by cell, the rival's dots one by one where the other's stand close. Where one has ended the other goes on alone."""
    drawn = _both_bits(series, rival, theory, width)
    if drawn is None:
        return [(" " * width, "faint")]
    line: Line = []
    for at, (first, second, expected) in enumerate(zip(*drawn, strict=True)):
        thin = second & _THIN or second  # a course that begins or ends within the cell
        if first and (first == second or not second or at % 2 == 0):
            line.append((BRAILLE[first], "accent"))
        elif second:
            line.append((BRAILLE[thin], "warn"))
        elif expected and at % 2 == 0:
            line.append((BRAILLE[expected], "dim"))
        else:
            line.append((" ", "accent"))
    return line


@lru_cache(maxsize=256)
def _both_bits(
    series: tuple[float, ...], rival: tuple[float, ...], theory: tuple[float, ...], width: int
) -> tuple[bytes, bytes, bytes] | None:
    """The dots of each, on one scale; None where there are no numbers at all."""
    both, expected = [_numbers(values) for values in (series, rival)], _numbers(theory)
    values = [value for value in (*both[0], *both[1]) if value == value]
    if not values:
        return None
    low, high = _scale((*values, *[value for value in expected if value == value]))
    first, second = (bytes(spark(course, width, low, high)) for course in both)
    return first, second, bytes(spark(expected, width, low, high))


def _numbers(values: tuple[float, ...]) -> tuple[float, ...]:
    """A course with nothing in place of what is beyond all measure."""
    return tuple([value if isfinite(value) else nan for value in values])


def _scale(values: tuple[float, ...]) -> tuple[float, float]:
    """The values at the bottom and at the top: from nothing, as in the pictures."""
    return min(0.0, *values), max(0.0, *values)


def _beside(metric: MetricView, width: int) -> Line:
    """The other run's figure, and whether it is another one."""
    if not metric.rival:
        return [(" " * (_BETWEEN + width), "plain")]
    other = metric.rival != metric.value
    mark = (f" {DIFFERS} ", "warn!") if other else (f" {ALIKE} ", "faint")
    return [mark, (fit(clean(metric.rival), width), "warn!" if other else "title")]
