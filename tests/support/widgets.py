"""An application that shows one widget, and helpers that read its screen."""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from typing import Any, ClassVar

from textual.app import App, ComposeResult
from textual.message import Message
from textual.pilot import Pilot
from textual.widget import Widget

from app.ui.screens.key_hints import key_of_id
from tests.support.paths import ROOT
from widgets.agents.pane import AgentsPane

STYLES = ROOT / "styles" / "panes.tcss"


class DefaultKeysApp(App[None]):
    """An application that tells its widgets the default keys."""

    key_overrides: ClassVar[dict[str, str]] = {}
    is_plain = False

    def key_of(self, action_id: str) -> str:
        return key_of_id(self, action_id)


class Bench(DefaultKeysApp):
    """An application that holds the widgets under test and records the messages that they post."""

    CSS_PATH = STYLES
    ENABLE_COMMAND_PALETTE = False
    AUTO_FOCUS = None

    def __init__(self, *widgets: Widget) -> None:
        super().__init__()
        self.widgets = widgets
        self.messages: list[Message] = []

    def compose(self) -> ComposeResult:
        yield from self.widgets

    def on_agents_pane_selected(self, event: AgentsPane.Selected) -> None:
        self.messages.append(event)

    on_agents_pane_inspect = on_agents_pane_selected
    on_network_pane_agent_clicked = on_agents_pane_selected
    on_network_pane_selected = on_agents_pane_selected
    on_network_pane_inspect = on_agents_pane_selected
    on_network_pane_link_clicked = on_agents_pane_selected
    on_network_pane_message_clicked = on_agents_pane_selected
    on_network_pane_message_opened = on_agents_pane_selected
    on_log_pane_event_selected = on_agents_pane_selected
    on_log_pane_event_opened = on_agents_pane_selected
    on_sequence_pane_selected = on_agents_pane_selected
    on_events_pane_opened = on_agents_pane_selected
    on_messages_pane_view_changed = on_agents_pane_selected


@asynccontextmanager
async def bench(*widgets: Widget, size: tuple[int, int] = (80, 24)) -> AsyncIterator[tuple[Bench, Pilot[None]]]:
    app = Bench(*widgets)
    async with app.run_test(size=size) as pilot:
        yield app, pilot


def screen(widget: Widget) -> list[str]:
    """Return the text of each line that `widget` draws, without its children."""
    return [widget.render_line(y).text.rstrip() for y in range(widget.outer_size.height)]


def posted(app: Bench, kind: type[Message]) -> list[Any]:
    return [message for message in app.messages if isinstance(message, kind)]
