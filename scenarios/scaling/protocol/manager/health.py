"""The part of a manager that registers workers, watches their heartbeats and results, and removes those that fail."""

from engine.declarations.parts import Part
from engine.runtime.context import Context
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.manager.dispatching import Dispatcher
from scenarios.scaling.protocol.manager.silence import SilenceRule
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import ACTIVE_STATES, LASTING_SAMPLES, WorkerPlan, WorkerRecord

MAX_OVERDUE_STREAK = 2  # consecutive overdue tasks after which a live worker is ejected
MAX_DEATH_STREAK = 2  # consecutive leases that expire unrenewed, after which a worker may not register again
MIN_RESULTS = 2  # that a worker must have returned before it can be ejected as slow
MAX_EJECTION_PERCENT = 10  # of the desired size; the default of Envoy's `max_ejection_percent`


class Health(Part):
    """Owns the state of each worker. It changes only in `set_state`, which tells the dispatcher."""

    def __init__(
        self, params: ScalingParams, workers: list[tuple[int, int, int]], dispatcher: Dispatcher, *, has_leads: bool
    ) -> None:
        self._rule = SilenceRule(params)
        self.records: dict[int, WorkerRecord] = {}
        self.initial_workers = workers  # the id, kind and speed of each
        self.leases = self._rule.new_leases()
        self.cost_offset = 0  # µs: the lifetimes of removed workers, minus the join times of the current ones
        self.retired_sessions: dict[int, int] = {}  # worker → the last session in which it was told to leave
        self.ejected: dict[int, str] = {}  # worker → the reason, as in `notes.Ejected`
        self.being_replaced = 0  # ejected workers whose replacements are not ready yet
        self.deaths: dict[int, int] = {}  # worker → the times that it was declared dead since it last renewed a lease
        self.detector: str = params.detector
        self._params = params
        self._dispatcher = dispatcher
        self._has_leads = has_leads
        self._max_being_replaced = 1

    @property
    def rule(self) -> SilenceRule:
        """The rule by which it suspects a worker and declares it dead."""
        return self._rule

    @property
    def overdue_limit(self) -> int:
        """By how many µs a task must miss its planned end to be reclaimed."""
        return self._rule.lease + self._dispatcher.slack

    @property
    def max_being_replaced(self) -> int:
        """The number of unfinished replacements at which a slow worker is no longer ejected."""
        return self._max_being_replaced

    def start(self, ctx: Context) -> None:
        for agent, kind, speed in self.initial_workers:
            self.add(ctx, agent, "ready", kind, speed)
            self.leases.grant(agent, agent, ctx.steady)

    def recover(self, ctx: Context) -> None:
        """Give every worker a new lease after a crash, because leases are not durable.

        A suspected worker keeps its failure detector, so it stays suspected until its next heartbeat.
        """
        for worker in self.records.values():
            if worker.state != "suspected":
                worker.detector = self._rule.new_detector(self.detector, ctx.steady)
                worker.is_heard = False
            if worker.state != "starting":
                self.leases.grant(worker.id, worker.id, ctx.steady)

    # Membership

    def active_workers(self) -> list[WorkerRecord]:
        """Return the workers in the pool, excluding those that are draining or leaving."""
        return [worker for worker in self.records.values() if worker.state in ACTIVE_STATES]

    def pool_size(self) -> int:
        return len(self.active_workers())

    def total_worker_time(self, now: int) -> int:
        """Return the total worker time until `now` in true µs, including start-up."""
        return self.cost_offset + len(self.records) * now

    def set_state(self, worker: WorkerRecord, state: str) -> None:
        worker.state = state
        self._dispatcher.set_ready(self._dispatcher.plans[worker.id], is_ready=state == "ready")

    def add(self, ctx: Context, agent: int, state: str, kind: int, speed: int) -> WorkerRecord:
        """Add a worker to the pool and return its record."""
        detector = self._rule.new_detector(self.detector, ctx.steady)
        self.records[agent] = worker = WorkerRecord(agent, ctx.name_of(agent), state, detector)
        self.cost_offset -= self._dispatcher.now
        self._dispatcher.add_worker(agent, worker.name, kind, speed)
        self.set_state(worker, state)
        return worker

    def _remove(self, ctx: Context, worker: WorkerRecord) -> None:
        self._dispatcher.remove_worker(ctx, self._dispatcher.plans[worker.id])
        del self.records[worker.id]
        self.cost_offset += self._dispatcher.now
        self.leases.release(worker.id, worker.id)

    def on_hello(self, ctx: Context, sender: int, hello: messages.Hello) -> bool:
        """Register a worker that is new or has restarted, unless it has to leave.

        Return True if the sender has no record, as after it was declared dead, and may join if the pool has room.
        """
        worker = self.records.get(sender)
        if hello.session <= self.retired_sessions.get(sender, -1) or (worker is not None and worker.state == "leaving"):
            self.send_retire(ctx, sender, hello.session)
        elif worker is None:
            if sender not in self.ejected and self.deaths.get(sender, 0) >= MAX_DEATH_STREAK:
                self.eject(ctx, sender, "flaps")  # it would displace its replacement, and die again
            if sender not in self.ejected:
                return True
            self.send_retire(ctx, sender, hello.session)
        elif hello.session > worker.session:  # otherwise it is a duplicate
            if hello.afresh:
                self._dispatcher.reclaim_all_tasks(ctx, self._dispatcher.plans[sender], "its worker restarted")
            self.register(ctx, worker, hello)
        return False

    def register(self, ctx: Context, worker: WorkerRecord, hello: messages.Hello) -> None:
        """Start a worker's new session, with a new failure detector and a new lease."""
        worker.session = hello.session
        worker.busy = None
        worker.is_heard = True
        worker.is_removed_suspect = False
        worker.detector = self._rule.new_detector(self.detector, ctx.steady)
        self.leases.grant(worker.id, worker.id, ctx.steady)
        if worker.state in ("starting", "suspected"):
            self.set_state(worker, "ready")
        self._dispatcher.start_session(self._dispatcher.plans[worker.id], hello)
        ctx.note(notes.Ready(worker.name))
        self.after_result(ctx, worker)

    def scale_down_worker(self, ctx: Context, worker: WorkerRecord) -> None:
        """Remove a surplus worker. A suspected one also drains, because it may still be running its tasks."""
        if worker.state == "starting":
            self.terminate_worker(ctx, worker)
            return
        if worker.state == "suspected":
            worker.is_removed_suspect = True
            ctx.note(notes.SuspectRemoved(worker.name))
        self.drain_worker(ctx, worker)

    def drain_worker(self, ctx: Context, worker: WorkerRecord) -> None:
        """Stop assigning tasks to a worker, and terminate it once it has finished its current ones."""
        tasks = self._dispatcher.plans[worker.id].tasks
        self.set_state(worker, "draining")
        ctx.note(notes.Draining(worker.name, len(tasks)))
        if not tasks:
            self.terminate_worker(ctx, worker)

    def terminate_worker(self, ctx: Context, worker: WorkerRecord) -> None:
        """Tell a worker to leave. The order is repeated until the worker confirms or its lease expires."""
        self.set_state(worker, "leaving")
        if not worker.is_removed_suspect:  # a new lease would delay the detection of its crash
            self.leases.grant(worker.id, worker.id, ctx.steady)
        self.send_retire(ctx, worker.id, worker.session)

    def send_retire(self, ctx: Context, worker: int, session: int) -> None:
        """Order a worker to leave. It can rejoin only with a later session."""
        self.retired_sessions[worker] = max(session, self.retired_sessions.get(worker, 0))
        ctx.send(worker, messages.Retire(session))

    def on_gone(self, ctx: Context, sender: int) -> None:
        if sender in self.records:
            self._remove(ctx, self.records[sender])

    # Heartbeats

    def set_detector(self, ctx: Context, kind: str) -> None:
        """Switch to another kind of failure detector, which starts without history.

        A suspected worker stays suspected until it is heard, even if the new detector would tolerate its silence.
        """
        self.detector = kind
        for worker in self.records.values():
            detector = self._rule.new_detector(kind, ctx.steady)
            if worker.state == "suspected" and self._rule.suspects(worker, ctx.steady):
                detector.last = worker.detector.last
                worker.is_heard = False
            worker.detector = detector

    def on_heartbeat(self, ctx: Context, sender: int, heartbeat: messages.Heartbeat) -> None:
        """Renew the sender's lease, record its utilization, and look for lost tasks."""
        worker = self.records.get(sender)
        if worker is None or worker.state == "starting":
            ctx.send(sender, messages.Unknown(heartbeat.session))
            return
        clock = ctx.steady
        worker.detector.heartbeat(clock)
        self.deaths.pop(sender, None)
        worker.is_heard = True
        worker.is_removed_suspect = False
        if not self.leases.renew(sender, sender, clock):
            self.leases.grant(sender, sender, clock)
        worker.busy = heartbeat.busy if worker.busy is None else (worker.busy + heartbeat.busy) // 2
        worker.saturated = heartbeat.saturated
        if worker.state == "leaving":  # it has not received the order yet, or its last registration was lost
            worker.session = max(worker.session, heartbeat.session)
            self.send_retire(ctx, sender, worker.session)
        plan = self._dispatcher.plans[sender]
        self._dispatcher.reconcile_tasks(ctx, plan, heartbeat, self._rule.lease)
        if self._is_slowed_by_link(plan):
            self.eject(ctx, sender, "link")

    def schedule_check(self, ctx: Context) -> None:
        ctx.set_timer(("check_workers",), self._rule.check_interval)

    def check_workers(self, ctx: Context) -> None:
        """Look for suspected workers, expired leases and overdue tasks."""
        rule, clock, now, overdue_limit = self._rule, ctx.steady, self._dispatcher.now, self.overdue_limit
        for worker in list(self.records.values()):
            if worker.state == "ready" and rule.suspects(worker, clock):
                self.set_state(worker, "suspected")
                ctx.note(notes.Suspected(worker.name, clock - worker.detector.last))
            elif worker.state == "suspected" and rule.trusts_again(worker, self.leases, clock):
                self.set_state(worker, "ready")
                ctx.note(notes.Trusted(worker.name))
            plan = self._dispatcher.plans[worker.id]
            if plan.is_behind(now, overdue_limit):
                self._reclaim_overdue(ctx, worker, plan)
            if worker.state == "leaving":
                self.send_retire(ctx, worker.id, worker.session)
            elif worker.state == "draining" and not plan.tasks:
                self.terminate_worker(ctx, worker)
            elif worker.state == "starting" and rule.has_failed_to_start(worker, clock):
                self.declare_dead(ctx, worker)
        for worker_id, _ in self.leases.end_expired(clock):
            if worker_id in self.records:
                self.declare_dead(ctx, self.records[worker_id])
        self.schedule_check(ctx)

    def declare_dead(self, ctx: Context, worker: WorkerRecord) -> None:
        """Reclaim the tasks of a worker whose lease has expired, and remove it.

        A team lead stays in the records, because it cannot be replaced and its team returns with it.
        """
        if worker.state == "leaving" and not worker.is_removed_suspect:  # its confirmation was lost
            self._remove(ctx, worker)
            return
        plan = self._dispatcher.plans[worker.id]
        tasks = tuple(plan.tasks)
        silence = ctx.steady - worker.detector.last
        self._dispatcher.reclaim_all_tasks(ctx, plan, notes.WORKER_SILENT)
        if self._has_leads:
            self.set_state(worker, "suspected")
        else:
            self._remove(ctx, worker)
            self.deaths[worker.id] = self.deaths.get(worker.id, 0) + 1
        ctx.note(notes.Dead(worker.name, len(tasks), silence, tasks))

    # Ejection

    def after_result(self, ctx: Context, worker: WorkerRecord) -> None:
        """Terminate a worker that has drained, or eject one that is far too slow. A team lead cannot be replaced."""
        if self._has_leads:
            return
        plan = self._dispatcher.plans[worker.id]
        if worker.state == "draining" and not plan.tasks:
            self.terminate_worker(ctx, worker)
        elif worker.state == "ready" and 0 < self._params.eject * 1000 <= plan.pace and plan.done >= MIN_RESULTS:
            self.eject(ctx, worker.id, "slow")

    def _reclaim_overdue(self, ctx: Context, worker: WorkerRecord, plan: WorkerPlan) -> None:
        """Reclaim the tasks that are more than a lease overdue. Eject the worker if it never finishes any."""
        recovery_time = (self._rule.lease - self._rule.heartbeat_interval) // 2
        self._dispatcher.reclaim_overdue(ctx, plan, self.overdue_limit, recovery_time)
        if plan.overdue_streak >= MAX_OVERDUE_STREAK and worker.state in ("ready", "suspected"):
            self.eject(ctx, worker.id, "hoards")

    def _is_slowed_by_link(self, worker: WorkerPlan) -> bool:
        """Return whether tasks wait in the central queue while the link of `worker` is far slower than another's.

        Such a worker is idle for a round trip after each task, so its low utilization hides the backlog from the
        autoscaler. If all links are slow, a replacement would do no better.
        """
        dispatcher, eject = self._dispatcher, self._params.eject
        if not (eject and worker.is_ready and any(dispatcher.queues) and dispatcher.has_central_queue):
            return False
        delay = worker.lasting_delay()
        if 2 * delay <= dispatcher.slack:
            return False
        others = (other for other in dispatcher.ready if other is not worker and len(other.delays) >= LASTING_SAMPLES)
        return any(eject * max(other.delays) <= delay for other in others)

    def eject(self, ctx: Context, worker_id: int, why: str) -> None:
        """Exclude a worker from the pool permanently. `why` names the rule, as in `notes.Ejected`.

        At the limit, the worker may stay for now. Its rule applies again at its next result, heartbeat or overdue task.
        """
        if self.being_replaced >= self._max_being_replaced and self._is_ejection_limited(why):
            return
        self.ejected[worker_id] = why
        plan = self._dispatcher.plans.get(worker_id)
        ctx.note(notes.Ejected(ctx.name_of(worker_id), why, 1000 if plan is None else plan.pace))
        if plan is None:  # it was declared dead, which has already caused its replacement
            return
        self.being_replaced += 1
        if why == "hoards":
            self._dispatcher.reclaim_all_tasks(ctx, plan, notes.WORKER_EJECTED)
            self.terminate_worker(ctx, self.records[worker_id])
        else:
            self.drain_worker(ctx, self.records[worker_id])

    def _is_ejection_limited(self, why: str) -> bool:
        """Return whether the rule `why` removes capacity, so that many such ejections at once would cause a backlog.

        A worker that finishes no task only uses up retries, unless a slow network delays the results of all workers.
        A worker that keeps losing its lease is already out of the pool.
        """
        if why == "hoards":
            plans = [self._dispatcher.plans[worker.id] for worker in self.active_workers()]
            delays = [plan.lasting_delay() for plan in plans if len(plan.delays) >= LASTING_SAMPLES]
            return 2 * min(delays, default=0) > self._dispatcher.slack
        return why != "flaps"

    def update_replacements(self, desired: int) -> None:
        """Update the number of unfinished replacements and its limit, after a change of the pool or its `desired` size.

        No more workers are being replaced than must still become ready.
        """
        self._max_being_replaced = max(1, desired * MAX_EJECTION_PERCENT // 100)
        if self.being_replaced:
            vacancies = desired - sum(worker.state != "starting" for worker in self.active_workers())
            self.being_replaced = min(self.being_replaced, max(0, vacancies))
