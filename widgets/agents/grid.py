"""A large group of agents as one glyph each, grouped by partition side."""

from collections.abc import Sequence
from typing import ClassVar, NamedTuple

from msgspec.structs import replace
from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message

from engine.base.viewdata.panes import AgentRow, AgentsView, Concern
from widgets.agents.folding import choose_lines, concerns_of
from widgets.agents.legend import OTHER, agent_glyph, draw_legend
from widgets.agents.status import draw_activity, with_category
from widgets.agents.summary import side_badge, summarize
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.glyphs import CURSOR, LOST
from widgets.kit.line_list import LineList
from widgets.kit.text import Line, clean, fit_line, line_cells

MIN_HEIGHT_FOR_TWO_LEGEND_LINES = 5


class GridLine(NamedTuple):
    """The agents in one line of the grid. They are all on one side."""

    side: str
    rows: list[AgentRow]


class AgentGrid(CachedDrawing, can_focus=True):
    """Lines of glyphs, a summary of those that do not fit, a legend, and the selected agent's name and state."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("left", "step(-1)", "Previous", show=False, id="agents.left", tooltip="Select the previous agent"),
        Binding("right", "step(1)", "Next", show=False, id="agents.right", tooltip="Select the next agent"),
        *LineList.BINDINGS,
    ]

    class Selected(Message):
        """The user selected the agent `agent_id`. `is_opened` is true for enter or a double click."""

        def __init__(self, agent_id: int, *, is_opened: bool = False) -> None:
            super().__init__()
            self.agent_id = agent_id
            self.is_opened = is_opened

    def __init__(self) -> None:
        super().__init__()
        self.selected_id: int | None = None
        """The id of the selected agent."""
        self._view = AgentsView(columns=(), rows=())
        self._rows: Sequence[AgentRow] = ()  # with the tone and the category of each activity that stands out
        self._concerns: dict[int, Concern] = {}
        self._grid: list[GridLine] = []
        self._lines_in_view: list[int] = []
        self._label_width = 0
        self._pitch = 1  # cells per agent
        self._top = 0  # the first line in view
        self._visible_lines = 1  # lines in view

    def show(self, view: AgentsView) -> None:
        """Draw this view. If the selected agent has left, select its successor."""
        if view == self._view:
            return
        self._view = view
        self._concerns = concerns = concerns_of(view)
        self._rows = view.rows
        if concerns and view.shows_wordings:
            self._rows = [with_category(row) if row.id in concerns else row for row in view.rows]
        if view.rows and not any(row.id == self.selected_id for row in view.rows):
            self.selected_id = next(
                (row.id for row in view.rows if row.id > (self.selected_id or -1)), view.rows[-1].id
            )
        self.redraw_changed()

    def select(self, agent: int | None) -> None:
        """Select an agent without posting a message. None keeps the selection."""
        if agent is not None:
            self.selected_id = agent
            self.redraw_changed()

    # Drawing

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Return the lines around the selected agent, and below them the legend and that agent's details."""
        legend_height = 1 + (height >= MIN_HEIGHT_FOR_TWO_LEGEND_LINES)
        self._fill_grid(width, height - 1 - legend_height)
        if not self._grid:
            return []
        legend_height = max(legend_height, height - 1 - len(self._grid))
        legend, explained = draw_legend(self._rows, width, legend_height)
        room = height - 1 - len(legend)
        overflows = len(self._grid) > room
        self._visible_lines = max(1, room - overflows)
        y, x = self._selected_position()
        self._top = max(0, y - self._visible_lines + 1, min(self._top, y, len(self._grid) - self._visible_lines))
        concerns = [self._concerns.get(line.rows[0].id, Concern.NONE) for line in self._grid]
        self._lines_in_view = in_view = choose_lines(concerns, self._top, self._visible_lines, y)
        lines = [self._draw_glyphs(self._grid[index], explained) for index in in_view]
        lines += [[] for _ in range(self._visible_lines - len(lines))]
        if overflows:
            hidden = [row for index, line in enumerate(self._grid) if index not in in_view for row in line.rows]
            lines.append(summarize(hidden, self._view.sides, width))
        return [*lines, *legend, self._draw_details(self._grid[y].rows[x], width)]

    def _fill_grid(self, width: int, height: int) -> None:
        """Break each side into lines, with a space between glyphs if all of them still fit.

        If they do not fit even without the spaces, each side starts with the agents that stand out.
        """
        self._break_into_lines(self._rows, width, height)
        if self._concerns and len(self._grid) > height:
            concern_of = self._concerns.get
            self._break_into_lines(sorted(self._rows, key=lambda row: -concern_of(row.id, 0)), width, height)

    def _break_into_lines(self, agents: Sequence[AgentRow], width: int, height: int) -> None:
        by_side: dict[str, list[AgentRow]] = {}
        for row in agents:
            by_side.setdefault(self._view.sides.get(row.id, ""), []).append(row)
        self._label_width = max(map(len, by_side), default=0)
        for pitch in (2, 1):
            self._pitch = pitch
            per_line = max(1, (width - self._first_cell_column - 1) // pitch)
            self._grid = [
                GridLine(side, rows[start : start + per_line])
                for side, rows in sorted(by_side.items())
                for start in range(0, len(rows), per_line)
            ]
            if len(self._grid) <= height:
                return

    @property
    def _first_cell_column(self) -> int:
        """The column of the first agent's cell."""
        return 1 + self._label_width + (self._label_width > 0 and self._pitch == 1)

    def _selected_position(self) -> tuple[int, int]:
        """Return the line of the selected agent and its index in that line."""
        positions = (
            (y, x) for y, line in enumerate(self._grid) for x, row in enumerate(line.rows) if row.id == self.selected_id
        )
        return next(positions, (0, 0))

    def _draw_glyphs(self, grid_line: GridLine, explained: set[tuple[str, str]]) -> Line:
        line: Line = [(" ", "plain"), side_badge(grid_line.side, self._label_width)]
        line.append((" " * (self._first_cell_column - 1 - self._label_width), "plain"))
        for row in grid_line.rows:
            own = agent_glyph(row)
            glyph, ink = own if own in explained else OTHER
            if row.id == self.selected_id:
                is_filled = glyph != LOST or self._pitch == 1  # a fill would cut a glyph that is wider than its cell
                line += [(CURSOR * (self._pitch - 1), "chosen!"), (glyph, "chosen!/reverse" if is_filled else ink)]
            else:
                line.append((glyph.rjust(self._pitch), ink))
        return line

    def _draw_details(self, row: AgentRow, width: int) -> Line:
        line: Line = [(CURSOR, "chosen!"), (f"{clean(row.name)} ", "chosen!")]
        room = max(0, width - 1 - line_cells(line))
        row = row if self._view.shows_wordings else replace(row, wordings=())
        line += draw_activity(row, self._view.marks.get(row.id, ""), room)
        return [(text, f"{name}/cursor") for text, name in fit_line(line, width - 1)]

    # Keys and mouse

    def _select(self, row: AgentRow) -> None:
        if row.id != self.selected_id:
            self.select(row.id)
            self.post_message(self.Selected(row.id))

    def _move_lines(self, by: int) -> None:
        if self._grid:
            y, x = self._selected_position()
            rows = self._grid[max(0, min(y + by, len(self._grid) - 1))].rows
            self._select(rows[min(x, len(rows) - 1)])

    def action_step(self, by: int) -> None:
        """Select the agent that is `by` places further on in reading order."""
        rows = [row for line in self._grid for row in line.rows]
        if rows:
            index = next((index for index, row in enumerate(rows) if row.id == self.selected_id), 0)
            self._select(rows[max(0, min(index + by, len(rows) - 1))])

    def action_cursor_up(self) -> None:
        """Select the agent above."""
        self._move_lines(-1)

    def action_cursor_down(self) -> None:
        """Select the agent below."""
        self._move_lines(1)

    def action_page_up(self) -> None:
        """Select the agent one page up."""
        self._move_lines(-self._visible_lines)

    def action_page_down(self) -> None:
        """Select the agent one page down."""
        self._move_lines(self._visible_lines)

    def action_first(self) -> None:
        """Select the first agent."""
        self.action_step(-len(self._view.rows))

    def action_last(self) -> None:
        """Select the last agent."""
        self.action_step(len(self._view.rows))

    def action_activate(self) -> None:
        """Open the selected agent."""
        if self.selected_id is not None:
            self.post_message(self.Selected(self.selected_id, is_opened=True))

    def on_click(self, event: events.Click) -> None:
        """Select the agent under the pointer. A double click opens it."""
        lines = [self._grid[index] for index in self._lines_in_view]
        x = (event.x - self._first_cell_column) // self._pitch
        if event.button == 1 and event.y < len(lines) and 0 <= x < len(lines[event.y].rows):
            event.stop()
            self._select(lines[event.y].rows[x])
            if event.chain == 2:
                self.action_activate()

    def on_mouse_scroll_up(self, event: events.MouseScrollUp) -> None:
        """Select the agent above."""
        event.stop()
        self._move_lines(-1)

    def on_mouse_scroll_down(self, event: events.MouseScrollDown) -> None:
        """Select the agent below."""
        event.stop()
        self._move_lines(1)
