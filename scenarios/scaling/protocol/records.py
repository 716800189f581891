"""A manager's records of tasks and workers. Times are true µs.

`Health` changes the records of workers, and `Dispatcher` changes all others.
"""

from collections import deque
from collections.abc import Iterable, Sequence

from msgspec import Struct, field

from engine.protocols.detectors import PhiAccrualDetector, TimeoutDetector
from scenarios.scaling.protocol.messages import NO_WORKER
from scenarios.scaling.protocol.params import ScalingParams

ACTIVE_STATES = frozenset({"ready", "suspected", "starting"})  # they count towards the pool size
DELAY_SAMPLES = 20  # the latest heartbeats, from which the manager estimates the network delay
NOTABLE_PACE = 1500  # thousandths; a worker whose tasks take longer than this counts as slow
LASTING_SAMPLES = 5  # the consecutive heartbeats that show a delay to be lasting


class Task(Struct):
    """A task that was accepted and has not finished."""

    id: int
    work: int
    kind: int
    priority: int
    arrived: int  # its arrival time for the queueing model, which ignores the network delay
    since: int = 0  # its scheduled arrival time at the clients
    attempts: int = 0
    queued: bool = False
    worker: int = NO_WORKER
    sent: int = 0
    start: int = 0  # planned
    end: int = 0  # planned
    # The remaining fields describe the current attempt.
    unlisted_since: int | None = None  # from when the heartbeats of its worker or lead have omitted it
    late_since: int | None = None  # the arrival of its worker's first heartbeat after the planned end
    is_resent: bool = False

    @property
    def is_missing(self) -> bool:
        """Whether the task was resent, and no heartbeat has listed it since."""
        return self.is_resent and self.unlisted_since is not None


class WorkerRecord(Struct):
    """The state of one worker or team lead. `Health` owns it."""

    id: int
    name: str
    state: str  # starting, ready, suspected, draining or leaving
    detector: TimeoutDetector | PhiAccrualDetector
    busy: int | None = None  # its smoothed utilization in this session, in thousandths
    saturated: bool = False
    session: int = 0
    is_removed_suspect: bool = False  # whether it was scaled down while suspected, and has been silent since
    is_heard: bool = True  # false from a restart of the manager or a change of detector until the worker is heard


