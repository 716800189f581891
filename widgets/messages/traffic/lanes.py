"""The lanes: one row for each kind of message, such as `m-1 ━━━━cfp━━━▶ 6 contractors`."""

from __future__ import annotations

import math
from collections.abc import Collection, Sequence
from enum import IntEnum
from operator import itemgetter
from typing import NamedTuple

from engine.base.duration import SECOND
from engine.base.viewdata.panes import NetworkView
from engine.base.viewdata.passages import DROPPED, Lane, Passage
from widgets.kit.glyphs import LOST
from widgets.kit.text import Line, cells, clean, clip, fit_line, format_count, line_cells
from widgets.messages.traffic.groups import name_agents, whole_names, widest_group_name
from widgets.messages.traffic.track import HELD, LaneTrack
from widgets.messages.traffic.trails import GLOW_S, Pace, Trail, trails_of

WALL = "╱"
"""The mark of the receivers behind a partition, as in the picture."""
ACTIVE_S = 3
"""A kind keeps its row among too many for this many real seconds after its last message."""
SILENT_S = 2
"""After this many real seconds without a message, a lane says how long ago the last one was."""
_CORE_LANES = 3
_TRACK_MARGIN = 2  # cells of a track that its label leaves free
_COMFORTABLE_MARGIN = 8  # the same, before the ends may be wider than one name
_MIN_END_WIDTH = 6
_MIN_GROUP_WIDTH = 3  # as in `(6)`
_GROUP_END_WIDTH = 7  # as in `6 peers`
_MAX_END_WIDTH = 24
_LOSS_NOTE_WIDTH = 8  # cells that a wide lane adds to the receivers, for those that a message did not reach


class _Claim(IntEnum):
    """Why a kind should have a row, from the best reason to the worst."""

    CORE = 0
    NEW = 1  # it has just started
    ACTIVE = 2
    IDLE = 3  # it is part of the protocol, so its silence shows a fault
    BACKGROUND = 4
    NONE = 5


class LaneColumns(NamedTuple):
    """The widths of a lane's parts. With a `hub`, its name heads the lanes, which then have no left column."""

    left: int
    track: int
    right: int
    has_short_labels: bool = False
    hub: int | None = None

    @property
    def track_start(self) -> int:
        """The column at which the track starts."""
        return self.left + 1 if self.left else 0


class DrawnLane(NamedTuple):
    """A lane's row, with what a click on it can refer to."""

    line: Line
    columns: LaneColumns
    track: LaneTrack
    trails: Sequence[Trail]
    left_agents: Collection[int]
    right_agents: Collection[int]

    def agent_at(self, column: int) -> int | None:
        """Return the agent that is named alone in a column of the row."""
        is_right = column > self.columns.track_start + self.columns.track
        agents = self.left_agents if column < self.columns.left else self.right_agents if is_right else ()
        return min(agents) if len(agents) == 1 else None

    def trail_at(self, column: int) -> Trail | None:
        """Return the trail in a column of the row whose head is nearest, preferring a message in flight."""
        column -= self.columns.track_start
        hits = []
        for trail in reversed(self.trails):
            tail, head = self.track.column_of(trail.tail), self.track.column_of(trail.head)
            if min(tail, head - 1) <= column <= max(tail, head + 1):
                hits.append(((trail.has_stopped, abs(head - column)), trail))
        return min(hits, key=itemgetter(0))[1] if hits else None


def choose_lanes(lanes: Sequence[Lane], rows: int, now: int, pace: Pace) -> list[Lane]:
    """Return the lanes that get one of `rows`, in their order.

    The first few kinds that the scenario declares always have a row. The others give way from the last one on, so
    that a view change replaces the last lane and the rest stay in place.
    """
    since = now - ACTIVE_S * pace.second
    total_rate = math.fsum([lane.rate for lane in lanes])
    core = [lane.kind for lane in lanes if lane.is_declared and not lane.is_background][:_CORE_LANES]

    def rank(index: int) -> tuple[_Claim, int]:
        lane = lanes[index]
        return _Claim.CORE if lane.kind in core else _claim_of(lane, since, total_rate), index

    return [lanes[index] for index in sorted(sorted(range(len(lanes)), key=rank)[: max(0, rows)])]


