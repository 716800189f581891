"""The periods in which the network was partitioned, from the record of faults."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.topology.connectivity import Cut

if TYPE_CHECKING:
    from engine.simulation import Simulation


class PartitionPeriod(NamedTuple):
    """A period in which at least one partition was active. Times are in µs."""

    start: int
    end: int
    """-1 while the period lasts."""
    spans: tuple[FaultSpan, ...]
    """The partitions that are still active, or that were healed last; oldest first."""

    @property
    def cuts(self) -> tuple[Cut, ...]:
        """The cut of each of the `spans`."""
        return tuple([span.target for span in self.spans])

    @property
    def cuts_start(self) -> int:
        """The start of the oldest of the `cuts`. A view that draws sides dates them from here, not from `start`."""
        return self.spans[0].start.time


def partition_periods(sim: Simulation, since: int = -1) -> list[PartitionPeriod]:
    """Return the periods that had not ended by `since` (µs), oldest first. Overlapping partitions form one period."""
    groups: list[list[FaultSpan]] = []
    end = -1
    for span in sim.fault_log.spans.between(0, sim.now, FaultKind.PARTITION):
        if span.start.time >= end:
            groups.append([])
        groups[-1].append(span)
        end = max(end, span.end_time)
    return [period for period in map(_period_of, groups) if period.end < 0 or period.end > since]


def _period_of(spans: list[FaultSpan]) -> PartitionPeriod:
    end = max([span.end_time for span in spans])
    last = tuple([span for span in spans if span.end_time == end])
    return PartitionPeriod(spans[0].start.time, -1 if last[0].end is None else end, last)
