"""Decides when the story of a fault is over: the run is back to normal, or something remains."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Literal, NamedTuple

from app.runs.control_run.controls import ControlRuns
from app.runs.control_run.cost import describe_cost, describe_remainder
from app.runs.control_run.faults import name_faults
from app.runs.control_run.sentences import Texts
from app.runs.control_run.snapshot import RecoverySnapshot
from engine.base.duration import NEVER, format_moment
from engine.base.plural import plural, plural_noun
from engine.declarations.work import work_of
from engine.runtime.liveness.stalls import stall_of
from engine.runtime.observers.fault_spans import FaultSpan
from engine.simulation import Simulation
from engine.views.headline import end_reason

Outcome = Literal["recovered", "repaired", "damaged", "unrecovered"]
"""The first two are the run's state. `damaged` means a violation or a fraud, which no repair takes back."""


class Closing(NamedTuple):
    """The end of a fault's story, found at the virtual `time` (µs).

    `texts` give the cost of a run that is back to normal, or else what remains, at several lengths. `present` is a
    clause about the work of a run that is back to normal.
    """

    time: int
    outcome: Outcome
    texts: Texts = ()
    present: str = ""

    @property
    def is_normal(self) -> bool:
        """Whether the run is back to normal."""
        return self.outcome in ("recovered", "repaired")


class Ending:
    """The return of `sims` to normal, once their latest faults need no further command.

    With `controls`, it takes the run's state from the comparison that Metrics shows. Without them, a run is back to
    normal when it completes work, and has neither a stall nor a fork. It gives up `timeout` µs after the faults end.
    """

    def __init__(
        self,
        sims: Sequence[Simulation],
        controls: ControlRuns | None,
        describe_normal: Callable[[Simulation], str] | None,
        timeout: int,
    ) -> None:
        self._sims = [sim for sim in sims if sim.fault_log.periods]
        self._controls = controls
        self._describe_normal = describe_normal
        spans = [span for sim in self._sims for span in _spans_of_latest_period(sim)]
        self._start = max([_last_change(span) for span in spans], default=sims[0].now)
        self._limit = self._start + timeout
        self._closing: Closing | None = None
        self._checked = (-1, -1)  # the event and the time (µs) of the latest check that had an answer
        self._is_final = False  # whether the comparison is over, so that the closing cannot change

    @property
    def closing(self) -> Closing | None:
        """The end of the story, if it is known to have come by the position of the runs."""
        closing = self._closing
        return closing if closing and closing.time <= self._sims[0].now else None

    @property
    def is_repaired(self) -> bool:
        """Whether the latest faults have all ended."""
        return all(sim.fault_log.periods[-1].repair is not None for sim in self._sims)

    def check(self) -> None:
        """Update `closing` for the position of the runs. A control run that is behind leaves it as it is."""
        sim, controls, known = self._sims[0], self._controls, self.closing
        if (known and self._is_final) or self._checked == (sim.events, sim.now):
            return
        snapshot = controls.snapshot(controls.compared[-1]) if controls else None
        if snapshot is None and controls is not None and controls.has_work:
            return
        self._checked = sim.events, sim.now
        found = self._judge(snapshot, was_normal=known is not None and known.is_normal)
        if found is None or known is None or found.outcome != known.outcome or not found.is_normal:
            self._closing = found or (None if known else self._closing)
        self._is_final = found is not None and snapshot is not None and snapshot.states[-1].is_over and found.is_normal

    def _judge(self, snapshot: RecoverySnapshot | None, *, was_normal: bool) -> Closing | None:
        """Return the closing at the present, or None if the story goes on.

        A run that `was_normal` stays so until it is harmed again.
        """
        now = self._sims[0].now
        is_late = now >= self._limit
        harm = self._describe_harm(snapshot)
        lasting = self._lasting_faults()
        if not is_late and (harm or not (was_normal or self._is_settled(snapshot, has_lasting_fault=bool(lasting)))):
            return None
        if damage := self._describe_damage(snapshot):
            return Closing(now, "damaged", damage)
        if harm:
            return Closing(now, "unrecovered", harm)
        if lasting:
            return Closing(now, "unrecovered", (f"{name_faults(lasting)} is still active",))
        if snapshot is None:
            has_worked = len(self._sims) > 1 and all(map(_done_since_repair, self._sims))
            return Closing(now, "repaired", present="every side is completing work" if has_worked else "")
        outcome: Outcome = "recovered" if snapshot.state == "recovered" else "repaired"
        return Closing(now, outcome, describe_cost(snapshot), _describe_work(snapshot))

    def _is_settled(self, snapshot: RecoverySnapshot | None, *, has_lasting_fault: bool) -> bool:
        """Return whether waiting longer would show nothing more of a run that is not harmed."""
        sims = self._sims
        if has_lasting_fault:
            return sims[0].now > self._start and (snapshot is None or snapshot.recovery.is_final)
        if not all(map(_has_resumed, sims)):
            return False
        if snapshot is None:
            return not any(map(_has_fork, sims))
        is_normal = self._describe_normal is None or self._describe_normal(sims[0]) or self._describe_damage(snapshot)
        return snapshot.is_settled and bool(is_normal)

    def _describe_harm(self, snapshot: RecoverySnapshot | None) -> Texts:
        """Return the harm that lasts at present, if there is any."""
        for sim in self._sims:
            if stall := stall_of(sim):
                return (f"no {plural_noun(stall.work.noun)} are being {stall.work.verb}",)
        return (describe_remainder(snapshot),) if snapshot is not None and snapshot.is_harmed else ()

    def _describe_damage(self, snapshot: RecoverySnapshot | None) -> Texts:
        """Return the first violation since the faults started, or else their first fraud, if there is any."""
        if snapshot is None:
            violations = {name: time for sim in self._sims for name, time in _violations_of_latest_period(sim).items()}
            frauds = []
        else:
            violations, frauds = dict(snapshot.violations), [harm for harm in snapshot.harms if harm.is_fraud]
        if violations:
            name, time = next(iter(violations.items()))
            damage = f"{name} was violated at {format_moment(time)}"
        elif frauds:
            damage = f"{plural(frauds[0].count, frauds[0].noun)} {frauds[0].verb}"
        else:
            return ()
        return f"{damage}, and no repair undoes that", damage

    def _lasting_faults(self) -> list[FaultSpan]:
        """Return the user's faults that are active, and will not end by themselves."""
        spans = [span for sim in self._sims for span in _spans_of_latest_period(sim)]
        return [span for span in spans if span.end is None and span.due == NEVER]