class WorkerPlan(Struct):
    """The tasks of one worker or team lead, and when they should end. `Dispatcher` owns it."""

    id: int
    name: str
    kind: int
    speed: int  # thousandths
    free_at: int  # the planned end of its last task
    is_ready: bool = False  # whether it may get new tasks
    tasks: dict[int, Task] = field(default_factory=dict)  # assigned and without a result, in the planned order
    ends: deque[int] = field(default_factory=deque)  # their planned ends
    pace: int = 1000  # recent task durations, in thousandths of the expected ones
    capacity: int = 1
    registered_at: int = 0  # the start of this session
    assignments: int = 0  # in this session
    done: int = 0
    overdue_streak: int = 0  # consecutive tasks that were reclaimed as overdue
    stalled: bool = False  # whether it is behind the plan, and so gets nothing from the central queue
    delays: deque[int] = field(default_factory=lambda: deque(maxlen=DELAY_SAMPLES))  # of its latest heartbeats

    def predict_end(self, params: ScalingParams, task: Task, now: int) -> int:
        """Return when the worker would finish `task`, after its other tasks and at its recent pace."""
        work = params.work_time(task.work, self.speed, is_specialist=task.kind == self.kind)
        return max(now, self.free_at) + max(1, work * self.pace // 1000)

    def update_pace(self, params: ScalingParams, task: Task, worked: int) -> None:
        """Average the worker's pace with the slowdown of `task`, which took `worked` µs."""
        expected = params.work_time(task.work, self.speed, is_specialist=task.kind == self.kind)
        if worked != expected or self.pace != 1000:
            pace = (self.pace + min(1_000_000, 1000 * worked // max(1, expected))) // 2
            self.pace = 1000 if abs(pace - 1000) < 20 else max(1, pace)

    def load(self, now: int, slack: int) -> int:
        """Return the planned number of waiting and running tasks, or all unfinished ones if the worker is behind."""
        self.drop_past_ends(now)
        return len(self.tasks) if len(self.tasks) > len(self.ends) and self.is_behind(now, slack) else len(self.ends)

    def peek_load(self, now: int, slack: int) -> int:
        """Return `load` without changing the record, for views and metrics."""
        planned = sum(end > now for end in self.ends)
        return len(self.tasks) if len(self.tasks) > planned and self.is_behind(now, slack) else planned

    def drop_past_ends(self, now: int) -> None:
        ends = self.ends
        while ends and ends[0] <= now:
            ends.popleft()

    def is_behind(self, now: int, slack: int) -> bool:
        """Return whether a result is overdue by more than `slack` µs."""
        return bool(self.tasks) and next(iter(self.tasks.values())).end + slack < now

    def is_stalled(self, now: int, slack: int) -> bool:
        """Return `is_behind`, but ignore missing tasks, which do not occupy the worker."""
        for task in self.tasks.values():
            if not task.is_missing:
                return task.end + slack < now
        return False

    def lasting_delay(self) -> int:
        """Return the shortest delay of the worker's last few heartbeats, or 0 if too few have arrived."""
        return min(list(self.delays)[-LASTING_SAMPLES:]) if len(self.delays) >= LASTING_SAMPLES else 0

    def replan(self, holds: Sequence[int], now: int, slack: int) -> None:
        """Plan the tasks in `holds` to run in that order from `now`.

        An overdue task stays so, unless it was missing or waits behind one that was.
        """
        free_at = now
        has_found_missing = False
        for task in [self.tasks[task_id] for task_id in holds if task_id in self.tasks]:
            has_found_missing |= task.is_missing
            if has_found_missing or task.end + slack >= now:
                task.start, task.end = free_at, free_at + task.end - task.start
                task.late_since = None
                free_at = task.end
        self.tasks = dict(sorted(self.tasks.items(), key=lambda item: item[1].end))

    def postpone_tasks(self, now: int) -> None:
        """Move the whole plan, so that the first task starts at `now`."""
        delay = now - next(iter(self.tasks.values())).start
        for task in self.tasks.values():
            task.start += delay
            task.end += delay
            task.late_since = None

    def rebuild_ends(self) -> None:
        self.ends = deque(sorted(task.end for task in self.tasks.values()))


class Occupancy(Struct):
    """The planned time for which workers have at least two or three tasks, and for which the whole pool is idle.

    A worker runs its tasks in order, so it has at least i tasks until the i-th newest one ends. One update per
    assignment is therefore enough. Times are µs between `since` and `until`, summed over the workers, and include the
    planned future.
    """

    until: int
    since: int = 0
    two: int = 0  # with at least two tasks
    three: int = 0
    idle: int = 0  # with no task in the pool, up to `busy_until`
    busy_until: int = 0

    def add_task(self, now: int, ends: Sequence[int], end: int) -> None:
        """Count a task that will finish at `end`, on a worker whose other tasks finish at `ends`."""
        if now > self.busy_until:
            self.idle = self.idle_time(now)
        self.busy_until = max(self.busy_until, end)
        if ends and ends[-1] > now:
            second_last = ends[-2] if len(ends) > 1 else 0
            self.two += self._time_within_period(max(now, second_last), ends[-1])
            if second_last > now:
                self.three += self._time_within_period(max(now, ends[-3] if len(ends) > 2 else 0), second_last)

    def idle_time(self, now: int) -> int:
        """Return how long the whole pool has been idle up to `now`."""
        return self.idle + self._time_within_period(max(self.busy_until, self.since), now)

    def time_with_tasks(self, tasks: int, now: int, plans: Iterable[Sequence[int]]) -> int:
        """Return how long workers had at least `tasks` tasks (2 or 3), up to `now`. `plans` has their end times."""
        return (self.two if tasks == 2 else self.three) - self._future_time(tasks, now, plans)

    def reset(self, now: int, plans: Sequence[Sequence[int]]) -> None:
        """Discard everything before `now`. `plans` holds each worker's task ends."""
        self.since = now
        self.idle = 0
        self.two = self._future_time(2, now, plans)
        self.three = self._future_time(3, now, plans)

    def measured_duration(self, now: int) -> int:
        """Return the length of the measured period."""
        return min(now, self.until) - self.since

    def _future_time(self, tasks: int, now: int, plans: Iterable[Sequence[int]]) -> int:
        return sum(self._time_within_period(now, ends[-tasks]) for ends in plans if len(ends) >= tasks)

    def _time_within_period(self, start: int, end: int) -> int:
        return max(0, min(end, self.until) - start)
