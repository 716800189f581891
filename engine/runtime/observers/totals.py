"""The work and the harm in a run up to one moment. A verdict on a fault compares these values of two runs."""

from __future__ import annotations

from collections import Counter
from typing import TYPE_CHECKING, NamedTuple

from engine.base.duration import NEVER
from engine.declarations.work import Work, work_of
from engine.runtime.liveness.stalls import StallSpan, stall_of, take_reading
from engine.runtime.observers.work_trail import HarmKind, WorkPoint, point_of

if TYPE_CHECKING:
    from engine.simulation import Simulation


class RunTotals(NamedTuple):
    """The totals of a run since its start."""

    violated: tuple[str, ...]
    """The names of the violated safety invariants, in the order of their violations."""
    exceptions: int
    work: Work | None
    done_at: int
    """The time (µs) of the latest completion, rounded up to a step of the recent window."""
    stalls: tuple[StallSpan, ...]
    point: WorkPoint | None = None
    """The `work` as a reading of a trail."""

    @property
    def is_stalled(self) -> bool:
        """Whether the latest stall still lasts."""
        return bool(self.stalls) and self.stalls[-1].end == NEVER

    def count_harms(self, originated_by: int = NEVER) -> Counter[HarmKind]:
        """Return the count of each `Harm`, without those whose origin is after the time `originated_by` (µs)."""
        return Counter(
            {
                (harm.noun, harm.verb): harm.count - sum([origin > originated_by for origin in harm.origins or ()])
                for harm in (self.work.harms if self.work else ())
            }
        )


def totals_of(sim: Simulation, since: int) -> RunTotals:
    """Return the totals of `sim` now. It leaves out the stalls that had ended by the time `since` (µs)."""
    work, reading = work_of(sim), take_reading(sim)
    stalls = [span for span in reading.stalls if span.end > since]
    if stall_of(sim):
        stalls.append(StallSpan(reading.done_at, NEVER))
    return RunTotals(
        violated=tuple(sim.invariant_checker.broken),
        exceptions=sim.failure_count,
        work=work,
        done_at=reading.done_at,
        stalls=tuple(stalls),
        point=point_of(sim, work) if work else None,
    )
