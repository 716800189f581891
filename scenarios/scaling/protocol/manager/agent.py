"""The manager of a pool, which is the coordinator or a team lead. It routes tasks, and watches and scales its workers.

**Tasks.** The manager knows the size of each task, so it can plan when each worker will be free. It sends the next task
early enough for the network delay to overlap with the current one. Latency therefore costs no capacity, and waiting
times match the queueing model. Results that differ from the plan correct it. The plan and the metrics use true time.

A worker's state changes only in `set_state`, and its free time only in `set_free_time`, so that the derived indexes
stay valid. Every event ends with `after_event`, so that no task stays queued while a worker could take it.

**Health.** Each worker holds a lease (Gray & Cheriton, SOSP 1989), which its heartbeats renew. A suspected worker gets
no new tasks, and one whose lease expires loses its tasks to others. Results can be lost, so a task can run more than
once, but its result is accepted only once. Heartbeats and leases use the manager's monotonic clock.

**Loss.** A heartbeat lists its sender's unfinished tasks. If it omits an overdue task, the assignment or the result was
lost, and the manager resends the assignment. The worker then runs the task, or resends its stored result.

**Ejection.** A live worker is replaced if its tasks or its link are far too slow, if it finishes no task, or if it
loses one lease after another. An ejection is final. As with Envoy's `max_ejection_percent`, a worker that is only slow
is ejected only if at most 10% of the pool is then being replaced. One is always allowed, as with Envoy's optional
`always_eject_one_host`.

**Autoscaling.** The scaling policy chooses the desired size. The manager starts and drains workers to reach it.
Like Kubernetes, it removes starting workers first, then suspected ones, and ready ones last.
"""

from __future__ import annotations

from bisect import bisect_right, insort
from collections import deque
from collections.abc import Sequence
from heapq import heapify, heappop, heappush
from itertools import accumulate
from typing import Any, ClassVar

from engine.base.duration import NEVER, SECOND
from engine.declarations.display import AgentDisplay, Field
from engine.protocols.detectors import PhiAccrualDetector, TimeoutDetector
from engine.protocols.leases import Leases
from scenarios.common.timers import unknown_timer
from scenarios.scaling.protocol import former_names, messages, notes
from scenarios.scaling.protocol.autoscaler.sizer import PoolObservation, PoolSizer
from scenarios.scaling.protocol.manager.adaptive import AdaptiveRouting
from scenarios.scaling.protocol.manager.removal import REMOVAL_ORDER, RemovalRank, explain_removal
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import (
    ACTIVE_STATES,
    DELAY_SAMPLES,
    LASTING_SAMPLES,
    Occupancy,
    Task,
    WorkerRecord,
)

MAX_BACKOFF_DOUBLINGS = 10
MAX_OVERDUE_STREAK = 2  # consecutive overdue tasks after which a live worker is ejected
MAX_DEATH_STREAK = 2  # consecutive leases that expire unrenewed, after which a worker may not register again
MIN_RESULTS = 2  # that a worker must have returned before it can be ejected as slow
MAX_EJECTION_PERCENT = 10  # of the desired size; the default of Envoy's `max_ejection_percent`
CHECKS_PER_HEARTBEAT = 2
RECOVERY_SHARE = 0.5  # load shedding stops below this share of the `shed` threshold


def overdue_limit(manager: Manager) -> int:
    """Return by how many µs a task must miss its planned end for `manager` to take it back."""
    return manager.leases.length + manager.slack


