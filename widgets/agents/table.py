"""The table of the Agents pane: each agent's name, side, state or activity, and the scenario's columns."""

from collections.abc import Sequence
from typing import Any, ClassVar

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Concern
from widgets.agents.columns import (
    ACTIVITY_TITLE,
    LOAD_BAR_WIDTH,
    STATE_TITLE,
    TITLE_GAP,
    ColumnWidths,
    DrawnColumn,
    TableLayout,
    pinned_text,
)
from widgets.agents.folding import choose_lines, concerns_of
from widgets.agents.status import draw_activity, draw_status, with_category
from widgets.agents.summary import side_badge, summarize
from widgets.kit.line_list import LineList
from widgets.kit.palette import name_ink
from widgets.kit.text import Line, cells, clean, fit
from widgets.kit.throttle import LayoutThrottle

_HEADER_MIN_HEIGHT = 8  # rows from which the table always has a header
_NUMBERS_MIN_HEIGHT = 4  # rows from which a pinned column of numbers always has its title
_EMPTY = AgentsView(columns=(), rows=())


def load_bar(load: float, width: int = LOAD_BAR_WIDTH) -> tuple[str, str]:
    """Return the filled and the empty part of a bar for a `load` from 0 to 1, in steps of half a cell."""
    halves = round(min(1.0, max(0.0, load)) * width * 2)
    filled = "━" * (halves // 2) + "╸" * (halves % 2)
    return filled, "─" * (width - len(filled))


class AgentsTable(LineList):
    """A table of agents. If some do not fit, it hides the ordinary ones first, and the last line summarizes them."""

    CURSOR_ALWAYS_BRIGHT: ClassVar[bool] = True

    def __init__(self) -> None:
        super().__init__(header=1)
        self._view = _EMPTY
        self._shown_rows: Sequence[AgentRow] = ()
        self._concerns: list[Concern] = []  # of each shown row; empty if none stands out
        self._lines: tuple[Any, Sequence[int]] = (None, ())  # cache key, and the index of the row on each line
        self.is_zoomed = False
        self._filter = ""
        self.selected_id: int | None = None
        """The id of the agent under the cursor."""
        self._table_layout = TableLayout()
        self.throttle = LayoutThrottle()
        self._widths = ColumnWidths()
        self._widths_key: Any = None
        self._summary: tuple[Any, Line] = (None, [])  # cache key and line
        self._update_count = 0
        self._peak_rows = 0  # keeps the header from flickering as agents join and leave

    def show(self, view: AgentsView) -> None:
        """Draw `view`, keeping the selection."""
        self._view = view
        self._update_rows()

    def set_filter(self, text: str) -> None:
        """Show only the agents that have `text` in their name, role, state, activity, health or cells."""
        self._filter = text.strip().casefold()
        self._update_rows()

    def select(self, agent: int | None) -> None:
        """Move the cursor to `agent` without posting a message."""
        self.selected_id = agent
        self._update_rows()
        if self.cursor is not None:
            self.move_cursor(self.cursor, announce=False)

    def is_showing(self, agent: int) -> bool:
        """Return whether `agent` matches the filter."""
        return any(row.id == agent for row in self._shown_rows)

    def _update_rows(self) -> None:
        rows = self._view.rows
        self._shown_rows = [row for row in rows if self._matches_filter(row)] if self._filter else rows
        self.rows = len(self._shown_rows)
        concerns = concerns_of(self._view)
        self._concerns = [concerns.get(row.id, Concern.NONE) for row in self._shown_rows] if concerns else []
        self._update_count += 1
        self._measure()
        if self.selected_id is None and self._shown_rows:
            self.selected_id = self._shown_rows[0].id
        self._restore_cursor()
        self.rows_changed()

    def _fit_header_and_footer(self) -> None:
        """Drop the header of a short table if the agents need its line, and add the summary if they still overflow."""
        height = self.size.height
        self._peak_rows = max(self._peak_rows, self.rows)
        min_height = _NUMBERS_MIN_HEIGHT if self._widths.needs_header else _HEADER_MIN_HEIGHT
        if self._view.shows_wordings:
            is_wanted = height >= _NUMBERS_MIN_HEIGHT and bool(self._fit_columns(has_header=True).others)
        else:
            is_wanted = height >= min_height
        header = int(is_wanted or self._peak_rows < height)
        footer = int(self.rows > height - header and height > 1)
        if (header, footer) != (self.header, self.footer):
            self.header = header
            self.footer = footer
            self.clear_cache()
            if self.cursor is not None:
                self.reveal(self.cursor)

    def _restore_cursor(self) -> None:
        """Move the cursor to the selected agent's row. If that agent has left, select its successor."""
        rows, cursor = self._shown_rows, self.cursor
        if cursor is not None and cursor < len(rows) and rows[cursor].id == self.selected_id:
            return
        position = next((index for index, row in enumerate(rows) if row.id == self.selected_id), None)
        if position is None and rows and not self._filter:
            position = min(cursor or 0, len(rows) - 1)
            self.selected_id = rows[position].id
        self.cursor = position
        if position is not None:
            self.reveal(position)

    def move_cursor(self, index: int, announce: bool = True) -> None:
        """Select the agent in row `index`."""
        if self.rows:
            self.selected_id = self._shown_rows[max(0, min(index, self.rows - 1))].id
        super().move_cursor(index, announce)
        self._measure()
        self.rows_changed()

    def _matches_filter(self, row: AgentRow) -> bool:
        wordings = row.wordings if self._view.shows_wordings else ()
        texts = row.name, row.role, row.state, row.health.value, *row.cells, *wordings
        return self._filter in " ".join(texts).casefold()

    # Folding

    def _indices_in_view(self) -> Sequence[int]:
        """Return the index of the row on each line."""
        count = self.visible_rows
        if not self._concerns or self.rows <= count:
            return range(self.top, min(self.rows, self.top + count))
        source = (self._update_count, self.top, count, self.cursor)
        if source != self._lines[0]:
            self._lines = source, choose_lines(self._concerns, self.top, count, self.cursor)
        return self._lines[1]

    def index_at(self, line: int) -> int:
        """Return the index of the row on `line`. Rows that stand out take the lines of ordinary ones."""
        indices = self._indices_in_view() if self._concerns else ()
        return indices[line] if 0 <= line < len(indices) else self.top + line

    # Columns

    def _measure(self) -> None:
        """Fit the header, the summary and the columns to the rows in view."""
        view, rows = self._view, self._view.rows
        key = (len(rows), view.columns, rows[0].name if rows else "")
        if key != self._widths_key:
            if self._widths_key is None or key[1:] != self._widths_key[1:]:  # ignore joins and leaves
                self._widths = ColumnWidths(view.columns)
            self._widths_key = key
            self._widths.measure_names(rows)
        visible = self._shown_rows[self.top : self.top + max(1, self.size.height)]
        if self._concerns:
            visible = [*visible, *[self._shown_rows[index] for index in self._indices_in_view()]]
        self._widths.measure(view, visible)
        if self.throttle.allows_change():
            self._widths.find_varying(visible)
        self._fit_header_and_footer()
        layout = self._fit_columns(has_header=bool(self.header))
        if layout != self._table_layout:
            self._table_layout = layout
            self.clear_cache()

    def _fit_columns(self, *, has_header: bool) -> TableLayout:
        width = self.size.width - 1
        if self._view.shows_wordings:
            return self._widths.fit_with_activities(width, has_header=has_header, is_zoomed=self.is_zoomed)
        return self._widths.fit(width, has_header=has_header)

    def on_resize(self) -> None:
        """Choose the lines and columns that fit."""
        self._measure()

    def scroll_rows(self, top: int) -> None:
        """Scroll, and fit the columns to the rows that come into view."""
        super().scroll_rows(top)
        self._measure()
        self.rows_changed()

    # Drawing

    def header_key(self) -> Any:
        return self._table_layout, self.draw_footer(0, self.size.width) if self.footer else None

    def placeholder(self) -> str:
        return f'No agents match "{self._filter}".' if self._filter else "No agents."

    def row_key(self, index: int) -> Any:
        row, view = self._shown_rows[index], self._view
        return row, view.sides.get(row.id), view.marks.get(row.id), view.shows_wordings, view.colours_agents

    def draw_footer(self, y: int, width: int) -> Line:
        """Return the summary of the agents that are not in view."""
        source = (self._update_count, self.top, self.visible_rows, self.cursor, width)
        if source != self._summary[0]:
            in_view = set(self._indices_in_view())
            hidden = [
                with_category(row) if self._view.shows_wordings else row
                for index, row in enumerate(self._shown_rows)
                if index not in in_view
            ]
            self._summary = source, summarize(hidden, self._view.sides, width)
        return self._summary[1]

    def draw_header(self, y: int, width: int) -> Line:
        """Return the column titles."""
        layout = self._table_layout
        if layout.side:
            names = _left_and_right("agent", "side", layout.name + 1 + layout.side) + " "
        else:
            names = _left_and_right("agent", "", max(0, layout.name - 1)).ljust(layout.name + 1)
        lead = " " * bool(layout.side)  # keeps the next title apart
        titled = () if layout.describes_faults else layout.pinned  # such values read as a part of the state
        values = pinned_text([column.title for column in self._view.columns], titled)
        state = (
            fit(lead + values, layout.state)
            if layout.is_value_first
            else _left_and_right(
                lead + (ACTIVITY_TITLE if layout.has_activities else STATE_TITLE), values, layout.state
            )
        )
        titles = [" " * field.gap + fit(field.title, field.width, field.align) for field in layout.others]
        return [(f" {names}{state}{''.join(titles)}", "dim")]

    def draw_row(self, index: int, width: int) -> Line:
        """Return an agent's name, side and status, and the other columns that fit."""
        row, layout = self._shown_rows[index], self._table_layout
        ink = name_ink(row.id, is_selected=index == self.cursor, is_key=self._view.colours_agents)
        name = clean(row.name)
        excess = min(max(0, cells(name) - layout.name), layout.state // 2) if layout.has_activities else 0
        line: Line = [(" ", "plain"), (f"{fit(name, layout.name + excess)} ", ink)]
        if layout.side:
            line += [side_badge(self._view.sides.get(row.id, ""), layout.side), (" ", "plain")]
        value, marks = pinned_text(row.cells, layout.pinned), self._view.marks.get(row.id, "")
        if layout.has_activities:
            line += draw_activity(row, marks, layout.state - excess)
        else:
            line += draw_status(
                row,
                marks,
                value,
                layout.state,
                is_value_first=layout.is_value_first,
                describes_fault=layout.describes_faults,
            )
        for field in layout.others:
            line += [(" " * field.gap, "plain"), *_draw_cell(row, field)]
        return line


def _left_and_right(left: str, right: str, width: int) -> str:
    """Return two titles at the ends of `width` cells. The left one is omitted if they would be too close."""
    room = width - cells(right)
    return fit(left, room) + right if cells(left) + TITLE_GAP * bool(right) <= room else fit(right, width, "right")


def _draw_cell(row: AgentRow, field: DrawnColumn) -> Line:
    if field.key in ("role", "state"):
        return [(fit(clean(row.role if field.key == "role" else row.state), field.width), "dim")]
    if field.key == "load":
        filled, free = ("", " " * field.width) if row.load is None else load_bar(row.load, field.width)
        return [(filled, "dim"), (free, "faint")]
    column = int(field.key)
    text = clean(row.cells[column]) if column < len(row.cells) else ""
    return [(fit(text, field.width, field.align), "plain" if row.health == Health.UP else "dim")]