def _claim_of(lane: Lane, since: int, total_rate: float) -> _Claim:
    """Rank a lane. A background kind that is most of the traffic counts as an ordinary one."""
    if lane.is_background and 2 * lane.rate <= total_rate:
        return _Claim.BACKGROUND if lane.rate else _Claim.NONE
    if lane.messages and lane.messages[-1].due >= since:
        return _Claim.NEW if lane.messages[0].sent >= since else _Claim.ACTIVE
    return _Claim.IDLE if lane.is_declared else _Claim.NONE


def plan_lane_columns(view: NetworkView, lanes: Sequence[Lane], width: int, *, may_have_hub: bool) -> LaneColumns:
    """Divide `width` cells so that names and labels are whole. Names outrank full labels, and those outrank groups."""
    name = min(_MAX_END_WIDTH, max([_MIN_END_WIDTH, *map(cells, view.names)]))
    full = max([cells(clean(lane.label)) for lane in lanes], default=0)
    short = max([cells(clean(lane.short_label)) for lane in lanes], default=0)
    is_tight = 2 * (max(name, _GROUP_END_WIDTH) + 1) + short + _TRACK_MARGIN >= width
    if is_tight and may_have_hub and len(view.hubs) == 1 and all(_is_one_way(lane, *view.hubs) for lane in lanes):
        spoke = max([_MIN_END_WIDTH, *[cells(node.name) for node in view.nodes if node.id not in view.hubs]])
        right = max(spoke, min(width - 1 - full - _COMFORTABLE_MARGIN // 2, widest_group_name(view)))
        if (track := width - 1 - right) >= short + _TRACK_MARGIN:
            return LaneColumns(0, track, right, full + _TRACK_MARGIN > track, view.hubs[0])
    for label in (full, short):
        if 2 * (name + 1) + label + _TRACK_MARGIN + (label > short) <= width:
            room = width - 2 - label - _COMFORTABLE_MARGIN
            narrowest = min(_GROUP_END_WIDTH, (width - 2 - label - _TRACK_MARGIN - 1) // 2)
            end = max(name, narrowest, min(room // 2, _MAX_END_WIDTH, widest_group_name(view)))
            right = end + min(_LOSS_NOTE_WIDTH, max(0, room - 2 * end) // 3)
            return LaneColumns(end, width - 2 - end - right, right, has_short_labels=label < full)
    end = max(1, min(name, max(width // 5, (width - 2 - short - _TRACK_MARGIN) // 2)))
    return LaneColumns(end, width - 2 - 2 * end, end, has_short_labels=True)


def _is_one_way(lane: Lane, hub: int) -> bool:
    """Return whether all messages of a lane come from `hub`, or all go to it."""
    return all(one.source == hub for one in lane.messages) or all(one.target == hub for one in lane.messages)


def _with_room_for_names(
    view: NetworkView, columns: LaneColumns, senders: Collection[int], receivers: Collection[int], label_width: int
) -> LaneColumns:
    """Shorten the track of a lane in which a name is wider than its column, provided that the label still fits."""
    left, right = [cells(view.names[min(end)]) if len(end) == 1 else _MIN_GROUP_WIDTH for end in (senders, receivers)]
    if left <= columns.left and right <= columns.right:
        return columns
    room = columns.left + columns.track + columns.right
    for ends in (max(left, columns.left), max(right, columns.right)), (left, right):
        if room - sum(ends) >= label_width + _TRACK_MARGIN:
            return columns._replace(left=ends[0], track=room - sum(ends), right=ends[1])
    return columns


def lane_ink(lane: Lane) -> str:
    """Return the ink of a lane's trails. Red is reserved for drops."""
    if lane.is_background:
        return "dim"
    return {"dim": "plain", "bad": "rose"}.get(lane.tone, lane.tone)


def draw_lane(view: NetworkView, lane: Lane, columns: LaneColumns, pace: Pace, *, top_rate: float) -> DrawnLane:
    """Draw a lane with its trails, or with its rate as a share of `top_rate`."""
    burst = _latest_burst(lane, view.now, pace)
    senders, receivers = {message.source for message in burst}, {message.target for message in burst}
    if columns.has_short_labels and columns.left:
        columns = _with_room_for_names(view, columns, senders, receivers, cells(lane.short_label))
    is_reversed = columns.hub is not None and all(message.source != columns.hub for message in burst)
    silence = view.now - max([message.due for message in burst], default=view.now)
    is_silent = silence >= SILENT_S * pace.second and not pace.shows_rates
    label = clip(clean(lane.short_label if columns.has_short_labels else lane.label), columns.track - 2)
    track = LaneTrack(columns.track, label, lane_ink(lane), is_reversed=is_reversed)
    trails = [] if pace.shows_rates else trails_of(burst, view.now, pace.glow, track.loss_position)
    track.draw_trails(trails, pace.glow)
    is_lit = bool(trails)
    if pace.shows_rates:
        track.draw_bar(lane.rate / top_rate if top_rate else 0)
        right = _rate(lane, columns.right)
    elif is_silent:
        right = _silence(view, senders if is_reversed else receivers, silence, columns.right)
    elif is_reversed:
        right = _end(view, senders, columns.right, is_lit=is_lit)
    else:
        right = _receivers(view, burst, columns.right, is_lit=is_lit)
    gap: Line = [(" ", "plain")] if line_cells(right) <= columns.right else []
    line = [*track.line(is_silent=is_silent), *fit_line([*gap, *right], columns.right + 1)]
    if columns.left:
        left = _end(view, senders, columns.left, is_lit=is_lit)
        line = [(" " * (columns.left - line_cells(left)), "plain"), *left, (" ", "plain"), *line]
    return DrawnLane(line, columns, track, trails, senders, senders if is_reversed else receivers)


def _latest_burst(lane: Lane, now: int, pace: Pace) -> list[Passage]:
    """Return the messages that have a trail, with the rest of their broadcasts, or else the last ones that ended."""
    sends = {(message.source, message.sent) for message in lane.messages if message.due + pace.glow > now}
    if sends or not lane.messages:
        return [message for message in lane.messages if (message.source, message.sent) in sends]
    since = lane.messages[-1].due - GLOW_S * pace.second
    return [message for message in lane.messages if message.due > since]


def _end(view: NetworkView, agents: Collection[int], width: int, *, is_lit: bool) -> Line:
    return [(name_agents(view, agents, width), _end_ink(is_lit=is_lit))]


def _end_ink(*, is_lit: bool) -> str:
    return "plain" if is_lit else "dim~2"


def _receivers(view: NetworkView, burst: Sequence[Passage], width: int, *, is_lit: bool) -> Line:
    """Name the receivers. Those that a message did not reach follow a mark, and take the room if there is little.

    The result is one cell wider than `width` if the mark needs the gap before the column.
    """
    dropped = [message for message in burst if message.fate in DROPPED]
    failed = dropped or [message for message in burst if message.fate == "held"]
    missed = {message.target for message in failed}
    reached = {message.target for message in burst} - missed
    if not missed:
        return _end(view, reached, width, is_lit=is_lit)
    mark, ink, outcome = (LOST, "bad", "lost") if dropped else (HELD, "warn", "held")
    if dropped and all(message.fate == "cut" for message in dropped):  # the receivers themselves are not at fault
        mark = WALL
    options = [*whole_names(view, missed, lists_names=True)[:2], f"{len(failed)} {outcome}"]
    note = mark + next((text for text in options if cells(text) <= width), name_agents(view, missed, width))
    options = [*whole_names(view, reached), f"{len(reached)} ok"] if reached else []
    others = next((f"{text} " for text in options if cells(text) + 1 + cells(note) <= width), "")
    return [(others, _end_ink(is_lit=is_lit)), (note, ink if is_lit else f"{ink}~2")]


def _silence(view: NetworkView, agents: Collection[int], silence: int, width: int) -> Line:
    """Say how long ago the last message ended, after the `agents` of that end if they fit."""
    text = f"{_format_age(silence / SECOND)} ago"
    if len(text) > width:
        return _end(view, agents, width, is_lit=False)
    named = next((f"{one}, " for one in whole_names(view, agents) if cells(one) + 2 + len(text) <= width), "")
    return [(named, _end_ink(is_lit=False)), (text, "dim")]


def _format_age(seconds: float) -> str:
    if seconds < 1:
        return f"{seconds:.1g}s"
    return f"{seconds:.0f}s" if seconds < 100 else f"{seconds / 60:.0f}m"


def _rate(lane: Lane, width: int) -> Line:
    """Give the messages per virtual second, and the share of them that is dropped."""
    rate = f"{format_count(round(lane.rate))}/s" if lane.rate >= 10 or not lane.rate else f"{lane.rate:.2g}/s"
    if not lane.drop_rate:
        return [(rate, "plain" if lane.rate else "dim")]
    notes = f" {LOST}{lane.drop_rate / lane.rate:.0%}", f" {LOST}", ""
    return [(rate, "plain"), (next(note for note in notes if not note or len(rate + note) <= width), "bad")]
