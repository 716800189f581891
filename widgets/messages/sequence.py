"""The sequence view of the Messages pane: one lane per agent, time running down, and one arrow per message."""

from collections.abc import Collection
from typing import Any, ClassVar

from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.duration import brief_duration
from engine.base.viewdata.panes import SequenceArrow, SequenceItem, SequenceMark, SequenceView
from widgets.kit.clickable import hint_line
from widgets.kit.glyphs import CURSOR
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, clean, first_fitting, fitting_fields, format_count, format_seconds, line_cells
from widgets.messages.sequence_drawing import draw_header, draw_row, row_cache_key
from widgets.messages.sequence_layout import (
    NO_EMPHASIS,
    Emphasis,
    ItemKey,
    SequenceLayout,
    choose_lanes,
    format_lane_count,
    item_key,
)

_EMPTY = SequenceView(lanes=(), items=(), chosen=(), agents=0, total=0, now=0)
_HINTS = (
    " {sequence.up} select a message · {sequence.page_up}/{sequence.page_down} scroll · {why} why",
    " {sequence.up} select a message · {why} why",
    " {sequence.up} select",
)


class SequencePane(LineList, can_focus=True, inherit_bindings=False):
    """The sequence diagram. It follows new events until the user selects or scrolls; Escape resumes following.

    The selection and a causal path are drawn with heavy lines. If a new view has dropped the item that the user is
    looking at, the diagram stays frozen until following resumes.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up,k", "cursor_up", "Up", show=False, id="sequence.up", tooltip="Select the previous message"),
        Binding("down,j", "cursor_down", "Down", show=False, id="sequence.down", tooltip="Select the next message"),
        Binding(
            "pageup",
            "page_up",
            "Page up",
            show=False,
            key_display="PgUp",
            id="sequence.page_up",
            tooltip="Scroll up one page",
        ),
        Binding(
            "pagedown",
            "page_down",
            "Page down",
            show=False,
            key_display="PgDn",
            id="sequence.page_down",
            tooltip="Scroll down one page",
        ),
        Binding(
            "escape", "follow", "Follow", show=False, id="sequence.follow", tooltip="Deselect and follow new events"
        ),
    ]

    class Selected(Message):
        """Posted when the user selects the arrow or mark of event `index`. The index is 0 for a message in flight."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    class LanesChanged(Message):
        """Posted when the number of lanes or of agents changes."""

    def __init__(self, *, detail: bool = True, id: str | None = None) -> None:
        super().__init__(header=1, footer=int(detail), has_cursor=False, follows=True, id=id)
        self._view = _EMPTY
        self._diagram = SequenceLayout(_EMPTY, (), 1)
        self._selected_item: SequenceItem | None = None
        self._path: frozenset[int] = frozenset()
        self._emphasis: Emphasis = NO_EMPHASIS
        self._lane_counts = (0, 0)  # lanes and agents, as of the last LanesChanged

    @property
    def selected_event(self) -> int | None:
        """The index of the selected event. None if there is no selection or it is a message in flight."""
        return self._selected_item.index or None if self._selected_item is not None else None

    @property
    def selected_in_flight(self) -> SequenceArrow | None:
        """The selected message, if it is in flight."""
        item = self._selected_item
        return item if isinstance(item, SequenceArrow) and not item.index else None

    @property
    def causal_path(self) -> frozenset[int]:
        """The indices of the events on the highlighted causal path."""
        return self._path

    @causal_path.setter
    def causal_path(self, indices: Collection[int]) -> None:
        if frozenset(indices) != self._path:
            self._path = frozenset(indices)
            self._update_emphasis()

    @property
    def corner(self) -> str:
        """The lane count for the title bar, or "" if every agent has a lane."""
        return format_lane_count(len(self._diagram.lanes), self._view.agents)

    def show(self, view: SequenceView) -> None:
        """Draw `view`, keeping the scroll position unless the diagram is following new events."""
        old = self._view
        has_other_agent = view.chosen != old.chosen and self._selection_owner not in view.chosen
        is_new_subject = view.total < old.total or has_other_agent or view.only != old.only
        if is_new_subject and not self.following:
            self._resume_following()
        anchor = None if self.following else self._scroll_anchor()
        if anchor is not None and anchor not in map(item_key, view.items):
            return
        self._view = view
        self._lay_out()
        if anchor is not None:
            self.top = self._diagram.row_of.get(anchor, self.top)
        self.rows_changed()

    @property
    def _selection_owner(self) -> int | None:
        """The agent of the selected item. Selecting the item also selects this agent, which must not deselect it."""
        item = self._selected_item
        if item is None:
            return None
        return item.target if isinstance(item, SequenceArrow) else item.agent

    @property
    def _selected_key(self) -> ItemKey | None:
        return None if self._selected_item is None else item_key(self._selected_item)

    def _scroll_anchor(self) -> ItemKey | None:
        """Return the key of the item to keep in place: the selected one, or else the topmost."""
        if self._selected_item is not None:
            return item_key(self._selected_item)
        rows = self._diagram.rows
        return item_key(rows[self.top].items[0]) if self.top < len(rows) else None

    def select(self, index: int) -> None:
        """Select the arrow or mark of event `index`, if it is shown, without posting a message."""
        self._select_item(
            next((candidate for candidate in self._diagram.items if candidate.index == index), None), announce=False
        )

    def _lay_out(self) -> None:
        width = max(1, self.size.width - 1)
        shown = [lane.id for lane in self._diagram.lanes]
        before = self._lane_counts
        self._diagram = SequenceLayout(
            self._view, choose_lanes(self._view, width, shown), width, max(2, self.visible_rows // 4)
        )
        self.rows = len(self._diagram.rows)
        if (key := self._selected_key) is not None:
            self._selected_item = next((item for item in self._diagram.items if item_key(item) == key), None)
        self._emphasis = self._diagram.emphasis(self._path, self._selected_key)
        self._lane_counts = (len(self._diagram.lanes), self._view.agents)
        if self._lane_counts != before:
            self.post_message(self.LanesChanged())

    def _update_emphasis(self) -> None:
        self._emphasis = self._diagram.emphasis(self._path, self._selected_key)
        self._refresh_changed()

    # Selection

    def _select_item(self, item: SequenceItem | None, *, announce: bool = True) -> None:
        self._selected_item = item
        if item is not None:
            row = self._diagram.row_of[item_key(item)]
            self.reveal(row)
            self.following = False
        self._update_emphasis()
        if item is not None and announce:
            self.post_message(self.Selected(item.index))

    def _move_by(self, by: int) -> None:
        items = self._diagram.items
        if not items:
            return
        if (key := self._selected_key) is None:
            target = self._last_visible_index()
        else:
            position = next(
                (position for position, candidate in enumerate(items) if item_key(candidate) == key), len(items) - 1
            )
            target = max(0, min(len(items) - 1, position + (1 if by > 0 else -1)))
        self._select_item(items[target])

    def _last_visible_index(self) -> int:
        """Return the position of the last visible item that is not in flight, or 0."""
        bottom = self.top + self.visible_rows
        row_of = self._diagram.row_of
        for position in range(len(self._diagram.items) - 1, -1, -1):
            item = self._diagram.items[position]
            if item.index and row_of[item_key(item)] < bottom:
                return position
        return 0

    def clear_selection(self) -> None:
        """Clear the selection without posting a message."""
        if self._selected_item is not None:
            self.action_follow()

    def _resume_following(self) -> None:
        self._selected_item = None
        self.following = True

    def action_follow(self) -> None:
        """Clear the selection and the causal path, and follow new events."""
        self._resume_following()
        self._path = frozenset()
        self._update_emphasis()
        self.rows_changed()

    def action_page_up(self) -> None:
        self.scroll_rows(self.top - max(1, self.visible_rows - 1))

    def action_page_down(self) -> None:
        self.scroll_rows(self.top + max(1, self.visible_rows - 1))

    def on_click(self, event: events.Click) -> None:
        """Select the item nearest to the pointer."""
        row = self.row_at(event.y)
        if event.button != 1 or row is None or event.x >= self.size.width - 1:
            return
        event.stop()
        self._select_item(self._diagram.item_at(row, event.x))

    # Drawing

    def on_resize(self) -> None:
        """Choose the lanes that fit."""
        self._lay_out()
        super().on_resize()

    def placeholder(self) -> str:
        if self._view.only and not self._view.lanes:
            return f'No agents match "{self._view.only}".'
        return "No events yet."

    def header_key(self) -> Any:
        return self._diagram.lanes, self._view.agents, self._view.chosen, self._selected_item, self.following, self.rows

    def draw_header(self, y: int, width: int) -> Line:
        return draw_header(self._diagram)

    def draw_footer(self, y: int, width: int) -> Line:
        """Return the details of the selection, or else a key hint."""
        if self._selected_item is not None:
            return describe_item(self._selected_item, width)
        if not self.shows_keys:
            return []
        if not self.following:
            return hint_line(" {sequence.follow} follow new events", self.key_of)
        return first_fitting((hint_line(hint, self.key_of) for hint in _HINTS), width, []) if self.rows else []

    def row_key(self, index: int) -> Any:
        return self._diagram.lanes, row_cache_key(self._diagram, index, self._emphasis), self._is_selected(index)

    def _is_selected(self, index: int) -> bool:
        return self._selected_item is not None and self._diagram.row_of.get(item_key(self._selected_item)) == index

    def draw_row(self, index: int, width: int) -> Line:
        """Return a row of the diagram, with the cursor if it holds the selection."""
        line = draw_row(self._diagram, index, self._emphasis)
        if self._is_selected(index):
            text, ink = line[0]
            line = [(CURSOR, "chosen!"), (text[1:], ink), *line[1:]]
        return line


def describe_item(item: SequenceItem, width: int) -> Line:
    """Return the details of an arrow or a mark in one line of `width` cells."""
    if isinstance(item, SequenceMark):
        line: Line = [
            (f" #{format_count(item.index)} ", "dim"),
            (f"{clean(item.kind)} ", "title!"),
            (f"{clean(item.who)} " if item.who else "", "plain"),
            (f"at {format_seconds(item.time, 3)}s", "dim"),
            (_cause_suffix(item), "dim"),
        ]
        if item.text:
            line.append((f"  {clean(item.text)}", "plain"))
        return line
    return _describe_message(item, width)


def _describe_message(item: SequenceArrow, width: int) -> Line:
    latency = brief_duration(item.time - item.sent)
    time = f"{format_seconds(item.time, 3)}s"
    number = f"m{item.number}" if item.fate == "moving" else f"#{format_count(item.index)}"
    match item.fate:
        case "moving":
            outcome = f"due {time}"
        case "lost" | "cut" | "dropped":
            outcome = f"{item.reason} at {time}"
        case "held":
            outcome = f"arrived {time}, {item.reason}"
        case _:
            outcome = f"arrived {time}"
    ink = "dim" if item.fate in ("arrived", "moving") else "bad"
    line: Line = [
        (f" {number} ", "dim"),
        (f"{clean(item.label)} ", "title!"),
        (f"{clean(item.sender)} → {clean(item.receiver)} ", "plain"),
        (f"sent {format_seconds(item.sent, 3)}s, {outcome} ({latency})", ink),
        (_cause_suffix(item), "dim"),
    ]
    return [*line, (" " + fitting_fields(item.summary.fields, width - line_cells(line) - 1), "plain")]


def _cause_suffix(item: SequenceItem) -> str:
    return f", caused by #{format_count(item.cause)}" if item.cause and item.cause != item.index else ""
