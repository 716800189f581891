"""Queues tasks, routes them to workers, and accepts their results.

The scheduler knows the size of each task, so it can plan when each worker will be free. It sends the next task early
enough for the network delay to overlap with the current one. Latency therefore costs no capacity, and waiting times
match the queueing model. Results that differ from the plan correct it. The plan and the metrics use true time.

A worker's state changes only in `set_state`, and its free time only in `set_free_time`, so that the derived indexes
stay valid. Every event ends with `after_event`, so that no task stays queued while a worker could take it.
"""

from __future__ import annotations

from bisect import bisect_right, insort
from collections import deque
from collections.abc import Mapping, Sequence
from heapq import heapify, heappop, heappush
from itertools import accumulate
from typing import Any, ClassVar

from engine.base.duration import NEVER, SECOND
from engine.declarations.display import AgentDisplay
from scenarios.common.timers import unknown_timer
from scenarios.scaling import messages, notes
from scenarios.scaling.adaptive import AdaptiveRouting
from scenarios.scaling.messages import NO_WORKER
from scenarios.scaling.params import ScalingParams
from scenarios.scaling.records import Occupancy, Task, WorkerRecord

MAX_BACKOFF_DOUBLINGS = 10


class Scheduler(messages.PoolAgent):
    """The task queue of a coordinator or a team lead. It is durable, like a broker's."""

    durable: ClassVar[tuple[str, ...]] = (
        "open",
        "queues",
        "records",
        "round_robin_index",
        "occupancy",
        "routing",
        "adaptive",
    )
    renamed_attributes: ClassVar[Mapping[str, str]] = {
        "given": "params",
        "leads": "has_leads",
        "turn": "round_robin_index",
    }
    display = AgentDisplay(
        formats={
            "agent": "client holder",
            "agent:": "records retired_sessions held",
            "time": "now since sent start end ends free_at last until busy_until made_at granted expires",
            "duration": "cost_offset arrived_work slack length intervals up_window down_window period idle two three",
            "time, ": "recommendations changes forecasts",
        }
    )

    def __init__(self, params: ScalingParams, *, has_leads: bool) -> None:
        self.params = params
        self.has_leads = has_leads  # whether its workers are team leads
        self.open: dict[int, Task] = {}  # accepted and not finished
        self.queues: list[deque[Task]] = [deque() for _ in range(params.kinds)]
        self.records: dict[int, WorkerRecord] = {}
        self.round_robin_index = 0
        self.occupancy = Occupancy(round(params.horizon * SECOND))
        self.routing: str = params.routing
        self.adaptive = AdaptiveRouting() if params.routing == "adaptive" else None
        self.now = 0  # the true time of the current event
        self.slack = round(8 * params.latency * SECOND) + 20_000  # µs by which a result may miss the plan
        self._send_ahead = round(2 * params.latency * SECOND)
        # Indexes derived from the records.
        self._ready: list[WorkerRecord] = []
        self._ready_by_kind: list[list[WorkerRecord]] = []
        self._free_heap: list[tuple[int, int]] = []  # (free time, worker), for the central queue
        self._cumulative_speeds: list[int] = []
        self._wake_at = NEVER  # when the timer `worker_free` fires
        self._indexes_stale = True

    @property
    def waiting(self) -> int:
        """The number of tasks in the queues."""
        return sum(map(len, self.queues))

    @property
    def _has_central_queue(self) -> bool:
        return self.routing == "central" and not self.has_leads

    # Events

    def on_timer(self, name: Any) -> None:
        self.now = self.ctx.true_time
        self.handle_timer(name)
        self.after_event()

    def handle_timer(self, name: Any) -> None:
        """Handle the timer `name`. Subclasses extend this method, so that `after_event` follows every timer."""
        match name:
            case ("worker_free",):
                self.worker_free()
            case "requeue", task_id:
                self.requeue(task_id)
            case _:
                raise unknown_timer(self, name)

    def on_message(self, sender: int, message: Any) -> None:
        self.now = self.ctx.true_time
        super().on_message(sender, message)
        self.after_event()

    def after_event(self) -> None:
        """Update the indexes and dispatch queued tasks."""
        self.refresh_indexes()
        if any(self.queues):
            self.dispatch_tasks()

    # Indexes

    def refresh_indexes(self) -> None:
        if self._indexes_stale:
            self._indexes_stale = False
            self.rebuild_indexes()

    def rebuild_indexes(self) -> None:
        ready = [worker for worker in self.records.values() if worker.state == "ready"]
        self._ready = ready
        self._ready_by_kind = [[worker for worker in ready if worker.kind == kind] for kind in range(self.params.kinds)]
        self._free_heap = [(worker.free_at, worker.id) for worker in ready if not worker.stalled]
        heapify(self._free_heap)
        self._cumulative_speeds = list(accumulate(worker.speed for worker in ready))

    def set_state(self, worker: WorkerRecord, state: str) -> None:
        worker.state = state
        self._indexes_stale = True

    def set_free_time(self, worker: WorkerRecord, free_at: int, *, stalled: bool) -> None:
        """Record when a worker is planned to be free (µs), and whether it has fallen behind the plan."""
        worker.free_at = free_at
        worker.stalled = stalled
        if self._has_central_queue and worker.state == "ready" and not stalled:
            heappush(self._free_heap, (free_at, worker.id))

    # The queue

    def accept_task(self, task: Task) -> None:
        self.open[task.id] = task
        self.enqueue(task)

    def enqueue(self, task: Task) -> None:
        """Queue a task. A retry goes to the front."""
        task.queued = True
        task.worker = NO_WORKER
        if task.attempts:
            self.queues[task.kind].appendleft(task)
        else:
            self.queues[task.kind].append(task)

    def requeue(self, task_id: int) -> None:
        """Queue a task after its backoff, unless it has finished or is already queued or assigned."""
        task = self.open.get(task_id)
        if task is not None and not task.queued and task.worker == NO_WORKER:
            self.enqueue(task)

    def next_task(self, kind: int) -> Task:
        """Dequeue the oldest task of this kind or, if there is none, the oldest of any kind."""
        return (self.queues[kind] or min(filter(None, self.queues), key=lambda queue: queue[0].id)).popleft()

    def dispatch_tasks(self) -> None:
        """Assign queued tasks to the workers that can take them."""
        if self._has_central_queue:
            self.dispatch_central(self.now)
            return
        while self._ready and any(self.queues):
            task = self.next_task(self.round_robin_index % self.params.kinds)
            self.assign_task(self.choose_worker(task), task)

    def worker_free(self) -> None:
        """Handle the timer that fires shortly before a worker becomes free."""
        due = self._wake_at if self._wake_at < NEVER else 0
        self._wake_at = NEVER
        self.refresh_indexes()
        self.dispatch_central(max(self.now, due))  # a fast clock fires the timer early

    def dispatch_central(self, due: int) -> None:
        """Assign a task to each worker whose next task should be sent by time `due` (µs)."""
        heap = self._free_heap
        while heap and any(self.queues):
            free_at, worker_id = heap[0]
            worker = self.records.get(worker_id)
            if worker is None or worker.free_at != free_at or worker.state != "ready" or worker.stalled:
                heappop(heap)
                continue
            send_at = free_at - self._send_ahead
            if send_at > due:
                if send_at < self._wake_at:
                    self._wake_at = send_at
                    self.ctx.set_timer(("worker_free",), send_at - self.now)
                return
            heappop(heap)
            if worker.is_behind(self.now, self.slack):
                self.set_free_time(worker, free_at, stalled=True)
            else:
                self.assign_task(worker, self.next_task(worker.kind))

    def assign_task(self, worker: WorkerRecord, task: Task) -> None:
        """Send a task to a worker, and plan its start and end."""
        task.queued = False
        task.attempts += 1
        task.worker = worker.id
        task.sent = self.now
        if self.has_leads:
            task.start = self.now
            task.end = NEVER
            task.unlisted_since = None
        else:
            work = self.params.work_time(task.work, worker.speed, is_specialist=task.kind == worker.kind)
            task.start = max(self.now, worker.free_at)
            task.end = task.start + max(1, work * worker.pace // 1000)
            self.occupancy.add_task(self.now, () if self._has_central_queue else worker.ends, task.end)
            worker.ends.append(task.end)
            self.set_free_time(worker, task.end, stalled=worker.stalled)
        worker.tasks[task.id] = task
        worker.assignments += 1
        self.ctx.send(worker.id, messages.Assign(task.id, task.work, task.kind, task.priority, worker.assignments))

    # Routing

    def set_routing(self, routing: str) -> None:
        """Route tasks by another rule from now on. Assigned tasks stay at their workers."""
        if routing != self.routing:
            self.routing = routing
            self.adaptive = AdaptiveRouting() if routing == "adaptive" else None
            self._indexes_stale |= self._has_central_queue  # only a central queue keeps the free workers in order

    def choose_worker(self, task: Task) -> WorkerRecord:
        """Choose the worker at which a task will wait. Specialists for its kind are preferred."""
        if self.has_leads:
            return min(self._ready, key=lambda lead: (len(lead.tasks) * 1000 // max(1, lead.capacity), lead.id))
        workers = (self.params.kinds > 1 and self._ready_by_kind[task.kind]) or self._ready
        if len(workers) == 1:
            return workers[0]
        match self.routing if self.adaptive is None else self.adaptive.rule_for(task):
            case "random":
                return workers[self.rng.below(len(workers))]
            case "two-choices":
                return self.best_of_sample(workers)
            case "least-loaded":
                return min(workers, key=lambda worker: (worker.load(self.now, self.slack), worker.free_at))
            case "weighted" if workers is self._ready:
                speeds = self._cumulative_speeds
                return workers[bisect_right(speeds, self.rng.below(speeds[-1]))]
        self.round_robin_index += 1
        return workers[self.round_robin_index % len(workers)]

    def best_of_sample(self, workers: Sequence[WorkerRecord]) -> WorkerRecord:
        """Return the least loaded of d random workers (Mitzenmacher 2001). The first one drawn wins a tie."""
        drawn: list[int] = []  # ascending
        best = workers[0]
        best_load = NEVER
        for draw in range(min(self.params.choices, len(workers))):
            index = self.rng.below(len(workers) - draw)
            for earlier in drawn:  # sample without replacement
                index += index >= earlier
            insort(drawn, index)
            load = workers[index].load(self.now, self.slack)
            if load < best_load:
                best = workers[index]
                best_load = load
        return best

    # Results

    def on_result(self, sender: int, result: messages.Result) -> None:
        """Accept the first result of a task, and count later ones as duplicates."""
        worker = self.records.get(sender)
        task = self.open.get(result.task)
        assigned = None if worker is None else worker.tasks.pop(result.task, None)
        # The reported times cannot exceed the time since the task was sent.
        known = assigned or task
        elapsed = max(0, self.now - (known.sent if known else 0))
        worked = min(result.worked, elapsed)
        waited = min(result.waited, elapsed - worked)
        if task is None:
            self.ctx.note(notes.DuplicateResult(result.task))
        else:
            if task.worker not in (sender, NO_WORKER):
                self.unassign_task(task)
            if assigned is None:
                waited += max(0, self.now - waited - worked - task.arrived)
            elif worked == task.end - task.start and abs(task.sent + waited + worked - task.end) <= self.slack:
                waited = max(0, task.start - task.arrived)  # it ran as planned
            else:
                waited += max(0, task.sent - task.arrived)
            if self.adaptive is not None:
                self.adaptive.record_result(task, waited + worked)
            self.close_task(task)
            self.complete_task(task, waited, worked, result.worker if self.has_leads else sender)
        if worker is not None:
            worker.overdue_streak = 0
            if assigned is not None:
                worker.done += 1
                if not self.has_leads:
                    self.correct_plan(worker, worked, assigned.end - assigned.start)
                self.after_result(worker)

    def correct_plan(self, worker: WorkerRecord, worked: int, planned: int) -> None:
        """Update a worker's pace and plan after a task that took `worked` instead of `planned` µs."""
        worker.drop_past_ends(self.now)
        extra = worked - planned
        if extra:
            pace = (worker.pace + min(1_000_000, worker.pace * worked // max(1, planned))) // 2
            worker.pace = 1000 if abs(pace - 1000) < 20 else max(1, pace)
            for task in worker.tasks.values():
                task.start += extra
                task.end += extra
            worker.rebuild_ends()
        if not worker.tasks:
            free_at = self.now if extra else min(self.now, worker.free_at)
        else:
            free_at = max(self.now, worker.free_at + extra) if extra else worker.free_at
        if extra or worker.stalled or free_at != worker.free_at:
            self.set_free_time(worker, free_at, stalled=worker.is_behind(self.now, self.slack))

    def close_task(self, task: Task) -> None:
        """Remove a task from the open tasks and from the queue."""
        del self.open[task.id]
        if task.queued:
            self.queues[task.kind].remove(task)

    def unassign_task(self, task: Task) -> None:
        """Remove a task from its worker's record."""
        worker = self.records.get(task.worker)
        if worker is not None and worker.tasks.pop(task.id, None) is not None:
            worker.rebuild_ends()
            if worker.stalled and not worker.tasks:  # no result of its own is left to end the stall
                self.set_free_time(worker, self.now, stalled=False)

    # Retries

    def reclaim_task(self, worker: WorkerRecord, task: Task, reason: str) -> None:
        """Take a task from a worker. Retry it after a backoff, or dead-letter it if it has no retries left."""
        worker.tasks.pop(task.id, None)
        if task.worker != worker.id or task.id not in self.open:
            return
        task.worker = NO_WORKER
        if self.adaptive is not None:
            self.adaptive.record_failure(task)
        if task.attempts > self.params.retries:
            self.close_task(task)
            self.dead_letter(task, reason)
            return
        self.ctx.note(notes.Retry(task.id, worker.name, task.attempts, reason))
        backoff = round(self.params.backoff * SECOND) << min(MAX_BACKOFF_DOUBLINGS, task.attempts - 1)
        self.ctx.set_timer(("requeue", task.id), backoff)

    def reclaim_all_tasks(self, worker: WorkerRecord, reason: str) -> None:
        for task in list(worker.tasks.values()):
            self.reclaim_task(worker, task, reason)
        worker.ends.clear()
        self.set_free_time(worker, self.now, stalled=False)

    def on_refused(self, sender: int, refused: messages.Refused) -> None:
        task = self.open.get(refused.task)
        lead = self.records.get(sender)
        if task is not None and lead is not None and task.worker == sender:
            self.reclaim_task(lead, task, "its team ran out of retries")

    # Hooks for subclasses

    def complete_task(self, task: Task, wait: int, service: int, worker: int) -> None:
        """Handle a task that `worker` has finished. `wait` and `service` are in µs and exclude network delay."""

    def dead_letter(self, task: Task, reason: str) -> None:
        """Handle a task that has no retries left."""

    def after_result(self, worker: WorkerRecord) -> None:
        """Review a worker after it has finished one of its assigned tasks."""
