"""Lists the user's faults that a search for a cause can leave out of a replay."""

from collections.abc import Iterator
from itertools import chain

from engine.base.commands import vocabulary as c
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultChange, FaultSpan
from engine.simulation import Simulation
from engine.tools.explanation.shared.faults import RecordedFault, group_by_start


def faults_before(sim: Simulation, event: int) -> list[RecordedFault]:
    """Return the faults whose commands precede the event `event`, oldest first. Some may have ended long ago."""
    spans = chain(sim.fault_log.spans.between(0, sim.now), _holds(sim))
    faults = group_by_start([span for span in spans if span.start.command is not None and span.start.event < event])
    return [faults[index] for index in sorted(faults)]


def _holds(sim: Simulation) -> Iterator[FaultSpan]:
    """Yield a span for each hold of a kind of message or timer.

    The run's record of faults leaves holds out, because users also step through a run with them. But a held message
    can cause a timeout, as a lost one can.
    """
    changes = [FaultChange(given.time, given.index, given.command) for given in sim.series.latest_commands]
    for position, start in enumerate(changes):
        if isinstance(start.command, c.Hold) and c.message_number(start.command) is None:
            releases = (c.Unhold(), c.Unhold(start.command.target))
            end = next((change for change in changes[position:] if change.command in releases), None)
            yield FaultSpan(0, FaultKind.RESCHEDULED_MESSAGE, None, None, start, end)
