"""The policies that decide from the ready tasks alone. heft.py has the one that plans ahead.

- `fifo`, `priority` and `edf` take the oldest task, the highest priority and the earliest deadline. The task goes to
  the idle worker that finishes it first. With `workload=periodic`, the first task in `periodic` has the highest
  priority.
- `rate-monotonic` does the same with the shortest period, or the shortest time from arrival to deadline.
- `heft` plans in advance, by the longest remaining path. It chooses the worker that finishes the task first, using gaps
  in the plan.
- `optimal` takes the oldest tasks, one for each idle worker, and finds the matching with the least total time
  (Hungarian method).
- `work-stealing` takes the newest task in the worker's own queue. An idle worker steals the oldest task of a random
  other. In Blumofe and Leiserson's version, all work starts on one worker and tasks spawn others. Here new tasks are
  dealt to the workers in turn, and a task that waited for others goes to the worker that finished the last of them.
  A task that the scheduler has reclaimed from a worker goes to the next idle one, before any queued task.

With `objective=cost`, a task waits for the cheapest worker that still meets its deadline, and `optimal` minimizes the
total cost of each matching. A worker's price is charged for each busy second. A policy passes over at most 200 ready
tasks that no idle worker can run.
"""

from bisect import insort
from collections import deque
from collections.abc import Callable, Sequence
from itertools import islice
from typing import NamedTuple

from engine.base.duration import NEVER
from engine.base.streams import Stream
from engine.protocols.assignment import least_cost_workers
from scenarios.common.tasks import Task
from scenarios.scheduling.protocol.params import SchedulingParams
from scenarios.scheduling.protocol.records import TaskRecord, WorkerRecord

LOOKAHEAD = 200  # how many blocked tasks a policy passes over before it leaves a worker idle

Rank = tuple[int, ...]

URGENCY: dict[str, Callable[[Task], Rank]] = {
    "fifo": lambda task: (),
    "priority": lambda task: (-task.priority,),
    "edf": lambda task: (NEVER if task.deadline is None else task.deadline,),
    # A periodic job's deadline is one period after its arrival. For other tasks, this is deadline-monotonic.
    "rate-monotonic": lambda task: (NEVER if task.deadline is None else task.deadline - task.arrival, -task.priority),
}
"""The sort key of each list policy. Lower keys run first, and ties go to the earlier arrival."""


class Decision(NamedTuple):
    """A task to start on a worker now. `victim` is the worker whose queue it was stolen from."""

    record: TaskRecord
    worker: WorkerRecord
    victim: int | None = None


class Queued(NamedTuple):
    """A task in the queue of one worker, and its planned start in µs, or 0."""

    task: str
    start: int = 0


class Policy:
    """Base class of policies.

    A policy reads the scheduler's records and keeps only queues of its own. The scheduler replaces it with a new one
    whenever the set of active workers changes.
    """

    def __init__(self, params: SchedulingParams, tasks: dict[str, TaskRecord], workers: list[WorkerRecord]) -> None:
        self.params = params
        self.tasks = tasks
        self.workers = workers  # the active ones

    def add(self, records: Sequence[TaskRecord], now: int) -> None:
        """Learn of pending tasks, which need not be ready."""

    def enqueue(self, record: TaskRecord) -> None:
        """Learn that a task is ready to start or to resume."""

    def decide(self, now: int, rng: Stream) -> list[Decision]:
        """Remove the tasks to start now from the queues, and return them with their workers."""
        raise NotImplementedError

    def queue_of(self, worker: int) -> Sequence[Queued]:
        """Return the tasks that wait for this particular worker, in order."""
        return ()

    def idle_workers(self) -> list[WorkerRecord]:
        """Return the active workers that have no task."""
        return [worker for worker in self.workers if not worker.task]


def finish_time(record: TaskRecord, worker: WorkerRecord, start: int) -> int:
    """Return when a task would end on a worker that is free from `start` on, in µs."""
    return max(start, record.inputs_ready(worker.id)) + worker.spec.run_time(record.task)


