"""Lists the user's faults that a search for a cause can leave out of a replay."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import TypeAlias

from engine.base.commands import vocabulary as c
from engine.base.duration import NEVER
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultChange, FaultSpan
from engine.simulation import Simulation

Fault: TypeAlias = Sequence[FaultSpan]
"""The spans that one command started."""


def faults_until(sim: Simulation, event: int) -> list[Fault]:
    """Return the faults whose commands precede the event `event`, oldest first. Some may have ended long ago."""
    faults: dict[int, list[FaultSpan]] = {}
    for span in chain(sim.fault_log.spans.between(0, sim.now), _holds(sim)):
        if span.start.command is not None and span.start.event < event:
            faults.setdefault(span.start.event, []).append(span)
    return [faults[index] for index in sorted(faults)]


def end_of(fault: Fault) -> int:
    """Return the time (µs) at which all of `fault` has ended; NEVER if a part is active, or if an agent has left."""
    return max([NEVER if span.kind is FaultKind.DEPARTURE else span.end_time for span in fault])


def _holds(sim: Simulation) -> Iterator[FaultSpan]:
    """Yield a span for each hold of a kind of message or timer.

    The run's record has none, because such a hold is also a way to step through a run, and a control run shares it.
    """
    changes = [FaultChange(given.time, given.index, given.command) for given in sim.series.latest_commands]
    for position, start in enumerate(changes):
        if isinstance(start.command, c.Hold) and c.message_number(start.command) is None:
            releases = (c.Unhold(), c.Unhold(start.command.target))
            end = next((change for change in changes[position:] if change.command in releases), None)
            yield FaultSpan(0, FaultKind.RESCHEDULED_MESSAGE, None, None, start, end)
