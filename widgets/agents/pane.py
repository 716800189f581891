"""The Agents pane: a table with one row per agent, or a grid with one glyph per agent for a large group."""

from typing import ClassVar

from textual.message import Message

from engine.base.duration import NEVER, format_duration
from engine.base.tone import Health
from engine.base.viewdata.panes import AgentsView, Concern
from widgets.agents.grid import AgentGrid
from widgets.agents.summary import side_legend
from widgets.agents.table import AgentsTable
from widgets.kit.line_list import LineList
from widgets.kit.pane import Pane
from widgets.kit.text import format_count

LARGE_GROUP = 16
"""More agents than this are shown as a grid, unless the table could show at least half of them."""
NOT_RUNNING = frozenset({Health.CRASHED, Health.FAILED, Health.FROZEN})


class AgentsPane(Pane):
    """The agents. Arrows select the target of the fault keys, and enter inspects it.

    A zoomed or filtered pane always shows the table.
    """

    PANE_TITLE: ClassVar[str] = "Agents"

    class Selected(Message):
        """The user selected the agent `agent_id`."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class Inspect(Message):
        """The user pressed enter or double-clicked on the agent `agent_id`."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    def __init__(self, *, number: int | None = 1, id: str | None = None) -> None:
        self._table = AgentsTable()
        self._grid = AgentGrid()
        self._grid.display = False
        self._body: AgentsTable | AgentGrid = self._table
        self._view = AgentsView(columns=(), rows=())
        self._filter = ""
        self._drawn_height = 0
        self.throttle = self._table.throttle
        super().__init__(self._table, self._grid, number=number, id=id)

    @property
    def selected_agent(self) -> int | None:
        """The id of the selected agent, initially the first one; None if there are no agents."""
        return self._body.selected_id

    @property
    def match_count(self) -> int:
        """The number of agents that match the filter."""
        return self._table.rows if self._filter else len(self._view.rows)

    def is_showing(self, agent: int) -> bool:
        """Return whether an agent matches the filter."""
        return not self._filter or self._table.is_showing(agent)

    def difference_of(self, agent: int) -> str:
        """Return how an agent differs from its peers, such as `in an old view`, or "" if its state says all."""
        row = next((row for row in self._view.rows if row.id == agent), None)
        if not (self._view.shows_wordings and row and row.wordings and row.concern == Concern.DIFFERS):
            return ""
        return "" if row.wordings[-1] in (row.state, *row.cells) else row.wordings[-1]

    def show(self, view: AgentsView) -> None:
        """Draw this view. The selected agent stays selected."""
        self._view = view
        self._draw_body()

    def set_filter(self, text: str) -> None:
        """Show only the agents that have the text in a column, ignoring case. An empty text shows all."""
        self._filter = text.strip()
        self._table.set_filter(text)
        self._draw_body()

    def select(self, agent_id: int | None) -> None:
        """Select an agent without posting a message."""
        if agent_id != self._body.selected_id:
            self._body.select(agent_id)

    def select_first_match(self) -> None:
        """Select the first agent that matches the filter, if the selected one does not."""
        if self._filter and self._table.cursor is None:
            self._table.move_cursor(0)

    def on_resize(self) -> None:
        """Choose between the table and the grid again."""
        self._draw_body()

    def watch_zoomed(self) -> None:
        """Choose between the table and the grid again."""
        if self.is_mounted:
            self._draw_body()

    def on_descendant_focus(self) -> None:
        """Move the focus to the visible body if it arrived at one that has since been hidden."""
        if self.has_focus_within and self.screen.focused is not self._body:
            self.screen.set_focus(self._body)

    def _draw_body(self) -> None:
        before = self._body
        self._body = self._grid if self._needs_grid() else self._table
        self._drawn_height = self.size.height
        self._table.is_zoomed = self.zoomed
        self._body.show(self._view)
        if self._body is not before:
            self._body.select(before.selected_id)
            self._body.display = True
            if before.has_focus:
                self.screen.set_focus(self._body)
            before.display = False
        self._update_title()

    def _needs_grid(self) -> bool:
        if self.zoomed or self._filter:
            return False
        limit = max(LARGE_GROUP, 2 * self.size.height)
        if self._body is self._grid and self.size.height == self._drawn_height:
            # A group that scales up and down must not flip between the two.
            limit -= limit // 4
        return bool(self.size.height) and len(self._view.rows) > limit

    def _update_title(self) -> None:
        total = len(self._view.rows)
        up = total - sum([row.health in NOT_RUNNING for row in self._view.rows])
        counts = (f"{format_count(up)}/{format_count(total)} up", f"{format_count(up)} up") if total else ("",)
        has_titles = self._body is self._table and self._table.header
        if not has_titles and (sides := side_legend(self._view.sides)):
            self.set_corner(f"{sides[0]} · {counts[0]}", *sides)
        elif window := self._view.message_window:
            period = "so far" if window == NEVER else f"in the last {format_duration(window)}"
            self.set_corner(f"messages sent and received {period} · {counts[0]}", f"messages {period}", *counts)
        else:
            self.set_corner(*counts)
        self.filter_summary = f"/{self._filter}  {total - self.match_count} of {total} hidden" if self._filter else ""

    def on_line_list_moved(self, event: LineList.Moved) -> None:
        """Report the agent that was selected in the table."""
        event.stop()
        if self.selected_agent is not None:
            self.post_message(self.Selected(self.selected_agent))

    def on_line_list_activated(self, event: LineList.Activated) -> None:
        """Report the agent to inspect."""
        event.stop()
        if self.selected_agent is not None:
            self.post_message(self.Inspect(self.selected_agent))

    def on_agent_grid_selected(self, event: AgentGrid.Selected) -> None:
        """Report the agent that was selected or opened in the grid."""
        event.stop()
        self.post_message(self.Inspect(event.agent_id) if event.is_opened else self.Selected(event.agent_id))