def _describe_work(snapshot: RecoverySnapshot) -> str:
    """Return a clause about the work of a run that is back to normal."""
    work = snapshot.work
    if work.waiting == 0:
        return "all agents are up to date" if work.is_broadcast else f"no {work.noun} is waiting"
    if snapshot.has_fallen_behind and snapshot.recovery.gap <= 0:
        return "the run has caught up"
    nouns = plural_noun(work.noun)
    return f"{nouns} are {work.verb} again" if snapshot.recovery.outages.count else f"{nouns} are being {work.verb}"


def _spans_of_latest_period(sim: Simulation) -> list[FaultSpan]:
    period = sim.fault_log.periods[-1]
    spans = sim.fault_log.spans.between(period.start.time, NEVER)
    return [span for span in spans if span.start.event > period.events and span.start.command is not None]


def _last_change(span: FaultSpan) -> int:
    """Return the time (µs) at which `span` has ended or will end, or else its start."""
    end = min(span.end_time, span.due)
    return span.start.time if end == NEVER else end


def _done_since_repair(sim: Simulation) -> int:
    repair, work = sim.fault_log.periods[-1].repair, work_of(sim)
    return work.done - repair.totals.work.done if repair and repair.totals.work and work else 0


def _has_resumed(sim: Simulation) -> bool:
    """Return whether the repaired `sim` has completed work since, or has had none to do for a step."""
    period, work = sim.fault_log.periods[-1], work_of(sim)
    if work is None:
        return not any(span.end is None for span in _spans_of_latest_period(sim))
    is_idle = work.waiting == 0 or bool(end_reason(sim))
    return _done_since_repair(sim) > 0 or (is_idle and sim.now - period.repaired >= sim.meters.step)


def _has_fork(sim: Simulation) -> bool:
    work = work_of(sim)
    return work is not None and any(fork.end is None for fork in work.forks)


def _violations_of_latest_period(sim: Simulation) -> dict[str, int]:
    first = sim.fault_log.periods[-1].events
    return {name: one.time for name, one in sim.invariant_checker.broken.items() if one.index > first}
