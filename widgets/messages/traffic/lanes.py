"""The lanes: a still label, a track for the trails, and a reading, under a heading that names the roles.

replicas → replicas
 PREPARE     ··╺━━▶·› 33% lost
"""

from __future__ import annotations

from bisect import bisect_right
from collections.abc import Sequence
from operator import attrgetter, itemgetter
from typing import NamedTuple

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.text import Line, cells, clean, clip, first_fitting, fit, line_cells
from widgets.messages.traffic.lane_choice import Route, choose_lanes
from widgets.messages.traffic.readings import Reading, ReadingWindow, format_reading, read_lane
from widgets.messages.traffic.track import LaneTrack
from widgets.messages.traffic.trails import Pace, Trail, trails_of

ARROW = " → "
_INDENT = 1
_GAPS = _INDENT + 2  # cells of a row that are outside its three columns
_READING_WIDTH = len("33% lost")
_WIDE_READING_WIDTH = len("1 of 3 lost")
_MIN_TRACK_WIDTH = 5
_ROOMY_WIDTH = 36  # a pane of this width gives the track at least a quarter of it
_MAX_TRAILS = 128  # of delivered or dropped messages in one lane


class LaneColumns(NamedTuple):
    """The widths of a lane's parts."""

    label: int
    track: int
    reading: int

    @property
    def track_start(self) -> int:
        """The column at which the track starts."""
        return _INDENT + self.label + 1


class DrawnLane(NamedTuple):
    """A lane's trails, for finding what a click on its row refers to."""

    track_start: int
    track: LaneTrack
    trails: Sequence[Trail]

    def trail_at(self, column: int) -> Trail | None:
        """Return the trail in a column of the row whose head is nearest, preferring a message in flight."""
        column -= self.track_start
        hits = []
        for trail in reversed(self.trails):
            tail, head = self.track.cell_at(trail.tail), self.track.cell_at(trail.head)
            if min(tail, head - 1) <= column <= head + 1:
                hits.append(((trail.has_stopped, abs(head - column)), trail))
        return min(hits, key=itemgetter(0))[1] if hits else None


class LaneTable:
    """Draws the lanes and their headings in `width` cells. A table that `is_still` has no trails."""

    def __init__(self, width: int, *, is_still: bool) -> None:
        self._width = width
        self._is_still = is_still
        self.drawn: dict[int, DrawnLane] = {}
        """The lanes of the last frame, by row."""

    def lines(
        self, view: NetworkView, lanes: Sequence[Lane], rows: int, pace: Pace, window: ReadingWindow
    ) -> list[Line]:
        """Return at most `rows` rows for these `lanes` of the view.

        The lanes that do not fit are named in the last row if that is free, and else counted beside a heading.
        """
        readings = [read_lane(lane, window) for lane in lanes]
        columns = plan_columns(lanes, self._width)
        top_rate = max([reading.rate for reading in readings], default=0.0)
        lines: list[Line] = []
        self.drawn = {}
        chosen = choose_lanes(lanes, readings, rows, window.second)
        shown = {index for indexes in chosen.values() for index in indexes}
        hidden = [lane for index, lane in enumerate(lanes) if index not in shown]
        has_last_row = len(shown) + len(chosen) < rows
        counting = None if has_last_row else _route_with_room(list(chosen), self._width - len(f" +{len(hidden)}"))
        for route, indexes in chosen.items():
            lines.append(_heading(route, len(hidden) if route == counting else 0, self._width))
            for index in indexes:
                lane, reading = lanes[index], readings[index]
                track, trails = LaneTrack(columns.track, lane_ink(lane)), []
                if pace.shows_rates:
                    track.draw_bar(reading.rate / top_rate if top_rate else 0)
                elif not self._is_still:
                    trails = trails_of(latest_messages(lane, view.now - pace.glow), view.now, pace.glow)
                    track.draw_trails(trails, pace.glow)
                self.drawn[len(lines)] = DrawnLane(columns.track_start, track, trails)
                ink = label_ink(lane) if view.colours_kinds else "plain"
                lines.append(_lane_line(lane, ink, track, reading, columns, shows_rate=pace.shows_rates))
        if hidden and has_last_row:
            lines.append(_hidden_lanes(hidden, self._width))
        return lines


def plan_columns(lanes: Sequence[Lane], width: int) -> LaneColumns:
    """Divide `width` cells. Whole labels and their meanings outrank a long track, and that outranks a wide reading."""
    min_track = _MIN_TRACK_WIDTH if width < _ROOMY_WIDTH else width // 4
    room = max(0, width - _GAPS - _READING_WIDTH - min_track)
    label = max([cells(_label_text(lane, room)) for lane in lanes], default=0)
    reading = _WIDE_READING_WIDTH if width >= _ROOMY_WIDTH and label <= room - 3 else _READING_WIDTH
    return LaneColumns(label, max(1, width - _GAPS - label - reading), reading)


def _label_text(lane: Lane, width: int) -> str:
    """Return the fullest label that fits in `width` cells."""
    label = clean(lane.label)
    options = [f"{label} ({clean(lane.meaning)})", label] if lane.meaning else [label]
    return first_fitting(options, width, "") or clip(clean(lane.short_label), width)


def _route_with_room(routes: Sequence[Route], width: int) -> Route | None:
    """Return the last route whose heading fits in `width` cells, or else the last one."""
    fitting = [route for route in routes if cells(ARROW.join(route)) <= width] or routes
    return fitting[-1] if fitting else None


def _heading(route: Route, hidden: int, width: int) -> Line:
    """Return the roles of a route, and at the right the number of `hidden` lanes, if there are any."""
    senders, receivers = map(clean, route)
    room = width - len(ARROW)
    count = f"  +{hidden} more" if hidden else ""
    if hidden and cells(senders + receivers + count) > room:
        count = f" +{hidden}"
    room -= len(count)
    senders = clip(senders, max(room // 2, room - cells(receivers)))
    roles = senders + ARROW + clip(receivers, room - cells(senders))
    return [(fit(roles, width - len(count)) + count, "dim")]


def _hidden_lanes(lanes: Sequence[Lane], width: int) -> Line:
    """Return a row that counts these lanes, and names them if all their labels fit."""
    count = f"+{len(lanes)} more"
    named = f"{count}: {', '.join(dict.fromkeys([clean(lane.label) for lane in lanes]))}"
    return [(named if cells(named) <= width else clip(count, width), "dim")]


def _lane_line(
    lane: Lane, ink: str, track: LaneTrack, reading: Reading, columns: LaneColumns, *, shows_rate: bool
) -> Line:
    label = " " * _INDENT + fit(_label_text(lane, columns.label), columns.label) + " "
    text = format_reading(reading, columns.reading, shows_rate=shows_rate)
    return [(label, ink), *track.line(), (" " * (1 + columns.reading - line_cells(text)), "plain"), *text]


def latest_messages(lane: Lane, since: int) -> list[Passage]:
    """Return the messages of a lane that ended after `since` (µs), except past drops, and then those in flight."""
    first = max(bisect_right(lane.ended, since, key=attrgetter("due")), len(lane.ended) - _MAX_TRAILS)
    return [*[message for message in lane.ended[first:] if not message.is_past], *lane.moving]


def label_ink(lane: Lane) -> str:
    """Return the ink of a label that is the key to a diagram. Grey would look idle, and red is reserved for losses."""
    return "plain" if lane.is_background else {"dim": "plain", "bad": "rose"}.get(lane.tone, lane.tone)


def lane_ink(lane: Lane) -> str:
    """Return the ink of a lane's trails."""
    return "dim" if lane.is_background else label_ink(lane)
