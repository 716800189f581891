"""Compose the network view from the picture, the lanes and the list, and find what a click refers to."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, fit_line, line_cells
from widgets.messages.traffic.feed import Feed
from widgets.messages.traffic.flows import is_in_flight
from widgets.messages.traffic.lanes import DrawnLane, choose_lanes, draw_lane, plan_lane_columns
from widgets.messages.traffic.message_list import NO_MESSAGES, MessageList, contents_lines
from widgets.messages.traffic.picture import AgentPicture
from widgets.messages.traffic.regions import PICTURE_MIN_WIDTH, USUAL_LANE_ROWS, Regions, divide, lanes_only
from widgets.messages.traffic.summary import fault_summary, informed_summary
from widgets.messages.traffic.trails import Pace

_LIST_ROWS = 2  # that the list has at least, unless the lanes need them
_ZOOMED_LIST_SHARE = 0.45  # of the rows that the lanes and the list share


class Playback(NamedTuple):
    """How the run is being watched."""

    speed: float | None = 1.0  # virtual seconds per real second; None is max speed
    play_time_s: float | None = None  # as in `Feed.update`; None while the run is paused
    is_zoomed: bool = False


class Composition:
    """Draws network views at one size. A composition that `is_still` has only the list."""

    def __init__(self, view: NetworkView, feed: Feed, width: int, height: int, *, is_still: bool = False) -> None:
        self._is_still = is_still
        self.regions: Regions = lanes_only(width, height) if is_still else divide(view, width, height)
        self.picture = AgentPicture(self.regions.placement, *self.regions.picture)
        self.message_list = MessageList(feed)
        self.lanes: dict[int, DrawnLane] = {}
        """The lanes of the last frame, by their row in the pane."""
        self._hub: int | None = None  # whose name heads the lanes
        self._list_top = 0

    def lines(self, view: NetworkView, selected: int | None, playback: Playback) -> list[Line]:
        """Draw `view`, with the agent `selected` highlighted."""
        pace = Pace.at(playback.speed, view.default_speed, is_paused=playback.play_time_s is None)
        lanes = _visible_lanes(view)
        regions, width = self.regions, self.regions.text.width
        shows_fields = (playback.play_time_s is None or playback.is_zoomed) and not pace.shows_rates
        text = self._text_lines(view, lanes, pace, selected, playback, shows_fields=shows_fields)
        if not self.picture.height:
            return text
        picture = self.picture.lines(view, lanes, pace, selected, marks_news=self._marks_news)
        if regions.text.x:
            return [[*left, (" │ ", "faint"), *right] for left, right in zip(picture, text, strict=True)]
        if not regions.has_rule:
            return [*picture, *text]
        if shows_fields and self.lanes and not self.message_list.has_rows:  # the rule has the only room for the list
            self._list_top = len(picture)
            return [*picture, *self.message_list.lines(view, width, 1, selected, playback.play_time_s), *text]
        return [*picture, _rule(self._summaries(view, width - 2), width), *text]

    @property
    def _marks_news(self) -> bool:
        """Whether there is a row for the legend of the informed agents."""
        return self.regions.has_rule or self.regions.text.x > 0

    def _summaries(self, view: NetworkView, width: int) -> list[Line]:
        """Return the active faults, and the legend of the informed agents if they are marked."""
        informed = informed_summary(view, self.regions.placement.positions) if self._marks_news else []
        return [line for line in (fault_summary(view, width), informed) if line]

    def _text_lines(
        self,
        view: NetworkView,
        lanes: list[Lane],
        pace: Pace,
        selected: int | None,
        playback: Playback,
        *,
        shows_fields: bool,
    ) -> list[Line]:
        """Return the lanes, the list in the rows that they leave, and the summaries if there is no rule for them."""
        _, top, width, height = self.regions.text
        is_only_list = self._is_still or bool(view.causes)
        min_list_rows = self._min_list_rows(is_zoomed=playback.is_zoomed) if shows_fields else 0
        lines = self._lane_lines(view, lanes, pace, 0 if is_only_list else height - min_list_rows)
        spare_rows = height - len(lines) - (_LIST_ROWS + 1 if is_only_list else min_list_rows)
        footer = (
            []
            if self.regions.has_rule or (self.lanes and self._hub is not None)
            else self._summaries(view, width)[: max(0, spare_rows)]
        )
        has_list = is_only_list or (shows_fields and bool(self.lanes))
        if has_list and lines and height - len(lines) - len(footer) > _LIST_ROWS:
            lines.append(_rule([], width))
        list_rows = height - len(lines) - len(footer) if has_list else 0
        if width < PICTURE_MIN_WIDTH and not is_only_list:
            lines += contents_lines(view, width, list_rows)
            list_rows = 0
        self._list_top = top + len(lines)
        lines += self.message_list.lines(view, width, list_rows, selected, playback.play_time_s)
        return [*lines, *[[] for _ in range(height - len(lines) - len(footer))], *footer]

    def _min_list_rows(self, *, is_zoomed: bool) -> int:
        """Return the rows that the list takes from the lanes while the messages' fields are shown."""
        height = self.regions.text.height
        if is_zoomed:
            return round(_ZOOMED_LIST_SHARE * height)
        if height >= USUAL_LANE_ROWS + _LIST_ROWS:
            return _LIST_ROWS
        return 0 if self.regions.has_rule or height <= _LIST_ROWS else 1

    def _lane_lines(self, view: NetworkView, lanes: list[Lane], pace: Pace, rows: int) -> list[Line]:
        _, top, width, _ = self.regions.text
        self.lanes = {}
        if rows <= 0 or not lanes:
            return [NO_MESSAGES][: max(0, rows)]
        chosen = choose_lanes(lanes, rows, view.now, pace)
        columns = plan_lane_columns(view, chosen, width, may_have_hub=rows > 1)
        self._hub = columns.hub
        heading: list[Line] = []
        if columns.hub is not None:
            name = clean(view.names[columns.hub])
            faults = fault_summary(view, width - cells(name) - 2)  # such a pane has no spare row for them
            heading = [[(name, "title"), (" " * (width - cells(name) - line_cells(faults)), "plain"), *faults]]
            chosen = choose_lanes(lanes, rows - 1, view.now, pace)
        top_rate = max([lane.rate for lane in chosen])
        self.lanes = {
            y: draw_lane(view, lane, columns, pace, top_rate=top_rate)
            for y, lane in enumerate(chosen, top + len(heading))
        }
        return [*heading, *[lane.line for lane in self.lanes.values()]]

    def _is_in_picture(self, point: Point) -> bool:
        return point[0] < self.picture.width and point[1] < self.picture.height

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose mark or name is in a cell."""
        if self._is_in_picture(point):
            return self.picture.agent_at(point)
        x, y = point[0] - self.regions.text.x, point[1]
        if y in self.lanes:
            return self.lanes[y].agent_at(x)
        if self.lanes and y == self.regions.text.y:
            return self._hub
        return self.message_list.agent_at((x, y - self._list_top))

    def message_at(self, point: Point) -> tuple[Passage, bool] | None:
        """Return the message whose trail or list arrow is in a cell, and whether it is in flight."""
        x, y = point[0] - self.regions.text.x, point[1]
        if self._is_in_picture(point):
            trail = self.picture.trail_at(point)
            message = trail and trail.message
        elif (lane := self.lanes.get(y)) is not None:
            trail = lane.trail_at(x)
            message = trail and trail.message
        else:
            message = self.message_list.message_at((x, y - self._list_top))
        return (message, is_in_flight(message)) if message else None


def _visible_lanes(view: NetworkView) -> list[Lane]:
    """Return the lanes with only the messages of the agents that pass the pane's filter."""
    if len(view.nodes) == len(view.layout.positions):
        return list(view.lanes)
    agents = {node.id for node in view.nodes}
    lanes = [
        replace(lane, messages=tuple([one for one in lane.messages if one.source in agents or one.target in agents]))
        for lane in view.lanes
    ]
    return [lane for lane in lanes if lane.messages]


def _rule(parts: list[Line], width: int) -> Line:
    """Return a horizontal rule that contains the `parts` that fit."""
    rule: Line = []
    for part in parts:
        lead = " ─ " if rule else "─ "
        if line_cells(rule) + len(lead) + line_cells(part) <= width:
            rule += [(lead, "faint"), *part]
    rule += [(" ", "plain")] if 0 < line_cells(rule) < width else []
    return fit_line([*rule, ("─" * (width - line_cells(rule)), "faint")], width)
