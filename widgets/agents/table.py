"""The table of the Agents pane: one row per agent, with health, role, state, load and the scenario's columns."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Any, ClassVar, NamedTuple

from engine.base.tone import Health
from engine.base.viewdata.panes import AgentRow, AgentsView, Column
from widgets.agents.summary import side_badge, summarize
from widgets.kit.glyphs import HEALTH, HEALTH_TONE, OMITTED
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, cells, clean, fit
from widgets.kit.throttle import LayoutThrottle

_LOAD_BAR_WIDTH = 6  # cells of the load bar
_HEADER_MIN_HEIGHT = 8  # rows from which the table always has a header
_WIDE = 60  # cells from which the table has the secondary columns
_WHOLE_NAME = 14  # a name of up to this many cells is shortened only after the state
_MIN_STATE_WIDTH = 5
_EMPTY = AgentsView(columns=(), rows=())


class _Field(NamedTuple):
    """A drawn column. `key` is name, side, marks, role, state, load, more, or the index of a scenario column."""

    key: str | int
    title: str
    width: int
    align: str


def load_bar(load: float, width: int = _LOAD_BAR_WIDTH) -> tuple[str, str]:
    """Return the filled and the empty part of a bar for a `load` from 0 to 1, in steps of half a cell."""
    halves = round(min(1.0, max(0.0, load)) * width * 2)
    filled = "━" * (halves // 2) + "╸" * (halves % 2)
    return filled, "─" * (width - len(filled))


class AgentsTable(LineList):
    """A table of agents. If some do not fit, the last line summarizes them and names those that are faulty."""

    CURSOR_ALWAYS_BRIGHT: ClassVar[bool] = True
    TRACK: ClassVar[str] = " "  # the rule of the next pane is beside it

    def __init__(self) -> None:
        super().__init__(header=1)
        self._view = _EMPTY
        self._shown_rows: Sequence[AgentRow] = ()
        self._filter = ""
        self._selected_id: int | None = None
        self._fields: tuple[_Field, ...] = ()
        self._fields_key: Any = None
        self._varying_columns: set[int] = set()  # indices of the scenario's columns in which agents have differed
        self.throttle = LayoutThrottle()
        self._widths: dict[str, int] = {}
        self._widths_key: Any = None
        self._summary: tuple[Any, Line] = (None, [])  # cache key and line
        self._update_count = 0
        self._peak_rows = 0  # keeps the header from flickering as agents join and leave

    @property
    def selected_id(self) -> int | None:
        """The id of the agent under the cursor."""
        return self._selected_id

    def show(self, view: AgentsView) -> None:
        """Draw `view`, keeping the selection."""
        self._view = view
        self._update_rows()

    def set_filter(self, text: str) -> None:
        """Show only the agents that have `text` in their name, role, state, health or cells."""
        self._filter = text.strip().casefold()
        self._update_rows()

    def select(self, agent: int | None) -> None:
        """Move the cursor to `agent` without posting a message."""
        self._selected_id = agent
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
        self._update_count += 1
        self._fit_header_and_footer()
        self._measure()
        if self._selected_id is None and self._shown_rows:
            self._selected_id = self._shown_rows[0].id
        self._restore_cursor()
        self.rows_changed()

    def _fit_header_and_footer(self) -> None:
        """Drop the header of a short table if the agents need its line, and add the summary if they still overflow."""
        height = self.size.height
        self._peak_rows = max(self._peak_rows, self.rows)
        header = int(height >= _HEADER_MIN_HEIGHT or self._peak_rows < height)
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
        if cursor is not None and cursor < len(rows) and rows[cursor].id == self._selected_id:
            return
        position = next((index for index, row in enumerate(rows) if row.id == self._selected_id), None)
        if position is None and rows and not self._filter:
            position = min(cursor or 0, len(rows) - 1)
            self._selected_id = rows[position].id
        self.cursor = position
        if position is not None:
            self.reveal(position)

    def move_cursor(self, index: int, announce: bool = True) -> None:
        """Select the agent in row `index`."""
        if self.rows:
            self._selected_id = self._shown_rows[max(0, min(index, self.rows - 1))].id
        super().move_cursor(index, announce)

    def _matches_filter(self, row: AgentRow) -> bool:
        text = " ".join((row.name, row.role, row.state, row.health.value, *row.cells))
        return self._filter in text.casefold()

    # Columns

    def _measure(self) -> None:
        """Fit the columns to the visible rows. Columns never shrink, so they do not move as values change."""
        view = self._view
        rows = view.rows
        widths_key = (len(rows), view.columns, rows[0].name if rows else "")
        widths = self._widths
        if widths_key != self._widths_key:
            if self._widths_key is None or widths_key[1:] != self._widths_key[1:]:  # ignore joins and leaves
                widths["state"] = 0
                self._varying_columns.clear()
            self._widths_key = widths_key
            widths["name"] = max((cells(clean(row.name)) for row in rows), default=4)
            roles = {row.role for row in rows}
            widths["role"] = max(map(cells, roles)) if len(roles) > 1 else 0
            widths["load"] = _LOAD_BAR_WIDTH if any(row.load is not None for row in rows) else 0
        visible = self._shown_rows[self.top : self.top + self.visible_rows]
        for index in range(len(view.columns)) if self.throttle.allows_change() else ():
            if (
                index not in self._varying_columns
                and len({row.cells[index] for row in visible if index < len(row.cells)}) > 1
            ):
                self._varying_columns.add(index)
        for row in visible:
            if row.state and len(row.state) > widths["state"]:
                widths["state"] = min(28, cells(clean(row.state)))
            if row.load is not None:
                widths["load"] = _LOAD_BAR_WIDTH
        widths["side"] = max(map(len, set(view.sides.values())), default=0)
        widths["marks"] = max(map(len, set(view.marks.values())), default=0)
        key = (self.size.width, self.header, tuple(widths.items()), view.columns, len(self._varying_columns))
        if key != self._fields_key:
            self._fields_key = key
            self._fields = choose_fields(
                self.size.width - 1, widths, view.columns, self._varying_columns, has_header=bool(self.header)
            )
            self.clear_cache()

    def on_resize(self) -> None:
        """Choose the lines and columns that fit."""
        self._fit_header_and_footer()
        self._measure()

    # Drawing

    def header_key(self) -> Any:
        return self._fields, self.draw_footer(0, self.size.width) if self.footer else None

    def placeholder(self) -> str:
        return f'No agents match "{self._filter}".' if self._filter else "No agents."

    def row_key(self, index: int) -> Any:
        row = self._shown_rows[index]
        return row, self._view.sides.get(row.id), self._view.marks.get(row.id)

    def draw_footer(self, y: int, width: int) -> Line:
        """Return the summary of the agents above and below the rows in view."""
        source = (self._update_count, self.top, self.visible_rows, width)
        if source != self._summary[0]:
            rows = self._shown_rows
            hidden = [*rows[: self.top], *rows[self.top + self.visible_rows :]]
            self._summary = source, summarize(hidden, self._view.sides, width)
        return self._summary[1]

    def draw_header(self, y: int, width: int) -> Line:
        """Return the column titles."""
        line: Line = [("   ", "dim")]
        for field in self._fields:
            line.append((fit(clean(field.title), field.width, field.align) + " ", "dim"))
        return line

    def draw_row(self, index: int, width: int) -> Line:
        """Return an agent's glyph, name and the other columns that fit."""
        row = self._shown_rows[index]
        health = HEALTH_TONE[row.health]
        is_up = row.health == Health.UP
        line: Line = [(" ", "plain"), (HEALTH[row.health] + " ", f"@{row.id}" if is_up else health)]
        for field in self._fields:
            line.extend(self._draw_cell(row, field))
            line.append((" ", "plain"))
        return line[:-1]

    def _draw_cell(self, row: AgentRow, field: _Field) -> Line:
        width = field.width
        if field.key == "name":
            return [(fit(clean(row.name), width), f"@{row.id}")]
        if field.key == "side":
            return [side_badge(self._view.sides.get(row.id, ""), width)]
        if field.key == "marks":
            return [(self._view.marks.get(row.id, "").ljust(width), "warn")]
        if field.key == "role":
            return [(fit(clean(row.role), width), "dim")]
        if field.key == "state":
            is_up = row.health == Health.UP
            return [(fit(clean(row.state), width), row.tone if is_up else HEALTH_TONE[row.health])]
        if field.key == "load":
            if row.load is None:
                return [(" " * width, "plain")]
            filled, free = load_bar(row.load, width)
            return [(filled, "warn" if row.load >= 0.9 else "accent"), (free, "faint")]
        if field.key == "more":
            return []
        column = int(field.key)
        text = clean(row.cells[column]) if column < len(row.cells) else ""
        return [(fit(text, width, field.align), "plain" if row.health == Health.UP else "dim")]


