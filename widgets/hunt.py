"""The panes of the fault search screen: coverage, strategies, fault schedules and the violation."""

from collections.abc import Sequence
from typing import Any, ClassVar

from engine.base.viewdata.hunt import StrategyView, TrialSummary, ViolationView
from widgets.kit.area import Area
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.glyphs import NO
from widgets.kit.line_list import LineList
from widgets.kit.sheet import Sheet
from widgets.kit.text import Line, cells, clean, first_fitting, fit, format_count, wrap

MAX_ROWS = 5_000  # of scrollback in the list of schedules
STRATEGY_WIDTH = 9
COUNT_WIDTH = 9
NEW_PAIRS_WIDTH = 7
SEPARATOR = " · "


class CoverageChart(CachedDrawing):
    """An area chart of the number of note pairs and abstract states covered after each run."""

    def __init__(self) -> None:
        super().__init__()
        self._covered: Sequence[int] = ()

    def show(self, covered: Sequence[int]) -> None:
        """Redraw with `covered`, the cumulative coverage after each run."""
        self._covered = covered
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Draw the area, with the total coverage on its left and the number of runs below it."""
        if not self._covered or height < 2:
            return []
        total = format_count(self._covered[-1])
        left = cells(total) + 1
        sheet = Sheet(width, height - 1)
        sheet.put(0, 0, total, "title")
        sheet.put(left - 2, height - 2, "0", "dim")
        Area(sheet, left, 0, self._covered[-1]).fill(self._covered, "accent")
        runs = f"{format_count(len(self._covered))} {'run' if len(self._covered) == 1 else 'runs'}"
        summary = f"{total} note pairs and states in {runs}"
        return [*sheet.lines(), [(fit(summary if cells(summary) <= width else runs, width, "right"), "dim")]]


class StrategyTable(CachedDrawing):
    """A table of the search strategies, with the runs and the new coverage of each."""

    def __init__(self) -> None:
        super().__init__()
        self._strategies: Sequence[StrategyView] = ()

    def show(self, strategies: Sequence[StrategyView]) -> None:
        self._strategies = strategies
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Draw a row per strategy. Its description goes below or beside the row, if there is space."""
        lines: list[Line] = [[(f"{'':{STRATEGY_WIDTH}}{'runs':>{COUNT_WIDTH}}{'new':>{NEW_PAIRS_WIDTH + 1}}", "dim")]]
        has_second_lines = height > 2 * len(self._strategies)
        for strategy in self._strategies:
            new_pairs = f"+{format_count(strategy.new_pairs)}" if strategy.new_pairs else "0"
            row: Line = [
                (fit(strategy.name, STRATEGY_WIDTH), "title"),
                (f"{format_count(strategy.runs):>{COUNT_WIDTH}}", "plain"),
                (f"{new_pairs:>{NEW_PAIRS_WIDTH + 1}}", "accent" if strategy.new_pairs else "dim"),
            ]
            lines.append(row)
            if has_second_lines:
                lines.append([(f"  {strategy.description}", "dim")])
            elif width >= STRATEGY_WIDTH + COUNT_WIDTH + NEW_PAIRS_WIDTH + 3 + cells(strategy.description):
                row.append((f"  {strategy.description}", "dim"))
        return lines


class ScheduleList(LineList):
    """The fault schedules tried so far, one per line. It follows the latest one until the user scrolls up."""

    ROWS_OPEN: ClassVar[bool] = False

    def __init__(self) -> None:
        super().__init__(header=1, has_cursor=False, follows=True)
        self._trials: list[TrialSummary] = []

    def add(self, trials: Sequence[TrialSummary]) -> None:
        """Append `trials`, and drop the oldest rows if there are too many."""
        self._trials += trials
        if len(self._trials) > 2 * MAX_ROWS:
            self.top -= len(self._trials) - MAX_ROWS
            del self._trials[:-MAX_ROWS]
        self.rows = len(self._trials)
        self.rows_changed()

    def row_key(self, index: int) -> Any:
        """Return the trial's number as the cache key, because a row never changes."""
        return self._trials[index].number

    def draw_header(self, y: int, width: int) -> Line:
        return [(f"{'run':>{COUNT_WIDTH - 1}}  {'strategy':{STRATEGY_WIDTH}}{'new':>{NEW_PAIRS_WIDTH}}  faults", "dim")]

    def draw_row(self, index: int, width: int) -> Line:
        """Draw a trial's number, strategy, new coverage and as many of its faults as fit."""
        trial = self._trials[index]
        ink = "plain" if trial.new_pairs else "dim"
        new_pairs = f"+{format_count(trial.new_pairs)}" if trial.new_pairs else ""
        line: Line = [
            (f"{format_count(trial.number):>{COUNT_WIDTH - 1}}  ", "dim"),
            (fit(trial.strategy, STRATEGY_WIDTH), ink),
            (f"{new_pairs:>{NEW_PAIRS_WIDTH}}  ", "accent!"),
        ]
        faults_width = width - COUNT_WIDTH - STRATEGY_WIDTH - NEW_PAIRS_WIDTH - 3
        if trial.has_violation:
            line.append((f"{NO} ", "bad!"))
            faults_width -= 2
            ink = "bad"
        line.append((_abbreviate(trial.faults, faults_width), ink))
        return line


def _abbreviate(faults: Sequence[str], width: int) -> str:
    """List as many `faults` as fit in `width` cells, and count the rest."""
    if not faults:
        return "none"
    texts = (
        clean(SEPARATOR.join(faults[: len(faults) - hidden])) + (f"{SEPARATOR}{hidden} more" if hidden else "")
        for hidden in range(len(faults))
    )
    return first_fitting(texts, width, f"{len(faults)} faults" if len(faults) > 1 else faults[0])


class ViolationDetails(CachedDrawing):
    """The violated invariant, and the script that causes the violation."""

    def __init__(self) -> None:
        super().__init__()
        self._view: ViolationView | None = None

    def show(self, view: ViolationView) -> None:
        self._view = view
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Draw the violation, as much of the script as fits, the steps of its minimization, and its settings."""
        if self._view is None:
            return []
        header = _violation_header(self._view, width)
        footer = _violation_footer(self._view, width)
        script = _script_lines(self._view.script, width, height - len(header) - len(footer) - 2)
        return [*header, [], *script, [], *footer]


def _violation_header(view: ViolationView, width: int) -> list[Line]:
    summary = f"{view.invariant} violated at {view.time} (event {format_count(view.event)}): {view.detail}"
    wrapped = wrap(clean(summary), width - 2)
    return [[("  " if index else f"{NO} ", "bad!"), (text, "bad!")] for index, text in enumerate(wrapped)]


def _violation_footer(view: ViolationView, width: int) -> list[Line]:
    unit = "command" if view.script_lengths[-1:] == (1,) else "commands"
    lengths = f"{' → '.join(map(format_count, view.script_lengths))} {unit}"
    return [[(text, "dim")] for paragraph in (lengths, clean(view.settings)) for text in wrap(paragraph, width)]


def _script_lines(script: Sequence[str], width: int, height: int) -> list[Line]:
    lines: list[Line] = []
    for command in script or ("(no faults needed)",):
        for index, text in enumerate(wrap(clean(command), width - 6)):
            lines.append([(f"      {text}" if index else f"    {text}", "title")])
    if len(lines) <= height:
        return lines
    shown = max(0, height - 1)
    return [*lines[:shown], [(f"    {len(lines) - shown} more lines", "dim")]]
