"""The scheduler: it admits tasks, assigns them by a policy, and takes them back from failed and slow workers.

Arrivals and deadlines belong to the outside world, so they are true times. A drifting clock affects only the timers.

A task is taken from a slow worker at most twice.
"""

from collections.abc import Iterable, Sequence
from typing import Any

from msgspec.structs import replace

from engine.base.bounded import Recent
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.backlog import Backlog
from scenarios.common.order_timeout import OrderTimeout
from scenarios.common.tasks import Task
from scenarios.common.timers import unknown_timer
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.fleet import Fleet
from scenarios.scheduling.protocol.heft import Heft
from scenarios.scheduling.protocol.messages import Assign, Cancel, Heartbeat, Result
from scenarios.scheduling.protocol.params import SchedulingParams
from scenarios.scheduling.protocol.policies import URGENCY, LinearAssignment, ListScheduling, Policy, WorkStealing
from scenarios.scheduling.protocol.records import Output, TaskRecord, WorkerRecord
from scenarios.scheduling.protocol.workloads import Workload

HISTORY = 400  # completed tasks whose records are kept
SLOW_FACTOR = 1.5  # a worker is slow if it takes this many times as long as planned
SUSPENSION = 10  # heartbeat intervals for which a slow worker gets no tasks
MAX_MOVES = 2  # of one task from slow workers, so that it finishes even if all workers are slow

_OTHER_POLICIES: dict[str, type[Policy]] = {"heft": Heft, "optimal": LinearAssignment, "work-stealing": WorkStealing}


