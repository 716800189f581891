"""The Messages pane, which switches between five views of the same traffic."""

from collections.abc import Callable
from functools import partial
from typing import ClassVar

from textual.binding import Binding, BindingType
from textual.geometry import NULL_OFFSET, NULL_SPACING, Region, Size
from textual.layout import ArrangeResult, Layout, WidgetPlacement
from textual.message import Message
from textual.reactive import reactive
from textual.widget import Widget

from engine.base.viewdata.panes import (
    ExchangesView,
    LogView,
    NetworkView,
    PendingItem,
    PendingView,
    SequenceArrow,
    SequenceView,
)
from widgets.kit.pane import Pane
from widgets.kit.text import format_count
from widgets.messages.exchanges import ExchangesPane
from widgets.messages.log import LogPane
from widgets.messages.network import NetworkPane
from widgets.messages.pending import PendingPane
from widgets.messages.sequence import SequencePane

VIEWS = ("network", "exchanges", "sequence", "log", "pending")
# A large pane shows the exchanges beside or below the network view.
SIDE_BY_SIDE_MIN_WIDTH = 180
STACKED_MIN_HEIGHT = 50
EXCHANGES_HEIGHT = 23  # below the network view; enough for 40 agents


class MessagesPane(Pane):
    """The network, the exchanges, the sequence diagram, the log or what is pending.

    `v` or a click on a name switches the view. The messages that the views post bubble up through this pane.
    """

    PANE_TITLE: ClassVar[str] = "Messages"
    CORNER_MIN_WIDTH: ClassVar[int] = 24
    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("v", "next_view", "View", show=False, id="messages.face", tooltip="Show the next message view"),
    ]

    class ViewChanged(Message):
        """Posted when the set of visible views changes."""

    view_name: reactive[str] = reactive(VIEWS[0], repaint=False, init=False)
    """The active view: one of `VIEWS`."""

    def __init__(self, *, number: int | None = 2, id: str | None = None) -> None:
        self.network = NetworkPane()
        self.exchanges = ExchangesPane()
        self.sequence = SequencePane()
        self.sequence.display = False
        self.event_log = LogPane()
        self.event_log.display = False
        self.pending = PendingPane()
        self.pending.display = False
        self._deferred: dict[str, Callable[[], None]] = {}  # draws the latest data of a hidden view
        bodies = (self.network, self.exchanges, self.sequence, self.event_log, self.pending)
        self._bodies = dict(zip(VIEWS, bodies, strict=True))
        self._views_layout = _ViewsLayout()
        self._visible_count = 1
        super().__init__(*self._bodies.values(), number=number, views=VIEWS, id=id)

    @property
    def selected_event(self) -> int:
        """The index of the event that is selected in the active view, or 0."""
        index = {"log": self.event_log.selected_event, "sequence": self.sequence.selected_event}.get(self.view_name)
        return index or 0

    @property
    def selected_in_flight(self) -> SequenceArrow | None:
        """The message that is selected in the active view, if it is in flight."""
        return self.sequence.selected_in_flight if self.view_name == "sequence" else None

    @property
    def selected_pending(self) -> PendingItem | None:
        """The message or timer that is selected in the pending view, if that view is active."""
        return self.pending.selected if self.view_name == "pending" else None

    def select_event(self, index: int) -> None:
        """Select the event with this index in the log or the sequence diagram, without posting a message."""
        (self.event_log if self.view_name == "log" else self.sequence).select(index)

    def clear_selection(self) -> None:
        self.pending.clear_selection()
        self.event_log.clear_selection()
        self.sequence.clear_selection()

    def show_network(self, view: NetworkView) -> None:
        """Draw the network, or keep `view` until the network is visible."""
        if self.view_name == "network":
            self.network.show(view)
            self._update_corner()
        else:
            self._deferred["network"] = partial(self.network.show, view)

    def show_exchanges(self, view: ExchangesView) -> None:
        """Draw the exchanges, or keep `view` until they are visible."""
        if "exchanges" in self.visible_views:
            self.exchanges.selected_agent = self.network.selected
            self.exchanges.show(view)
        else:
            self._deferred["exchanges"] = partial(self.exchanges.show, view)

    def show_sequence(self, view: SequenceView) -> None:
        """Draw the sequence diagram, or keep `view` until it is visible."""
        if self.view_name == "sequence":
            self.sequence.show(view)
            self._update_corner()
        else:
            self._deferred["sequence"] = partial(self.sequence.show, view)

    def show_log(self, view: LogView) -> None:
        """Draw the log, or keep `view` until it is visible."""
        if self.view_name == "log":
            self.event_log.show(view)
            self._update_corner()
        else:
            self._deferred["log"] = partial(self.event_log.show, view)

    def show_pending(self, view: PendingView) -> None:
        """Draw the pending messages and timers."""
        self.pending.show(view)
        self._update_corner()

    def set_filter(self, text: str) -> None:
        """Show only the log lines that contain `text`."""
        self.event_log.set_filter(text)
        self._update_corner()

    @property
    def visible_views(self) -> tuple[str, ...]:
        """The names of the visible views. A large pane shows the exchanges together with the network."""
        regions = self.regions(self.size)
        return tuple([view_name for view_name, body in self._bodies.items() if body in regions])

    @property
    def layout(self) -> Layout:
        """The layout that places the visible views."""
        return self._views_layout

    def regions(self, size: Size) -> dict[Widget, Region]:
        """Return the region of each visible view in a pane of `size`."""
        if self.view_name != "network" or (size.width < SIDE_BY_SIDE_MIN_WIDTH and size.height < STACKED_MIN_HEIGHT):
            return {self._bodies[self.view_name]: Region(0, 0, *size)}
        if size.width < SIDE_BY_SIDE_MIN_WIDTH:
            above, below = size.region.split_horizontal(-EXCHANGES_HEIGHT)
            return {self.network: above, self.exchanges: below.shrink((1, 0, 0, 1))}
        left = size.width * 11 // 20
        beside = Region(left, 0, size.width - left, size.height)
        return {self.network: Region(0, 0, left - 1, size.height), self.exchanges: beside}

    def on_resize(self) -> None:
        """Request a new frame if a second view appears or disappears."""
        if len(self.visible_views) != self._visible_count:
            self._visible_count = len(self.visible_views)
            self.post_message(self.ViewChanged())

    def _update_corner(self) -> None:
        text = self.event_log.filter
        match self.view_name:
            case "sequence":
                self.corner = self.sequence.corner
            case "network":
                self.set_corner(*self.network.captions)
            case "pending":
                self.corner = "  ".join(filter(None, (text and f"/{text}", self.pending.corner)))
            case "log" if text:
                self.corner = f"/{text}  {format_count(self.event_log.rows)} found"
            case _:
                self.corner = ""

    def on_network_pane_caption_changed(self, event: NetworkPane.CaptionChanged) -> None:
        """Update the window and the total in the title bar."""
        event.stop()
        self._update_corner()

    def on_sequence_pane_lanes_changed(self, event: SequencePane.LanesChanged) -> None:
        """Update the lane count in the title bar."""
        event.stop()
        self._update_corner()

    def validate_view_name(self, view_name: str) -> str:
        """Replace an unknown view name with the default."""
        return view_name if view_name in VIEWS else VIEWS[0]

    def watch_view_name(self, view_name: str) -> None:
        """Show the named view and hide the others. The focus moves with it."""
        focused = self.has_focus_within
        self.network.display = view_name == "network"
        self.exchanges.display = view_name in ("network", "exchanges")
        self.sequence.display = view_name == "sequence"
        self.event_log.display = view_name == "log"
        self.pending.display = view_name == "pending"
        for name in self.visible_views:
            if name in self._deferred:
                self._deferred.pop(name)()
        self._update_corner()
        self.set_active_view(view_name)
        if focused:
            self.focus()
        self.post_message(self.ViewChanged())

    def action_next_view(self) -> None:
        """Switch to the next view."""
        self.view_name = VIEWS[(VIEWS.index(self.view_name) + 1) % len(VIEWS)]

    def on_pane_view_selected(self, event: Pane.ViewSelected) -> None:
        """Switch to the view whose name was clicked."""
        event.stop()
        self.view_name = event.view


class _ViewsLayout(Layout):
    name = "views"

    def arrange(self, parent: Widget, children: list[Widget], size: Size, greedy: bool = True) -> ArrangeResult:
        assert isinstance(parent, MessagesPane)
        regions = parent.regions(size)
        return [
            WidgetPlacement(regions[child], NULL_OFFSET, NULL_SPACING, child) for child in children if child in regions
        ]
