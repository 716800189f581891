"""The widgets of the live screen."""

from collections.abc import Callable

from textual.app import ComposeResult
from textual.containers import Horizontal
from textual.widgets import Static

from app.ui.bindings.actions import Action
from app.ui.screens.live.bottom.footer import LiveFooter
from app.ui.screens.live.bottom.offer import FaultOffer
from app.ui.screens.live.bottom.selection_line import SelectionLine
from app.ui.screens.live.layout.layout_presets import AGENTS, EVENTS, MAIN_VIEW, MESSAGES, METRICS
from app.ui.screens.live.layout.pane_container import MainViewContainer, PaneContainer
from widgets.agents.pane import AgentsPane
from widgets.events import EventsPane
from widgets.kit.pane import Pane
from widgets.main_view.pane import MainViewPane
from widgets.messages.pane import MessagesPane
from widgets.metrics.pane import MetricsPane
from widgets.status.header import HeaderBar
from widgets.status.line import StatusLine
from widgets.timeline.timeline import Timeline


class LivePanes:
    """References to the widgets of the live screen, with a main view for each of `sides` runs.

    DOM queries would be too slow for every frame, and would fail for the frames that are drawn while the screen closes.
    """

    def __init__(self, sides: int, actions: tuple[Action, ...], next_branch: Callable[[], int]) -> None:
        self.header = HeaderBar(id="status")
        self.status_line = StatusLine(id="headline")
        self.tabs = Static(id="tabs")
        self.agents = AgentsPane(number=AGENTS, id="agents")
        self.messages = MessagesPane(number=MESSAGES, id="messages")
        self.main_view = MainViewPane(number=MAIN_VIEW, id="main_view")
        """The main view of the first side."""
        self.main_views = (
            self.main_view,
            *[MainViewPane(number=None, id=f"main_view-{side}") for side in range(1, sides)],
        )
        self.metrics = MetricsPane(number=METRICS, id="metrics")
        self.events = EventsPane(number=EVENTS, id="events")
        self.by_number: dict[int, Pane] = dict(
            enumerate((self.main_view, self.agents, self.messages, self.metrics, self.events), start=1)
        )
        """The five panes, by the number of their key."""
        self.main_view_container = MainViewContainer(*self.main_views, id="main_views")
        self.container = PaneContainer({**self.by_number, MAIN_VIEW: self.main_view_container})
        self.selection_line = SelectionLine(actions, next_branch)
        self.timeline = Timeline(id="timeline")
        self.offer = FaultOffer()
        self.footer = LiveFooter(actions)
        self.timeline.show_legend = self.footer.show_legend

    def compose(self) -> ComposeResult:
        """Yield the widgets above the prompts, from top to bottom."""
        yield self.header
        yield self.status_line
        yield self.tabs
        yield self.container
        yield Horizontal(self.selection_line, self.timeline, self.offer, id="below-panes")

    def is_shown(self, number: int) -> bool:
        """Return whether the layout includes the pane with this number."""
        return self.container.panes[number].display

    def main_view_with_selection(self, key: str) -> MainViewPane:
        """Return the main view in which the item `key` is selected, or else the first one."""
        return next((view for view in self.main_views if view.selected == key), self.main_view)
