"""The paired readings of a run and its control, and the tests that tell a difference between them from chance."""

import math
from collections.abc import Sequence
from typing import NamedTuple

from engine.runtime.observers.meters import RATE_BUCKETS
from engine.runtime.observers.work_trail import HarmKind, Latency, WorkPoint, mean_latency

WINDOW = RATE_BUCKETS  # steps
PACE_WINDOWS = (1, 2, 4, 8, 16)  # the smaller a loss of pace is, the longer it takes to exceed chance
RECENT_STEPS = PACE_WINDOWS[-1] * WINDOW
MIN_BACKLOG = 5  # units of work that wait in addition to the control's
NOTICEABLE = 3  # units of work; timing alone explains fewer
MIN_DEVIATIONS = 2  # standard deviations by which a count must exceed that of the control
WEAK_DEVIATIONS = 1.25  # enough to keep a warning, or together with a second sign
STRICT_DEVIATIONS = 2.75  # where the runs have drifted apart by luck, since every step is another test


def is_beyond_chance(own: int, normal: int, deviations: float = MIN_DEVIATIONS) -> bool:
    """Return whether `own` exceeds `normal` by that many standard `deviations`, if both count random events."""
    return own - normal > deviations * math.sqrt(max(0, own + normal))


class PairedReading(NamedTuple):
    """The work of the run and of its control at `time` (µs)."""

    time: int
    own: WorkPoint
    normal: WorkPoint

    @property
    def gap(self) -> int:
        """The units that the run is behind. It is negative if the run is ahead."""
        return self.normal.done - self.own.done

    @property
    def backlog(self) -> int:
        """The units that wait in addition to the control's."""
        return max(0, self.own.waiting) - max(0, self.normal.waiting)

    @property
    def relative_hash_power(self) -> float:
        """The run's hash power as a multiple of the control's."""
        return self.own.hash_power / self.normal.hash_power if self.normal.hash_power else 1.0

    def done_since(self, earlier: PairedReading) -> tuple[int, int]:
        """Return the units that the run and the control have completed since the `earlier` reading."""
        return self.own.done - earlier.own.done, self.normal.done - earlier.normal.done

    def latencies_since(self, earlier: PairedReading) -> tuple[Latency | None, Latency | None]:
        """Return the mean latencies of the run and the control since the `earlier` reading, as Metrics has them."""
        return mean_latency(earlier.own, self.own), mean_latency(earlier.normal, self.normal)

    def latency_ratio(self, earlier: PairedReading) -> float:
        """Return the run's mean latency since `earlier` as a multiple of the control's; 0 if either is unknown."""
        own, normal = self.latencies_since(earlier)
        return own.duration / normal.duration if own and normal and normal.duration else 0.0

    def harms_since(self, earlier: PairedReading, kind: HarmKind) -> tuple[int, int]:
        """Return how often the run and the control have had a `kind` of harm since the `earlier` reading."""
        return (
            self.own.harms.get(kind, 0) - earlier.own.harms.get(kind, 0),
            self.normal.harms.get(kind, 0) - earlier.normal.harms.get(kind, 0),
        )

    def repeats_since(self, earlier: PairedReading, noun: str) -> tuple[int, int]:
        """Return how often the run and the control have had the `Repetition` with that `noun` since `earlier`."""
        return (
            self.own.repeats.get(noun, 0) - earlier.own.repeats.get(noun, 0),
            self.normal.repeats.get(noun, 0) - earlier.normal.repeats.get(noun, 0),
        )

    def has_more_harm(self, earlier: PairedReading, kind: HarmKind) -> bool:
        """Return whether the run's harm since `earlier` exceeds chance, or is of a `kind` that the control lacks."""
        own, normal = self.harms_since(earlier, kind)
        return own > 0 and (kind not in self.normal.harms or is_beyond_chance(own, normal))


Readings = Sequence[PairedReading]
"""The readings of successive steps, oldest first."""


def latest(readings: Readings, steps: int) -> Readings:
    """Return the `readings` that span the last `steps`, or all if they span fewer."""
    return readings[-steps - 1 :]


def recent_failures(readings: Readings) -> frozenset[HarmKind]:
    """Return the kinds of harm in the last step, if the last windows have had more of them than in the control."""
    *_, before, now = readings
    return frozenset(
        kind
        for kind in now.own.harms
        if now.harms_since(before, kind)[0] > 0
        if any(now.has_more_harm(latest(readings, windows * WINDOW)[0], kind) for windows in PACE_WINDOWS)
    )


def usual_peak(readings: Readings) -> int:
    """Return the most units that have recently waited in the control."""
    return max([0, *[one.normal.waiting for one in latest(readings, 2 * WINDOW)]])


def is_slower(readings: Readings, deviations: float) -> bool:
    """Return whether the run has done less than the control by that many standard `deviations`, and still does."""
    now = readings[-1]
    if now.gap <= latest(readings, 2 * WINDOW)[0].gap:
        return False
    for windows in PACE_WINDOWS:
        span = latest(readings, windows * WINDOW)
        own, normal = now.done_since(span[0])
        lost_in_last_third = now.gap - span[-2 - len(span) // 3].gap
        if is_beyond_chance(normal, own, deviations) and 6 * lost_in_last_third >= normal - own:  # at half the rate
            return True
    return False


def is_never_idle(readings: Readings) -> bool:
    """Return whether work has waited in the run throughout the last window, and not in the control."""
    window = latest(readings, WINDOW)
    always_waits = len(window) > WINDOW and all(one.own.waiting for one in window)
    return always_waits and sum([not one.normal.waiting for one in window]) > 1
