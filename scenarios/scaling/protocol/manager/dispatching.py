"""The part of a manager that queues tasks, assigns them to workers, accepts their results and retries them.

A worker's readiness changes only in `set_ready`, and its free time only in `_set_free_time`, so that the derived
indexes stay valid.
"""

from bisect import bisect_right
from collections import deque
from heapq import heapify, heappop, heappush
from itertools import accumulate
from typing import Protocol

from engine.base.duration import NEVER, SECOND
from engine.base.streams import Stream
from engine.declarations.parts import Part
from engine.runtime.context import Context
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager import routing
from scenarios.scaling.protocol.manager.adaptive import AdaptiveRouting
from scenarios.scaling.protocol.messages import NO_WORKER
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import DELAY_SAMPLES, Occupancy, Task, WorkerPlan

MAX_BACKOFF_DOUBLINGS = 10


class TaskSource(Protocol):
    """The part that reports the end of a task to the clients or to the coordinator."""

    def complete_task(self, ctx: Context, task: Task, wait: int, service: int, worker: int) -> None:
        """Report a task that `worker` has finished. `wait` and `service` are in µs and exclude network delay."""

    def dead_letter(self, ctx: Context, task: Task, reason: str) -> None:
        """Report a task that has no retries left."""


class Dispatcher(Part):
    """Owns the tasks, and the plan of each worker. It learns from `Health` which workers may get tasks."""

    def __init__(self, params: ScalingParams, source: TaskSource, *, has_leads: bool) -> None:
        self.open: dict[int, Task] = {}  # accepted and not finished
        self.queues: list[deque[Task]] = [deque() for _ in range(params.kinds)]
        self.plans: dict[int, WorkerPlan] = {}
        self.round_robin_index = 0
        self.occupancy = Occupancy(round(params.horizon * SECOND))
        self.routing: str = params.routing
        self.adaptive = AdaptiveRouting() if params.routing == "adaptive" else None
        self.now = 0  # the true time of the current event
        self.slack = params.slack
        self._params = params
        self._source = source
        self._has_leads = has_leads
        self._send_ahead = round(2 * params.latency * SECOND)
        self._warmup_end = params.warmup_end
        self._delays: deque[int] = deque(maxlen=DELAY_SAMPLES)  # how long the latest heartbeats took to arrive, in µs
        # Indexes derived from the plans.
        self._ready: list[WorkerPlan] = []
        self._ready_by_kind: list[list[WorkerPlan]] = []
        self._free_heap: list[tuple[int, int]] = []  # (free time, worker), for the central queue
        self._cumulative_speeds: list[int] = []
        self._wake_at = NEVER  # when the timer `worker_free` fires
        self._indexes_stale = True

    @property
    def waiting(self) -> int:
        """The number of tasks in the queues."""
        return sum(map(len, self.queues))

    @property
    def has_central_queue(self) -> bool:
        return self.routing == "central" and not self._has_leads

    @property
    def ready(self) -> list[WorkerPlan]:
        """The workers that could get tasks at the end of the previous event."""
        return self._ready

    def advance_to(self, now: int) -> None:
        """Begin an event at the true time `now` (µs)."""
        self.now = now

    def recover(self) -> None:
        """Queue the tasks whose backoff timers were lost in a crash."""
        for task in self.open.values():
            task.late_since = None
            self.requeue(task.id)

    # Workers

    def add_worker(self, worker: int, name: str, kind: int, speed: int) -> None:
        self.plans[worker] = WorkerPlan(worker, name, kind % self._params.kinds, speed, self.now)

    def remove_worker(self, ctx: Context, worker: WorkerPlan) -> None:
        if worker.tasks:
            self.reclaim_all_tasks(ctx, worker, "its worker left")
        del self.plans[worker.id]
        self._indexes_stale = True

    def set_ready(self, worker: WorkerPlan, *, is_ready: bool) -> None:
        """Record whether a worker may get new tasks."""
        worker.is_ready = is_ready
        self._indexes_stale = True

    def start_session(self, worker: WorkerPlan, hello: messages.Hello) -> None:
        """Plan for a worker that has just registered."""
        worker.kind = hello.kind % self._params.kinds
        worker.speed = hello.speed
        worker.registered_at = self.now
        worker.assignments = 0
        self._set_free_time(worker, max(self.now, worker.free_at), stalled=worker.stalled)
        self._indexes_stale = True

    def refresh_indexes(self) -> bool:
        """Derive the indexes from the plans if they are stale. Return whether they were."""
        if not self._indexes_stale:
            return False
        self._indexes_stale = False
        self._ready = ready = [worker for worker in self.plans.values() if worker.is_ready]
        self._ready_by_kind = [[one for one in ready if one.kind == kind] for kind in range(self._params.kinds)]
        self._free_heap = [(worker.free_at, worker.id) for worker in ready if not worker.stalled]
        heapify(self._free_heap)
        self._cumulative_speeds = list(accumulate(worker.speed for worker in ready))
        return True

    def _set_free_time(self, worker: WorkerPlan, free_at: int, *, stalled: bool) -> None:
        """Record when a worker is planned to be free (µs), and whether it has fallen behind the plan."""
        worker.free_at = free_at
        worker.stalled = stalled
        if self.has_central_queue and worker.is_ready and not stalled:
            heappush(self._free_heap, (free_at, worker.id))

    # The queue

    def accept_task(self, task: Task) -> None:
        if self.now >= self._warmup_end > self.occupancy.since:
            plans = [] if self.has_central_queue else [worker.ends for worker in self.plans.values()]
            self.occupancy.reset(self.now, plans)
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

    def dispatch_tasks(self, ctx: Context, rng: Stream) -> None:
        """Assign queued tasks to the workers that can take them."""
        if self.has_central_queue:
            self._dispatch_central(ctx, self.now)
            return
        while self._ready and any(self.queues):
            task = self.next_task(self.round_robin_index % self._params.kinds)
            self.assign_task(ctx, self.choose_worker(ctx, rng, task), task)

    def worker_free(self, ctx: Context) -> None:
        """Handle the timer that fires shortly before a worker becomes free."""
        due = self._wake_at if self._wake_at < NEVER else 0
        self._wake_at = NEVER
        self._dispatch_central(ctx, max(self.now, due))  # a fast clock fires the timer early

    def _dispatch_central(self, ctx: Context, due: int) -> None:
        """Assign a task to each worker whose next task should be sent by time `due` (µs)."""
        heap = self._free_heap
        while heap and any(self.queues):
            free_at, worker_id = heap[0]
            worker = self.plans.get(worker_id)
            if worker is None or worker.free_at != free_at or not worker.is_ready or worker.stalled:
                heappop(heap)
                continue
            send_at = free_at - self._send_ahead
            if send_at > due:
                if send_at < self._wake_at:
                    self._wake_at = send_at
                    ctx.set_timer(("worker_free",), send_at - self.now)
                return
            heappop(heap)
            if worker.is_stalled(self.now, self.slack):
                self._set_free_time(worker, free_at, stalled=True)
            else:
                self.assign_task(ctx, worker, self.next_task(worker.kind))

    def assign_task(self, ctx: Context, worker: WorkerPlan, task: Task) -> None:
        """Send a task to a worker, and plan its start and end."""
        task.queued = False
        task.attempts += 1
        task.worker = worker.id
        task.sent = self.now
        task.unlisted_since = task.late_since = None
        task.is_resent = False
        if self._has_leads:
            task.start = self.now
            task.end = NEVER
        else:
            task.start = max(self.now, worker.free_at)
            task.end = worker.predict_end(self._params, task, self.now)
            self.occupancy.add_task(self.now, () if self.has_central_queue else worker.ends, task.end)
            worker.ends.append(task.end)
            self._set_free_time(worker, task.end, stalled=worker.stalled)
        worker.tasks[task.id] = task
        worker.assignments += 1
        ctx.send(worker.id, messages.Assign(task.id, task.work, task.kind, task.priority, worker.assignments))

    # Routing

    def set_routing(self, rule: str) -> None:
        """Route tasks by another rule from now on. Assigned tasks stay at their workers."""
        if rule != self.routing:
            self.routing = rule
            self.adaptive = AdaptiveRouting() if rule == "adaptive" else None
            self._indexes_stale |= self.has_central_queue  # only a central queue keeps the free workers in order

    def choose_worker(self, ctx: Context, rng: Stream, task: Task) -> WorkerPlan:
        """Choose the worker at which a task will wait.

        Predictive routing compares all workers. The other rules prefer the specialists for the task's kind.
        """
        if self._has_leads:
            return routing.least_loaded_team(self._ready)
        if self.routing == "predictive":
            return routing.earliest_to_finish(ctx, self._params, self._ready, task, self.now, self.slack)
        workers = (self._params.kinds > 1 and self._ready_by_kind[task.kind]) or self._ready
        if len(workers) == 1:
            return workers[0]
        match self.routing if self.adaptive is None else self.adaptive.rule_for(task):
            case "random":
                return workers[rng.below(len(workers))]
            case "two-choices":
                return routing.best_of_sample(rng, workers, self._params.choices, self.now, self.slack)
            case "least-loaded":
                return routing.least_loaded(workers, self.now, self.slack)
            case "weighted" if workers is self._ready:
                speeds = self._cumulative_speeds
                return workers[bisect_right(speeds, rng.below(speeds[-1]))]
        self.round_robin_index += 1
        return workers[self.round_robin_index % len(workers)]

    # Results

    def on_result(self, ctx: Context, sender: int, result: messages.Result) -> bool:
        """Accept the first result of a task, and count later ones as duplicates.

        Return whether the task was assigned to `sender`.
        """
        worker = self.plans.get(sender)
        task = self.open.get(result.task)
        assigned = None if worker is None else worker.tasks.pop(result.task, None)
        # The reported times cannot exceed the time since the task was sent.
        known = assigned or task
        elapsed = max(0, self.now - (known.sent if known else 0))
        worked = min(result.worked, elapsed)
        waited = min(result.waited, elapsed - worked)
        if task is None:
            ctx.note(notes.DuplicateResult(result.task))
        else:
            if task.worker not in (sender, NO_WORKER):
                self._unassign_task(task)
            if assigned is None or assigned.is_resent:
                waited += max(0, self.now - waited - worked - task.arrived)
            elif worked == task.end - task.start and abs(task.sent + waited + worked - task.end) <= self.slack:
                waited = max(0, task.start - task.arrived)  # it ran as planned
            else:
                waited += max(0, task.sent - task.arrived)
            if self.adaptive is not None:
                self.adaptive.record_result(task, waited + worked)
            self.close_task(task)
            self._source.complete_task(ctx, task, waited, worked, result.worker if self._has_leads else sender)
        if worker is not None:
            worker.overdue_streak = 0
            if assigned is not None:
                worker.done += 1
                if not self._has_leads:
                    if result.worked <= elapsed:  # otherwise the result is from an earlier attempt
                        worker.update_pace(self._params, assigned, worked)
                    self._correct_plan(worker, worked, assigned.end - assigned.start)
            is_from_earlier_session = self.now - result.waited - result.worked < worker.registered_at
            if is_from_earlier_session and not self.has_central_queue and worker.is_behind(self.now, self.slack):
                worker.postpone_tasks(self.now)  # it has a backlog from before it was declared dead
                self._refresh_plan(worker)
        return assigned is not None

    def _correct_plan(self, worker: WorkerPlan, worked: int, planned: int) -> None:
        """Update a worker's plan after a task that took `worked` instead of `planned` µs."""
        worker.drop_past_ends(self.now)
        extra = worked - planned
        if extra:
            for task in worker.tasks.values():
                task.start += extra
                task.end += extra
            worker.rebuild_ends()
        if not worker.tasks:
            free_at = self.now if extra else min(self.now, worker.free_at)
        else:
            free_at = max(self.now, worker.free_at + extra) if extra else worker.free_at
        if extra or worker.stalled or free_at != worker.free_at:
            self._set_free_time(worker, free_at, stalled=worker.is_stalled(self.now, self.slack))

    def _refresh_plan(self, worker: WorkerPlan) -> None:
        """Derive a worker's free time from the planned ends of its tasks."""
        worker.rebuild_ends()
        self._set_free_time(worker, max([self.now, *worker.ends]), stalled=worker.is_stalled(self.now, self.slack))

    def close_task(self, task: Task) -> None:
        """Remove a task from the open tasks and from the queue."""
        del self.open[task.id]
        if task.queued:
            self.queues[task.kind].remove(task)

    def _unassign_task(self, task: Task) -> None:
        """Remove a task from its worker's plan."""
        worker = self.plans.get(task.worker)
        if worker is not None and worker.tasks.pop(task.id, None) is not None:
            worker.rebuild_ends()
            if worker.stalled and not worker.tasks:  # no result of its own is left to end the stall
                self._set_free_time(worker, self.now, stalled=False)

    # Lost assignments and results

    def reconcile_tasks(self, ctx: Context, worker: WorkerPlan, heartbeat: messages.Heartbeat, lease: int) -> None:
        """Compare the tasks that a worker or lead was assigned with those that its heartbeat lists.

        A heartbeat can cross an assignment or overtake a result. A task therefore counts as lost only after two
        omissions, with margins that follow the longest recent network delay. A delay that exceeds the plan's slack
        counts only as far as this worker's own heartbeats show it, so one slow link postpones no other resend.

        A lead loses such a task once it is older than a `lease` (µs). The lead's workers do not wait for it meanwhile.
        """
        worker.capacity = heartbeat.capacity
        self._delays.append(self.now - heartbeat.sent)
        worker.delays.append(self._delays[-1])
        delay = min(max(self._delays), max(self.slack // 2, *worker.delays))
        listed = set(heartbeat.holds)
        if any(task.is_missing and task.id in listed for task in worker.tasks.values()):
            worker.replan(heartbeat.holds, self.now, self.slack)  # a resent task waits behind later ones
            self._refresh_plan(worker)
        for task in list(worker.tasks.values()):
            if task.late_since is None and task.end < self.now:
                task.late_since = self.now
            if task.id in listed:
                task.unlisted_since = None
            elif task.sent + delay > heartbeat.sent:  # the heartbeat may have crossed the assignment
                continue
            elif task.unlisted_since is None:
                task.unlisted_since = self.now
            elif self.now - task.unlisted_since > max(self.slack, 2 * delay):
                if not self._has_leads:
                    self._resend_task(ctx, worker, task)
                elif self.now - task.sent > lease:
                    self.reclaim_task(ctx, worker, task, "its team has no record of it")

    def _resend_task(self, ctx: Context, worker: WorkerPlan, task: Task) -> None:
        """Resend a task that its worker does not list, once it is overdue.

        This uses no retry, and keeps the task's deadline, so a worker that no assignment reaches is still ejected.
        """
        if task.end + self.slack < self.now:
            task.is_resent = True
            task.unlisted_since = self.now
            if worker.stalled:
                self._refresh_plan(worker)
            ctx.note(notes.Resent(task.id, worker.name))
            ctx.send(worker.id, messages.Assign(task.id, task.work, task.kind, task.priority))

    # Retries

    def reclaim_task(self, ctx: Context, worker: WorkerPlan, task: Task, reason: str) -> None:
        """Take a task from a worker. Retry it after a backoff, or dead-letter it if it has no retries left."""
        worker.tasks.pop(task.id, None)
        if task.worker != worker.id or task.id not in self.open:
            return
        task.worker = NO_WORKER
        if self.adaptive is not None:
            self.adaptive.record_failure(task)
        if task.attempts > self._params.retries:
            self.close_task(task)
            self._source.dead_letter(ctx, task, reason)
            return
        ctx.note(notes.Retry(task.id, worker.name, task.attempts, reason))
        backoff = round(self._params.backoff * SECOND) << min(MAX_BACKOFF_DOUBLINGS, task.attempts - 1)
        ctx.set_timer(("requeue", task.id), backoff)

    def reclaim_all_tasks(self, ctx: Context, worker: WorkerPlan, reason: str) -> None:
        for task in list(worker.tasks.values()):
            self.reclaim_task(ctx, worker, task, reason)
        worker.ends.clear()
        self._set_free_time(worker, self.now, stalled=False)

    def reclaim_overdue(self, ctx: Context, worker: WorkerPlan, limit: int, recovery_time: int) -> None:
        """Reclaim the tasks that are more than `limit` µs overdue, and count them against their worker.

        A task counts only if a heartbeat showed that it was late at least `recovery_time` µs ago. After a crash, a
        freeze or a partition, the results are missing through no fault of the worker.
        """
        overdue = [task for task in worker.tasks.values() if task.end + limit < self.now]
        for task in overdue:
            self.reclaim_task(ctx, worker, task, notes.TASK_OVERDUE)
        heard_by = self.now - recovery_time
        worker.overdue_streak += sum(task.late_since is not None and task.late_since <= heard_by for task in overdue)
        self._refresh_plan(worker)

    def on_refused(self, ctx: Context, sender: int, refused: messages.Refused) -> None:
        task = self.open.get(refused.task)
        lead = self.plans.get(sender)
        if task is not None and lead is not None and task.worker == sender:
            self.reclaim_task(ctx, lead, task, "its team ran out of retries")
