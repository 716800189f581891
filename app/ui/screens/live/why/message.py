"""The dialog that explains one message, or an item of the main view."""

from collections.abc import Callable
from typing import ClassVar

from msgspec.structs import replace
from textual.app import ComposeResult
from textual.binding import Binding, BindingType
from textual.containers import Vertical
from textual.screen import ModalScreen

from app.runs.rewinding.history import History
from app.ui.screens.dialog_keys import DialogKeys
from engine.base.viewdata.panes import MessageDetails
from engine.runtime.events import NUMBER, TARGET
from engine.views.messages.details import is_message, message_details
from engine.views.messages.effects import effects_of
from widgets.inspector.message_details import DetailsPage
from widgets.kit.text import Line

BORDER_CELLS = 2
BOX_WIDTH_PERCENT = 94  # as in screens.tcss
MAX_BOX_WIDTH = 110  # likewise


def details_of_event(history: History, index: int) -> MessageDetails | None:
    """Return the details of the message of the past event `index`, or None if the event is not a message.

    The effects of a delivery are found by replaying it.
    """
    traced = history.event(index)
    if traced is None or not traced.is_message:
        return None
    event = history.simulation_at(index).trace.ring.at(index)
    if event is None or not is_message(history.sim, event):
        return None
    details = message_details(history.sim, event, index)
    if not details.is_delivered:
        return details
    return replace(details, effects=effects_of(index, event[TARGET], history.simulation_at))


def details_of_message(history: History, number: int) -> MessageDetails | None:
    """Return the details of the message `number`, or None if it is neither in flight nor in the trace."""
    sim = history.sim
    if (pending := sim.holds.held.get(number) or sim.calendar.find(number)) is not None:
        return message_details(sim, pending, 0) if is_message(sim, pending) else None
    index = next((index for index, event in sim.trace.ring.newest() if event[NUMBER] == number), 0)
    return details_of_event(history, index) if index else None


class MessageScreen(ModalScreen[bool]):
    """Shows the lines that `draw_page` returns for a width. The result is whether to list the subject's causes."""

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("escape,q", "close", "Close", id="message.close"),
        Binding("w,enter", "why", "Why", id="message.why"),
        Binding("y", "copy", "Copy", id="message.copy"),
    ]

    def __init__(self, draw_page: Callable[[int], list[Line]]) -> None:
        super().__init__()
        self._page = DetailsPage(draw_page)

    def compose(self) -> ComposeResult:
        with Vertical(id="message-box"):
            yield self._page
        yield DialogKeys()

    def on_mount(self) -> None:
        self._fit_height()
        self._page.focus()

    def on_resize(self) -> None:
        if self.is_mounted:
            self._fit_height()

    def _fit_height(self) -> None:
        """Make the box no taller than its content. The stylesheet sets a limit."""
        width = min(MAX_BOX_WIDTH, self.size.width * BOX_WIDTH_PERCENT // 100) - BORDER_CELLS
        self.query_one("#message-box").styles.height = BORDER_CELLS + self._page.height_for(width)

    def action_copy(self) -> None:
        self.app.copy_to_clipboard(self.get_selected_text() or self._page.text)

    def action_why(self) -> None:
        self.dismiss(True)

    def action_close(self) -> None:
        self.dismiss(False)
