"""Compose the diagram: the arrows under their headings, the cause of any fault, and the latest exchanges.

manager m-1                    contractors
├ call for proposals ──●── lost to c-02 ▶│
│◀───●────────────────────────────── bid ┤
c-02 is down
7.0s bid for t-07         c-01, c-05 → m-1
"""

from collections.abc import Sequence

from engine.base.viewdata.flow import FlowArrow
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, clean
from widgets.messages.flow.arrow_line import arrow_line
from widgets.messages.flow.arrow_traffic import ArrowTraffic, traffic_of
from widgets.messages.flow.cause_lines import cause_lines
from widgets.messages.flow.dots import Dot, dots_of, sweeping_dot
from widgets.messages.flow.headings import heading_line, latest_senders
from widgets.messages.flow.marks import IDLE, ArrowMark, marks_of
from widgets.messages.flow.rows import Section, choose_sections, height_of, lend_rows
from widgets.messages.flow.total import total_captions
from widgets.messages.traffic.lanes import key_ink
from widgets.messages.traffic.message_list import NO_MESSAGES, MessageList, stepped_message, trace_lines
from widgets.messages.traffic.playback import Playback, visible_lanes
from widgets.messages.traffic.window import RateWindow


class FlowDiagram:
    """Draws network views at one size. In a diagram that `is_still`, no dot moves while the run plays."""

    def __init__(self, width: int, height: int, *, is_still: bool = False) -> None:
        self.captions: tuple[str, ...] = ("",)
        """The ways to give the total rate of the last frame in the title bar, the longest first."""
        self._width, self._height = width, height
        self._is_still = is_still
        self._list = MessageList(width)
        self._arrows: Sequence[FlowArrow] = ()
        self._sections: dict[int, list[Section]] = {}  # by the height that they may take
        self._drawn: dict[int, tuple[ArrowTraffic, dict[int, Passage]]] = {}  # by row, with the dots' messages
        self._frame = 0
        self._frame_times = (0, 0)  # the virtual times (µs) of the last two frames that differed in time

    def lines(self, view: NetworkView, selected: int | None, playback: Playback) -> list[Line]:
        """Draw `view`, with the agent `selected` highlighted. A causal trace replaces the diagram."""
        self._drawn, self.captions = {}, ("",)
        self._list.clear()
        if view.causes or not (view.arrows or view.lanes):
            return trace_lines(view, self._width, self._height) or [NO_MESSAGES]
        if view.now != self._frame_times[1]:
            self._frame, self._frame_times = self._frame + 1, (self._frame_times[1], view.now)
        lanes = visible_lanes(view)
        window = RateWindow.of(view, playback.speed, is_playing=playback.is_playing)
        self.captions = total_captions(lanes, window)
        lines = self._diagram_lines(view, lanes, window, playback, self._height)
        if len(lines) == self._height and stepped_message(view, lanes, playback):  # a step always shows its message
            lines = self._diagram_lines(view, lanes, window, playback, self._height - 1)
        return lines + self._list.lines(view, lanes, window, selected, playback, range(len(lines), self._height))

    def _diagram_lines(
        self, view: NetworkView, lanes: Sequence[Lane], window: RateWindow, playback: Playback, height: int
    ) -> list[Line]:
        """Return the headings, the arrows and the cause."""
        sections = self._sections_for(view.arrows, height)
        by_arrow = {id(one.arrow): one for one in traffic_of(view.arrows, lanes)}
        rows = [by_arrow.pop(id(arrow)) for section in sections for arrow in section]
        marks = marks_of(rows, view, window)
        if (shown := lend_rows(rows, marks, list(by_arrow.values()), window)) != rows:
            rows, marks = shown, marks_of(shown, view, window)
        lines: list[Line] = []
        self._drawn = {}
        for section in sections:
            lines.append(heading_line(view, section[0], self._width))
            for at in range(len(self._drawn), len(self._drawn) + len(section)):
                lines.append(self._arrow_line(view, rows[at], marks[at], window, playback, len(lines)))
        drawn_lanes = {id(lane) for row in rows for lane in row.lanes}
        hidden = [lane for lane in lanes if id(lane) not in drawn_lanes]
        return lines + cause_lines(view, marks, hidden, window, self._width, height - height_of(sections))

    def _sections_for(self, arrows: Sequence[FlowArrow], height: int) -> list[Section]:
        if arrows is not self._arrows:
            self._arrows, self._sections = arrows, {}
        if height not in self._sections:
            self._sections[height] = choose_sections(arrows, height)
        return self._sections[height]

    def _arrow_line(
        self, view: NetworkView, row: ArrowTraffic, mark: ArrowMark, window: RateWindow, playback: Playback, y: int
    ) -> Line:
        arrow = row.arrow
        labels = clean(arrow.words), clean(arrow.short_words)
        senders = latest_senders([row], view, window) if arrow.has_one_sender else []
        named = [f"{labels[0]} from {clean(view.names[agent])}" for agent in senders if len(senders) == 1]
        ink = "dim" if mark is IDLE and arrow.is_recovery else key_ink(arrow.tone) if view.colours_kinds else "plain"
        dots = self._dots(view, row, window, playback)
        line, messages = arrow_line((*named, *labels), ink, mark, dots, self._width, is_leftward=arrow.is_leftward)
        self._drawn[y] = row, messages
        return line

    def _dots(self, view: NetworkView, row: ArrowTraffic, window: RateWindow, playback: Playback) -> list[Dot]:
        """Return the dots of an arrow. Those of a paused run are exactly where their messages are."""
        if not playback.is_playing:
            return dots_of(row, view.now, 0)
        if self._is_still:
            return []
        pace = playback.pace(view)
        if pace.is_too_fast or view.now - window.retained_from < pace.glow < view.now:
            return sweeping_dot(row, min(self._frame_times[0], view.now - 1), self._frame)
        return dots_of(row, view.now, pace.glow)

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose name is in a cell of the list."""
        return self._list.agent_at(point)

    def listed_message_at(self, point: Point) -> Passage | None:
        """Return the message whose row of the list is in a cell."""
        return self._list.message_at(point[1])

    def message_at(self, point: Point) -> Passage | None:
        """Return the message of the dot in a cell, or else its arrow's next message to arrive, or else its last one."""
        x, y = point
        if y not in self._drawn:
            return None
        row, messages = self._drawn[y]
        return messages.get(x) or min(row.moving, key=lambda one: one.due, default=row.last)
