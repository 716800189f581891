"""The log view of the Messages pane: the event trace, newest last. Only the visible lines are formatted."""

from bisect import bisect_left
from collections import deque
from collections.abc import Sequence
from typing import Any

from textual.message import Message

from engine.base.viewdata.panes import LogLine, LogView
from widgets.kit.glyphs import EVENT_TONE, UNKNOWN, event_glyph
from widgets.kit.line_list import LineList
from widgets.kit.palette import FAULT_TONES, text_ink
from widgets.kit.text import (
    Line,
    cells,
    clean,
    clip,
    clip_words,
    fit,
    fitting_fields,
    format_count,
    format_seconds,
    line_cells,
)

_FILTER_BATCH = 256  # lines that the filter checks per refresh
_MIN_KIND_WIDTH = 9
_MAX_KIND_WIDTH = 12
_MIN_SUMMARY_WIDTH = 24  # reserved before the kind and the index get any columns
_EMPTY = LogView(lines=(), total=0)


class LogPane(LineList):
    """The event log. It follows new events until the user scrolls up; `ctrl+end` resumes following."""

    class EventSelected(Message):
        """Posted when the user selects event `index`."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    class EventOpened(Message):
        """Posted on Enter or a double click on event `index`."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(follows=True, id=id)
        self._view = _EMPTY
        self.filter = ""
        self._matches: deque[LogLine] = deque()
        self._newest_filtered: LogLine | None = None  # the filter has checked the lines up to this one
        self._oldest_filtered: LogLine | None = None  # if set, the lines before it are still unchecked
        self._selected: LogLine | None = None
        self._scanning = False
        self._reset_column_widths()

    def _reset_column_widths(self) -> None:
        self._agent_width = 0
        self._peer_width = 0
        self._time_width = 0
        self._index_width = 0
        self._kind_width = 0

    @property
    def selected_event(self) -> int | None:
        """The index of the selected event, or None."""
        return self._selected.index if self._selected is not None else None

    def show(self, view: LogView) -> None:
        """Draw `view`, keeping the scroll position unless the log is following new events."""
        old = self._view
        self._view = view
        if view.total < old.total:  # another run, or a rewind
            self._restart_filter()
            self._reset_column_widths()
            self.following = True
            self._selected = None
            self.cursor = None
        top = None if self.following or not self.rows else self._line_at(self.top, old)
        if self.filter:
            self._filter_new_lines()
        self.rows = len(self._matches) if self.filter else len(view.lines)
        if top is not None:
            self.top = _index_of_line(self._lines, top)
        self._restore_cursor()
        self.rows_changed()

    def set_filter(self, text: str) -> None:
        """Show only the lines that have `text` in their kind, agents, summary or message kind, ignoring case."""
        text = text.strip().casefold()
        if text == self.filter:
            return
        self.filter = text
        self.following = True
        self._restart_filter()
        self.clear_cache()
        self.show(self._view)

    # Filtering

    def _restart_filter(self) -> None:
        self._matches.clear()
        self._newest_filtered = self._oldest_filtered = None

    def _filter_new_lines(self) -> None:
        """Apply the filter to at most one batch of the newest lines, and schedule the older ones."""
        lines = self._view.lines
        if not lines:
            self._restart_filter()
            return
        newest = self._newest_filtered
        new_lines: list[LogLine] = []
        for position in range(len(lines) - 1, max(-1, len(lines) - 1 - _FILTER_BATCH), -1):
            line = lines[position]
            if newest is not None and (line.index < newest.index or line == newest):
                first = lines[0].index
                while self._matches and self._matches[0].index < first:
                    self._matches.popleft()
                break
            new_lines.append(line)
        else:  # the batch did not reach the lines that were already checked
            self._matches.clear()
            self._oldest_filtered = new_lines[-1] if len(new_lines) < len(lines) else None
        self._matches.extend(line for line in reversed(new_lines) if self._matches_filter(line))
        self._newest_filtered = lines[-1]
        if self._oldest_filtered is not None and not self._scanning and self.is_attached:
            self._scanning = True
            self.call_after_refresh(self._filter_older_lines)

    def _filter_older_lines(self) -> None:
        """Apply the filter to the next batch of older lines, and schedule the batch after it."""
        self._scanning = False
        if not self.filter or self._oldest_filtered is None:
            return
        lines = self._view.lines
        end = _index_of_line(lines, self._oldest_filtered)
        start = max(0, end - _FILTER_BATCH)
        older = list(lines[start:end])
        self._matches.extendleft(line for line in reversed(older) if self._matches_filter(line))
        self._oldest_filtered = older[0] if start > 0 else None
        self.show(self._view)

    def _matches_filter(self, line: LogLine) -> bool:
        texts = (line.kind, line.agent, line.peer, line.message_kind, line.short_label, line.summary, *line.fields)
        return self.filter in " ".join(texts).casefold() or self.filter in line.words.casefold()

    # Rows

    @property
    def _lines(self) -> Sequence[LogLine]:
        return self._matches if self.filter else self._view.lines

    def _line_at(self, index: int, view: LogView) -> LogLine | None:
        lines = self._matches if self.filter else view.lines
        return lines[index] if 0 <= index < len(lines) else None

    def _restore_cursor(self) -> None:
        if self._selected is not None:
            position = _index_of_line(self._lines, self._selected)
            same = position < self.rows and self._lines[position] == self._selected
            self.cursor = position if same else None

    def move_cursor(self, index: int, announce: bool = True) -> None:
        """Select the event in row `index`."""
        if self.rows:
            index = max(0, min(index, self.rows - 1))
            self._selected = self._lines[index]
        super().move_cursor(index, announce=False)
        if announce and self._selected is not None:
            self.post_message(self.EventSelected(self._selected.index))

    def select(self, index: int) -> None:
        """Select the line of event `index`, if it is listed, without posting a message."""
        row = next((row for row, line in enumerate(self._lines) if line.index == index), None)
        if row is not None:
            self.move_cursor(row, announce=False)

    def clear_selection(self) -> None:
        """Clear the selection without posting a message, and follow new events again."""
        if self._selected is not None:
            self._selected = self.cursor = None
            self.scroll_rows(self.rows)

    def placeholder(self) -> str:
        return f'No events match "{self.filter}".' if self.filter else "No events yet."

    def _line_keys(self) -> list[Any]:
        """Widen the columns to fit the visible rows first. Columns never shrink, so they do not move."""
        before = self._agent_width, self._peer_width, self._time_width, self._index_width, self._kind_width
        for index in range(self.top, min(self.top + self.visible_rows, self.rows)):
            line = self._lines[index]
            self._agent_width = max(self._agent_width, cells(clean(line.agent)))
            self._peer_width = max(self._peer_width, cells(clean(line.peer)))
            self._time_width = max(self._time_width, len(format_seconds(line.time, 3)))
            self._index_width = max(self._index_width, len(format_count(line.index)))
            self._kind_width = max(self._kind_width, _MIN_KIND_WIDTH, min(_MAX_KIND_WIDTH, cells(clean(line.kind))))
        if (self._agent_width, self._peer_width, self._time_width, self._index_width, self._kind_width) != before:
            self.clear_cache()
        return super()._line_keys()

    def row_key(self, index: int) -> Any:
        return self._lines[index]

    def draw_row(self, index: int, width: int) -> Line:
        """Return an event's time, index, glyph, kind, agents and summary. Index and kind are omitted if narrow."""
        line = self._lines[index]
        tone = line.tone if line.tone != "plain" else EVENT_TONE.get(line.kind, "plain")
        room = width - self._time_width - self._agent_width - self._peer_width - 8 - _MIN_SUMMARY_WIDTH
        dropped_digits = 0 if room > -_MIN_SUMMARY_WIDTH // 2 else 2  # of the time
        time = fit(format_seconds(line.time, 3 - dropped_digits), self._time_width - dropped_digits, "right")
        pieces: Line = [(" ", "plain"), (f"{time} ", "dim")]
        if room >= self._kind_width + self._index_width + 3:
            pieces.append((f" {fit(format_count(line.index), self._index_width, 'right')} ", "dim"))
        pieces.append((f"{event_glyph(line.kind)} ", tone))
        if room > self._kind_width:
            pieces.append((fit(clean(line.kind), self._kind_width) + " ", tone if tone in FAULT_TONES else "dim"))
        agent, peer = clean(line.agent), clean(line.peer)
        if not dropped_digits:  # the narrowest layout has no room for padding
            agent, peer = fit(agent, self._agent_width), fit(peer, self._peer_width)
        pieces.append((f"{agent} ", "plain"))
        if peer:
            pieces += [("◂ " if line.peer else "  ", "dim"), (f"{peer} ", "plain")]
        if room <= self._kind_width and event_glyph(line.kind) == UNKNOWN and line.kind != "note":
            pieces.append((f"{clean(line.kind)} ", text_ink(tone)))
        ink, room = "bad" if tone == "bad" else "plain", width - line_cells(pieces)
        if not line.message_kind:
            return [*pieces, (clip_words(clean(line.summary), room), ink)]
        label = clean(line.summary)
        label = label if cells(label) <= room else clip(clean(line.short_label) or label, room)
        room -= cells(label)
        if line.kind == "note" and line.fields and room > 1:  # its reason can be a long text, whose start is of use
            return [*pieces, (f"{label} {clip_words(clean(' '.join(line.fields)), room - 1)}", ink)]
        return [*pieces, (label + fitting_fields(line.fields, room), ink)]

    def on_line_list_activated(self, event: LineList.Activated) -> None:
        """Report the event to open."""
        event.stop()
        if self._selected is not None:
            self.post_message(self.EventOpened(self._selected.index))


def _index_of_line(lines: Sequence[LogLine], line: LogLine) -> int:
    """Return the position of `line`, or its insertion point if it was discarded. Lines can share an event index."""
    position = bisect_left(lines, line.index, key=lambda other: other.index)
    for candidate in range(position, len(lines)):
        other = lines[candidate]
        if other == line:
            return candidate
        if other.index != line.index:
            break
    return position
