"""Gives the judge made-up readings of two runs, without a simulation. A step lasts one second, and a window ten."""

from typing import NamedTuple

from msgspec.structs import replace

from engine.base.duration import SECOND
from engine.declarations.obstacles import Reach
from engine.declarations.work import Harm, Work
from engine.judge.faults import ComparedFaults
from engine.judge.judge import Judge
from engine.judge.judgement import Scale
from engine.judge.readings import WINDOW, PairedReading
from engine.judge.verdict import Verdict
from engine.runtime.observers.fault_kinds import FaultKind
from engine.runtime.observers.fault_log import FaultPeriod, SharedMoment, WorkAt
from engine.runtime.observers.fault_spans import FaultChange, FaultSpan
from engine.runtime.observers.work_trail import NO_WORK

START = 10 * SECOND
STOLEN, EXPIRED = ("task", "stolen"), ("task", "expired")
WORK = Work("task", "done", 0, 0, harms=(Harm(*STOLEN, 0, is_fraud=True), Harm(*EXPIRED, 0)), delay="latency")


class Step(NamedTuple):
    """What a run does in one step. It completes its tasks in the middle of the step. `latency` is in seconds."""

    done: int = 4
    waiting: int = 1
    latency: float = 0.5
    expired: int = 0
    stolen: int = 0
    elections: int = 0
    obstacle: Reach = Reach.NONE


HEALTHY = Step()
STOPPED = Step(done=0, waiting=4)


def point_after(point, step, time):
    """Return the reading at `time` (µs) of a run that had `point` before `step`."""
    harms = {STOLEN: step.stolen, EXPIRED: step.expired}
    harms = {kind: total for kind, count in harms.items() if (total := point.harms.get(kind, 0) + count)}
    latency, middle = round(step.latency * SECOND), time + 1 - SECOND // 2
    completed_at = middle if step.done else point.completed_at
    return point._replace(
        harms=harms,
        repeats={"election": point.repeats.get("election", 0) + step.elections},
        done=point.done + step.done,
        waiting=step.waiting,
        completed_at=completed_at,
        first_completed_at=completed_at,
        paused_since=max(completed_at, START),
        delay_total=point.delay_total + step.done * latency,
        delay_count=point.delay_count + step.done,
        longest_delay=latency if step.done else 0,
        obstacle=step.obstacle,
    )


class MadeRuns:
    """A run that gets a fault of `kind` at `START`, and its control. Before it, both have done 100 tasks."""

    def __init__(self, kind=FaultKind.CRASH, *, has_control=True):
        point = NO_WORK._replace(done=100, waiting=1, paused_since=START, delay_total=50 * SECOND, delay_count=100)
        before = WorkAt(START, WORK, point)
        self._period = FaultPeriod((kind.value,), 0, SharedMoment(START, 0, 0), before, fault_times=(START,))
        self._span = FaultSpan(1, kind, 0, 0, FaultChange(START, 1))
        self._has_control = has_control
        self.judge = Judge(START, point, Scale(WORK, SECOND, WINDOW * SECOND, has_control))

    @property
    def faults(self):
        return ComparedFaults((self._period,), (self._span,), is_first=True)

    @property
    def verdict(self):
        return Verdict(self.faults, list(self.judge.states), WORK, down=("w-1",))

    def next_reading(self, own, normal=HEALTHY):
        last, time = self.judge.states[-1].reading, self.judge.next_time
        normal = normal if self._has_control else own
        return PairedReading(time, point_after(last.own, own, time), point_after(last.normal, normal, time))

    def play(self, steps, own=HEALTHY, normal=HEALTHY):
        """Add that many `steps`, or fewer if the comparison ends. Return the condition after each one."""
        conditions = []
        while len(conditions) < steps and not self.judge.states[-1].is_over:
            self.judge.add(self.next_reading(own, normal), self.faults)
            conditions.append(self.judge.states[-1].condition)
        return conditions

    def repair(self):
        """End the fault just after the latest reading."""
        reading = self.judge.states[-1].reading
        self._period = self._period._replace(repair=WorkAt(reading.time + 1, WORK, reading.own))
        self._span = replace(self._span, end=FaultChange(reading.time + 1, 2))
