"""A recovery at one moment, from which both the sentence and the chart are made."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from app.runs.control_run.faults import ComparedFaults, count_faults
from app.runs.control_run.recovery import NOTICEABLE, WEAK_DEVIATIONS, HarmSign, Recovery
from app.runs.control_run.verdicts import is_beyond_chance
from engine.base.duration import SECOND
from engine.base.tone import Tone
from engine.base.viewdata.recovery import RunState
from engine.declarations.work import ChainFork, Harm, Work
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan
from engine.runtime.observers.work_trail import HarmKind


class RecoverySnapshot(NamedTuple):
    """A `recovery` from `faults`, with what is needed to put it into words."""

    faults: ComparedFaults
    states: Sequence[Recovery]
    """All states of the comparison so far. They continue after a chart has stopped."""
    recovery: Recovery
    """The state at the end of the chart."""
    work: Work
    """The run's work at the present."""
    violations: Mapping[str, int]
    """The time (µs) of each violation since the start of the chart that the control lacks, oldest first."""
    down: tuple[str, ...]
    """The names of the agents that the faults keep down at the end of the chart."""
    step: int
    """The time (µs) between two readings."""
    luck: str = ""
    """A random process that exceeds most gaps; empty if there is none."""
    has_later_violation: bool = False
    """Whether an invariant was violated after the control had ended, so that the cause is unknown."""

    @property
    def time(self) -> int:
        """The virtual time (µs) at the end of the chart."""
        return self.recovery.reading.time

    @property
    def spans(self) -> list[FaultSpan]:
        """The faults that were active during the chart."""
        return self.faults.between(self.recovery.base.time, self.time)

    @property
    def follows_earlier_chart(self) -> bool:
        """Whether the chart starts after the run's first fault, so that its counts need their start."""
        return self.recovery.base_index > 0 or not self.faults.is_first

    @property
    def is_partitioned(self) -> bool:
        """Whether a partition is active at the end of the chart."""
        return any(span.kind is FaultKind.PARTITION and span.end_time > self.time for span in self.spans)

    @property
    def is_outdated(self) -> bool:
        """Whether the chart has stopped, and the run has fallen further behind or violated an invariant since."""
        recovery = self.recovery
        if self.has_later_violation:
            return True
        if not recovery.is_final or self.luck or self.work.is_broadcast:  # where the gap changes without harm
            return False
        return any(later.gap - recovery.gap >= NOTICEABLE for later in self.states[recovery.stop_index :])

    @property
    def has_unbadged_faults(self) -> bool:
        """Whether the chart includes faults that have ended beside active ones, which alone would get the blame."""
        spans = self.spans
        return 0 < count_faults([span for span in spans if span.end is None]) < count_faults(spans)

    @property
    def harms(self) -> list[Harm]:
        """The frauds and the failed work during the chart that chance does not explain, the worst first."""
        reading, base = self.recovery.reading, self.recovery.base
        return [
            Harm(harm.noun, harm.verb, reading.harms_since(base, (harm.noun, harm.verb))[0], harm.is_fraud)
            for harm in self.work.harms
            if self._exceeds_control((harm.noun, harm.verb))
        ]

    def _exceeds_control(self, kind: HarmKind) -> bool:
        """Return whether the run has more of a harm. One that has exceeded chance before needs a smaller excess."""
        recovery = self.recovery
        own, normal = recovery.reading.harms_since(recovery.base, kind)
        is_failing = recovery.is_harmed and recovery.sign is HarmSign.FAILING
        remains = own > normal if is_failing else is_beyond_chance(own, normal, WEAK_DEVIATIONS)
        return recovery.reading.has_more_harm(recovery.base, kind) or (kind in recovery.failures and remains)

    @property
    def delay_name(self) -> str:
        """The name of what `mean_delays` measures."""
        return "mean time to spread" if self.work.spread_time else "mean delay"

    @property
    def mean_delays(self) -> tuple[float, float] | None:
        """The mean delays (s) of the run and the control during the chart; None if they cannot be compared.

        While work has stopped, the mean lacks the units that wait longest.
        """
        reading, base = self.recovery.reading, self.recovery.base
        sides = (reading.own, base.own), (reading.normal, base.normal)
        if self.recovery.sign is HarmSign.STOPPED or any(now.delay_count <= then.delay_count for now, then in sides):
            return None
        own, normal = (
            (now.delay_total - then.delay_total) / (now.delay_count - then.delay_count) / SECOND for now, then in sides
        )
        return own, normal

    @property
    def resolved_fork(self) -> ChainFork | None:
        """The longest fork that has ended during the chart, of those that were no matter of chance; None if none."""
        recovery = self.recovery
        heals = [span.end_time for span in self.spans if span.kind is FaultKind.PARTITION]
        is_unusual = recovery.has_long_fork or not (self.luck or recovery.normal_fork)
        forks = [
            fork
            for fork in self.work.forks
            if fork.end is not None and recovery.base.time <= fork.end <= self.time
            if is_unusual or any(fork.start <= heal <= fork.end for heal in heals)
        ]
        return max(forks, key=lambda fork: ((fork.end or 0) - fork.start, fork.reverted), default=None)

    @property
    def charts_fork(self) -> bool:
        """Whether the chart has the length of the fork, because the blocks are not fewer than chance explains."""
        return self.work.fork_length is not None and self.recovery.sign not in (HarmSign.STOPPED, HarmSign.LAGGING)

    @property
    def has_had_effect(self) -> bool:
        """Whether the faults have made a difference that luck does not explain."""
        return self.recovery.sign is not None or self.resolved_fork is not None or bool(self.harms)

    @property
    def is_harmed(self) -> bool:
        """Whether the latest harm lasts. Where luck keeps a lag in doubt, a run that is not behind has none."""
        recovery = self.recovery
        return recovery.is_harmed and not (self.luck and recovery.sign is HarmSign.LAGGING and recovery.gap <= 0)

    @property
    def state(self) -> RunState | None:
        """The state of the run; None while it is unclear, since harm takes time to show."""
        recovery = self.recovery
        if recovery.sign is HarmSign.STOPPED:
            return "stalled"
        if self.is_harmed or self.violations or any(harm.is_fraud for harm in self.harms):
            return "degraded"
        if self.is_outdated or recovery.is_harmed:
            return None
        if self.has_had_effect:
            has_ended = recovery.sign is not None or self.resolved_fork is not None
            is_lasting = recovery.has_caught_up or self.faults.are_repaired_at(self.time)
            return "recovered" if recovery.is_final or (has_ended and is_lasting) else None
        return "on pace" if recovery.is_final and recovery.gap < NOTICEABLE else None

    @property
    def tone(self) -> Tone:
        """`bad` after a violation and while work has stopped, and `warn` while any other harm lasts."""
        if self.violations or self.recovery.sign is HarmSign.STOPPED:
            return "bad"
        return "warn" if self.is_harmed else "plain"
