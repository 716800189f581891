"""Lay out the sequence diagram: choose the lanes, and assign each arrow and mark a row and columns.

An arrow is horizontal and is placed in the row of its arrival. Rows are therefore in event order, and heavy traffic
stays legible where slanted lines would cross.

A label that does not fit on its arrow goes to its right, else to its left, else in a separate row below.
"""

from collections.abc import Collection
from functools import lru_cache
from operator import attrgetter
from typing import NamedTuple

from engine.base.viewdata.panes import SequenceArrow, SequenceItem, SequenceLane, SequenceMark, SequenceView
from widgets.kit.text import cells, clean, clip, fitting_fields, format_seconds, shorten

MIN_LANE_PITCH = 9  # columns from one lane to the next
MAX_LANE_PITCH = 24
RIGHT_MARGIN = 7  # for the label of a mark on the last lane
_MIN_TIME_WIDTH = 8  # excluding the column of the cursor before it and one for a mark after it
TIMES_MIN_WIDTH = 36  # a narrower diagram has no time column
_LEFT_WITHOUT_TIMES = 4  # the column of the first lane in that case
LOSS_GAP = 3  # a lost message ends this many columns before its receiver's lane
_STUB_WIDTH = 26  # of an arrow whose other end has no lane, unless its label needs more
_MILLISECOND_US = 1_000

ItemKey = tuple[int, int, int]
"""The identity of an item: its event index, its note serial and its message number."""


class SequenceRow(NamedTuple):
    """The items of one millisecond that fit side by side. `after` is the index of the last event up to this row."""

    items: tuple[SequenceItem, ...]
    time: str
    after: int
    is_caption: bool = False  # the row holds only the label of the item above


class ItemPlacement(NamedTuple):
    """The first and last column of an item, and the label that starts beside or below it in column `x`."""

    first: int
    last: int
    x: int = 0
    text: str = ""
    is_below: bool = False


class Emphasis(NamedTuple):
    """The items and lane segments to draw with heavy lines."""

    items: frozenset[ItemKey] = frozenset()
    lane_segments: tuple[tuple[int, int, int], ...] = ()  # agent, first row, last row
    selected: ItemKey | None = None


NO_EMPHASIS = Emphasis()


def item_key(item: SequenceItem) -> ItemKey:
    """Return the key that identifies `item` in successive views."""
    if isinstance(item, SequenceArrow):
        return item.index, 0, item.number
    return item.index, item.serial, 0


def first_lane_column(view: SequenceView, width: int) -> int:
    """Return the column of the first lane. The time column precedes it if `width` allows."""
    return (
        max(_MIN_TIME_WIDTH, cells(format_seconds(view.now, 3))) + 2
        if width >= TIMES_MIN_WIDTH
        else _LEFT_WITHOUT_TIMES
    )