class ListScheduling(Policy):
    """Gives each idle worker the first ready task of a sorted list that it can run (Graham 1969).

    With periodic tasks, a job also pre-empts a less urgent one (Liu and Layland 1973).
    """

    def __init__(
        self, params: SchedulingParams, tasks: dict[str, TaskRecord], workers: list[WorkerRecord], order: str
    ) -> None:
        super().__init__(params, tasks, workers)
        self.order = order
        self.is_preemptive = params.source == "periodic"
        self.queue: list[tuple[Rank, str]] = []

    def rank(self, record: TaskRecord) -> Rank:
        """Return the sort key of a task."""
        return (*URGENCY[self.order](record.task), record.task.arrival, record.number)

    def enqueue(self, record: TaskRecord) -> None:
        insort(self.queue, (self.rank(record), record.task.id))

    def decide(self, now: int, rng: Stream) -> list[Decision]:
        if not self.queue:
            return []
        idle = self.idle_workers()
        preemptible = self._busy_by_rank() if self.is_preemptive else []
        free_at: dict[int, int] = {}  # for workers that a task has just been given to, or waits for
        decisions = []
        index = 0
        while (idle or preemptible) and index < min(len(self.queue), LOOKAHEAD):
            rank, task_id = self.queue[index]
            record = self.tasks[task_id]
            preemptible = [item for item in preemptible if item[0] > rank]
            if worker := self._choose_idle(record, idle, free_at, now):
                idle.remove(worker)
            elif victim := next((item for item in preemptible if _may_run(record, item[1])), None):
                preemptible.remove(victim)
                worker = victim[1]
            else:
                index += 1
                continue
            del self.queue[index]
            free_at[worker.id] = finish_time(record, worker, now)
            decisions.append(Decision(record, worker))
        return decisions

    def _busy_by_rank(self) -> list[tuple[Rank, WorkerRecord]]:
        """Return the busy workers with the ranks of their tasks, the least urgent first."""
        busy = [(self.rank(self.tasks[worker.task]), worker) for worker in self.workers if worker.task]
        return sorted(busy, key=lambda item: item[0], reverse=True)

    def _choose_idle(
        self, record: TaskRecord, idle: list[WorkerRecord], free_at: dict[int, int], now: int
    ) -> WorkerRecord | None:
        """Return the idle worker for a task, or None if it has to wait, or should wait for a cheaper worker."""
        candidates = [worker for worker in idle if _may_run(record, worker)]
        if not candidates:
            return None
        if self.params.minimizes_cost:
            offers = []
            for worker in candidates if self.is_preemptive else self.workers:
                start = free_at.get(worker.id, max(now, worker.free_at) if worker.task else now)
                finish = finish_time(record, worker, start + self.params.round_trip_us)
                if worker.spec.can_run(record.task) and not record.task.is_late(finish):
                    offers.append((worker.spec.cost(record.task), finish, worker.id))
            if offers:
                _, finish, cheapest = min(offers)
                free_at[cheapest] = finish
                return next((worker for worker in candidates if worker.id == cheapest), None)
        return min(candidates, key=lambda worker: finish_time(record, worker, now))


def _may_run(record: TaskRecord, worker: WorkerRecord) -> bool:
    return record.task.assignee in (None, worker.id) and worker.spec.can_run(record.task)


