"""Compose the network view from the lanes, the list and the picture, and find what a click refers to."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace
from textual.geometry import Region

from engine.base.duration import SECOND
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, fit_line, line_cells
from widgets.messages.traffic.lane_choice import LaneRow
from widgets.messages.traffic.lanes import TOTAL_MIN_HEIGHT, LaneTable
from widgets.messages.traffic.links import LINK_LEGEND
from widgets.messages.traffic.losses import loss_line
from widgets.messages.traffic.message_list import ListedMessage, MessageList, cause_line, latest_entries
from widgets.messages.traffic.picture import AgentPicture
from widgets.messages.traffic.readings import RECENT_BARS, Reading, after_stops, read_lane
from widgets.messages.traffic.regions import Regions, divide
from widgets.messages.traffic.summary import informed_summary, partition_summary
from widgets.messages.traffic.trails import Pace
from widgets.messages.traffic.window import RateWindow, two_digit_duration

_OLD_BARS = 3  # after which a listed message is old
_ALWAYS_LIST_HEIGHT = 10  # in a lower pane, the sentence about losses can take the list's only row
_TITLED_LIST_ROWS = 3  # a shorter list has no title
PICTURE_TITLE: Line = [("map of the agents", "dim")]
NO_MESSAGES: Line = [("No messages to show", "dim")]  # none is recent, or a filter hides them


class Playback(NamedTuple):
    """How the run is being watched."""

    speed: float | None = 1.0  # virtual seconds per real second; None is max speed
    is_playing: bool = False
    lists_selected: bool = False  # whether the list has only the messages of the selected agent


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
        self._list_rows: list[int] = []  # the row of each listed message

    def lines(self, view: NetworkView, selected: int | None, playback: Playback) -> list[Line]:
        """Draw `view`, with the agent `selected` highlighted."""
        pace = Pace.at(playback.speed, view.default_speed, is_paused=not playback.is_playing)
        lanes = _visible_lanes(view)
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
        return [*text, _rule([*legends, PICTURE_TITLE], width), *picture]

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
        self._table, self._list_rows, self.captions = None, [], ("",)
        if view.causes or not lanes or not height:
            causes = [cause_line(view, number, cause, width) for number, cause in enumerate(view.causes, 1)]
            return causes[-height:] or [NO_MESSAGES]
        window = after_stops(lanes, RateWindow.of(view, playback.speed, is_playing=playback.is_playing))
        rows = [LaneRow(lane, read_lane(lane, window)) for lane in lanes]
        light_time = None if self._is_still or pace.is_too_fast else pace.glow // 2
        table = self._table = LaneTable(view, rows, window, (width, height - 1), light_time)
        self.captions = _captions(window, table.total if height - 1 < TOTAL_MIN_HEIGHT else None)
        sentence = [line] if height > 1 and (line := loss_line(view, table.total, width)) else []
        has_list = height >= _ALWAYS_LIST_HEIGHT or not playback.is_playing  # a step always shows its message
        reserved = max(1, len(sentence) + has_list)
        lines = [*table.lines(height - reserved), *sentence]
        if playback.is_playing and (pace.is_too_fast or window.is_truncated):  # the list would change in every frame
            return lines
        return lines + self._list_lines(view, lanes, window, selected, playback, range(len(lines), height))

    def _list_lines(
        self,
        view: NetworkView,
        lanes: list[Lane],
        window: RateWindow,
        selected: int | None,
        playback: Playback,
        rows: range,
    ) -> list[Line]:
        """Return the latest messages for these `rows`. A list without a title has recent messages of all agents.

        While the run is paused, the list has the newest message. That of another agent is above the title.
        """
        if not rows:
            return []
        has_title, width = len(rows) >= _TITLED_LIST_ROWS, self.regions.text.width
        agent = selected if playback.lists_selected and has_title else None
        old_before = window.tick - _OLD_BARS * window.bar
        period = range(window.tick - RECENT_BARS * window.bar if has_title else old_before, window.tick)
        newest = [] if playback.is_playing else _newest_entry(lanes, old_before)
        above = [one for one in newest if agent not in (None, one.message.source, one.message.target)]
        count = len(rows) - has_title - len(above)
        entries = latest_entries(lanes, period, agent, count, old_before=old_before, prefers_steps=not has_title)
        if newest and not above and entries[-1:] != newest:
            entries = [*entries, *newest][-count:]
        lines = self._list.lines(view, [*above, *entries], agent)
        self._list_rows = list(rows)
        if has_title and entries:
            title = _list_title(view, agent, entries, window, width - len("─ "))
            lines.insert(len(above), _rule([[(title, "dim")]], width))
            del self._list_rows[len(above)]
        return lines

    def _in_picture(self, point: Point) -> Point | None:
        """Return a cell of the pane as a cell of the picture, or None if it is outside."""
        picture = self.regions.picture
        return (point[0] - picture.x, point[1] - picture.y) if picture.contains(*point) else None

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose mark or name is in a cell."""
        if cell := self._in_picture(point):
            return self.picture.agent_at(cell)
        x, y = point
        return self._list.agent_at((x, self._list_rows.index(y))) if y in self._list_rows else None

    def listed_message_at(self, point: Point) -> Passage | None:
        """Return the message whose row of the list is in a cell."""
        is_listed = self.regions.text.contains(*point) and point[1] in self._list_rows
        return self._list.message_at(self._list_rows.index(point[1])) if is_listed else None

    def message_at(self, point: Point) -> Passage | None:
        """Return the message whose trail is in a cell, or the current one of the lane in that row."""
        if cell := self._in_picture(point):
            trail = self.picture.trail_at(cell)
            return trail.message if trail else None
        return self._table.message_at(point[1]) if self._table else None


