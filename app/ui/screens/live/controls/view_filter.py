"""Applies a filter to the view of any pane."""

from typing import Any

from msgspec.structs import replace

from engine.base.viewdata.filtering import Filtered, filter_field, row_contains
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import NarrationLine, NetworkView


def filter_view(view: Any, text: str) -> Filtered[Any]:
    """Keep the rows of `view` that contain `text`, which must be case-folded."""
    if isinstance(view, NetworkView):
        return _filter_network(view, text)
    if isinstance(view, StageView):
        parts = [part.filter_rows(text) for part in view.parts]
        hidden, total = next(((part.hidden, part.total) for part in parts if part.total), (0, 0))
        return Filtered(replace(view, parts=tuple([part.view for part in parts])), hidden, total)
    rows = tuple([row for row in view if row_contains(row, text) or _asks_for_warning(row, text)])
    return Filtered(rows, len(view) - len(rows), len(view))


def _asks_for_warning(row: object, text: str) -> bool:
    """Return whether `row` is a warning in Events, and `text` continues its tone `warn` to the usual word."""
    return isinstance(row, NarrationLine) and row.tone == "warn" and "warnings".startswith(text)


def _filter_network(view: NetworkView, text: str) -> Filtered[NetworkView]:
    """Keep the agents that match `text`, or if there are none, the types of message that have it in a name."""
    agents = filter_field(view, "nodes", text)
    lanes = [
        lane for lane in view.lanes if any(text in name.casefold() for name in (lane.words, lane.label, lane.kind))
    ]
    if agents.view.nodes or not lanes:
        return agents
    kept, total = {lane.label for lane in lanes}, len({lane.label for lane in view.lanes})
    arrows = [arrow for arrow in view.arrows if arrow.labels & kept]
    return Filtered(replace(view, lanes=tuple(lanes), arrows=tuple(arrows)), total - len(kept), total)
