"""The numbers of messages that each agent has sent and received.

They are counted in the trace when a frame is due, because a counter would make every delivery slower.
"""

from __future__ import annotations

from collections import Counter
from itertools import chain
from typing import TYPE_CHECKING

from msgspec.structs import replace

from engine.base.duration import NEVER
from engine.base.viewdata.panes import AgentsView, Column
from engine.runtime.events import IN_FLIGHT, KIND, SENT, SOURCE, TARGET, TIME, Kind
from engine.runtime.execution.matching import ARRIVING

if TYPE_CHECKING:
    from engine.simulation import Simulation

COLUMNS = (
    Column("messages_sent", "sent", align="right", width=4),
    Column("messages_received", "received", align="right", width=4),
)
_MESSAGE_KINDS = IN_FLIGHT | {Kind.DROPPED}  # a held message is counted where it waits, or when it is released


def with_message_counts(sim: Simulation, view: AgentsView) -> AgentsView:
    """Return `view` with the messages of each agent in two more columns, unless the scenario has such a column.

    The counts cover the whole run while the trace does, and later the round period that `message_window` gives.
    """
    events = list(sim.trace.ring)
    window = NEVER if len(events) == sim.trace.total else _round_down(sim.now - events[0][TIME])
    if not window or {column.title for column in view.columns} & {column.title for column in COLUMNS}:
        return view
    start = sim.now - window
    waiting = chain(sim.calendar.created_before(NEVER), sim.holds.held.values(), *sim.lifecycle.frozen_queues.values())
    sent = Counter([one[SOURCE] for one in chain(events, waiting) if one[KIND] in _MESSAGE_KINDS and one[SENT] > start])
    received = Counter([one[TARGET] for one in events if one[KIND] in ARRIVING and one[TIME] > start])
    padding = ("",) * len(view.columns)
    rows = [
        replace(row, cells=(*(*row.cells, *padding)[: len(padding)], f"{sent[row.id]:,}", f"{received[row.id]:,}"))
        for row in view.rows
    ]
    return replace(view, columns=(*view.columns, *COLUMNS), rows=tuple(rows), message_window=window)


def _round_down(duration: int) -> int:
    """Round `duration` (µs) down to 1, 2 or 5 times a power of ten, so that it rarely changes between frames."""
    power: int = 10 ** (len(str(duration)) - 1)
    return next(factor * power for factor in (5, 2, 1, 0) if factor * power <= duration)
