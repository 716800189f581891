"""The sequence diagram of a main view: a lane per agent, time to the right, and an arrow per flow of messages.

Arrows are in causal order and the time axis is not to scale. A selected message is highlighted with its causes.
The arrow of a false or conflicting message starts with its tag, and has the tag's colour.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from itertools import accumulate
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.tone import Health
from engine.base.viewdata.main_view import FALSE_MESSAGE, SpaceTime, TimeLane
from engine.base.viewdata.passages import DROPPED, Passage
from widgets.kit.glyphs import CROWN, EVENT, HEALTH, HEALTH_TONE, LOST, OMITTED, PAST_DROP
from widgets.kit.legend import LegendEntry, put_title
from widgets.kit.routing import Point, Route, draw_lines
from widgets.kit.sheet import Sheet
from widgets.kit.text import cells, clean, clip, format_seconds
from widgets.kit.viewport import Hotspot, Picture, Viewport
from widgets.main_view.numbering import put_numbers
from widgets.main_view.pictures import indent, join_vertically, used_height
from widgets.main_view.renderer import (
    MIN_PRIMARY_HEIGHT,
    Height,
    Parts,
    Primary,
    Renderer,
    Room,
    Width,
)
from widgets.main_view.spacetime_columns import ARROW_WIDTH, FAULTS, REPEATS, DiagramStep, visible_steps
from widgets.main_view.spacetime_lanes import Track, Tracks, arrange
from widgets.main_view.spacetime_work import WORK, TimeAxis, draw_bars, label_bars, place_bars
from widgets.main_view.versions import tag_ink
from widgets.messages.traffic.flows import Flow

if TYPE_CHECKING:
    from widgets.main_view.layout import MainViewLayout

MIN_WIDTH = 40
_MIN_LANES = 5  # a layout that makes room for a secondary diagram gives it this many lanes, or all of them
_MIN_READABLE_LANES = 4  # three agents and the lane that the others share
_MIN_HEIGHT_BELOW = 7
_RESERVED_FOR_DEPARTED = 2  # rows of a compact diagram for the lanes of agents that have left
FRAME_ROWS = 3  # the title, the labels and the time axis
SENDER = "●"
DELIVERED = "▶"
IN_FLIGHT = "▷"
_LANE = "┈"
_LEFT = EVENT["leave"]
_RUNNING_WORK_WIDTH = 8  # columns that the messages leave to work in progress
_PARTITION = " partition"
_FIRST_LANE_ROW = 2
_MAX_NAME_WIDTH = 12
_MAX_NOTE_WIDTH = 10
_MIN_WIDTH_FOR_NOTES = 70
_MAX_TICKS = 4
_TAG_MEANINGS = {FALSE_MESSAGE: "false", "A": "first version", "B": "second version"}
_LEGEND = (
    LegendEntry(SENDER, "plain", "sent"),
    LegendEntry(DELIVERED, "plain", "delivered"),
    LegendEntry(IN_FLIGHT, "plain", "in flight"),
    LegendEntry(LOST, "bad", "dropped"),
)


def min_height(lanes: int) -> int:
    """Return the rows that a secondary diagram with this many `lanes` is given."""
    return FRAME_ROWS + min(_MIN_LANES, lanes)


def natural_height(part: SpaceTime) -> int:
    """Return the rows that the diagram takes with a free row between its lanes."""
    return FRAME_ROWS + 2 * len(part.lanes)


def owner_of(part: SpaceTime, key: str) -> int | None:
    """Return the id of the sender of the message `key`, or None if there is none or it has left."""
    sender = next((passage.source for passage in part.passages if f"message {passage.number}" == key), None)
    return None if any(lane.id == sender and lane.left >= 0 for lane in part.lanes) else sender


def draw(part: SpaceTime, width: int, height: int, viewport: Viewport) -> Picture:
    """Draw the diagram in `height` lines of `width` cells."""
    if height - FRAME_ROWS < 2 or width < MIN_WIDTH or not part.lanes:
        return Picture(Sheet(width, height).lines(), [])
    if all(lane.left < 0 for lane in part.lanes):
        return _Painter(part, width, height, viewport).paint()
    # The steps that fit decide which agents keep their lanes, so choose those with a row for every agent.
    trial = _Painter(part, width, FRAME_ROWS + len(part.lanes) + 1, viewport)
    steps = [step for _, step in trial.steps]
    return _Painter(replace(part, lanes=trial.lanes_in_view()), width, height, viewport, steps).paint()


class _Painter:
    def __init__(
        self, part: SpaceTime, width: int, height: int, viewport: Viewport, steps: Sequence[DiagramStep] = ()
    ) -> None:
        self.part = part
        self.viewport = viewport
        self.sheet = Sheet(width, height)
        self.tracks: Tracks = arrange(part, height - FRAME_ROWS, viewport.selected)
        self.row_of = {agent: _FIRST_LANE_ROW + row for agent, row in self.tracks.row_of.items()}
        self.axis_row = _FIRST_LANE_ROW + self.tracks.shown[-1].row + 1
        self.left = 3 + min(_MAX_NAME_WIDTH, max(2, *[cells(_track_name(track)) for track in self.tracks.shown]))
        has_notes = width >= _MIN_WIDTH_FOR_NOTES and any(lane.note for lane in part.lanes)
        self.right = width - (_MAX_NOTE_WIDTH + 1 if has_notes else 0)
        reserved = _RUNNING_WORK_WIDTH if any(not span.index for span in part.work) else 0
        steps = steps or visible_steps(part, self.row_of, self.right - self.left - reserved)
        starts = accumulate([step.width for step in steps], initial=self.left)
        self.steps = list(zip(starts, steps, strict=False))
        self.end = self.left + sum([step.width for step in steps])
        work_since = min([span.start for span in part.work], default=part.now)
        self.axis = TimeAxis(self.steps, self.left, self.right, part.now, work_since)
        own_rows = {track.lane.id: _FIRST_LANE_ROW + track.row for track in self.tracks.shown if track.lane}
        self.bars = place_bars(part.work, self.axis, own_rows)
        self.tones = {kind.kind: "plain" if kind.tone == "dim" else kind.tone for kind in part.kinds}
        drawn = {message.number for step in steps for flow in step.flows for message in flow.messages}
        self.tags = {number: tag for number, tag in part.tags if number in drawn}
        self.traced = {
            number: step for number, step in _number_traced_messages(part, viewport).items() if number in drawn
        }
        self.partition_x = next((x for x, step in self.steps if step.time >= part.cut), self.end)
        self.hotspots: dict[Point, Passage] = {}
        self.numbers: list[tuple[int, int, int]] = []

    def lanes_in_view(self) -> tuple[TimeLane, ...]:
        """Return the lanes without those of the agents that have left and have no message or work in view."""
        drawn = [message for _, step in self.steps for flow in step.flows for message in flow.messages]
        agents = {bar.span.agent for bar in self.bars}.union(*[(one.source, one.target) for one in drawn])
        return tuple([lane for lane in self.part.lanes if lane.left < 0 or lane.id in agents]) or self.part.lanes

    def paint(self) -> Picture:
        self._draw_title()
        self._draw_partition()
        for track in self.tracks.shown:
            self._draw_lane(track)
        draw_bars(self.sheet, self.bars)
        for x, step in self.steps:
            self._draw_step(x, step)
        label_bars(self.sheet, self.bars)
        self._draw_axis()
        put_numbers(self.sheet, self.numbers)
        return Picture(self.sheet.lines(), self._hotspots())

    def _draw_title(self) -> None:
        part = self.part
        present = sum([lane.left < 0 for lane in part.lanes])
        sample = f" ({present} of {part.agents:,} agents)" if present < part.agents else ""
        marks = {mark.glyph: mark for mark in part.marks if mark.meaning and mark.meaning not in FAULTS}
        entries = [LegendEntry(glyph, mark.tone, mark.meaning) for glyph, mark in sorted(marks.items())]
        if any(message.is_past for _, step in self.steps for flow in step.flows for message in flow.messages):
            entries.insert(0, LegendEntry(PAST_DROP, "dim", "before repair"))
        if present < len(part.lanes):
            entries.insert(0, LegendEntry(_LEFT, "dim", "left"))
        if self.bars:
            entries.insert(0, LegendEntry(WORK, "dim", "work"))
        if self.tracks.gap is not None:
            entries.insert(0, LegendEntry("╱", "bad", "partition"))
        first = _tag_legend(set(self.tags.values()))
        if part.folds and any(REPEATS in step.label for _, step in self.steps):
            first.append(LegendEntry(f"{REPEATS}N", "plain", "messages"))
        put_title(self.sheet, f"{part.title}{sample}", [*first, *_LEGEND, *entries])

    def _draw_partition(self) -> None:
        if self.tracks.gap is None:
            return
        y = _FIRST_LANE_ROW + self.tracks.gap
        for x in range(self.partition_x, self.right, 2):
            self.sheet.put(x, y, "╱", "bad~2")
        x = self.sheet.width - len(_PARTITION)
        if x >= self.end:  # the label covers no arrow
            self.sheet.put(x, y, _PARTITION, "bad!")

    def _draw_lane(self, track: Track) -> None:
        sheet, lane = self.sheet, track.lane
        y = _FIRST_LANE_ROW + track.row
        name = clip(_track_name(track), self.left - 3)
        sheet.put(self.left, y, _LANE * (self.right - self.left), "faint")
        if lane is None:
            sheet.put(0, y, f"{OMITTED} {name}", "dim")
            return
        if lane.down >= 0 or lane.outages:
            for x, step in self.steps:
                if _is_down(lane, step.time):
                    sheet.put(x, y, "╌" * step.width, "bad~2")
            if lane.down >= 0:
                sheet.put(self.end, y, "╌" * (self.right - self.end), "bad~2")
        self._draw_lifetime(lane, y)
        if lane.left >= 0:
            sheet.put(0, y, _LEFT, "dim")
        elif lane.health != Health.UP:
            sheet.put(0, y, HEALTH[lane.health], f"{HEALTH_TONE[lane.health]}!")
        elif lane.leads:
            sheet.put(0, y, CROWN, "warn!")
        ink = "dim" if lane.left >= 0 else "bad!" if lane.down >= 0 else f"@{lane.id}!"
        sheet.put(2, y, name, "chosen!" if lane.name == self.viewport.selected else ink)
        sheet.put(self.right + 1, y, clip(clean(lane.note), _MAX_NOTE_WIDTH), lane.tone)

    def _draw_lifetime(self, lane: TimeLane, y: int) -> None:
        """Erase the lane before the agent joined, and after it left."""
        if lane.joined >= 0:
            self.sheet.put(self.left, y, " " * (self.axis.column_at(lane.joined) - self.left))
        if lane.left >= 0:
            x = min(self.axis.column_at(lane.left + 1), self.right)
            self.sheet.put(x, y, " " * (self.right - x))

    def _draw_step(self, x: int, step: DiagramStep) -> None:
        sheet = self.sheet
        if step.is_period:
            sheet.put(x, 1, step.label, "plain" if step.is_fold else "dim")
            sheet.set_background(x, _FIRST_LANE_ROW, step.width - 1, self.axis_row - _FIRST_LANE_ROW, "plain~4")
            return
        for mark in [mark for mark in step.marks if mark.agent in self.row_of]:
            sheet.put(x, 1, step.label, f"{mark.tone}!")
            sheet.put(x, self.row_of[mark.agent], mark.glyph, f"{mark.tone}!")
        for number, flow in enumerate(step.flows):
            tone: str = self.tones.get(flow.kind, "accent")
            sheet.put(x, 1, step.label, f"{tone}!")
            if tag := self.tags.get(flow.messages[0].number):
                tone = tag_ink(tag)
            self._draw_flow(x + ARROW_WIDTH * number, flow, f"{tone}~3" if self.traced else tone)

    def _draw_flow(self, x: int, flow: Flow, ink: str) -> None:
        """Draw the tails in column `x`, the trunk in the next, and the heads in the third.

        Where several messages share a head, it shows the one that is traced, or else one that was dropped.
        """
        sheet = self.sheet
        messages = sorted(flow.messages, key=lambda message: (message.number in self.traced, message.fate in DROPPED))
        ends = [(message, self.row_of[message.source], self._end_row(x, message)) for message in messages]
        routes = [Route.through([(x, start), (x + 1, start), (x + 1, end), (x + 2, end)]) for _, start, end in ends]
        draw_lines(sheet, routes, ink)
        for (message, start, end), route in zip(ends, routes, strict=True):
            message_ink = ink
            if message.number in self.traced:
                message_ink = "chosen!"
                draw_lines(sheet, [route], message_ink, heavy=True)
                self.numbers.append((self.traced[message.number], x, start))
            sheet.put(x, start, self.tags.get(message.number, SENDER), message_ink)
            if message.is_past:
                sheet.put(x + 2, end, PAST_DROP, "dim")
            elif message.fate in DROPPED:
                sheet.put(x + 2, end, LOST, "bad!")
            else:
                sheet.put(x + 2, end, DELIVERED if message.fate == "arrived" else IN_FLIGHT, message_ink)
            self.hotspots[(x, start) if len(flow.sources) > 1 else (x + 2, end)] = message

    def _end_row(self, x: int, message: Passage) -> int:
        """Return the row of the receiver, or that of the partition which stops the message."""
        start, end = self.row_of[message.source], self.row_of[message.target]
        if message.fate == "cut" and not message.is_past and self.tracks.gap is not None and x >= self.partition_x:
            gap = _FIRST_LANE_ROW + self.tracks.gap
            return gap if min(start, end) < gap < max(start, end) else end
        return end

    def _draw_axis(self) -> None:
        sheet, y = self.sheet, self.axis_row
        now = f" now {format_seconds(self.part.now)}s"
        last = sheet.width - len(now)
        sheet.put(max(0, self.left - 5), y, "time", "dim")
        sheet.put(self.left, y, "─" * (last - self.left), "faint")
        sheet.put(last, y, now, "title")
        next_free = self.left
        for x, step in self.steps:
            label = f"┴{format_seconds(step.time, 3 if self.part.now < 100_000_000 else 2)}s"
            if step.label and not step.is_period and next_free <= x <= last - len(label):
                sheet.put(x, y, label, "dim")
                next_free = x + max(len(label) + 2, (last - self.left) // _MAX_TICKS)

    def _hotspots(self) -> list[Hotspot]:
        """List the messages, the newest first, and then the agents."""
        messages = [Hotspot(y, x, 1, f"message {message.number}") for (x, y), message in self.hotspots.items()]
        agents = [
            Hotspot(_FIRST_LANE_ROW + row, 2, min(self.left - 3, cells(clean(lane.name))), lane.name)
            for row, lane, _ in self.tracks.shown
            if lane is not None and lane.left < 0
        ]
        return [*messages[::-1], *agents]


def _tag_legend(tags: set[str]) -> list[LegendEntry]:
    """Return the legend entries for the drawn `tags`."""
    return [LegendEntry(tag, tag_ink(tag), _TAG_MEANINGS.get(tag, "later version")) for tag in sorted(tags)]


def _track_name(track: Track) -> str:
    return f"{track.merged_count} more" if track.lane is None else clean(track.lane.name)


def _is_down(lane: TimeLane, time: int) -> bool:
    return 0 <= lane.down <= time or any(start <= time < end for start, end in lane.outages)


def _number_traced_messages(part: SpaceTime, viewport: Viewport) -> Mapping[int, int]:
    """Number the steps of the trace, by message number. Without a trace, follow the causes of a selected message."""
    if viewport.causes:
        return {cause.number: step for step, cause in viewport.numbered if cause.number}
    word, _, number = viewport.selected.partition(" ")
    if word != "message" or not number.isdigit():
        return {}
    return {message.number: step for step, message in enumerate(_causal_chain(part.passages, int(number)), 1)}


def _causal_chain(messages: Sequence[Passage], number: int) -> list[Passage]:
    """Return the messages that led to the one with this number, oldest first, ending with that one."""
    by_event = {message.index: message for message in messages if message.index}
    message = next((message for message in messages if message.number == number), None)
    chain: list[Passage] = []
    while message is not None and message not in chain:
        chain.append(message)
        message = by_event.get(message.cause)
    return chain[::-1]


def _readable_height(part: SpaceTime) -> int:
    """Return the rows below which the diagram would have to merge too many lanes."""
    return FRAME_ROWS + min(_MIN_READABLE_LANES, len(part.lanes))


def _room_below(part: SpaceTime, room: Room) -> int:
    """Keep a lane for each agent before the other parts get their whole share."""
    return min(room.share, max(_MIN_HEIGHT_BELOW, room.height - natural_height(part)))


def _arrange_compactly(layout: MainViewLayout, part: SpaceTime, others: Parts, height: int) -> Picture | None:
    """Give the only part below a compact diagram the rows that the lanes can spare, even if they are very few."""
    if not part.is_compact or len(others) != 1 or layout.shows_details:
        return None
    present = sum([lane.left < 0 for lane in part.lanes])
    lanes = min(len(part.lanes), present + _RESERVED_FOR_DEPARTED) + (part.cut >= 0)
    share = min(2 * height // 5, height - MIN_PRIMARY_HEIGHT)
    spare = min(height // 2, height - FRAME_ROWS - max(2, lanes))
    rows = min(layout.rules(others[0]).height.preferred(others[0]), max(share, spare))
    if rows < 1:
        return None
    above = indent(layout.draw(part, layout.width, height - rows, 0))
    used = used_height(above)
    below = indent(layout.draw(others[0], layout.width, height - used, 1))
    return join_vertically(above._replace(lines=above.lines[:used]), below)


RENDERER = Renderer(
    SpaceTime,
    draw,
    Width(MIN_WIDTH),
    height=Height(
        minimum=lambda part: min_height(len(part.lanes)),
        preferred=natural_height,
        readable=_readable_height,
        stretches=True,
    ),
    primary=Primary(arrange=_arrange_compactly, spans_width=True, room_below=_room_below, ends_with_axis=True),
    owner_of=owner_of,
)
