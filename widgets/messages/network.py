"""The network view of the Messages pane: who is sending what to whom."""

from typing import ClassVar

from msgspec.structs import replace
from textual import events
from textual.binding import Binding, BindingType
from textual.message import Message
from textual.reactive import reactive

from engine.base.viewdata.panes import Layout, NetworkView
from widgets.kit.cached_drawing import CachedDrawing
from widgets.kit.routing import Point
from widgets.kit.text import Line
from widgets.messages.flow.diagram import FlowDiagram
from widgets.messages.traffic.composition import Composition
from widgets.messages.traffic.placement import nearest_towards
from widgets.messages.traffic.playback import Playback
from widgets.messages.traffic.regions import division_key

_EMPTY = NetworkView(Layout(version=-1, positions={}, edges=()), nodes=(), names=(), now=0)


class NetworkPane(CachedDrawing, can_focus=True):
    """The protocol's diagram and the latest messages; when zoomed, the rates of the types and a map instead.

    Arrow keys select an agent, and Enter inspects it. Agents, links and messages are clickable.
    """

    BINDINGS: ClassVar[list[BindingType]] = [
        Binding("up", "select('up')", "Up", show=False, id="network.up", tooltip="Select the agent above"),
        Binding("down", "select('down')", "Down", show=False, id="network.down", tooltip="Select the agent below"),
        Binding(
            "left", "select('left')", "Left", show=False, id="network.left", tooltip="Select the agent to the left"
        ),
        Binding(
            "right", "select('right')", "Right", show=False, id="network.right", tooltip="Select the agent to the right"
        ),
        Binding("enter", "inspect", "Inspect", show=False, id="network.inspect", tooltip="Inspect the selected agent"),
    ]

    class AgentClicked(Message):
        """Posted when an agent is clicked."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class Selected(Message):
        """Posted when a click or an arrow key selects another agent."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class Inspect(Message):
        """Posted on Enter or a double click on an agent."""

        def __init__(self, agent_id: int) -> None:
            super().__init__()
            self.agent_id = agent_id

    class LinkClicked(Message):
        """Posted when a link is clicked. `a` is the smaller agent id."""

        def __init__(self, a: int, b: int) -> None:
            super().__init__()
            self.a = a
            self.b = b

    class MessageClicked(Message):
        """Posted when a message in flight is clicked."""

        def __init__(self, number: int) -> None:
            super().__init__()
            self.number = number

    class MessageOpened(Message):
        """Posted when a listed message is clicked. `index` is that of the event that ended it."""

        def __init__(self, index: int) -> None:
            super().__init__()
            self.index = index

    class CaptionChanged(Message):
        """Posted when `captions` has changed."""

    selected: reactive[int | None] = reactive(None, repaint=False)
    """The id of the highlighted agent."""
    colours_kinds: reactive[bool] = reactive(False, repaint=False, init=False)
    """Whether the labels are the key to a diagram in the main view."""

    def __init__(self, *, id: str | None = None) -> None:
        super().__init__(id=id)
        self.is_playing = False
        self.is_zoomed = False
        self.speed: float | None = 1.0
        """The virtual seconds per real second, which set the length of the trails. None is max speed."""
        self.lists_selected = False
        """Whether the list has only the messages of the selected agent."""
        self.captions: tuple[str, ...] = ("",)
        """The ways to write the total rate or the table's window in the title bar, the longest first."""
        self._view = _EMPTY
        self._composition: FlowDiagram | Composition = FlowDiagram(0, 0)
        self._layout_key: object = None

    def show(self, view: NetworkView) -> None:
        """Draw this view. Only the lines that differ from the last one are repainted."""
        self._view = view
        if self.selected is not None and view.nodes and not self.is_showing(self.selected):
            self.set_reactive(NetworkPane.selected, None)
        self.redraw_changed()

    def watch_selected(self) -> None:
        """Highlight the selected agent."""
        self.redraw_changed()

    def watch_colours_kinds(self) -> None:
        """Draw the labels in their new inks."""
        self.redraw_changed()

    def lay_out(self, width: int, height: int) -> list[Line]:
        """Draw the diagram, or else the table and the picture, and the list. Without animations, nothing moves."""
        view = replace(self._view, colours_kinds=self.colours_kinds)
        is_still = self.app.animation_level == "none"
        layout_key = width, height, is_still, self.is_zoomed and (view.colours_agents, division_key(view))
        if layout_key != self._layout_key:
            self._layout_key = layout_key
            if self.is_zoomed:
                self._composition = Composition(view, width, height, is_still=is_still)
            else:
                self._composition = FlowDiagram(width, height, is_still=is_still)
        playback = Playback(self.speed, self.is_playing, self.lists_selected)
        lines = self._composition.lines(view, self.selected, playback)
        if self._composition.captions != self.captions:
            self.captions = self._composition.captions
            self.post_message(self.CaptionChanged())
        return lines

    @property
    def positions(self) -> dict[int, Point]:
        """The cell of each agent in the pane; empty if there is no picture."""
        if isinstance(self._composition, FlowDiagram):
            return {}
        _, picture, placement = self._composition.regions
        return {agent: (picture.x + x, picture.y + y) for agent, (x, y) in placement.positions.items()}

    def is_showing(self, agent: int) -> bool:
        """Return whether an agent passes the pane's filter."""
        return any(node.id == agent for node in self._view.nodes)

    def select_adjacent_agent(self, by: int) -> bool:
        """Select the next (1) or previous (-1) agent by id. Return False if there are no agents."""
        agents = sorted([node.id for node in self._view.nodes])
        if agents:
            index = agents.index(self.selected) + by if self.selected in agents else 0
            self._select(agents[index % len(agents)])
        return bool(agents)

    def action_select(self, direction: str) -> None:
        """Select the nearest agent in a direction; without a drawing, the next or previous agent."""
        placed = self.positions
        positions = {node.id: placed[node.id] for node in self._view.nodes if node.id in placed}
        if self.selected is None or self.selected not in positions:
            self.select_adjacent_agent(1 if direction in ("down", "right") else -1)
        elif (nearest := nearest_towards(positions, self.selected, direction)) is not None:
            self._select(nearest)

    def _select(self, agent: int) -> None:
        if agent != self.selected:
            self.selected = agent
            self.post_message(self.Selected(agent))

    def action_inspect(self) -> None:
        """Request the inspector for the selected agent."""
        if self.selected is not None:
            self.post_message(self.Inspect(self.selected))

    def on_click(self, event: events.Click) -> None:
        """Report the agent, the message or the link that was clicked, in that order of precedence."""
        if event.button != 1:
            return
        point = event.x, event.y
        if (agent := self._composition.agent_at(point)) is not None and agent in self._view.layout.positions:
            event.stop()
            self._select(agent)
            self.post_message(self.Inspect(agent) if event.chain == 2 else self.AgentClicked(agent))
        elif (listed := self._composition.listed_message_at(point)) is not None:
            event.stop()
            self.post_message(self.MessageOpened(listed.index))
        elif (message := self._composition.message_at(point)) is not None:
            event.stop()
            if message.fate == "moving":
                self.post_message(self.MessageClicked(message.number))
            elif message.source != message.target:
                self.post_message(self.LinkClicked(*sorted((message.source, message.target))))
