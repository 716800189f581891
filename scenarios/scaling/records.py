"""What a dispatcher keeps about tasks and workers. Times are µs of the run."""

from __future__ import annotations

from collections import deque
from collections.abc import Iterable, Sequence

from msgspec import Struct, field

from engine.protocols.detectors import PhiAccrualDetector, TimeoutDetector
from scenarios.scaling.messages import NOBODY


class Task(Struct):
    """A task that was accepted and has not ended."""

    id: int
    work: int
    kind: int
    priority: int
    arrived: int
    since: int = 0  # when it should have come: `arrived`, and its way here
    attempts: int = 0
    queued: bool = False
    worker: int = NOBODY  # who has it
    sent: int = 0
    start: int = 0  # when it is its turn, by the plan
    end: int = 0  # when it is done, by the plan


class WorkerRecord(Struct):
    """What a dispatcher knows of one worker, or of a lead.

    The dispatcher knows how much work each task is, and so plans when each will be done: `free_at` is the end of the
    plan. Reports that differ from the plan correct it. `state` is starting, ready, suspected, draining or leaving.
    """

    id: int
    name: str
    state: str
    detector: TimeoutDetector | PhiAccrualDetector
    kind: int
    speed: int  # thousandths
    free_at: int
    tasks: dict[int, Task] = field(default_factory=dict)  # given and not reported, in the order of giving
    ends: deque[int] = field(default_factory=deque)  # their ends by the plan
    pace: int = 1000  # how many thousandths of the expected time it took lately
    busy: int | None = None  # the busy share (thousandths) that it has reported since its last hello, averaged
    capacity: int = 1
    saturated: bool = False
    session: int = 0  # of its last hello
    given: int = 0
    done: int = 0
    taken_back: int = 0  # tasks in a row that it did not get done
    stalled: bool = False  # it is behind its plan, and gets nothing new from the central queue

    def load(self, now: int, slack: int) -> int:
        """Tasks that wait or run there, by the plan; all that were not reported if it is behind."""
        self.pass_time(now)
        return len(self.tasks) if len(self.tasks) > len(self.ends) and self.is_behind(now, slack) else len(self.ends)

    def load_shown(self, now: int, slack: int) -> int:
        """`load`, for those who only look: it changes nothing."""
        planned = sum(end > now for end in self.ends)
        return len(self.tasks) if len(self.tasks) > planned and self.is_behind(now, slack) else planned

    def pass_time(self, now: int) -> None:
        """Forget the ends that have come."""
        ends = self.ends
        while ends and ends[0] <= now:
            ends.popleft()

    def is_behind(self, now: int, slack: int) -> bool:
        """Whether a report is overdue by more than `slack`."""
        return bool(self.tasks) and next(iter(self.tasks.values())).end + slack < now

    def plan_again(self) -> None:
        """Forget ends of tasks that are not there any more."""
        self.ends = deque(sorted(task.end for task in self.tasks.values()))


class Occupancy(Struct):
    """How long queues at workers are, by the plan, and so free of transport: for how much of the time a worker has two
    tasks and more, or three and more, and for how much of the time nobody has any.

    A worker does its tasks in order, so it has i tasks and more for as long as the i-th last of those that it was given
    is not done: one look at each giving is enough, and no clock. It counts µs between `since` and `until`, summed over
    the workers; what is planned counts at once.
    """

    until: int
    since: int = 0
    two: int = 0  # with two tasks and more
    three: int = 0
    idle: int = 0  # with no task at all in the pool, until `busy_until`
    busy_until: int = 0  # by the plan

    def given(self, now: int, ends: Sequence[int], end: int) -> None:
        """A worker whose tasks have these `ends` gets one more, which will be done at `end`."""
        if now > self.busy_until:
            self.idle = self.idle_until(now)
        self.busy_until = max(self.busy_until, end)
        if ends and ends[-1] > now:
            before = ends[-2] if len(ends) > 1 else 0
            self.two += self._within(max(now, before), ends[-1])
            if before > now:
                self.three += self._within(max(now, ends[-3] if len(ends) > 2 else 0), before)

    def idle_until(self, now: int) -> int:
        """For how long nobody has had a task, up to now."""
        return self.idle + self._within(max(self.busy_until, self.since), now)

    def busy_with(self, many: int, now: int, plans: Iterable[Sequence[int]]) -> int:
        """For how long workers have had `many` tasks and more, up to now; `plans` are the ends of their tasks."""
        return (self.two if many == 2 else self.three) - self._planned(many, now, plans)

    def begin(self, now: int, plans: Sequence[Sequence[int]]) -> None:
        """Forget what was before: from now on it counts, with what the plans say of the time to come."""
        self.since, self.idle = now, 0
        self.two, self.three = self._planned(2, now, plans), self._planned(3, now, plans)

    def span(self, now: int) -> int:
        """For how long it has counted."""
        return min(now, self.until) - self.since

    def _planned(self, many: int, now: int, plans: Iterable[Sequence[int]]) -> int:
        return sum(self._within(now, ends[-many]) for ends in plans if len(ends) >= many)

    def _within(self, start: int, end: int) -> int:
        return max(0, min(end, self.until) - start)
