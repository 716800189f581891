"""The data of lifelines, which show the state of each agent over time."""

from __future__ import annotations

from typing import TYPE_CHECKING, Self

from msgspec import Struct
from msgspec.structs import replace

from engine.base.tone import Tone
from engine.base.viewdata.filtering import Filtered, row_contains
from engine.base.viewdata.main_view.charts import Curve
from engine.base.viewdata.main_view.part import Explanation, MainViewPart
from engine.base.viewdata.main_view.timers import Countdown, Wait

if TYPE_CHECKING:
    from engine.views.causes import CauseFinder


class LifeState(Struct, frozen=True):
    """A state that an agent can be in. Its glyph is repeated while it lasts or, with `once`, drawn at its start."""

    glyph: str
    meaning: str
    tone: Tone = "plain"
    once: bool = False


class StateSpan(Struct, frozen=True):
    """An interval, in µs, that an agent spent in one state."""

    start: int
    end: int
    state: int  # an index into the legend
    name: str = ""  # a label, which is also the selection key
    about: str = ""  # a word or two after the label
    outcome: str = ""  # such as "✓ 2.60"; it starts with a glyph, which is drawn alone if the rest does not fit
    tone: Tone = "good"  # the tone of the outcome


class Lifeline(Struct, frozen=True):
    """An agent's row of states over time. A row without a name holds overlapping spans of the agent `id`."""

    id: int
    name: str
    stretches: tuple[StateSpan, ...]  # oldest first
    note: str = ""  # the current status, in a few words
    tone: Tone = "dim"  # the tone of the note
    weight: int = 0  # if not all rows fit, those with the lowest weight are hidden
    timer: Countdown | None = None  # drawn after the note
    side: str = ""  # the label of its side of a partition, as in the Agents pane
    is_byzantine: bool = False
    bar: float | None = None  # 0 to 1: the length of a bar before the note, if the part `has_bars`


class Period(Struct, frozen=True):
    """A highlighted interval in µs, such as a load spike, with the label `words`."""

    start: int
    end: int
    words: str
    tone: Tone = "warn"


class Lifelines(MainViewPart, frozen=True):
    """The states of agents over the last `window` µs, below curves on the same time axis.

    The first curve is filled, and has an axis. The others are step lines that carry their values.
    """

    title: str
    legend: tuple[LifeState, ...]
    lines: tuple[Lifeline, ...]
    now: int
    window: int
    curves: tuple[Curve, ...] = ()  # step functions of time in seconds
    periods: tuple[Period, ...] = ()
    others: tuple[int, ...] = ()  # for each legend entry, the number of agents in that state that have no row
    head: str = ""  # the heading of the notes column
    notes: tuple[tuple[str, Tone], ...] = ()  # remarks for the bottom line, most important first
    note_width: int = 0  # the width of the notes column in cells, for constant notes that must not be clipped
    waits: tuple[Wait, ...] = ()  # the timers that progress depends on, most important first
    has_bars: bool = False  # whether the notes column keeps room for bars
    spaced_lines: int = 0  # the most lines that it can have. If that many fit, blank rows separate them
    other_curves: tuple[Curve, ...] = ()  # not drawn, but covered by the axes; set when two runs are compared
    unit: str = ""  # of the first curve, such as "tasks"; up to five cells

    def with_axes_of(self, other: Self) -> Self:
        return replace(self, other_curves=other.curves)

    def explain(self, key: str, event: int, finder: CauseFinder) -> Explanation:
        """Return the event that started the first span with the name `key`."""
        starts = [(span.start, line.id) for line in self.lines for span in line.stretches if key and span.name == key]
        return Explanation((finder.event_at(*starts[0]) if starts else 0) or event)

    def filter_rows(self, text: str) -> Filtered[Self]:
        """Keep all lines of the agents that have `text` in one of their lines or spans."""
        agents = {
            line.id
            for line in self.lines
            if row_contains(line, text) or any(row_contains(span, text) for span in line.stretches)
        }
        lines = tuple([line for line in self.lines if line.id in agents])
        return Filtered(replace(self, lines=lines), len(self.lines) - len(lines), len(self.lines))
