"""Builds as much of a frame as possible when a scenario's view methods raise exceptions or return the wrong type."""

from collections.abc import Callable, Collection
from typing import Any, NamedTuple

from app.base.recovery.watchdog import raise_if_stuck
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import AgentRow, AgentsView, Frame, MetricView, NarrationLine, StatusView
from engine.declarations.exceptions import SCENARIO_ERRORS
from engine.views.badges import active_faults
from engine.views.frame_inputs import FrameInputs
from engine.views.framing import Framer
from engine.views.messages.exchanges import exchange_matrix
from engine.views.messages.pending import pending_view
from engine.views.messages.sequence import sequence

SCENARIO_METHODS = {
    "status": "finished",
    "agents": "agent_row",
    "network": "node_style",
    "main_view": "stage",
    "metrics": "metric_views",
    "events": "narrate",
    "headline": "headlines",
}
"""The method of the scenario that each part of a frame depends on."""

_VIEW_TYPES: dict[str, type] = {"agents": AgentsView, "main_view": StageView}
_ITEM_TYPES: dict[str, type] = {"metrics": MetricView, "events": NarrationLine}


class ViewTypeError(TypeError):
    """A view method of a scenario returned a value of the wrong type."""


class PartialFrame(NamedTuple):
    """A frame, and the exception of each part that is missing from it."""

    frame: Frame
    errors: dict[str, BaseException]


def build_frame(
    framer: Framer, parts: Collection[str], inputs: FrameInputs, selected: str, previous: StatusView | None
) -> PartialFrame:
    """Build a frame with `parts`. `selected` is the key of the item that is selected in the main view.

    If the status cannot be built, it repeats the invariants of the `previous` status.
    """
    try:
        with raise_if_stuck(lambda: True):
            frame = framer.frame(parts, inputs, chosen=selected)
        for part in parts:
            _check_type(part, getattr(frame, part))
    except SCENARIO_ERRORS:
        return _build_each_part(framer, parts, inputs, selected, previous)
    return PartialFrame(frame, {})


def _build_each_part(
    framer: Framer, parts: Collection[str], inputs: FrameInputs, selected: str, previous: StatusView | None
) -> PartialFrame:
    builders: dict[str, Callable[[], Any]] = {
        "agents": lambda: framer.agents(inputs),
        "network": lambda: framer.network(inputs),
        "exchanges": lambda: exchange_matrix(framer.sim, framer.layout()),
        "sequence": lambda: sequence(framer.sim, inputs.watched, inputs.message_filter),
        "log": framer.log,
        "pending": lambda: pending_view(framer.sim, inputs.message_filter),
        "main_view": lambda: framer.main_view(selected, inputs),
        "metrics": lambda: framer.metrics(inputs),
        "events": framer.event_lines,
        "headline": lambda: framer.status_text(inputs),
    }
    views: dict[str, Any] = {}
    errors: dict[str, BaseException] = {}
    try:
        status = framer.status(inputs)
    except SCENARIO_ERRORS as error:
        errors["status"] = error
        status = _fallback_status(framer, previous)
    for part in parts:
        try:
            view = builders[part]()
            _check_type(part, view)
        except SCENARIO_ERRORS as error:
            errors[part] = error
        else:
            views[part] = view
    return PartialFrame(Frame(status=status, **views), errors)


def _fallback_status(framer: Framer, previous: StatusView | None) -> StatusView:
    sim = framer.sim
    return StatusView(
        scenario=sim.scenario.name,
        title=str(type(sim.scenario).title),
        about="",
        seed=sim.seed,
        now=sim.now,
        events=sim.events,
        holding=previous.holding if previous else 0,
        broken=previous.broken if previous else (),
        waiting=previous.waiting if previous else (),
        over="",
        faults=active_faults(sim),
    )


def _check_type(part: str, view: Any) -> None:
    """Raise ViewTypeError if `view` has the wrong type for `part`."""
    view_type = _VIEW_TYPES.get(part)
    if view_type is not None and not isinstance(view, view_type):
        raise _type_error(part, view_type.__name__, view)
    if isinstance(view, AgentsView):
        for row in view.rows:
            if not isinstance(row, AgentRow):
                raise _type_error(part, "AgentRow or None", row)
    item_type = _ITEM_TYPES.get(part)
    if item_type is not None:
        if not isinstance(view, tuple | list):
            raise _type_error(part, f"a tuple of {item_type.__name__}", view)
        for item in view:
            if not isinstance(item, item_type):
                raise _type_error(part, f"only {item_type.__name__}", item)


def _type_error(part: str, expected: str, value: object) -> ViewTypeError:
    actual = "None" if value is None else type(value).__name__
    return ViewTypeError(f"{SCENARIO_METHODS[part]} must return {expected}, not {actual}")
