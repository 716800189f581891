"""The bars of work in a sequence diagram, whose time axis is not to scale."""

import re
from bisect import bisect_left
from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

from engine.base.duration import brief_duration
from engine.base.viewdata.main_view import WorkSpan
from widgets.kit.glyphs import BAR_FILLED
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, first_fitting
from widgets.main_view.kinds.spacetime.columns import DiagramStep

WORK = BAR_FILLED
_BAR = re.compile(f"{WORK}+")


class TimeAxis:
    """Finds the columns of times and events. `steps` have their first columns, and `now` is at the column `right`."""

    def __init__(self, steps: Sequence[tuple[int, DiagramStep]], left: int, right: int, now: int, since: int) -> None:
        self.left, self.right = left, right
        end = steps[-1][0] + steps[-1][1].width if steps else left
        latest = max([step.time for _, step in steps], default=since)
        self._steps = [*steps, (end, DiagramStep(now, right - end, since=latest))]
        self._times = [step.time for _, step in self._steps]
        self._after_arrival: dict[int, int] = {}  # by the index of the delivery
        self._first_tail: dict[int, int] = {}  # by the index of the event that sent the message
        for x, step in steps:
            for offset, head in step.heads:
                for message in head.messages:
                    self._after_arrival[message.index] = x + offset + 1
            for trunk, arrow in step.arrows:
                for message in arrow.sent:
                    self._first_tail.setdefault(message.cause, x + trunk - 1)
        self._after_arrival.pop(0, None)

    def column_at(self, time: int) -> int:
        """Return the first column that is not before `time` (µs)."""
        x, step = self._steps[min(bisect_left(self._times, time), len(self._steps) - 1)]
        if not step.is_period or time <= step.since:
            return x
        return x + step.width * (min(time, step.time) - step.since) // max(1, step.time - step.since)

    def columns_of(self, span: WorkSpan) -> range:
        """Return the columns of a bar: from the message that started the work to the one that followed it."""
        start = self._after_arrival.get(span.cause) or self.column_at(span.start)
        end = (self._first_tail.get(span.index) or self.column_at(span.end)) if span.index else self.right
        return range(max(self.left, min(start, end - 1)), end)


class Bar(NamedTuple):
    """Some work, and where it is drawn."""

    span: WorkSpan
    row: int
    columns: range


def place_bars(work: Iterable[WorkSpan], axis: TimeAxis, row_of: Mapping[int, int]) -> list[Bar]:
    """Return the bars of the `work` that is in view, for the agents that have a row."""
    bars = [Bar(span, row_of[span.agent], axis.columns_of(span)) for span in work if span.agent in row_of]
    return [bar for bar in bars if bar.columns]


def draw_bars(sheet: Sheet, bars: Iterable[Bar]) -> None:
    """Draw `bars`. Work that follows other work on the same lane starts with a gap, if it has room for one."""
    for span, row, columns in bars:
        has_gap = len(columns) > 1 and sheet.cells[row][columns.start - 1 : columns.start + 1] == [WORK, "┈"]
        sheet.put(columns.start + has_gap, row, WORK * (len(columns) - has_gap), f"@{span.agent}~2")


def label_bars(sheet: Sheet, bars: Sequence[Bar]) -> None:
    """Write the name and the duration of each piece of work into the longest part of its bar that no arrow crosses."""
    for span, row, columns in reversed(bars):
        line = "".join([cell or " " for cell in sheet.cells[row][columns.start : columns.stop]])
        free = max(_BAR.finditer(line), key=lambda match: len(match[0]), default=None)
        if free is None:
            continue
        name, duration = clean(span.label), brief_duration(span.end - span.start)
        outcome = duration if span.is_done else f"stopped after {duration}" if span.index else f"{duration} so far"
        choices = (f"{name} ({outcome})", outcome, name)
        if text := first_fitting(choices, len(free[0]) - 2, ""):
            x = columns.start + free.start() + (len(free[0]) - cells(text)) // 2
            sheet.put_text(x, row, text, f"@{span.agent}")
