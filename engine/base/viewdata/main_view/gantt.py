"""The data of a Gantt chart, which shows when tasks run and when they are due."""

from __future__ import annotations

from typing import TYPE_CHECKING, ClassVar, Literal

from msgspec import Struct

from engine.base.tone import Tone
from engine.base.viewdata import chart_guides
from engine.base.viewdata.guide import ChartGuide
from engine.base.viewdata.main_view.part import Explanation, MainViewPart

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder


class GanttBar(Struct, frozen=True):
    """An interval, in µs, in which a task runs or is planned to run. Time after `deadline` is drawn as late.

    Attributes:
        key: The selection key, which the bars of one task share.
        label: The text that is shown.
        start: Its start, in µs.
        end: Its end, in µs.
        state: Whether the work has run, is planned or was lost.
        tone: Its colour.
        deadline: The task's deadline, or None.
        agent: The agent that runs it, and the target of fault keys.
    """

    key: str
    label: str
    start: int
    end: int
    state: Literal["run", "planned", "lost"] = "run"
    tone: Tone = "accent"
    deadline: int | None = None
    agent: int = -1


class GanttDeadline(Struct, frozen=True):
    """The deadline of a task, in µs.

    Attributes:
        key: The selection key of the task.
        label: The text that is shown.
        time: The virtual time, in µs.
        state: Whether it is still open, was met or was missed.
    """

    key: str
    label: str
    time: int
    state: Literal["open", "met", "missed"] = "open"


class GanttRow(Struct, frozen=True):
    """A row of bars with deadlines below them. A row without `has_bars` shows only deadlines, such as a queue's.

    Attributes:
        name: The name that is shown.
        bars: Its work.
        deadlines: The deadlines of its tasks.
        id: The agent that the row stands for, or −1.
        note: The current status, in a word or two.
        tone: The tone of the note.
        has_bars: Whether it has a line for bars.
    """

    name: str
    bars: tuple[GanttBar, ...] = ()
    deadlines: tuple[GanttDeadline, ...] = ()
    id: int = -1
    note: str = ""
    tone: Tone = "dim"
    has_bars: bool = True


class Gantt(MainViewPart, frozen=True):
    """Rows of tasks on a time axis from `start` to `end`, which may reach past `now`. Times are µs.

    Attributes:
        title: The heading of the part.
        rows: The rows, such as one per worker.
        start, end: The limits of the time axis.
        now: The current virtual time, in µs.
        more: The number of rows that are not included.
        scheduler: The agent whose last event explains a task that has not started.
    """

    title: str
    rows: tuple[GanttRow, ...]
    start: int
    end: int
    now: int
    more: int = 0
    scheduler: int = -1

    row_field: ClassVar[str] = "rows"
    guide: ClassVar[ChartGuide] = chart_guides.GANTT_CHART

    def last_run(self, key: str) -> GanttBar | None:
        """Return the latest bar of the task `key` that has started, or None."""
        bars = [bar for row in self.rows for bar in row.bars if bar.key == key and bar.state != "planned"]
        return max(bars, key=lambda bar: bar.start, default=None)

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the event that started the task `key`, or the scheduler's last change if it has not started."""
        if finder.agent_named(key) is not None:
            return Explanation(event)
        bar = self.last_run(key)
        started = finder.event_at(bar.start, bar.agent) if bar else 0
        return Explanation(started or finder.last_change_of(self.scheduler) or event)
