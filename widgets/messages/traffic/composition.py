"""Compose the zoomed network view from the table, the list and the picture, and find what a click refers to."""

from msgspec.structs import replace
from textual.geometry import Region

from engine.base.duration import SECOND
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, fit_line
from widgets.messages.traffic.causes import loss_line
from widgets.messages.traffic.lane_choice import LaneRow
from widgets.messages.traffic.lanes import LaneTable
from widgets.messages.traffic.links import LINK_LEGEND
from widgets.messages.traffic.message_list import NO_MESSAGES, MessageList, titled_rule, trace_lines
from widgets.messages.traffic.picture import AgentPicture
from widgets.messages.traffic.playback import Playback, visible_lanes
from widgets.messages.traffic.readings import after_stops, read_lane
from widgets.messages.traffic.regions import Regions, divide
from widgets.messages.traffic.summary import informed_summary, partition_summary
from widgets.messages.traffic.trails import Pace
from widgets.messages.traffic.window import RateWindow, two_digit_duration

PICTURE_TITLE: Line = [("map of the agents", "dim")]


class Composition:
    """Draws network views at one size. A composition that `is_still` lights no lane and has no picture."""

    def __init__(self, view: NetworkView, width: int, height: int, *, is_still: bool = False) -> None:
        self.regions = Regions(Region(0, 0, width, height)) if is_still else divide(view, width, height)
        self.picture = AgentPicture(self.regions.placement, *self.regions.picture.size)
        self.captions: tuple[str, ...] = ("",)
        """The ways to name the window of the last frame in the title bar, the longest first."""
        self._is_still = is_still
        self._table: LaneTable | None = None
        self._list = MessageList(self.regions.text.width)

    def lines(self, view: NetworkView, selected: int | None, playback: Playback) -> list[Line]:
        """Draw `view`, with the agent `selected` highlighted."""
        pace = playback.pace(view)
        lanes = visible_lanes(view)
        width, height = self.regions.text.size
        if not self.picture.height:
            return _padded(self._text_lines(view, lanes, pace, selected, playback, height), height)
        view = replace(view, colours_kinds=True)  # the labels are the key to the trails
        picture, legends = self.picture.lines(view, lanes, pace, selected), self._legends(view)
        if self.regions.picture.x:
            height -= len(legends)
            text = _padded(self._text_lines(view, lanes, pace, selected, playback, height), height)
            rows = zip([*text, *legends], picture, strict=True)
            return [[*fit_line(left, width), (" │ ", "faint"), *right] for left, right in rows]
        text = _padded(self._text_lines(view, lanes, pace, selected, playback, height), height)
        return [*text, titled_rule([*legends, PICTURE_TITLE], width), *picture]

    def _legends(self, view: NetworkView) -> list[Line]:
        """Return the legends of the partition, the informed agents and the links in the picture."""
        placement = self.regions.placement
        partition = partition_summary(view) if placement.walls else []
        sample, ink, meaning = LINK_LEGEND
        links: Line = [(sample, ink), (f" {meaning}", "dim")] if view.layout.edges else []
        return [line for line in (partition, informed_summary(view, placement.positions), links) if line]

    def _text_lines(
        self, view: NetworkView, lanes: list[Lane], pace: Pace, selected: int | None, playback: Playback, height: int
    ) -> list[Line]:
        """Return a causal trace, or else the table, the sentence about losses, and the list in the remaining rows."""
        width = self.regions.text.width
        self._table, self.captions = None, ("",)
        self._list.clear()
        if view.causes or not lanes or not height:
            return trace_lines(view, width, height) or [NO_MESSAGES]
        window = after_stops(lanes, RateWindow.of(view, playback.speed, is_playing=playback.is_playing))
        rows = [LaneRow(lane, read_lane(lane, window)) for lane in lanes]
        light_time = None if self._is_still or pace.is_too_fast else pace.glow // 2
        table = self._table = LaneTable(view, rows, window, width, light_time)
        self.captions = (_caption(window),)
        sentence = [line] if (line := loss_line(view.faults, table.total, width)) else []
        lines = [*table.lines(height - len(sentence) - 1), *sentence]
        return lines + self._list.lines(view, lanes, window, selected, playback, range(len(lines), height))

    def _in_picture(self, point: Point) -> Point | None:
        """Return a cell of the pane as a cell of the picture, or None if it is outside."""
        picture = self.regions.picture
        return (point[0] - picture.x, point[1] - picture.y) if picture.contains(*point) else None

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose mark or name is in a cell."""
        if cell := self._in_picture(point):
            return self.picture.agent_at(cell)
        return self._list.agent_at(point)

    def listed_message_at(self, point: Point) -> Passage | None:
        """Return the message whose row of the list is in a cell."""
        return self._list.message_at(point[1]) if self.regions.text.contains(*point) else None

    def message_at(self, point: Point) -> Passage | None:
        """Return the message whose trail is in a cell, or the current one of the lane in that row."""
        if cell := self._in_picture(point):
            trail = self.picture.trail_at(cell)
            return trail.message if trail else None
        return self._table.message_at(point[1]) if self._table else None


def _padded(lines: list[Line], height: int) -> list[Line]:
    return [*lines[:height], *[[] for _ in range(height - len(lines))]]


def _caption(window: RateWindow) -> str:
    """Name the window of the table's numbers."""
    if window.has_rates:
        return f"last {two_digit_duration(window.length)}"
    return f"since t={round(window.start / SECOND, 2):.10g}s"  # its length changes in every frame, but not its start