class Manager(messages.PoolAgent):
    """Runs a pool of workers. Its task queue is durable, like a broker's.

    The workers of a coordinator of teams are the leads, to which it leaves the scaling.
    """

    durable: ClassVar[tuple[str, ...]] = (
        "open",
        "queues",
        "records",
        "round_robin_index",
        "occupancy",
        "routing",
        "adaptive",
        "cost_offset",
        "retired_sessions",
        "ejected",
        "being_replaced",
        "detector",
        "sizer",
        "degraded",
        "shed",
    )
    display = AgentDisplay(
        Field("policy", "how the autoscaler sizes the pool", "sizer.policy"),
        Field(
            "desiredWorkers",
            "the pool size that the policy asks for",
            "sizer.desired",
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "currentWorkers",
            "ready, suspected and starting workers",
            lambda agent: agent.pool_size(),
            when=lambda agent: not agent.has_leads,
        ),
        Field(
            "teams",
            "the team leads that it delegates to",
            lambda agent: list(agent.records),
            "agent",
            when=lambda agent: agent.has_leads,
        ),
        Field("queued", "tasks that wait for a worker", lambda agent: agent.waiting),
        Field("openTasks", "accepted tasks that are not finished", "open", count=True),
        Field("routing", "how it chooses a worker for a task"),
        Field("shedding", "whether it drops low-priority tasks", "degraded"),
        Field("shed", "the tasks that it has dropped so far"),
        timers={
            "check_workers": "worker health check",
            "worker_free": "next dispatch",
            "send_ack": "ack delay",
            "scale": "autoscaler interval",
            "requeue": "retry backoff of task {}",
            "send_heartbeat": "heartbeat interval",
        },
        formats={
            "agent": "client holder",
            "agent: _": "records retired_sessions ejected deaths held",
            "time": "now since sent start end ends free_at last until busy_until made_at granted expires",
            "duration": "cost_offset arrived_work slack length interval intervals up_window down_window period "
            "idle two three",
            "time, _": "recommendations changes forecasts",
        },
    )

    def __init__(self, params: ScalingParams, id: int = COORDINATOR) -> None:
        leads = [(lead, 0, 1000) for lead in range(1, params.lead_count + 1)] if id == COORDINATOR else []
        workers = [
            (params.lead_count + number, params.task_kind_of_worker(number), params.speed_of_worker(number))
            for number in range(1, params.first_workers + 1)
            if params.manager_of_worker(number) == id
        ]

        # Tasks
        self.params = params
        self.has_leads = bool(leads)  # whether its workers are team leads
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
        self._warmup_end = params.warmup_end
        # Indexes derived from the records.
        self._ready: list[WorkerRecord] = []
        self._ready_by_kind: list[list[WorkerRecord]] = []
        self._free_heap: list[tuple[int, int]] = []  # (free time, worker), for the central queue
        self._cumulative_speeds: list[int] = []
        self._wake_at = NEVER  # when the timer `worker_free` fires
        self._indexes_stale = True

        # Membership and health
        self.initial_workers = leads or workers  # the id, kind and speed of each
        self.leases: Leases[int] = Leases(max(1, round(params.lease * SECOND)))
        self.cost_offset = 0  # µs: the lifetimes of removed workers, minus the join times of the current ones
        self.retired_sessions: dict[int, int] = {}  # worker → the last session in which it was told to leave
        self.ejected: dict[int, str] = {}  # worker → the reason, as in `notes.Ejected`
        self.being_replaced = 0  # ejected workers whose replacements are not ready yet
        self.deaths: dict[int, int] = {}  # worker → the times that it was declared dead since it last renewed a lease
        self.detector: str = params.detector
        self._heartbeat_interval = max(1, round(params.heartbeat * SECOND))
        self._check_interval = max(1, self._heartbeat_interval // CHECKS_PER_HEARTBEAT)
        self._delays: deque[int] = deque(maxlen=DELAY_SAMPLES)  # how long the latest heartbeats took to arrive, in µs

        # Autoscaling
        self.sizer = PoolSizer(params, id, len(workers))
        self.degraded = False  # whether it sheds low-priority tasks
        self.shed = 0  # tasks shed so far
        self._noted_sizes = (-1, -1)  # (actual, desired) in the last `Pool` note
        self._last_pool: list[str] = []  # the workers after the autoscaler's last iteration

    @property
    def waiting(self) -> int:
        """The number of tasks in the queues."""
        return sum(map(len, self.queues))

    @property
    def has_central_queue(self) -> bool:
        return self.routing == "central" and not self.has_leads

    # Events

    def on_start(self) -> None:
        self.sizer.start(self.ctx.steady)
        self.now = self.ctx.true_time
        for agent, kind, speed in self.initial_workers:
            self.monitor_worker(self.add(agent, "ready", kind, speed))
        self.start_timers()
        self.after_event()

    def on_restart(self) -> None:
        """Resume from the durable records. Leases are not durable, so every worker gets a new one.

        A suspected worker keeps its failure detector, so it stays suspected until its next heartbeat.
        """
        self.sizer.reset_volatile_state()
        self.now = self.ctx.true_time
        for worker in self.records.values():
            if worker.state != "suspected":
                worker.detector = self.new_detector()
                worker.is_heard = False
            if worker.state != "starting":
                self.leases.grant(worker.id, worker.id, self.ctx.steady)
        self.start_timers()
        for task in list(self.open.values()):
            task.late_since = None
            self.requeue(task.id)
        self.after_event()

    def start_timers(self) -> None:
        self.ctx.set_timer(("check_workers",), self._check_interval)
        if not self.has_leads:
            self.schedule_scaling()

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
            case ("check_workers",):
                self.check_workers()
            case ("scale",):
                self.scale()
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
        """Derive the indexes from the records, and note any change of the actual or desired size."""
        ready = [worker for worker in self.records.values() if worker.state == "ready"]
        self._ready = ready
        self._ready_by_kind = [[worker for worker in ready if worker.kind == kind] for kind in range(self.params.kinds)]
        self._free_heap = [(worker.free_at, worker.id) for worker in ready if not worker.stalled]
        heapify(self._free_heap)
        self._cumulative_speeds = list(accumulate(worker.speed for worker in ready))
        if self.being_replaced:
            self.being_replaced = min(self.being_replaced, self.count_vacancies())
        sizes = (self.pool_size(), self.sizer.desired)
        if sizes != self._noted_sizes and not self.has_leads:
            self._noted_sizes = sizes
            self.ctx.note(notes.Pool(*sizes, self.sizer.min_size, self.sizer.max_size))

    def set_state(self, worker: WorkerRecord, state: str) -> None:
        worker.state = state
        self._indexes_stale = True

    def set_free_time(self, worker: WorkerRecord, free_at: int, *, stalled: bool) -> None:
        """Record when a worker is planned to be free (µs), and whether it has fallen behind the plan."""
        worker.free_at = free_at
        worker.stalled = stalled
        if self.has_central_queue and worker.state == "ready" and not stalled:
            heappush(self._free_heap, (free_at, worker.id))

    # The queue

    def accept_task(self, task: Task) -> None:
        if self.now >= self._warmup_end > self.occupancy.since:
            plans = [] if self.has_central_queue else [worker.ends for worker in self.records.values()]
            self.occupancy.reset(self.now, plans)
        self.sizer.record_arrival(task.work)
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
        if self.has_central_queue:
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
            if worker.is_stalled(self.now, self.slack):
                self.set_free_time(worker, free_at, stalled=True)
            else:
                self.assign_task(worker, self.next_task(worker.kind))

    def assign_task(self, worker: WorkerRecord, task: Task) -> None:
        """Send a task to a worker, and plan its start and end."""
        task.queued = False
        task.attempts += 1
        task.worker = worker.id
        task.sent = self.now
        task.unlisted_since = task.late_since = None
        task.is_resent = False
        if self.has_leads:
            task.start = self.now
            task.end = NEVER
        else:
            task.start = max(self.now, worker.free_at)
            task.end = self.predict_end(worker, task)
            self.occupancy.add_task(self.now, () if self.has_central_queue else worker.ends, task.end)
            worker.ends.append(task.end)
            self.set_free_time(worker, task.end, stalled=worker.stalled)
        worker.tasks[task.id] = task
        worker.assignments += 1
        self.ctx.send(worker.id, messages.Assign(task.id, task.work, task.kind, task.priority, worker.assignments))

    def predict_end(self, worker: WorkerRecord, task: Task) -> int:
        """Return when `worker` would finish `task` (µs), after its other tasks and at its recent pace."""
        work = self.params.work_time(task.work, worker.speed, is_specialist=task.kind == worker.kind)
        return max(self.now, worker.free_at) + max(1, work * worker.pace // 1000)

    # Routing

    def set_routing(self, routing: str) -> None:
        """Route tasks by another rule from now on. Assigned tasks stay at their workers."""
        if routing != self.routing:
            self.routing = routing
            self.adaptive = AdaptiveRouting() if routing == "adaptive" else None
            self._indexes_stale |= self.has_central_queue  # only a central queue keeps the free workers in order

    def choose_worker(self, task: Task) -> WorkerRecord:
        """Choose the worker at which a task will wait.

        Predictive routing compares all workers. The other rules prefer the specialists for the task's kind.
        """
        if self.has_leads:
            return min(self._ready, key=lambda lead: (len(lead.tasks) * 1000 // max(1, lead.capacity), lead.id))
        if self.routing == "predictive":
            return self.earliest_to_finish(self._ready, task)
        workers = (self.params.kinds > 1 and self._ready_by_kind[task.kind]) or self._ready
        if len(workers) == 1:
            return workers[0]
        match self.routing if self.adaptive is None else self.adaptive.rule_for(task):
            case "random":
                return workers[self.rng.below(len(workers))]
            case "two-choices":
                return self.best_of_sample(workers)
            case "least-loaded":
                return self.least_loaded(workers)
            case "weighted" if workers is self._ready:
                speeds = self._cumulative_speeds
                return workers[bisect_right(speeds, self.rng.below(speeds[-1]))]
        self.round_robin_index += 1
        return workers[self.round_robin_index % len(workers)]

    def least_loaded(self, workers: Sequence[WorkerRecord]) -> WorkerRecord:
        """Return the worker with the fewest tasks. The first to be free wins a tie."""
        return min(workers, key=lambda worker: (worker.load(self.now, self.slack), worker.free_at))

    def earliest_to_finish(self, workers: Sequence[WorkerRecord], task: Task) -> WorkerRecord:
        """Return the worker that is predicted to finish `task` first. Record a note if another has fewer tasks.

        The plan of a worker with an overdue result is unreliable, so that worker is the last choice.
        """
        now, slack = self.now, self.slack
        candidates = [worker for worker in workers if not worker.is_behind(now, slack)] or workers
        best = min(candidates, key=lambda worker: self.predict_end(worker, task))
        other = self.least_loaded(candidates)
        if other.load(now, slack) < best.load(now, slack):
            time, other_time = self.predict_end(best, task) - now, self.predict_end(other, task) - now
            self.ctx.note(notes.Predicted(task.id, best.name, time, other.name, other_time))
        return best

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
            if assigned is None or assigned.is_resent:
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
                    if result.worked <= elapsed:  # otherwise the result is from an earlier attempt
                        self.update_pace(worker, assigned, worked)
                    self.correct_plan(worker, worked, assigned.end - assigned.start)
                self.after_result(worker)
            is_from_earlier_session = self.now - result.waited - result.worked < worker.registered_at
            if is_from_earlier_session and not self.has_central_queue and worker.is_behind(self.now, self.slack):
                worker.postpone_tasks(self.now)  # it has a backlog from before it was declared dead
                self.refresh_plan(worker)

    def update_pace(self, worker: WorkerRecord, task: Task, worked: int) -> None:
        """Average a worker's pace with the slowdown of `task`, which took `worked` µs."""
        expected = self.params.work_time(task.work, worker.speed, is_specialist=task.kind == worker.kind)
        if worked != expected or worker.pace != 1000:
            pace = (worker.pace + min(1_000_000, 1000 * worked // max(1, expected))) // 2
            worker.pace = 1000 if abs(pace - 1000) < 20 else max(1, pace)

    def correct_plan(self, worker: WorkerRecord, worked: int, planned: int) -> None:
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
            self.set_free_time(worker, free_at, stalled=worker.is_stalled(self.now, self.slack))

    def refresh_plan(self, worker: WorkerRecord) -> None:
        """Derive a worker's free time from the planned ends of its tasks."""
        worker.rebuild_ends()
        self.set_free_time(worker, max([self.now, *worker.ends]), stalled=worker.is_stalled(self.now, self.slack))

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

    # Lost assignments and results

    def reconcile_tasks(self, worker: WorkerRecord, heartbeat: messages.Heartbeat) -> None:
        """Compare the tasks that a worker or lead was assigned with those that its heartbeat lists.

        A heartbeat can cross an assignment or overtake a result. A task therefore counts as lost only after two
        omissions, with margins that follow the longest recent network delay. A delay that exceeds the plan's slack
        counts only as far as this worker's own heartbeats show it, so one slow link postpones no other resend.
        """
        self._delays.append(self.now - heartbeat.sent)
        worker.delays.append(self._delays[-1])
        delay = min(max(self._delays), max(self.slack // 2, *worker.delays))
        listed = set(heartbeat.holds)
        if any(task.is_missing and task.id in listed for task in worker.tasks.values()):
            worker.replan(heartbeat.holds, self.now, self.slack)  # a resent task waits behind later ones
            self.refresh_plan(worker)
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
                self.recover_task(worker, task)

    def recover_task(self, worker: WorkerRecord, task: Task) -> None:
        """Resend a task that its worker does not list, once it is overdue.

        This uses no retry, and keeps the task's deadline, so a worker that no assignment reaches is still ejected.
        """
        if task.end + self.slack < self.now:
            task.is_resent = True
            task.unlisted_since = self.now
            if worker.stalled:
                self.refresh_plan(worker)
            self.ctx.note(notes.Resent(task.id, worker.name))
            self.ctx.send(worker.id, messages.Assign(task.id, task.work, task.kind, task.priority))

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

    # Health

    def monitor_worker(self, worker: WorkerRecord) -> None:
        """Give a worker a new failure detector and a new lease."""
        worker.detector = self.new_detector()
        self.leases.grant(worker.id, worker.id, self.ctx.steady)

    def new_detector(self) -> TimeoutDetector | PhiAccrualDetector:
        clock = self.ctx.steady
        if self.detector == "timeout":
            return TimeoutDetector(max(1, round(self.params.timeout * SECOND)), clock)
        interval = self._heartbeat_interval
        deviation = max(1, interval // 8)
        return PhiAccrualDetector(interval, clock, threshold=self.params.phi, window=50, least_deviation=deviation)

    def set_detector(self, kind: str) -> None:
        """Switch to another kind of failure detector, which starts without history.

        A suspected worker stays suspected until it is heard, even if the new detector would tolerate its silence.
        """
        self.detector = kind
        for worker in self.records.values():
            former, worker.detector = worker.detector, self.new_detector()
            if worker.state == "suspected" and former.suspects(self.ctx.steady):
                worker.detector.last = former.last
                worker.is_heard = False

    def on_heartbeat(self, sender: int, heartbeat: messages.Heartbeat) -> None:
        """Renew the sender's lease, record its utilization, and look for lost tasks."""
        worker = self.records.get(sender)
        if worker is None or worker.state == "starting":
            self.ctx.send(sender, messages.Unknown(heartbeat.session))
            return
        clock = self.ctx.steady
        worker.detector.heartbeat(clock)
        self.deaths.pop(sender, None)
        worker.is_heard = True
        worker.is_removed_suspect = False
        if not self.leases.renew(sender, sender, clock):
            self.leases.grant(sender, sender, clock)
        worker.busy = heartbeat.busy if worker.busy is None else (worker.busy + heartbeat.busy) // 2
        worker.capacity = heartbeat.capacity
        worker.saturated = heartbeat.saturated
        if worker.state == "leaving":  # it has not received the order yet, or its last registration was lost
            worker.session = max(worker.session, heartbeat.session)
            self.send_retire(sender, worker.session)
        self.reconcile_tasks(worker, heartbeat)
        if self.is_slowed_by_link(worker):
            self.eject(sender, "link")

    def is_slowed_by_link(self, worker: WorkerRecord) -> bool:
        """Return whether tasks wait in the central queue while the link of `worker` is far slower than another's.

        Such a worker is idle for a round trip after each task, so its low utilization hides the backlog from the
        autoscaler. If all links are slow, a replacement would do no better.
        """
        if not (self.params.eject and self.has_central_queue and worker.state == "ready" and any(self.queues)):
            return False
        delay = worker.lasting_delay()
        if 2 * delay <= self.slack:
            return False
        others = (other for other in self._ready if other is not worker and len(other.delays) >= LASTING_SAMPLES)
        return any(self.params.eject * max(other.delays) <= delay for other in others)

    def check_workers(self) -> None:
        """Look for suspected workers, expired leases and overdue tasks."""
        clock = self.ctx.steady
        grace = max(self.leases.length, self.slack) + 4 * self._heartbeat_interval
        start_timeout = round(self.params.startup * SECOND) + grace
        for worker in list(self.records.values()):
            is_silent = worker.detector.suspects(clock)
            is_back = worker.is_heard and not is_silent
            if worker.state == "ready" and is_silent:
                self.set_state(worker, "suspected")
                self.ctx.note(notes.Suspected(worker.name, clock - worker.detector.last))
            elif worker.state == "suspected" and is_back and self.leases.holder(worker.id, clock) is not None:
                self.set_state(worker, "ready")
                self.ctx.note(notes.Trusted(worker.name))
            if worker.is_behind(self.now, overdue_limit(self)):
                self.reclaim_overdue(worker)
            if worker.state == "leaving":
                self.send_retire(worker.id, worker.session)
            elif worker.state == "draining" and not worker.tasks:
                self.terminate_worker(worker)
            elif worker.state == "starting" and clock - worker.detector.last > start_timeout:
                self.declare_dead(worker)
        for worker_id, _ in self.leases.end_expired(clock):
            if worker_id in self.records:
                self.declare_dead(self.records[worker_id])
        self.ctx.set_timer(("check_workers",), self._check_interval)

    def reclaim_overdue(self, worker: WorkerRecord) -> None:
        """Reclaim the tasks that are more than a lease overdue. Eject the worker if it never finishes any.

        A task counts against the worker only if the manager has had time to recover it since a heartbeat showed that it
        was late. After a crash, a freeze or a partition, the results are missing through no fault of the worker.
        """
        overdue = [task for task in worker.tasks.values() if task.end + overdue_limit(self) < self.now]
        for task in overdue:
            self.reclaim_task(worker, task, notes.TASK_OVERDUE)
        heard_by = self.now - (self.leases.length - self._heartbeat_interval) // 2
        worker.overdue_streak += sum(task.late_since is not None and task.late_since <= heard_by for task in overdue)
        self.refresh_plan(worker)
        if worker.overdue_streak >= MAX_OVERDUE_STREAK and worker.state in ("ready", "suspected"):
            self.eject(worker.id, "hoards")

    def after_result(self, worker: WorkerRecord) -> None:
        """Terminate a worker that has drained, or eject one that is far too slow. A team lead cannot be replaced."""
        if self.has_leads:
            return
        if worker.state == "draining" and not worker.tasks:
            self.terminate_worker(worker)
        elif worker.state == "ready" and 0 < self.params.eject * 1000 <= worker.pace and worker.done >= MIN_RESULTS:
            self.eject(worker.id, "slow")

    def declare_dead(self, worker: WorkerRecord) -> None:
        """Reclaim the tasks of a worker whose lease has expired, and remove it.

        A team lead stays in the records, because it cannot be replaced and its team returns with it.
        """
        if worker.state == "leaving" and not worker.is_removed_suspect:  # its confirmation was lost
            self.remove_worker(worker)
            return
        tasks = tuple(worker.tasks)
        silence = self.ctx.steady - worker.detector.last
        self.reclaim_all_tasks(worker, notes.WORKER_SILENT)
        if self.has_leads:
            self.set_state(worker, "suspected")
        else:
            self.remove_worker(worker)
            self.deaths[worker.id] = self.deaths.get(worker.id, 0) + 1
        self.ctx.note(notes.Dead(worker.name, len(tasks), silence, tasks))

    # Ejection

    def eject(self, worker_id: int, why: str) -> None:
        """Exclude a worker from the pool permanently. `why` names the rule, as in `notes.Ejected`.

        At the limit, the worker may stay for now. Its rule applies again at its next result, heartbeat or overdue task.
        """
        if self.being_replaced >= self.max_being_replaced() and self.is_ejection_limited(why):
            return
        self.ejected[worker_id] = why
        worker = self.records.get(worker_id)
        self.ctx.note(notes.Ejected(self.ctx.name_of(worker_id), why, 1000 if worker is None else worker.pace))
        if worker is None:  # it was declared dead, which has already caused its replacement
            return
        self.being_replaced += 1
        if why == "hoards":
            self.reclaim_all_tasks(worker, notes.WORKER_EJECTED)
            self.terminate_worker(worker)
        else:
            self.drain_worker(worker)

    def is_ejection_limited(self, why: str) -> bool:
        """Return whether the rule `why` removes capacity, so that many such ejections at once would cause a backlog.

        A worker that finishes no task only uses up retries, unless a slow network delays the results of all workers.
        A worker that keeps losing its lease is already out of the pool.
        """
        if why == "hoards":
            delays = [one.lasting_delay() for one in self.active_workers() if len(one.delays) >= LASTING_SAMPLES]
            return 2 * min(delays, default=0) > self.slack
        return why != "flaps"

    def max_being_replaced(self) -> int:
        """Return the number of unfinished replacements at which a slow worker is no longer ejected."""
        return max(1, self.sizer.desired * MAX_EJECTION_PERCENT // 100)

    def count_vacancies(self) -> int:
        """Return how many more workers must become ready for the pool to reach its desired size."""
        return max(0, self.sizer.desired - sum(worker.state != "starting" for worker in self.active_workers()))

    # Membership

    def add(self, agent: int, state: str, kind: int, speed: int) -> WorkerRecord:
        """Add a worker to the pool and return its record."""
        worker = WorkerRecord(agent, self.ctx.name_of(agent), state, self.new_detector(), kind, speed, self.now)
        self.records[agent] = worker
        self.cost_offset -= self.now
        self._indexes_stale = True
        return worker

    def remove_worker(self, worker: WorkerRecord) -> None:
        if worker.tasks:
            self.reclaim_all_tasks(worker, "its worker left")
        self.set_state(worker, "gone")
        del self.records[worker.id]
        self.cost_offset += self.now
        self.leases.release(worker.id, worker.id)

    def total_worker_time(self, now: int) -> int:
        """Return the total worker time until `now` in true µs, including start-up."""
        return self.cost_offset + len(self.records) * now

    def on_hello(self, sender: int, hello: messages.Hello) -> None:
        """Register a worker that is new, has restarted, or had been declared dead."""
        worker = self.records.get(sender)
        if hello.session <= self.retired_sessions.get(sender, -1) or (worker is not None and worker.state == "leaving"):
            self.send_retire(sender, hello.session)
            return
        if worker is None:
            worker = self.admit_worker(sender, hello)
            if worker is None:
                self.send_retire(sender, hello.session)
                return
        elif hello.session <= worker.session:  # a duplicate
            return
        elif hello.afresh:
            self.reclaim_all_tasks(worker, "its worker restarted")
        worker.kind = hello.kind % self.params.kinds
        worker.speed = hello.speed
        worker.session = hello.session
        worker.registered_at = self.now
        worker.assignments = 0
        worker.busy = None
        worker.is_heard = True
        worker.is_removed_suspect = False
        self.monitor_worker(worker)
        self.set_state(worker, "ready" if worker.state in ("starting", "suspected") else worker.state)
        self.set_free_time(worker, max(self.now, worker.free_at), stalled=worker.stalled)
        self.ctx.note(notes.Ready(worker.name))
        self.after_result(worker)

    def admit_worker(self, sender: int, hello: messages.Hello) -> WorkerRecord | None:
        """Add a worker that has no record, or return None if it may not join.

        In a full pool, a worker that returns displaces one that is still starting.
        """
        if sender not in self.ejected and self.deaths.get(sender, 0) >= MAX_DEATH_STREAK:
            self.eject(sender, "flaps")  # it would displace its replacement, and die again
        if sender in self.ejected:
            return None
        is_full = not self.has_room()
        is_returning = sender in self.deaths or not hello.afresh  # `deaths` does not survive a crash of the manager
        starting = [worker for worker in self.records.values() if worker.state == "starting"]
        if is_full and not (is_returning and starting):
            self.ctx.note(notes.Unwanted(self.ctx.name_of(sender)))
            return None
        worker = self.add(sender, "ready", hello.kind % self.params.kinds, hello.speed)
        if is_full:
            replacement = min(starting, key=self.removal_order)
            self.note_choice([replacement], worker)
            self.scale_down_worker(replacement)
        return worker

    def has_room(self) -> bool:
        """Return whether a worker that this manager did not start may join."""
        return self.pool_size() < (self.sizer.desired if self.sizer.policy == "fixed" else self.sizer.max_size)

    def drain_worker(self, worker: WorkerRecord) -> None:
        """Stop assigning tasks to a worker, and terminate it once it has finished its current ones."""
        self.set_state(worker, "draining")
        self.ctx.note(notes.Draining(worker.name, len(worker.tasks)))
        if not worker.tasks:
            self.terminate_worker(worker)

    def terminate_worker(self, worker: WorkerRecord) -> None:
        """Tell a worker to leave. The order is repeated until the worker confirms or its lease expires."""
        self.set_state(worker, "leaving")
        if not worker.is_removed_suspect:  # a new lease would delay the detection of its crash
            self.leases.grant(worker.id, worker.id, self.ctx.steady)
        self.send_retire(worker.id, worker.session)

    def send_retire(self, worker: int, session: int) -> None:
        """Order a worker to leave. It can rejoin only with a later session."""
        self.retired_sessions[worker] = max(session, self.retired_sessions.get(worker, 0))
        self.ctx.send(worker, messages.Retire(session))

    def on_gone(self, sender: int, gone: messages.Gone) -> None:
        if sender in self.records:
            self.remove_worker(self.records[sender])

    # Scaling

    def active_workers(self) -> list[WorkerRecord]:
        """Return the workers in the pool, excluding those that are draining or leaving."""
        return [worker for worker in self.records.values() if worker.state in ACTIVE_STATES]

    def pool_size(self) -> int:
        return len(self.active_workers())

    def observe_pool(self) -> PoolObservation:
        """Return the measurements from which the sizer chooses the pool size."""
        return PoolObservation(self.now, self.active_workers(), len(self.open), self.total_worker_time(self.now))

    def scale(self) -> None:
        """Run one iteration of the autoscaler's control loop."""
        has_drifted = self.pool_size() != self.sizer.desired
        if (decision := self.sizer.decide(self.observe_pool(), self.ctx.steady)) is not None:
            self.ctx.note(decision)
            self._indexes_stale |= isinstance(decision, notes.Scaled)
        if has_drifted:
            self.note_drift()
        self.resize_pool()
        self.update_shedding()
        self.schedule_scaling()

    def schedule_scaling(self) -> None:
        self._last_pool = [worker.name for worker in self.active_workers()]
        self.ctx.set_timer(("scale",), self.sizer.interval)

    def note_drift(self) -> None:
        """Note the workers that the pool has lost and gained since the autoscaler's last iteration."""
        before, now = dict.fromkeys(self._last_pool), dict.fromkeys(worker.name for worker in self.active_workers())
        lost = tuple(name for name in before if name not in now)
        gained = tuple(name for name in now if name not in before)
        self.ctx.note(notes.Reconciled(len(now), self.sizer.desired, lost, gained))

    def set_policy(self, policy: str) -> None:
        """Switch to another scaling policy."""
        self.sizer.set_policy(policy, self.ctx.steady)

    def resize_pool(self) -> None:
        """Start or drain workers until the pool has the desired size."""
        missing = self.sizer.desired - self.pool_size()
        if missing > 0:
            # A draining worker needs no start-up time, so it is reused unless it is ejected, slow or suspected.
            draining = [worker for worker in self.records.values() if worker.state == "draining"]
            reusable = [worker for worker in draining if worker.is_reusable and worker.id not in self.ejected]
            for worker in reusable[:missing]:
                self.set_state(worker, "ready")
                self.ctx.note(notes.Reused(worker.name))
            for _ in range(missing - len(reusable)):
                self.start_worker()
        elif missing < 0:
            ranked = sorted(self.active_workers(), key=self.removal_order)
            surplus, kept = ranked[:-missing], ranked[-missing:]
            if kept:
                self.note_choice(surplus, kept[0])
            for worker in surplus:
                self.scale_down_worker(worker)

    def note_choice(self, surplus: Sequence[WorkerRecord], kept: WorkerRecord) -> None:
        """Note why a scale-down removes each worker in `surplus` rather than `kept`, which would be the next."""
        other = self.removal_order(kept)
        for worker in surplus:
            rank = self.removal_order(worker)
            if worker.state != "suspected" or kept.state == "suspected":  # otherwise `SuspectRemoved` gives the reason
                self.ctx.note(
                    notes.Surplus(worker.name, kept.name, explain_removal(worker.name, rank, kept.name, other))
                )

    def scale_down_worker(self, worker: WorkerRecord) -> None:
        """Remove a surplus worker. A suspected one also drains, because it may still be running its tasks."""
        if worker.state == "starting":
            self.terminate_worker(worker)
            return
        if worker.state == "suspected":
            worker.is_removed_suspect = True
            self.ctx.note(notes.SuspectRemoved(worker.name))
        self.drain_worker(worker)

    def start_worker(self) -> None:
        """Start a worker of the rarest kind."""
        kind = min(range(self.params.kinds), key=self.count_of_kind)
        self.add(self.ctx.spawn("worker", manager=self.id, kind=kind), "starting", kind, 1000)

    def count_of_kind(self, kind: int) -> int:
        return sum(worker.kind == kind and worker.state in ACTIVE_STATES for worker in self.records.values())

    def removal_order(self, worker: WorkerRecord) -> RemovalRank:
        """Return the sort key for scaling down: by state, then commonest kind, fewest tasks, newest.

        After a restart, the new failure detectors need time, so a silent worker precedes the other ready ones.
        """
        same_kind = self.count_of_kind(worker.kind) if self.params.kinds > 1 else 0
        is_alive = worker.state == "ready" and worker.is_heard
        return RemovalRank(REMOVAL_ORDER.index(worker.state), is_alive, -same_kind, len(worker.tasks), -worker.id)

    def update_shedding(self) -> None:
        """Shed low-priority tasks while the pool is at its maximum and the backlog exceeds the threshold."""
        waiting = self.waiting + sum(max(0, len(worker.tasks) - 1) for worker in self.records.values())
        threshold = self.params.shed * max(1, self.pool_size())
        is_at_limit = self.sizer.is_capped and self.pool_size() >= self.sizer.desired
        if self.degraded and waiting <= RECOVERY_SHARE * threshold:
            self.degraded = False
            self.ctx.note(notes.Relieved(waiting, self.shed))
        elif not self.degraded and is_at_limit and 0 < threshold < waiting:
            self.degraded = True
            self.ctx.note(notes.Degraded(waiting, self.pool_size()))

    # Where the coordinator and a team lead differ

    def complete_task(self, task: Task, wait: int, service: int, worker: int) -> None:
        """Handle a task that `worker` has finished. `wait` and `service` are in µs and exclude network delay."""

    def dead_letter(self, task: Task, reason: str) -> None:
        """Handle a task that has no retries left."""

    renamed_attributes = former_names.MANAGER