class LinearAssignment(Policy):
    """Matches the oldest ready tasks with the idle workers at the least total cost or time (Kuhn 1955)."""

    def __init__(self, params: SchedulingParams, tasks: dict[str, TaskRecord], workers: list[WorkerRecord]) -> None:
        super().__init__(params, tasks, workers)
        self.queue: dict[str, None] = {}

    def enqueue(self, record: TaskRecord) -> None:
        self.queue[record.task.id] = None

    def decide(self, now: int, rng: Stream) -> list[Decision]:
        idle = self.idle_workers() if self.queue else []
        decisions = []
        # A task that gets no capable worker makes room for a younger one in the next round.
        while records := self._oldest_runnable(idle):
            costs = [[self._cost(record, worker, now) for worker in idle] for record in records]
            penalty = len(records) * max(cost for row in costs for cost in row if cost is not None) + 1
            matrix = [[penalty if cost is None else cost for cost in row] for row in costs]
            chosen = [idle[column] for column in least_cost_workers(matrix, [1] * len(idle))]
            for record, worker in zip(records, chosen, strict=True):
                if worker.spec.can_run(record.task):
                    del self.queue[record.task.id]
                    idle.remove(worker)
                    decisions.append(Decision(record, worker))
        return decisions

    def _oldest_runnable(self, idle: list[WorkerRecord]) -> list[TaskRecord]:
        records = (self.tasks[task_id] for task_id in islice(self.queue, len(idle) + LOOKAHEAD))
        runnable = (record for record in records if any(worker.spec.can_run(record.task) for worker in idle))
        return list(islice(runnable, len(idle)))

    def _cost(self, record: TaskRecord, worker: WorkerRecord, now: int) -> int | None:
        if not worker.spec.can_run(record.task):
            return None
        if self.params.minimizes_cost:
            return round(worker.spec.cost(record.task))
        return finish_time(record, worker, now) - now


class WorkStealing(Policy):
    """Keeps a queue for each worker. A worker with an empty one steals from a random other (Blumofe and Leiserson).

    A task joins the queue of the worker that finished its last dependency, or else of the next worker in turn. The
    owner takes its newest task, like a call stack, and a thief takes the oldest. A reclaimed task joins no queue: under
    load, newer tasks would keep it at the bottom forever. The next idle worker takes it first.
    """

    def __init__(self, params: SchedulingParams, tasks: dict[str, TaskRecord], workers: list[WorkerRecord]) -> None:
        super().__init__(params, tasks, workers)
        self.queues: dict[int, deque[Queued]] = {worker.id: deque() for worker in workers}  # the newest first
        self.turns = deque(workers)
        self.reclaimed: list[TaskRecord] = []  # the oldest first

    def enqueue(self, record: TaskRecord) -> None:
        capable = [worker for worker in self.turns if worker.spec.can_run(record.task)]
        if not capable:
            return
        if record.is_reclaimed:
            self.reclaimed.append(record)
            return
        producer = next((output.worker for output in reversed(record.inputs.values())), None)
        owner = next((worker for worker in capable if worker.id == producer), None)
        if owner is None:
            owner = capable[0]
            self.turns.remove(owner)
            self.turns.append(owner)
        self.queues[owner.id].appendleft(Queued(record.task.id))

    def decide(self, now: int, rng: Stream) -> list[Decision]:
        decisions = []
        thieves = []
        for worker in self.idle_workers():
            if record := next((one for one in self.reclaimed if worker.spec.can_run(one.task)), None):
                self.reclaimed.remove(record)
                decisions.append(Decision(record, worker))
            elif queue := self.queues[worker.id]:
                decisions.append(Decision(self.tasks[queue.popleft().task], worker))
            else:
                thieves.append(worker)
        victims = [owner for owner, queue in self.queues.items() if queue] if thieves else []
        for thief in thieves:
            rng.shuffle(victims)
            for victim in victims:
                if record := self._steal(thief, victim):
                    decisions.append(Decision(record, thief, victim))
                    break
        return decisions

    def _steal(self, thief: WorkerRecord, victim: int) -> TaskRecord | None:
        """Remove and return the oldest task of `victim` that `thief` can run."""
        queue = self.queues[victim]
        for offset, queued in enumerate(islice(reversed(queue), LOOKAHEAD), 1):
            if thief.spec.can_run(self.tasks[queued.task].task):
                del queue[-offset]
                return self.tasks[queued.task]
        return None

    def queue_of(self, worker: int) -> Sequence[Queued]:
        return self.queues.get(worker, ())