def max_lanes(width: int, left: int) -> int:
    """Return how many lanes fit in `width` cells if the first is in column `left`."""
    return max(1, 1 + (width - left - RIGHT_MARGIN) // MIN_LANE_PITCH)


def choose_lanes(view: SequenceView, width: int, shown: Collection[int] = ()) -> tuple[SequenceLane, ...]:
    """Return the lanes to show, sorted by agent id.

    The view lists lanes by importance. To keep lanes from flickering, one whose id is in `shown` stays while its rank
    is below 1.5 times the number of lanes that fit.
    """
    lanes, room = view.lanes, max_lanes(width, first_lane_column(view, width))
    if len(lanes) <= room:
        return tuple(sorted(lanes, key=attrgetter("id")))
    chosen = [lane for rank, lane in enumerate(lanes) if rank == 0 or (lane.id in shown and rank < room * 3 // 2)][
        :room
    ]
    chosen_ids = {lane.id for lane in chosen}
    chosen += [lane for lane in lanes if lane.id not in chosen_ids][: room - len(chosen)]
    return tuple(sorted(chosen, key=attrgetter("id")))


class SequenceLayout:
    """The rows and lane columns of a view at one width."""

    def __init__(
        self, view: SequenceView, lanes: tuple[SequenceLane, ...], width: int, max_in_flight: int = 12
    ) -> None:
        """Lay out `view` with at most `max_in_flight` of its messages in flight."""
        self.view = view
        self.lanes = lanes
        self.width = width
        count = max(1, len(lanes))
        self.left = first_lane_column(view, width)
        self.pitch = max(MIN_LANE_PITCH, min(MAX_LANE_PITCH, (width - self.left) // count))
        self.column = {lane.id: self.left + position * self.pitch for position, lane in enumerate(lanes)}
        shown = [item for item in view.items if self._is_shown(item)]
        past_count = sum(item.index > 0 or isinstance(item, SequenceMark) for item in shown)
        self.items = shown[: past_count + max_in_flight]
        self.rows: list[SequenceRow] = []
        self.row_of: dict[ItemKey, int] = {}
        self._row_of_event: dict[int, int] = {}
        self._placements: dict[tuple[object, ...], ItemPlacement] = {}
        self._lay_out()

    def _is_shown(self, item: SequenceItem) -> bool:
        column, chosen = self.column, self.view.chosen
        if isinstance(item, SequenceMark):
            return item.agent < 0 or item.agent in column
        if item.source in column and item.target in column:
            return True
        return (item.source in chosen and item.source in column) or (item.target in chosen and item.target in column)

    def _lay_out(self) -> None:
        group: list[SequenceItem] = []
        taken: list[tuple[int, int]] = []
        previous_time, last_event = "", 0
        group_in_flight = False
        for item in self.items:
            left, right = self.span(item)
            is_in_flight = isinstance(item, SequenceArrow) and item.fate == "moving"
            joins = (
                bool(group)
                and not is_in_flight
                and item.time // _MILLISECOND_US == group[-1].time // _MILLISECOND_US
                and all(right <= start or left >= end for start, end in taken)
                and all(item.cause != member.index or item.index == member.index for member in group)
            )
            if group and not joins:
                previous_time = self._append_row(group, previous_time, last_event, group_in_flight)
                group, taken = [], []
            group.append(item)
            taken.append((left, right))
            last_event = max(last_event, item.index)
            group_in_flight = is_in_flight
        if group:
            self._append_row(group, previous_time, last_event, group_in_flight)

    def _append_row(self, group: list[SequenceItem], previous_time: str, last_event: int, group_in_flight: bool) -> str:
        time = "" if group_in_flight else format_seconds(group[0].time, 3)
        number = len(self.rows)
        self.rows.append(SequenceRow(tuple(group), time if time != previous_time else "", last_event))
        for item in group:
            self.row_of[item_key(item)] = number
            if item.index and not (isinstance(item, SequenceMark) and item.serial):
                self._row_of_event[item.index] = number
        if self.placement(group[0]).is_below:
            self.rows.append(SequenceRow((group[0],), "", last_event, is_caption=True))
        return time

    def span(self, item: SequenceItem) -> tuple[int, int]:
        """Return the first and last column of an item with its label. Arrows may share the lanes at their ends."""
        first, last, x, text, is_below = self.placement(item)
        if is_below:
            return 0, self.width
        return (min(first, x) - 1, max(last, x + cells(text)) + 1) if text else (first, last)

    def placement(self, item: SequenceItem) -> ItemPlacement:
        """Return the placement of `item`. Similar items share a cached result."""
        if isinstance(item, SequenceMark):
            key: tuple[object, ...] = item.agent, item.kind, item.serial > 0 or item.text
        else:
            key = item.source, item.target, item.label, item.fate, item.reason
        return self._placements.get(key) or self._placements.setdefault(key, self._compute_placement(item))

    def _compute_placement(self, item: SequenceItem) -> ItemPlacement:
        if isinstance(item, SequenceMark):
            if item.agent < 0:
                return ItemPlacement(0, self.width)
            first = last = self.column[item.agent]
            return _place_label(
                first, last, (mark_label(item), mark_label(item).partition(", ")[0]), self.left, self.width
            )
        first, last, room = self.arrow_extent(item)
        label = clean(item.label)
        labels: tuple[str, ...] = (item.reason, item.reason.partition(" since ")[0], item.fate) if item.reason else ()
        if cells(label) > room:
            labels = (*[f"{label}: {reason}" for reason in labels], label)
        elif labels:
            # A stub ends in an agent's name. Parentheses keep the reason from reading as a sentence about that agent.
            is_stub = item.source not in self.column or item.target not in self.column
            labels = (*[f"({reason})" if is_stub else reason for reason in labels], "")
        return _place_label(first, last, labels or ("",), self.left, self.width)

    def arrow_extent(self, item: SequenceArrow) -> tuple[int, int, int]:
        """Return the first and last column of an arrow, and the number of cells available for its label."""
        ends = sorted([self.column[end] for end in (item.source, item.target) if end in self.column])
        if len(ends) == 2:
            room = ends[1] - ends[0] - 2
            if item.fate == "moving":  # the label must fit on one side of the moving head
                room = (room - 2) // 2
            return ends[0], ends[1], room - (LOSS_GAP - 1) * (item.fate in ("lost", "cut"))
        x = ends[0]
        overhead = cells(self.hidden_end_name(item)) + 6
        wanted = max(overhead + cells(clean(item.label)), 0 if item.reason else _STUB_WIDTH)
        right, left = min(wanted, self.width - x - 1), min(wanted, x - self.left)
        return (x, x + right, right - overhead) if right >= left else (x - left, x, left - overhead)

    def hidden_end_name(self, item: SequenceArrow) -> str:
        """Return the name of the sender or receiver that has no lane."""
        name = clean(item.receiver if item.source in self.column else item.sender)
        return shorten(name, max(4, (self.width - self.left) // 2 - 4))

    def item_at(self, row: int, x: int) -> SequenceItem:
        """Return the item in `row` that is nearest to column `x`."""
        return min(self.rows[row].items, key=lambda item: _distance_to_span(x, *self.span(item)))

    def emphasis(self, path: Collection[int] = (), selected: ItemKey | None = None) -> Emphasis:
        """Return the heavy parts for a causal `path` of event indices and the `selected` item.

        The sender's lane is heavy from the row in which the message was sent to the row in which it arrived.
        """
        heavy: set[ItemKey] = set()
        lane_segments: list[tuple[int, int, int]] = []
        for item in self.items:
            key = item_key(item)
            on_path = item.index in path and not (isinstance(item, SequenceMark) and item.serial)
            if not on_path and key != selected:
                continue
            heavy.add(key)
            cause = item.cause
            origin = self._row_of_event.get(cause) if cause and (key == selected or cause in path) else None
            if origin is None or (isinstance(item, SequenceMark) and (item.serial or item.agent < 0)):
                continue
            lane = item.source if isinstance(item, SequenceArrow) else item.agent
            if lane in self.column and origin < self.row_of[key]:
                lane_segments.append((lane, origin, self.row_of[key]))
        return Emphasis(frozenset(heavy), tuple(lane_segments), selected)


@lru_cache(maxsize=1024)
def _place_label(first: int, last: int, labels: tuple[str, ...], left: int, width: int) -> ItemPlacement:
    """Place the first of `labels` that fits beside columns `first` to `last`, or else the last one below them."""
    for text in labels:
        if not text or last + 2 + cells(text) <= width:
            return ItemPlacement(first, last, last + 2, text)
        if first - 1 - cells(text) >= left:
            return ItemPlacement(first, last, first - 1 - cells(text), text)
    text = clip(labels[-1], width - 1)
    return ItemPlacement(first, last, min(first + 1, width - cells(text)), text, is_below=True)


def _distance_to_span(x: int, left: int, right: int) -> int:
    return max(left - x, x - right, 0)


def mark_label(item: SequenceMark) -> str:
    """Return the text beside a mark's glyph."""
    text = clean(item.text)
    if item.kind in ("timer", "command"):
        return text
    if item.kind == "start":
        return "start"
    kind = clean(item.kind)
    return f"{kind} {text}" if item.agent < 0 and text else kind


def message_label(item: SequenceArrow, room: int) -> str:
    """Return a message's label and as many of its fields as fit in `room` cells, or "" if the label does not fit."""
    label = clean(item.label)
    return "" if cells(label) > room else label + fitting_fields(item.summary.fields, room - cells(label))


def format_lane_count(shown: int, total: int) -> str:
    """Return a text such as `4 of 12 agents`, or "" if every agent has a lane."""
    return "" if shown >= total else f"{shown} of {total:,} agents"
