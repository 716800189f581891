"""The result of the judge at one moment. Every sentence, chart and figure about a fault is made from it."""

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from engine.declarations.work import ChainFork, Harm, Work
from engine.judge.cost_metrics import CatchUp
from engine.judge.faults import FORKING_KINDS, ComparedFaults
from engine.judge.judgement import Judgement, RunCondition
from engine.judge.readings import NOTICEABLE
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_spans import FaultSpan


class Verdict(NamedTuple):
    """The `states` of the judge after `faults`, with what is needed to put the last one into words."""

    faults: ComparedFaults
    states: Sequence[Judgement]
    """All states of the comparison so far. They continue after a chart has stopped."""
    work: Work
    """The run's work at the present."""
    violations: Mapping[str, int] = {}
    """The time (µs) of each violation since the start of the chart that the control lacks, oldest first."""
    down: tuple[str, ...] = ()
    """The names of the agents that the faults keep down at the `latest` state."""
    luck: str = ""
    """A random process that exceeds most gaps; empty if there is none."""
    has_later_violation: bool = False
    """Whether an invariant was violated after the control had ended, so that the cause is unknown."""
    is_late: bool = False
    """Whether the run has continued since, and its control has yet to catch up."""
    has_halted: bool = False
    """Whether no event is left although work remains, so that the run ends before its outage can be measured."""

    @property
    def latest(self) -> Judgement:
        """The last state of the comparison, which may follow the end of the chart."""
        return self.states[-1]

    @property
    def chart(self) -> Judgement:
        """The state at the end of the chart."""
        return self.states[min(self.latest.stop_index, len(self.states) - 1) or -1]

    @property
    def condition(self) -> RunCondition:
        return self.latest.condition

    @property
    def time(self) -> int:
        """The virtual time (µs) at the end of the chart."""
        return self.chart.reading.time

    @property
    def is_present(self) -> bool:
        """Whether the chart ends at the run's present, so that its texts may say "now" or "so far"."""
        return not (self.chart.is_final or self.is_late)

    @property
    def spans(self) -> list[FaultSpan]:
        """The faults that were active during the chart."""
        return self.faults.between(self.chart.base.time, self.time)

    @property
    def active(self) -> list[FaultSpan]:
        """The faults that are active at the `latest` state."""
        return self.faults.active_at(self.latest.reading.time)

    @property
    def follows_earlier_chart(self) -> bool:
        """Whether the chart starts after the run's first fault, so that its counts need their start."""
        return self.chart.base_index > 0 or not self.faults.is_first

    @property
    def is_outdated(self) -> bool:
        """Whether the chart has stopped, and the run has fallen further behind or violated an invariant since."""
        chart = self.chart
        if self.has_later_violation:
            return True
        if not chart.is_final or self.luck or self.work.is_broadcast:  # where the gap changes without harm
            return False
        return any(later.gap - chart.gap >= NOTICEABLE for later in self.states[chart.stop_index :])

    @property
    def is_harmed(self) -> bool:
        """Whether the run has a harm at present."""
        return self.condition.is_harm

    @property
    def is_well(self) -> bool:
        """Whether the run has recovered, or has had no harm."""
        return self.condition.is_well and not (self.violations or self.has_later_violation)

    @property
    def has_recovered(self) -> bool:
        return self.is_well and self.condition is RunCondition.RECOVERED

    @property
    def has_had_effect(self) -> bool:
        """Whether the faults have made a difference during the chart that luck does not explain."""
        return bool(self.chart.harms or self.chart.failures) or self.condition is RunCondition.RECOVERED

    # The cost

    @property
    def outage(self) -> int:
        """The longest outage (µs) of the whole comparison, which may still last; 0 if there was none."""
        return max([state.longest_outage for state in self.states])

    @property
    def outage_lasts(self) -> bool:
        """Whether work has stopped at the `latest` state, so that `outage` is a lower bound.

        A pause does not count if a longer one has ended under the same faults, as happens on a lossy network.
        """
        present, fault = self.latest.present_outage, max([span.start.time for span in self.faults.spans], default=0)
        earlier = [state.present_outage for state in self.states if state.reading.time >= fault]
        return self.has_halted or (present > 0 and present >= max(earlier, default=0))

    @property
    def caught_up_after(self) -> int | None:
        """The µs from the first fault until the run had made up for its latest harm; None if that is not known."""
        state = next((one for one in reversed(self.states) if one.harms), self.latest)
        is_known = state.caught_up_at <= state.reading.time and not self.has_halted
        return state.caught_up_at - self.faults.first.start.time if is_known else None

    @property
    def catch_up(self) -> CatchUp:
        """Whether `caught_up_after` is known, and why not."""
        if self.luck:
            return CatchUp.LUCK
        if self.has_halted:
            return CatchUp.STILL_BEHIND
        if self.caught_up_after is not None:
            return CatchUp.CAUGHT_UP
        if not any(state.harms for state in self.states):
            return CatchUp.NEVER_BEHIND
        is_timing = self.work.is_broadcast and self.active  # each update opens a gap, which closes again
        return CatchUp.LUCK if is_timing and (self.latest.is_level or not self.is_harmed) else CatchUp.STILL_BEHIND

    @property
    def behind_for(self) -> int | None:
        """`caught_up_after`, or 0 for a run that was never behind, or the µs so far for one that still is."""
        so_far = self.latest.reading.time - self.faults.first.start.time
        times = {CatchUp.CAUGHT_UP: self.caught_up_after, CatchUp.NEVER_BEHIND: 0, CatchUp.STILL_BEHIND: so_far}
        return times.get(self.catch_up)

    @property
    def behind(self) -> int | None:
        """The units of work that the run lacks; None where luck exceeds the effect."""
        return None if self.luck else self.latest.reading.gap

    @property
    def failures(self) -> list[Harm]:
        """The frauds and the failed work during the chart that chance does not explain, the worst first."""
        reading, base = self.chart.reading, self.chart.base
        return [
            Harm(harm.noun, harm.verb, reading.harms_since(base, (harm.noun, harm.verb))[0], harm.is_fraud)
            for harm in self.work.harms
            if (harm.noun, harm.verb) in self.chart.failures
        ]

    @property
    def resolved_fork(self) -> ChainFork | None:
        """The longest fork that has ended during the chart, of those that the faults explain; None if there is none."""
        heals = [span.end_time for span in self.spans if span.kind is FaultKind.PARTITION]
        forks = [
            fork
            for fork in self.work.forks
            if fork.end is not None and self.chart.base.time <= fork.end <= self.time
            if self.has_had_unusual_fork or any(fork.start <= heal <= fork.end for heal in heals)
        ]
        return max(forks, key=lambda fork: ((fork.end or 0) - fork.start, fork.reverted), default=None)

    @property
    def has_had_unusual_fork(self) -> bool:
        """Whether the chart has had a fork that is worth reporting. The control has had none of that length."""
        chart = self.chart
        return RunCondition.FORKED in chart.harms and chart.longest_fork >= max(NOTICEABLE, chart.normal_fork + 1)

    @property
    def has_explained_gap(self) -> bool:
        """Whether a gap has another cause than luck: an outage, a lag or a change of the hash power."""
        has_lagged = any(harm.holds_back_work or harm is RunCondition.LESS_WORK for harm in self.chart.harms)
        return has_lagged or self.chart.has_other_hash_power

    @property
    def differs_by_luck(self) -> bool:
        """Whether luck decides the counts of both runs, because the faults explain neither a gap nor a fork."""
        may_fork = RunCondition.FORKED in self.chart.harms or any(span.kind in FORKING_KINDS for span in self.spans)
        return bool(self.luck) and not (self.has_explained_gap or (may_fork and self.work.fork_length is not None))
