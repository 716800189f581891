"""Finds the messages that the latest stop of a story is about, so that the Messages pane can list them."""

from __future__ import annotations

from typing import TYPE_CHECKING

from engine.base.viewdata.passages import LANE_EVENTS, StopMessages
from engine.runtime.events import CAUSE, KIND, Kind
from engine.runtime.trace.trace import Trace
from engine.views.memoize import memoize

if TYPE_CHECKING:
    from engine.simulation import Simulation


@memoize(lambda sim: (sim.restores, sim.fault_log.current_stops[-1]))
def messages_of_stop(sim: Simulation) -> StopMessages | None:
    """Return the messages of the latest stop, or None if it reports no note.

    They are those that the note's event and its causes have sent since the previous stop, and the answers to these.
    """
    trace, (*earlier, told) = sim.trace, sim.fault_log.current_stops
    if told.stop.note is None:
        return None
    last = told.stop.note.index
    since = [one.stop.note.index if one.stop.note else one.event for one in earlier[-1:] if told.number > 1]
    causes = _causes(trace, last, max([*since, last - LANE_EVENTS]))
    receipts = [
        index
        for index in range(min(causes, default=last), last)
        if (event := trace.raw_event(index)) is not None and event[KIND] != Kind.TIMER and event[CAUSE] in causes
    ]
    return StopMessages(told.number, frozenset([*causes, *receipts]))


def _causes(trace: Trace, index: int, since: int) -> set[int]:
    """Return the event `index` and the chain of its causes, back to the event `since`."""
    causes: set[int] = set()
    while index and index >= since and (event := trace.raw_event(index)) is not None:
        causes.add(index)
        index = event[CAUSE]
    return causes
