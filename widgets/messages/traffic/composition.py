"""Compose the network view from the lanes, the list and the picture, and find what a click refers to."""

from __future__ import annotations

from typing import NamedTuple

from msgspec.structs import replace
from textual.geometry import Region

from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import Lane, Passage
from widgets.kit.routing import Point
from widgets.kit.text import Line, cells, clean, fit_line, line_cells
from widgets.messages.traffic.lanes import LaneTable
from widgets.messages.traffic.message_list import ListedMessage, MessageList, cause_line, latest_entries
from widgets.messages.traffic.picture import AgentPicture
from widgets.messages.traffic.readings import IDLE_S, WINDOW_S, ReadingWindow, format_duration
from widgets.messages.traffic.regions import Regions, divide
from widgets.messages.traffic.summary import fault_summary, informed_summary
from widgets.messages.traffic.trails import Pace

PAGE_S = 2
"""While the run plays, the list changes once in this many real seconds."""
PICTURE_TITLE: Line = [("map of the agents", "dim")]
NO_MESSAGES: Line = [("No messages to show", "dim")]  # none is recent, or a filter hides them


class Playback(NamedTuple):
    """How the run is being watched."""

    speed: float | None = 1.0  # virtual seconds per real second; None is max speed
    is_playing: bool = False
    is_zoomed: bool = False


class Composition:
    """Draws network views at one size. A composition that `is_still` has no trails and no picture."""

    def __init__(self, view: NetworkView, width: int, height: int, *, is_still: bool = False) -> None:
        self.regions = Regions(Region(0, 0, width, height)) if is_still else divide(view, width, height)
        self.picture = AgentPicture(self.regions.placement, *self.regions.picture.size)
        self._lanes = LaneTable(self.regions.text.width, is_still=is_still)
        self._list = MessageList(self.regions.text.width)
        self._list_top = 0

    def lines(self, view: NetworkView, selected: int | None, playback: Playback) -> list[Line]:
        """Draw `view`, with the agent `selected` highlighted."""
        pace = Pace.at(playback.speed, view.default_speed, is_paused=not playback.is_playing)
        lanes = _visible_lanes(view)
        if not view.colours_kinds and not self.picture.height:  # the colours of the kinds would be a key to nothing
            lanes = [replace(lane, tone="accent") for lane in lanes]
        width = self.regions.text.width
        if not self.picture.height:
            return self._text_lines(view, lanes, pace, selected, playback, self._summaries(view, width))
        picture = self.picture.lines(view, lanes, pace, selected)
        if self.regions.picture.x:
            text = self._text_lines(view, lanes, pace, selected, playback, self._summaries(view, width))
            rows = zip(text, picture, strict=True)
            return [[*fit_line(left, width), (" │ ", "faint"), *right] for left, right in rows]
        text = self._text_lines(view, lanes, pace, selected, playback, [])
        return [*text, _rule([*self._summaries(view, width - 2), PICTURE_TITLE], width), *picture]

    def _summaries(self, view: NetworkView, width: int) -> list[Line]:
        """Return the active faults, and the legend of the informed agents in the picture."""
        placement = self.regions.placement
        informed = informed_summary(view, placement.positions) if self.picture.height else []
        return [line for line in (fault_summary(view, width, has_wall=bool(placement.walls)), informed) if line]

    def _text_lines(
        self,
        view: NetworkView,
        lanes: list[Lane],
        pace: Pace,
        selected: int | None,
        playback: Playback,
        summaries: list[Line],
    ) -> list[Line]:
        """Return the lanes or a causal trace. The `summaries`, and then the list, get the rows that are left."""
        width, height = self.regions.text.size
        window = ReadingWindow.of(view, playback.speed)
        lines = self._lanes.lines(view, [] if view.causes else lanes, height, pace, window)
        lines += [cause_line(view, number, cause, width) for number, cause in enumerate(view.causes, 1)]
        lines = (lines or [NO_MESSAGES])[-height:] if height else []
        footer = summaries[: height - len(lines)]
        list_rows = height - len(lines) - len(footer) - 1
        agent = None if playback.is_zoomed else selected
        entries: list[ListedMessage] = []
        if list_rows > 0 and not view.causes and not pace.shows_rates:
            period = _listed_period(view, window, playback)
            entries = latest_entries(lanes, period, agent, list_rows, old_before=period.stop - IDLE_S * window.second)
        if entries:
            title = _list_title(view, agent, entries, window, width - len("─ "))
            lines += [*footer, _rule([[(title, "dim")]], width)]  # below the list, they would seem to belong to it
            footer = []
        self._list_top = len(lines)
        marked = selected if agent is None else None  # a list of one agent's messages has it in every row
        lines += self._list.lines(view, entries, marked, has_fields=playback.is_zoomed or not playback.is_playing)
        return [*lines, *[[] for _ in range(height - len(lines) - len(footer))], *footer]

    def _in_picture(self, point: Point) -> Point | None:
        """Return a cell of the pane as a cell of the picture, or None if it is outside."""
        picture = self.regions.picture
        return (point[0] - picture.x, point[1] - picture.y) if picture.contains(*point) else None

    def agent_at(self, point: Point) -> int | None:
        """Return the agent whose mark or name is in a cell."""
        if cell := self._in_picture(point):
            return self.picture.agent_at(cell)
        return self._list.agent_at((point[0], point[1] - self._list_top))

    def listed_message_at(self, point: Point) -> Passage | None:
        """Return the message whose row of the list is in a cell."""
        return self._list.message_at(point[1] - self._list_top) if self.regions.text.contains(*point) else None

    def message_at(self, point: Point) -> tuple[Passage, bool] | None:
        """Return the message whose trail is in a cell, and whether it is in flight."""
        x, y = point
        if cell := self._in_picture(point):
            trail = self.picture.trail_at(cell)
        else:
            trail = self._lanes.drawn[y].trail_at(x) if y in self._lanes.drawn else None
        return (trail.message, trail.message.fate == "moving") if trail else None


def _list_title(
    view: NetworkView, agent: int | None, entries: list[ListedMessage], window: ReadingWindow, width: int
) -> str:
    """Return whose messages are listed. If all of them are old, add the age of the newest."""
    title = "latest messages" if agent is None else f"messages of {clean(view.names[agent])}"
    if not entries[-1].is_old:
        return title
    age = f"{format_duration(window.tick - entries[-1].message.due)[0]} ago"
    return f"{title}, {age}" if cells(title + age) + 2 <= width else age


def _listed_period(view: NetworkView, window: ReadingWindow, playback: Playback) -> range:
    """Return the times (µs) at which the listed messages ended. A paused run has the newest, so that a step shows."""
    page = PAGE_S * window.period
    oldest = min([lane.ended[0].due for lane in view.lanes if lane.ended], default=0)
    if playback.is_playing and window.after_event > 0 and view.now - oldest < 3 * page // 2:
        return range(0)  # the run is so busy that the lanes would lose a page while it is shown
    end = view.now - view.now % page if playback.is_playing else view.now + 1
    return range(end - WINDOW_S * window.second, end)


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
