"""The state of the judge at one reading of a run's work."""

from __future__ import annotations

from enum import Enum, auto
from typing import TYPE_CHECKING, NamedTuple

from msgspec import Struct

from engine.base.duration import NEVER, SECOND
from engine.declarations.work import Work
from engine.judge.readings import WINDOW, PairedReading
from engine.runtime.liveness.stalls import normal_wait
from engine.runtime.observers.work_trail import HarmKind

if TYPE_CHECKING:
    from engine.simulation import Simulation

MIN_OUTAGE_STEPS = 2  # the messages in flight can complete work for a while after a fault


class RunCondition(Enum):
    """How a run is doing after a fault. The harms come first, the worst one first."""

    STOPPED = auto()
    FORKED = auto()
    DELAYED = auto()
    """A few units wait for a repair, while others are completed."""
    CATCHING_UP = auto()
    BACKLOG = auto()
    SLOWER = auto()
    FAILING = auto()
    LESS_WORK = auto()
    HINDERED = auto()
    """The run has an obstacle or a repeating response, and the work shows none of the symptoms above."""
    UNDECIDED = auto()
    """The run shows no harm, but it is too early to call it well, or its faults may renew the harm."""
    RECOVERED = auto()
    UNHARMED = auto()

    @property
    def is_harm(self) -> bool:
        return self.value < RunCondition.UNDECIDED.value

    @property
    def is_well(self) -> bool:
        return self.value > RunCondition.UNDECIDED.value

    @property
    def holds_back_work(self) -> bool:
        """Whether work waits unusually long, which explains the latency for as long as it does."""
        return self in (RunCondition.STOPPED, RunCondition.DELAYED, RunCondition.CATCHING_UP, RunCondition.BACKLOG)


class Scale(NamedTuple):
    """The facts about a run that the judge has before it reads any work. Times are in µs.

    Attributes:
        work: The work at the first fault, which says what kind of work it is.
        step: The time between two readings.
        longest_pause: The pause of waiting work beyond which a run is stalled.
        has_control: Whether the readings have the work of a control run.
        has_luck: Whether the count of work is a matter of chance, as in mining.
    """

    work: Work
    step: int
    longest_pause: int
    has_control: bool
    has_luck: bool = False

    @classmethod
    def of(cls, sim: Simulation, work: Work, *, has_control: bool, has_luck: bool = False) -> Scale:
        """Return the scale of `sim`, which has had its first fault."""
        longest_pause = round(max(normal_wait(sim), work.longest_gap * SECOND))
        return cls(work, sim.meters.step, longest_pause, has_control, has_luck)

    @property
    def window(self) -> int:
        return WINDOW * self.step

    @property
    def shortest_outage(self) -> int:
        return MIN_OUTAGE_STEPS * self.step

    @property
    def has_queue(self) -> bool:
        """Whether units arrive and wait, so that the counts of the two runs can be compared exactly."""
        return not (self.has_luck or self.work.is_broadcast)

    @property
    def usual_burst_gap(self) -> int:
        """The pause that is normal because the work comes in bursts."""
        return 0 if self.has_queue else min(round(self.work.longest_gap * SECOND), self.window)


class OutageLog(Struct, frozen=True):
    """The `count` and the `longest` of the outages that have ended, and the `start` of a present one, in µs."""

    count: int = 0
    longest: int = 0
    start: int | None = None


class Judgement(Struct, frozen=True):
    """The state of the judge at one `reading`. Times are in µs.

    A *chart* is the part of a comparison that Metrics shows. It starts at `base`, from which the peaks and the costs
    count. It stops when the run is well, and a new fault or a new harm starts another.

    Attributes:
        base: The reading from which the chart counts.
        paced_from: The reading after the latest outage, backlog or repair. Pace and latency are judged from there.
        disturbed: The latest reading with a harm, a fault or a repair.
        base_index: The index of the state that has `base`.
        since: The time since which the run has been in its `condition`.
        harms: The harmful conditions of the chart.
        failures: The kinds of failed work of which the chart has clearly more than the control.
        pattern: The noun of the `Repetition` that a lasting fault repeats at present; empty if there is none.
        has_blocked_pause: Whether an obstacle has held up all work since the latest completion.
        has_relapsed: Whether a harm has followed a recovery, although the faults have stayed the same.
        caught_up_at: The reading at which the gap and the backlog of the latest harm were gone; NEVER before it.
        has_extra_load: Whether more work has arrived than in the control.
        has_longer_latency: Whether the mean latency of the chart was clearly longer when the run was last normal.
        worst: The largest gap.
        most_waiting: The most units that have waited.
        longest_delay: The longest delay of a completed unit.
        longest_fork: The run's longest fork.
        normal_pause: The longest time for which the control has completed none of its waiting work.
        normal_delay: The longest that a unit has waited in the control.
        normal_fork: The control's longest fork.
        has_other_hash_power: Whether the run's hash power has differed from the control's.
        stop_index: The index of the state at which the chart stopped; 0 while it moves.
        is_over: Whether the control is no longer needed, because the chart has stopped and no fault is left.
    """

    reading: PairedReading
    base: PairedReading
    paced_from: PairedReading
    disturbed: int
    base_index: int = 0
    condition: RunCondition = RunCondition.UNDECIDED
    since: int = 0
    harms: frozenset[RunCondition] = frozenset()
    failures: frozenset[HarmKind] = frozenset()
    pattern: str = ""
    outages: OutageLog = OutageLog()
    has_blocked_pause: bool = False
    has_relapsed: bool = False
    caught_up_at: int = NEVER
    has_extra_load: bool = False
    has_longer_latency: bool = False
    worst: int = 0
    most_waiting: int = 0
    longest_delay: int = 0
    longest_fork: int = 0
    normal_pause: int = 0
    normal_delay: int = 0
    normal_fork: int = 0
    has_other_hash_power: bool = False
    stop_index: int = 0
    is_over: bool = False

    @property
    def gap(self) -> int:
        """The units that the run has fallen behind since `base`."""
        return self.reading.gap - self.base.gap

    @property
    def is_final(self) -> bool:
        """Whether the chart has stopped."""
        return self.stop_index > 0

    @property
    def is_level(self) -> bool:
        """Whether the run has done as much as the control since `base`, and has no more to do."""
        return self.gap <= 0 and self.reading.backlog <= max(0, self.base.backlog)

    @property
    def present_outage(self) -> int:
        """The time for which work has stopped; 0 without an outage."""
        return 0 if self.outages.start is None else self.reading.time - self.outages.start

    @property
    def longest_outage(self) -> int:
        """The longest outage of the chart, which may be the present one."""
        return max(self.outages.longest, self.present_outage)