class Scheduler(Agent):
    """Keeps all queues, and gives each worker one task at a time. The policy's queues are rebuilt after a crash."""

    durable = ("workload", "backlog", "tasks", "completed", "workers", "policy")

    workload: Workload  # set by the scenario
    display = AgentDisplay(
        Field("policy", "the rule that picks tasks and workers"),
        Field("unfinished", "admitted tasks that have no result", "tasks", count=True),
        Field(
            "ready",
            "unassigned tasks that could start now",
            lambda agent: sum([one.is_ready and one.task.status == "pending" for one in agent.tasks.values()]),
        ),
        Field(
            "running",
            "the current task of each busy worker",
            lambda agent: {id: one.task for id, one in agent.workers.items() if one.task},
            "agent: _",
        ),
        Field(
            "slowWorkers",
            "workers suspended for being too slow",
            lambda agent: [id for id, one in agent.workers.items() if one.state == "slow"],
            "agent",
        ),
        Field(
            "unreachableWorkers",
            "workers that confirm no assignment",
            lambda agent: [id for id, one in agent.workers.items() if one.state == "unreachable"],
            "agent",
            when=lambda agent: any(one.state == "unreachable" for one in agent.workers.values()),
        ),
        Field(
            "deadWorkers",
            "workers that missed their heartbeats",
            lambda agent: [id for id, one in agent.workers.items() if one.state == "dead"],
            "agent",
        ),
        timers={"check workers": "worker health check", "admit": "next task arrival"},
        formats={
            "time": "arrival deadline free_at finished_at next_time time",
            "duration": "size work delay elapsed progress transfer",
            "agent": "assignee worker",
        },
    )

    def __init__(self, params: SchedulingParams, fleet: Fleet) -> None:
        self.params = params
        self._fleet = fleet
        self._resend_after = params.resend_after
        self.policy: str = params.policy
        self.tasks: dict[str, TaskRecord] = {}  # the unfinished ones
        self.completed: Recent[int, TaskRecord] = Recent(HISTORY)  # by number
        self.backlog = Backlog()
        self.workers = {spec.number: WorkerRecord(spec) for spec in fleet.specs(params.workers)}
        self._queues = self._new_policy()

    @property
    def queues(self) -> Policy:
        """The current policy with its queues."""
        return self._queues

    @property
    def is_finished(self) -> bool:
        """Whether all tasks are done and no more will come."""
        return not self.tasks and self.workload.is_exhausted

    def on_start(self) -> None:
        self.reschedule()
        self.admit()
        self.ctx.set_timer("check workers", self.params.heartbeat_us)

    def on_timer(self, name: Any) -> None:
        match name:
            case "admit":
                self.admit()
            case "dispatch":
                self.dispatch()
            case "check workers":
                self.check_workers()
            case _:
                raise unknown_timer(self, name)

    # Admission

    def admit(self) -> None:
        """Take the workload's new tasks, and queue the tasks that have arrived."""
        self.add(self.workload.take(self.ctx.true_time, is_idle=not self.tasks))

    def add(self, tasks: Sequence[Task]) -> None:
        """Accept `tasks`, and set the timer for the next arrival."""
        now = self.ctx.true_time
        records = [TaskRecord(task, number) for number, task in enumerate(tasks, self.backlog.added + 1)]
        if records:
            self.tasks |= {record.task.id: record for record in records}
            self.backlog.add(tasks)
            self._queues.add(records, now)
        self.make_ready(self.backlog.advance(now))
        if times := [time for time in (self.workload.next_time, self.backlog.next_arrival) if time is not None]:
            self.ctx.set_timer("admit", min(times) - now)

    def make_ready(self, task_ids: Iterable[str]) -> None:
        """Queue tasks that can now start."""
        for task_id in task_ids:
            self.tasks[task_id].is_ready = True
            self._queues.enqueue(self.tasks[task_id])
        self.request_dispatch()

    # Assignment

    def set_policy(self, name: str) -> None:
        """Switch to another policy. Running tasks continue."""
        self.policy = name
        self.reschedule()

    def _new_policy(self) -> Policy:
        active = [worker for worker in self.workers.values() if worker.state == "active"]
        if self.policy in URGENCY:
            return ListScheduling(self.params, self.tasks, active, self.policy)
        return _OTHER_POLICIES[self.policy](self.params, self.tasks, active)

    def reschedule(self) -> None:
        """Rebuild the policy's queues from the pending tasks, for the workers that are active now."""
        self._queues = self._new_policy()
        pending = [record for record in self.tasks.values() if record.task.status == "pending"]
        self._queues.add(pending, self.ctx.true_time)
        self.make_ready([record.task.id for record in pending if record.is_ready])

    def request_dispatch(self) -> None:
        """Dispatch after the other events of this instant, so that the policy sees simultaneous results together."""
        if "dispatch" not in self.ctx.timers:
            self.ctx.set_timer("dispatch", 0)

    def dispatch(self) -> None:
        """Start the tasks that the policy chooses."""
        now = self.ctx.true_time
        for record, worker, victim in self._queues.decide(now, self.rng):
            if victim is not None:
                self.ctx.note(notes.Stole(worker.id, victim, record.task.id))
            preempted = self.tasks.get(worker.task)
            if preempted is not None:
                preempted.task = replace(preempted.task, status="pending")
                self.make_ready([worker.task])
            record.task = replace(record.task, status="assigned", assignee=worker.id)
            worker.task = record.task.id
            worker.serial += 1
            self.send_assignment(worker)

    def send_assignment(self, worker: WorkerRecord) -> None:
        """Tell a worker to run its current task, or to stop if it has none."""
        worker.since_assignment = 0
        if not worker.task:
            self.ctx.send(worker.id, Cancel(worker.epoch, worker.serial))
            return
        now, record = self.ctx.true_time, self.tasks[worker.task]
        work = worker.spec.run_time(record.task)
        delay = max(0, record.inputs_ready(worker.id) - now)
        worker.free_at = now + delay + work + self.params.round_trip_us
        preempts = self.params.source == "periodic"
        self.ctx.send(worker.id, Assign(worker.epoch, worker.serial, record.task, work, delay, preempts))

    # Results

    def on_result(self, sender: int, result: Result) -> None:
        if result.task in self.tasks:
            self.complete(self.tasks[result.task], sender)

    def complete(self, record: TaskRecord, worker_id: int) -> None:
        """Accept the first result of a task, even from a worker that has lost the task in the meantime."""
        now, task = self.ctx.true_time, record.task
        del self.tasks[task.id]
        if task.status == "assigned" and task.assignee is not None:
            holder = self.workers[task.assignee]
            holder.task = ""
            if holder.id != worker_id:
                holder.serial += 1
                self.send_assignment(holder)
        record.task = replace(task, status="done", assignee=worker_id)
        record.finished_at = now
        self.completed.put(record.number, record)
        self.ctx.note(notes.Completed(task.id, record.number, worker_id, now - task.arrival))
        if task.deadline is not None and task.is_late(now):
            self.ctx.note(notes.FinishedLate(task.id, now - task.deadline))
        for dependent in self.backlog.dependents.get(task.id, ()):
            self.tasks[dependent].inputs[task.id] = Output(worker_id, now)
        self.make_ready(self.backlog.finish(task.id))
        if task.status == "pending":  # it is still in a queue
            self.reschedule()
        if self.is_finished:
            self.ctx.note(notes.AllDone())
        elif not self.tasks:
            self.admit()

    # Monitoring

    def on_heartbeat(self, sender: int, beat: Heartbeat) -> None:
        worker = self.workers.get(sender)
        if worker is None:
            worker = self.workers[sender] = WorkerRecord(self._fleet.spec(sender), "dead", beat.epoch)
        if beat.epoch < worker.epoch:
            return
        worker.missed = 0
        if beat.finished in self.tasks:
            self.complete(self.tasks[beat.finished], sender)
        if beat.epoch > worker.epoch:
            self.rebalance(worker, notes.WorkerRestarted)
            worker.epoch, worker.serial = beat.epoch, 0
            worker.order_timeout = OrderTimeout()
        worker.order_timeout.confirm(beat.serial, worker.serial, self._resend_after)
        if worker.order_timeout.is_overdue:
            worker.state = "unreachable"  # even if it was declared dead in the meantime
        elif worker.state in ("dead", "unreachable"):
            self.activate(worker)
        if beat.serial != worker.serial:
            if worker.since_assignment >= self._resend_after:
                self.send_assignment(worker)
        elif beat.elapsed > SLOW_FACTOR * beat.progress and worker.task and self.should_move(worker, beat):
            self.tasks[worker.task].moves += 1
            worker.state, worker.suspension = "slow", SUSPENSION
            self.rebalance(worker, notes.WorkerSlow)
            self.send_assignment(worker)

    def should_move(self, worker: WorkerRecord, beat: Heartbeat) -> bool:
        """Return whether the task of a slow worker would end sooner if it started again on another active worker."""
        record = self.tasks[worker.task]
        others = [one.spec for one in self._queues.workers if one is not worker and one.spec.can_run(record.task)]
        if not others or record.moves >= MAX_MOVES:
            return False
        remaining = worker.spec.run_time(record.task) - beat.progress
        return remaining * beat.elapsed > min(spec.run_time(record.task) for spec in others) * beat.progress

    def check_workers(self) -> None:
        """Count one heartbeat interval for each worker, and act on the timeouts."""
        max_missed = self.params.max_missed
        for worker in self.workers.values():
            if worker.state == "dead":
                continue
            if not worker.missed:
                self.check_assignment(worker)
            worker.missed += 1
            worker.since_assignment += 1
            has_left = self.ctx.has_left(worker.id)
            if has_left or worker.missed > max_missed:
                worker.state = "dead"
                self.rebalance(worker, notes.WorkerLeft if has_left else notes.WorkerDead)
            elif worker.state == "slow":
                worker.suspension -= 1
                if not worker.suspension:
                    self.activate(worker)
        if self.params.minimizes_cost and self.policy in URGENCY:
            self.request_dispatch()  # a task may no longer have time to wait for a cheap worker
        self.ctx.set_timer("check workers", self.params.heartbeat_us)

    def check_assignment(self, worker: WorkerRecord) -> None:
        """Take back the tasks of a worker that sends heartbeats, but whose assignment is overdue."""
        if worker.order_timeout.count_interval(worker.serial, self._resend_after):
            worker.state = "unreachable"
            self.rebalance(worker, notes.WorkerUnreachable)
            self.send_assignment(worker)

    def activate(self, worker: WorkerRecord) -> None:
        """Make a worker available for tasks."""
        worker.state = "active"
        self.ctx.note(notes.WorkerAvailable(worker.id))
        self.reschedule()

    def rebalance(self, worker: WorkerRecord, cause: type[notes.Rebalancing]) -> None:
        """Take back a worker's running, pre-empted and queued tasks, and schedule them again."""
        held = [record for record in self.tasks.values() if record.task.assignee == worker.id]
        for record in held:
            record.task = replace(record.task, status="pending", assignee=None)
            record.is_reclaimed = True
        worker.task = ""
        worker.serial += 1
        moved = {record.task.id for record in held} | {queued.task for queued in self._queues.queue_of(worker.id)}
        self.ctx.note(cause(worker.id, len(moved)))
        self.reschedule()
