"""The sequence diagram of a main view: a lane per agent, time to the right, and an arrow per message or broadcast.

Each lane has its agent's events in their order, and the time axis is not to scale. A selected message is highlighted
with its causes.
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
from widgets.main_view.kinds.spacetime.columns import REPEATS, DiagramStep, visible_steps
from widgets.main_view.kinds.spacetime.lanes import Track, Tracks, arrange
from widgets.main_view.kinds.spacetime.order import FAULTS, Arrow, Head
from widgets.main_view.kinds.spacetime.work import WORK, TimeAxis, draw_bars, label_bars, place_bars
from widgets.main_view.shared.numbering import put_numbers
from widgets.main_view.shared.pictures import indent, join_vertically, used_height
from widgets.main_view.shared.renderer import (
    MIN_PRIMARY_HEIGHT,
    Height,
    Parts,
    Primary,
    Renderer,
    Room,
    Width,
)
from widgets.main_view.shared.versions import tag_ink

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
_DOWN = "╌"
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
    since = trial.steps[0][1].time if trial.steps else 0
    return _Painter(replace(part, lanes=trial.lanes_in_view()), width, height, viewport, since).paint()


class _Painter:
    def __init__(self, part: SpaceTime, width: int, height: int, viewport: Viewport, since: int = 0) -> None:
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
        steps = [
            one for one in visible_steps(part, self.row_of, self.right - self.left - reserved) if one.time >= since
        ]
        starts = accumulate([step.width for step in steps], initial=self.left)
        self.steps = list(zip(starts, steps, strict=False))
        self.end = self.left + sum([step.width for step in steps])
        work_since = min([span.start for span in part.work], default=part.now)
        self.axis = TimeAxis(self.steps, self.left, self.right, part.now, work_since)
        own_rows = {track.lane.id: _FIRST_LANE_ROW + track.row for track in self.tracks.shown if track.lane}
        self.bars = place_bars(part.work, self.axis, own_rows)
        self.tones = {kind.kind: "plain" if kind.tone == "dim" else kind.tone for kind in part.kinds}
        self.messages = [message for step in steps for _, head in step.heads for message in head.messages]
        drawn = {message.number for message in self.messages}
        self.tags = {number: tag for number, tag in part.tags if number in drawn}
        self.traced = {
            number: step for number, step in _number_traced_messages(part, viewport).items() if number in drawn
        }
        self.partition_x = next((x for x, step in self.steps if step.time >= part.cut), self.end)
        self.trunks = {arrow: x + offset for x, step in self.steps for offset, arrow in step.arrows}
        self.tails = {id(message): x - 1 for arrow, x in self.trunks.items() for message in arrow.sent}
        self.detours: list[tuple[int, int, int, str]] = []  # the first column, the column after, the row and the ink
        self.hotspots: dict[Point, Passage] = {}
        self.numbers: list[tuple[int, int, int]] = []

    def lanes_in_view(self) -> tuple[TimeLane, ...]:
        """Return the lanes without those of the agents that have left and have no message or work in view."""
        agents = {bar.span.agent for bar in self.bars}.union(*[(one.source, one.target) for one in self.messages])
        return tuple([lane for lane in self.part.lanes if lane.left < 0 or lane.id in agents]) or self.part.lanes

    def paint(self) -> Picture:
        self._draw_title()
        self._draw_partition()
        for track in self.tracks.shown:
            self._draw_lane(track)
        draw_bars(self.sheet, self.bars)
        for x, step in self.steps:
            self._draw_step(x, step)
        self._draw_detours()
        label_bars(self.sheet, self.bars)
        self._draw_axis()
        put_numbers(self.sheet, self.numbers)
        return Picture(self.sheet.lines(), self._hotspots())

    def _draw_title(self) -> None:
        part = self.part
        present = sum([lane.left < 0 for lane in part.lanes])
        sample = f" ({present} of {part.agents:,} agents)" if present < part.agents else ""
        legend = [*self._occasional_entries(), *_LEGEND]
        title = f"{part.title}{sample}"
        room = self.sheet.width - sum([entry.width for entry in legend])
        # The legend has priority over the title. If it still does not fit, the plain arrowhead needs no entry.
        if room < 0:
            legend = sorted([one for one in legend if one.sample != DELIVERED], key=lambda one: one.sample != SENDER)
        # The count of agents always stays, because the diagram would seem complete without it.
        put_title(self.sheet, title if cells(title) <= room else sample.strip(), legend)

    def _occasional_entries(self) -> list[LegendEntry]:
        """Return the legend entries for the symbols in view, other than those of every diagram."""
        steps = [step for _, step in self.steps]
        lanes = [track.lane for track in self.tracks.shown if track.lane]
        marks = {mark.glyph: mark for step in steps for _, mark in step.marks if mark.meaning not in ("", *FAULTS)}
        has_crown = any(lane.leads and lane.health == Health.UP for lane in lanes)
        candidates = (
            (
                LegendEntry(f"{REPEATS}N", "plain", "messages"),
                self.part.folds and any(REPEATS in one.label for one in steps),
            ),
            (LegendEntry(PAST_DROP, "dim", "dropped before repair"), any(one.is_past for one in self.messages)),
            (
                LegendEntry(LOST, "bad", "dropped"),
                any(one.fate in DROPPED and not one.is_past for one in self.messages),
            ),
            (LegendEntry("╱", "bad", "partition"), self.tracks.gap is not None),
            (LegendEntry(WORK, "dim", "work"), self.bars),
            (LegendEntry(_LEFT, "dim", "left"), any(lane.left >= 0 for lane in lanes)),
            (LegendEntry(CROWN, "warn", self.part.leader_title), has_crown and CROWN not in marks),
        )
        return [
            *_tag_legend(set(self.tags.values())),
            *[entry for entry, is_in_view in candidates if is_in_view],
            *[LegendEntry(glyph, mark.tone, mark.meaning) for glyph, mark in sorted(marks.items())],
        ]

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
            self._draw_outages(lane, y)
        self._draw_lifetime(lane, y)
        if lane.left >= 0:
            sheet.put(0, y, _LEFT, "dim")
        elif lane.health != Health.UP:
            sheet.put(0, y, HEALTH[lane.health], f"{HEALTH_TONE[lane.health]}!")
        elif lane.leads:
            sheet.put(0, y, CROWN, "warn!")
        ink = "dim" if lane.left >= 0 else "bad!" if lane.down >= 0 else "plain"
        sheet.put(2, y, name, "chosen!" if lane.name == self.viewport.selected else ink)
        sheet.put(self.right + 1, y, clip(clean(lane.note), _MAX_NOTE_WIDTH), lane.tone)

    def _draw_outages(self, lane: TimeLane, y: int) -> None:
        """Break the lane from each crash to the restart. The marks decide, because several can have the same time."""
        end, is_down = self.right, lane.down >= 0
        for x, step in reversed(self.steps):
            if step.label in FAULTS and any(mark.agent == lane.id for _, mark in step.marks):
                if is_down:
                    self.sheet.put(x, y, _DOWN * (end - x), "bad~2")
                end, is_down = x, step.label == "restart"
        if is_down:
            self.sheet.put(self.left, y, _DOWN * (end - self.left), "bad~2")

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
        tone = self.tones.get(step.kind, "accent") if step.arrows else step.marks[0][1].tone
        sheet.put(x, 1, step.label, f"{tone}!")
        for trunk, arrow in step.arrows:
            self._draw_arrow(x + trunk, arrow)
        for offset, head in step.heads:
            self._draw_head(x + offset, head)
        for offset, mark in step.marks:
            sheet.put(x + offset, self.row_of[mark.agent], mark.glyph.replace(LOST, f"{LOST} "), f"{mark.tone}!")

    def _draw_arrow(self, x: int, arrow: Arrow) -> None:
        """Draw the trunk in column `x`, and the tails in the column before."""
        ink = self._ink_of((arrow.sent or arrow.routed)[0])
        rows = [(self.row_of[message.source], self._end_row(x, message)) for message in arrow.routed]
        routes = {
            (start, end): Route.through([(x - 1, start), (x, start), (x, end), (x + 1, end)]) for start, end in rows
        }
        draw_lines(self.sheet, routes.values(), ink)
        for message, (start, end) in zip(arrow.routed, rows, strict=True):
            if message.number in self.traced:
                draw_lines(self.sheet, [routes[start, end]], "chosen!", heavy=True)
                self.numbers.append((self.traced[message.number], self.tails.get(id(message), x - 1), start))
        for message in arrow.sent:
            self.sheet.put(x - 1, self.row_of[message.source], self.tags.get(message.number, SENDER), ink)
        if not arrow.sent:
            first = arrow.routed[0]
            self.detours.append((self.tails.get(id(first), self.left), x, self.row_of[first.source], ink))

    def _draw_head(self, x: int, head: Head) -> None:
        """Draw a head in column `x`. Where several messages share it, it stands for the one that is traced."""
        trunk = self.trunks.get(head.arrow, self.left - 1)
        message = max(head.messages, key=lambda one: (one.number in self.traced, not one.is_past, one.index))
        y = self._end_row(trunk, message)
        ink = "chosen!" if message.number in self.traced else self._ink_of(message)
        if message.is_past:
            self.sheet.put(x, y, PAST_DROP, "dim")
        elif message.fate in DROPPED:
            self.sheet.put(x, y, f"{LOST} ", "bad!")
        else:
            self.sheet.put(x, y, DELIVERED if message.fate == "arrived" else IN_FLIGHT, ink)
        self.detours.append((trunk + 1, x, y, ink))
        has_several_tails = head.arrow in self.trunks and len({one.source for one in head.arrow.routed}) > 1
        if has_several_tails:
            self.hotspots.update({(trunk - 1, self.row_of[one.source]): one for one in head.messages})
        else:
            self.hotspots[x, y] = message

    def _draw_detours(self) -> None:
        """Draw the lines along the lanes, in the cells that are still free."""
        for start, end, y, ink in self.detours:
            for x in range(start, end):
                if self.sheet.cells[y][x] == _LANE:
                    self.sheet.put(x, y, "─", ink if "~" in ink or "!" in ink else f"{ink}~2")

    def _ink_of(self, message: Passage) -> str:
        tag = self.tags.get(message.number)
        tone = tag_ink(tag) if tag else self.tones.get(message.kind, "accent")
        return f"{tone}~3" if self.traced else tone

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
        next_free, previous = self.left, ""
        for x, step in self.steps:
            label = f"┴{format_seconds(step.time, 3 if self.part.now < 100_000_000 else 2)}s"
            if step.label and not step.is_period and label != previous and next_free <= x <= last - len(label):
                sheet.put(x, y, label, "dim")
                next_free, previous = x + max(len(label) + 2, (last - self.left) // _MAX_TICKS), label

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
