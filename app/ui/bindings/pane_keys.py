"""The key bindings of the panes, which apply while a pane has the focus, and the `hjkl` setting."""

from collections.abc import Mapping
from functools import cache

from textual.binding import Binding
from textual.widget import Widget

from widgets.agents.grid import AgentGrid
from widgets.call.viewer import CallViewer
from widgets.inspector.pane import Inspector
from widgets.kit.line_list import LineList
from widgets.main_view.pane import MainViewBody
from widgets.messages.exchanges import ExchangesPane
from widgets.messages.network import NetworkPane
from widgets.messages.pending import PendingPane
from widgets.messages.sequence import SequencePane
from widgets.metrics.charts import MetricCharts
from widgets.metrics.detail import MetricDetail
from widgets.timeline.timeline import Timeline

PANES: dict[str, type[Widget]] = {
    "In the main view": MainViewBody,
    "On the timeline": Timeline,
    "In lists": LineList,
    "In the grid of agents": AgentGrid,
    "In the charts": MetricCharts,
    "In a zoomed chart": MetricDetail,
    "In the network": NetworkPane,
    "In the exchanges": ExchangesPane,
    "In the sequence": SequencePane,
    "In the pending messages and timers": PendingPane,
    "In the inspector": Inspector,
    "In the lines of a call": CallViewer,
}
"""The widgets that have bindings, by their headings in docs/reference/keys.md."""
ARROW_LETTERS = {"left": "h", "down": "j", "up": "k", "right": "l"}
MOVED_BY_HJKL = {"heal": "alt+h", "links": "alt+l", "inspect.hold": "H"}
"""The replacement keys of the actions that lose their letter to an arrow."""
SAME_KEYS_AS = {"messages.face": "face", "metrics.face": "face", "events.face": "face"}
"""Pane bindings that always have the keys of a screen's action."""


def pane_keys() -> dict[str, str]:
    """Return the comma-separated default keys of each pane binding, by its id."""
    return {binding_id: binding.key for binding_id, binding in pane_bindings_by_id().items()}


@cache
def pane_bindings_by_id() -> Mapping[str, Binding]:
    """Return the default bindings of all panes."""
    return {binding.id: binding for pane in PANES.values() for binding in pane_bindings(pane) if binding.id}


def pane_bindings(pane: type[Widget]) -> list[Binding]:
    """Return the bindings in the `BINDINGS` of `pane`."""
    return [binding for binding in pane.BINDINGS if isinstance(binding, Binding)]


def hjkl_keys() -> dict[str, str]:
    """Return the comma-separated keys of each action that the `hjkl` setting changes, by its id."""
    changed = {}
    for action_id, default in pane_keys().items():
        keys = default.split(",")
        letters = [ARROW_LETTERS[key] for key in keys if key in ARROW_LETTERS]
        if letters:
            changed[action_id] = ",".join(dict.fromkeys([*keys, *letters]))
    return changed | MOVED_BY_HJKL
