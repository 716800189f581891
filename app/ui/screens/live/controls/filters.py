"""The filter of each pane, and the keys that move between its matches."""

from typing import Any

from app.ui.screens.live.bottom.prompt_bar import PromptBar
from app.ui.screens.live.controls.selection import SelectionController
from app.ui.screens.live.controls.view_filter import filter_view
from app.ui.screens.live.host import ScreenHost
from app.ui.screens.live.layout.layout import LayoutController
from app.ui.screens.live.layout.layout_presets import AGENTS, EVENTS, MAIN_VIEW, MESSAGES, METRICS
from app.ui.screens.live.layout.panes import LivePanes
from widgets.agents.grid import AgentGrid
from widgets.kit.clickable import with_keys
from widgets.kit.line_list import LineList
from widgets.kit.text import format_count
from widgets.metrics.charts import MetricCharts

HINT = "Type to filter this pane"
KEYS = "`enter` keeps the filter  ·  `esc` clears it"
PANE_OF_PART = {"network": MESSAGES, "main_view": MAIN_VIEW, "metrics": METRICS, "events": EVENTS}
"""The parts of a frame that are filtered before they are drawn. Agents, the sequence and the log filter themselves."""


class FilterController:
    """Holds a filter text for each pane."""

    def __init__(
        self,
        host: ScreenHost,
        panes: LivePanes,
        layout: LayoutController,
        selection: SelectionController,
    ) -> None:
        self._host = host
        self._panes = panes
        self._layout = layout
        self._selection = selection
        self._edited_pane = MAIN_VIEW
        self.texts: dict[int, str] = {}
        """The filter of each pane, by the pane's number."""
        self.prompt = PromptBar("/", HINT, lambda _: [], [], id="filter-bar", keys=KEYS)

    def copy_from(self, other: FilterController) -> None:
        """Start with the filters of another screen. `restore` applies them."""
        self.texts = dict(other.texts)

    def restore(self) -> None:
        """Apply the copied filters, once the panes are mounted."""
        for number, text in self.texts.items():
            self._set_filter(number, text)

    def apply(self, part: str, view: Any) -> Any:
        """Return the `view` of a frame's `part` with its pane's filter applied, and show the count in the title."""
        number = PANE_OF_PART.get(part, 0)
        text = self._filter_text(number)
        if not text:
            return view
        view, hidden, total = filter_view(view, text.casefold())
        pane = self._panes.by_number[number]
        if total:
            summary = f"{format_count(hidden)} of {format_count(total)} hidden"
        else:
            summary = with_keys("{match-before} {match-next} select matches", pane.key_of)
        pane.filter_summary = f"/{text}  {summary}"
        return view

    def clear(self) -> bool:
        """Clear the filter of the current pane, or else of another pane. Return False if no pane has a filter."""
        filtered = [number for number in (self._layout.current, *self.texts) if self.texts.get(number)]
        if filtered:
            self._set_filter(filtered[0], "")
        return bool(filtered)

    def filter_log(self, text: str) -> None:
        """Show the log of the Messages pane, with only the lines that contain `text`."""
        self._layout.show_messages_view("log")
        self._set_filter(MESSAGES, text)

    def _filter_text(self, number: int) -> str:
        return self.texts.get(number, "").strip()

    def _set_filter(self, number: int, text: str) -> None:
        self.texts[number] = text
        self._panes.by_number[number].filter_summary = ""
        if number == AGENTS:
            self._panes.agents.set_filter(text)
        elif number == MESSAGES:
            self._panes.messages.set_filter(text)
        self._host.draw(everything=True)

    # The prompt

    def open_prompt(self) -> None:
        """Edit the filter of the current pane."""
        self._edited_pane = self._layout.current
        self._host.open_prompt(self.prompt, self.texts.get(self._edited_pane, ""))

    def edit(self, text: str) -> None:
        """Apply the text that is being typed."""
        self._set_filter(self._edited_pane, text)

    def submit(self) -> None:
        """Keep the typed filter, and move the selection to a match if the filter hides it."""
        self._host.close_prompt(self.prompt)
        if self._edited_pane == AGENTS:
            self._panes.agents.select_first_match()
        elif self._filter_text(self._edited_pane) and (self._edited_pane == MAIN_VIEW or self._hides_selected_agent()):
            self._move_to_match(1)

    def cancel(self) -> None:
        """Clear the typed filter and close the prompt."""
        self.edit("")
        self._host.close_prompt(self.prompt)

    # Matches

    def select_match(self, direction: int) -> None:
        """Select the next (1) or the previous (-1) match in the current pane."""
        if not self._move_to_match(direction):
            text = self.texts.get(self._layout.current, "")
            self._host.inform(f'Nothing in this pane matches "{text}".' if text else "This pane has nothing to select.")

    def _move_to_match(self, direction: int) -> bool:
        current, panes = self._layout.current, self._panes
        if current == MAIN_VIEW:
            text = self._filter_text(current).casefold()
            return any(view.body.select_match(text, direction) for view in panes.main_views)
        if current == MESSAGES and panes.messages.view_name == "network":
            return panes.messages.network.select_adjacent_agent(direction)
        children = panes.by_number[current].query("*")
        content = next((child for child in children if child.focusable and child.display), None)
        if isinstance(content, MetricCharts):
            content.action_move(direction, 0)
        elif isinstance(content, AgentGrid):
            content.action_step(direction)
        elif isinstance(content, LineList) and direction > 0:
            content.action_cursor_down()
        elif isinstance(content, LineList):
            content.action_cursor_up()
        return content is not None

    def refuse_if_agent_hidden(self) -> bool:
        """Return True, and warn the user, if the current pane's filter hides the selected agent."""
        if not self._hides_selected_agent():
            return False
        text = self.texts[self._layout.current]
        name = self._selection.agent_name
        self._host.refuse(f'The filter "{text}" hides the selected agent, {name}.', advice="Press {peel} to clear it.")
        return True

    def _hides_selected_agent(self) -> bool:
        current, panes = self._layout.current, self._panes
        if not self._filter_text(current) or self._selection.item is not None:
            return False
        if current == AGENTS:
            return not panes.agents.is_showing(self._selection.agent)
        if current == MESSAGES and panes.messages.view_name == "network":
            return not panes.messages.network.is_showing(self._selection.agent)
        return False
