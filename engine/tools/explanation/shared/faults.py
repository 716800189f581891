"""Groups the spans in the run's record of faults by the event that started them.

The record has one span for each agent or set of links. `crash r0,r1` thus starts two spans, but an answer treats it as
one fault.
"""

from collections.abc import Iterable

from msgspec import Struct

from engine.base.commands.vocabulary import Command
from engine.base.duration import NEVER
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation


class RecordedFault(Struct, frozen=True):
    """The `spans` that one event started. That event is usually a user's command."""

    spans: tuple[FaultSpan, ...]

    @property
    def first_span(self) -> FaultSpan:
        """The span that stands for the whole fault. Its `target` and `value` describe a partition or a link's fault."""
        return self.spans[0]

    @property
    def kind(self) -> FaultKind:
        return self.first_span.kind

    @property
    def command(self) -> Command | None:
        """The user's command that started the fault, or None if a parameter or an exception did."""
        return self.first_span.start.command

    @property
    def start_event(self) -> int:
        """The index of the event that started the fault. It identifies the fault on its branch."""
        return self.first_span.start.event

    @property
    def start_time(self) -> int:
        """The time (µs) at which the fault started."""
        return self.first_span.start.time

    @property
    def end_time(self) -> int:
        """The time (µs) at which its last span ended; NEVER if a span is active, or if an agent has left for good."""
        return max([NEVER if span.kind is FaultKind.DEPARTURE else span.end_time for span in self.spans])


def group_by_start(spans: Iterable[FaultSpan]) -> dict[int, RecordedFault]:
    """Return the faults that consist of `spans`, by their `start_event`."""
    groups: dict[int, list[FaultSpan]] = {}
    for span in spans:
        groups.setdefault(span.start.event, []).append(span)
    return {event: RecordedFault(tuple(group)) for event, group in groups.items()}


def faults_by_start(sim: Simulation) -> dict[int, RecordedFault]:
    """Return all faults in the record of `sim`, oldest first, by their `start_event`."""
    return group_by_start(sim.fault_log.spans.between(0, NEVER))