def _padded(lines: list[Line], height: int) -> list[Line]:
    return [*lines[:height], *[[] for _ in range(height - len(lines))]]


def _captions(window: RateWindow, total: Reading | None) -> tuple[str, ...]:
    """Return the ways to name the window, with the `total` if it is given, the longest first."""
    if total is not None and total.has_stopped:
        return ("all stopped",)
    if window.has_rates:
        span = f"last {two_digit_duration(window.length)}"
    else:  # its length changes in every frame, but its start stays still
        span = f"since t={round(window.start / SECOND, 2):.10g}s"
    if total is None:
        return (span,)
    amount = window.format_amount(len(total.counted))
    if window.has_rates:
        return f"total {amount}, {span}", f"{amount} {span}", f"{amount} sent"
    return f"{amount} sent {span}", f"{amount} sent"  # the count comes first, so that it moves no word


def _list_title(
    view: NetworkView, agent: int | None, entries: list[ListedMessage], window: RateWindow, width: int
) -> str:
    """Return whose messages are listed. If all of them are old, add the age of the newest."""
    title = "latest messages" if agent is None else f"messages of {clean(view.names[agent])}"
    if not entries[-1].is_old:
        return title
    age = f"{two_digit_duration(window.tick - entries[-1].message.due)} ago"
    return f"{title}, {age}" if cells(title + age) + 2 <= width else age


def _newest_entry(lanes: list[Lane], since: int) -> list[ListedMessage]:
    """Return the last message that ended, unless that was before `since` (µs) or it is a past drop."""
    entries = [ListedMessage(lane.ended[-1], lane) for lane in lanes if lane.ended and lane.ended[-1].due >= since]
    return sorted([one for one in entries if not one.message.is_past], key=lambda one: one.message.index)[-1:]


def _visible_lanes(view: NetworkView) -> list[Lane]:
    """Return the lanes with only the messages of the agents that pass the pane's filter."""
    if len(view.nodes) == len(view.layout.positions):
        return list(view.lanes)
    agents = {node.id for node in view.nodes}

    def visible(messages: tuple[Passage, ...]) -> tuple[Passage, ...]:
        return tuple([one for one in messages if one.source in agents or one.target in agents])

    lanes = [replace(lane, ended=visible(lane.ended), moving=visible(lane.moving)) for lane in view.lanes]
    return [lane for lane in lanes if lane.ended or lane.moving]


def _rule(parts: list[Line], width: int) -> Line:
    """Return a horizontal rule that contains the `parts` that fit."""
    rule: Line = []
    for part in parts:
        lead = " ─ " if rule else "─ "
        if line_cells(rule) + len(lead) + line_cells(part) <= width:
            rule += [(lead, "faint"), *part]
    rule += [(" ", "plain")] if 0 < line_cells(rule) < width else []
    return fit_line([*rule, ("─" * (width - line_cells(rule)), "faint")], width)