def choose_fields(
    width: int,
    widths: dict[str, int],
    columns: tuple[Column, ...],
    varying: Collection[int] = (),
    *,
    has_header: bool = True,
) -> tuple[_Field, ...]:
    """Return the columns that fit in `width` cells. A mark at the end of the header means that some do not.

    `widths` gives the cells that name, side, marks, role, state and load need; 0 leaves a column out. Name, side,
    marks, pinned columns and state are always shown, shortened if necessary. Of the scenario's other columns, the
    `varying` ones, in which agents differ, come first. The role is left out if it would take the place of all of those.
    Without a header, the role and those columns are left out, because they need a title.
    """
    own = [_Field(index, one.title, max(one.width, cells(one.title)), one.align) for index, one in enumerate(columns)]
    pinned = [field for field, column in zip(own, columns, strict=True) if column.is_pinned]
    wanted = [
        field
        for field, column in zip(own, columns, strict=True)
        if not column.is_pinned and (width >= _WIDE or not column.is_secondary)
    ]
    name_room = max(width // 2, min(_WHOLE_NAME, width - 4 - _MIN_STATE_WIDTH))
    fixed = [_Field("name", "agent", max(5, min(widths["name"], name_room)), "left")]
    fixed += [_Field(key, "", widths[key], "left") for key in ("side", "marks") if widths.get(key)]
    fixed += pinned
    room = width - 3 - sum([field.width + 1 for field in fixed])
    state = []
    if widths["state"] and room > 0:
        state = [_Field("state", "state", min(max(widths["state"], _MIN_STATE_WIDTH), room), "left")]
        room -= state[0].width + 1
    role = [_Field("role", "role", min(widths["role"], 12), "left")] if widths["role"] and has_header else []
    others = [_Field("load", "load", widths["load"], "left")] if widths["load"] else []
    if has_header:
        others += sorted(wanted, key=lambda field: field.key not in varying)
    more = []
    if _fitting_fields(role + others, room) != role + others or (has_header and len(pinned + wanted) < len(own)):
        more = [_Field("more", OMITTED, 1, "left")] if room > 0 else []
        room -= 1
        if _fitting_fields(role + others, room)[:2] != (role + others)[:2] or not others:
            role = []
    others = _fitting_fields(role + others, room)[len(role) :]
    others.sort(key=lambda field: field.key if isinstance(field.key, int) else -1)
    return (*fixed, *role, *state, *others, *more)


def _fitting_fields(fields: list[_Field], room: int) -> list[_Field]:
    """Return the `fields` that fit in `room` cells, preferring the first. A narrow one may replace a wide one."""
    fitting = []
    for field in fields:
        if field.width < room:
            fitting.append(field)
            room -= field.width + 1
    return fitting
