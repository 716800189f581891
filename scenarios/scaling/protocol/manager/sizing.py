"""The part of a manager that starts and removes workers to reach the desired size, and sheds load if it cannot."""

from collections.abc import Sequence

from engine.declarations.parts import Part
from engine.runtime.context import Context
from scenarios.scaling.protocol import messages, notes
from scenarios.scaling.protocol.autoscaler.sizer import PoolObservation, PoolSizer
from scenarios.scaling.protocol.manager.dispatching import Dispatcher
from scenarios.scaling.protocol.manager.health import Health
from scenarios.scaling.protocol.manager.removal import REMOVAL_ORDER, RemovalRank, explain_removal
from scenarios.scaling.protocol.messages import LOW, NORMAL
from scenarios.scaling.protocol.params import ScalingParams
from scenarios.scaling.protocol.records import Task, WorkerRecord

RECOVERY_SHARE = 0.5  # load shedding stops below this share of the `shed` threshold
SHED_NORMAL_FACTOR = 3  # normal priority is also shed above this multiple of the `shed` threshold
MAX_REUSABLE_PACE = 2000  # thousandths; a scale-up takes back only a draining worker that is faster


class Sizing(Part):
    """Owns the desired size, and runs the autoscaler's control loop. It asks `Health` to add and remove workers."""

    def __init__(self, params: ScalingParams, manager: int, size: int, dispatcher: Dispatcher, health: Health) -> None:
        self.sizer = PoolSizer(params, manager, size)
        self.degraded = False  # whether it sheds low-priority tasks
        self.shed = 0  # tasks shed so far
        self._params = params
        self._manager = manager
        self._dispatcher = dispatcher
        self._health = health
        self._noted_sizes = (-1, -1)  # (actual, desired) in the last `Pool` note
        self._last_pool: list[str] = []  # the workers after the autoscaler's last iteration

    def start(self, ctx: Context) -> None:
        self.sizer.start(ctx.steady)

    def recover(self, ctx: Context) -> None:
        self.sizer.reset_volatile_state()
        self.start(ctx)

    def set_policy(self, ctx: Context, policy: str) -> None:
        """Switch to another scaling policy."""
        self.sizer.set_policy(policy, ctx.steady)

    # The control loop

    def record_arrival(self, task: Task) -> None:
        self.sizer.record_arrival(task.work)

    def observe_pool(self) -> PoolObservation:
        """Return the measurements from which the sizer chooses the pool size."""
        now, tasks = self._dispatcher.now, len(self._dispatcher.open)
        return PoolObservation(now, self._health.active_workers(), tasks, self._health.total_worker_time(now))

    def scale(self, ctx: Context) -> None:
        """Run one iteration of the autoscaler's control loop."""
        has_drifted = self._health.pool_size() != self.sizer.desired
        if (decision := self.sizer.decide(self.observe_pool(), ctx.steady)) is not None:
            ctx.note(decision)
        if has_drifted:
            self._note_drift(ctx)
        self.resize_pool(ctx)
        self.update_shedding(ctx)
        self.schedule_scaling(ctx)
        if isinstance(decision, notes.Scaled):
            self.note_sizes(ctx)

    def schedule_scaling(self, ctx: Context) -> None:
        self._last_pool = [worker.name for worker in self._health.active_workers()]
        ctx.set_timer(("scale",), self.sizer.interval)

    def note_sizes(self, ctx: Context) -> None:
        """Note any change of the actual or desired size, and tell `Health`, which limits its ejections by them."""
        self._health.update_replacements(self.sizer.desired)
        sizes = (self._health.pool_size(), self.sizer.desired)
        if sizes != self._noted_sizes:
            self._noted_sizes = sizes
            ctx.note(notes.Pool(*sizes, self.sizer.min_size, self.sizer.max_size))

    def _note_drift(self, ctx: Context) -> None:
        """Note the workers that the pool has lost and gained since the autoscaler's last iteration."""
        before = dict.fromkeys(self._last_pool)
        now = dict.fromkeys(worker.name for worker in self._health.active_workers())
        lost = tuple(name for name in before if name not in now)
        gained = tuple(name for name in now if name not in before)
        ctx.note(notes.Reconciled(len(now), self.sizer.desired, lost, gained))

    # Adding and removing workers

    def resize_pool(self, ctx: Context) -> None:
        """Start or drain workers until the pool has the desired size."""
        missing = self.sizer.desired - self._health.pool_size()
        if missing > 0:
            reusable = list(filter(self._is_reusable, self._health.records.values()))
            for worker in reusable[:missing]:
                self._health.set_state(worker, "ready")
                ctx.note(notes.Reused(worker.name))
            for _ in range(missing - len(reusable)):
                self.start_worker(ctx)
        elif missing < 0:
            ranked = sorted(self._health.active_workers(), key=self.removal_order)
            surplus, kept = ranked[:-missing], ranked[-missing:]
            if kept:
                self._note_choice(ctx, surplus, kept[0])
            for worker in surplus:
                self._health.scale_down_worker(ctx, worker)

    def _is_reusable(self, worker: WorkerRecord) -> bool:
        """Return whether `worker` is draining, and is not ejected, suspected or slow. It needs no start-up time."""
        if worker.state != "draining" or worker.id in self._health.ejected or worker.is_removed_suspect:
            return False
        return self._dispatcher.plans[worker.id].pace < MAX_REUSABLE_PACE

    def start_worker(self, ctx: Context) -> None:
        """Start a worker of the rarest kind."""
        kind = min(range(self._params.kinds), key=self._count_of_kind)
        self._health.add(ctx, ctx.spawn("worker", manager=self._manager, kind=kind), "starting", kind, 1000)

    def admit_worker(self, ctx: Context, sender: int, hello: messages.Hello) -> None:
        """Register a worker that has no record, or order it to leave if the pool is full.

        In a full pool, a worker that returns displaces one that is still starting.
        """
        health = self._health
        is_full = not self.has_room()
        is_returning = sender in health.deaths or not hello.afresh  # `deaths` does not survive a crash of the manager
        starting = [worker for worker in health.records.values() if worker.state == "starting"]
        if is_full and not (is_returning and starting):
            ctx.note(notes.Unwanted(ctx.name_of(sender)))
            health.send_retire(ctx, sender, hello.session)
            return
        worker = health.add(ctx, sender, "ready", hello.kind, hello.speed)
        if is_full:
            replacement = min(starting, key=self.removal_order)
            self._note_choice(ctx, [replacement], worker)
            health.scale_down_worker(ctx, replacement)
        health.register(ctx, worker, hello)

    def has_room(self) -> bool:
        """Return whether a worker that this manager did not start may join."""
        return self._health.pool_size() < (self.sizer.desired if self.sizer.policy == "fixed" else self.sizer.max_size)

    def removal_order(self, worker: WorkerRecord) -> RemovalRank:
        """Return the sort key for scaling down: by state, then commonest kind, fewest tasks, newest.

        After a restart, the new failure detectors need time, so a silent worker precedes the other ready ones.
        """
        plan = self._dispatcher.plans[worker.id]
        same_kind = self._count_of_kind(plan.kind) if self._params.kinds > 1 else 0
        is_alive = worker.state == "ready" and worker.is_heard
        return RemovalRank(REMOVAL_ORDER.index(worker.state), is_alive, -same_kind, len(plan.tasks), -worker.id)

    def _count_of_kind(self, kind: int) -> int:
        return sum(self._dispatcher.plans[worker.id].kind == kind for worker in self._health.active_workers())

    def _note_choice(self, ctx: Context, surplus: Sequence[WorkerRecord], kept: WorkerRecord) -> None:
        """Note why a scale-down removes each worker in `surplus` rather than `kept`, which would be the next."""
        other = self.removal_order(kept)
        for worker in surplus:
            rank = self.removal_order(worker)
            if worker.state != "suspected" or kept.state == "suspected":  # otherwise `SuspectRemoved` gives the reason
                ctx.note(notes.Surplus(worker.name, kept.name, explain_removal(worker.name, rank, kept.name, other)))

    # Load shedding

    def update_shedding(self, ctx: Context) -> None:
        """Shed low-priority tasks while the pool is at its maximum and the backlog exceeds the threshold."""
        dispatcher, size = self._dispatcher, self._health.pool_size()
        waiting = dispatcher.waiting + sum(max(0, len(plan.tasks) - 1) for plan in dispatcher.plans.values())
        threshold = self._params.shed * max(1, size)
        is_at_limit = self.sizer.is_capped and size >= self.sizer.desired
        if self.degraded and waiting <= RECOVERY_SHARE * threshold:
            self.degraded = False
            ctx.note(notes.Relieved(waiting, self.shed))
        elif not self.degraded and is_at_limit and 0 < threshold < waiting:
            self.degraded = True
            ctx.note(notes.Degraded(waiting, size))

    def follow_teams(self, ctx: Context) -> None:
        """Mark a pool of teams as saturated while every team is."""
        if self.degraded != all(lead.saturated for lead in self._health.records.values()):
            self.degraded = not self.degraded
            leads = self._dispatcher.plans.values()
            waiting = sum(max(0, len(lead.tasks) - lead.capacity) for lead in leads)
            workers = sum(lead.capacity for lead in leads)
            ctx.note(notes.Degraded(waiting, workers) if self.degraded else notes.Relieved(waiting, self.shed))

    def try_to_shed(self, ctx: Context, task: messages.Submit) -> bool:
        """Shed a new task if the pool is saturated and its priority is too low. Return whether it was shed."""
        if not self.degraded:
            return False
        threshold = self._params.shed * max(1, len(self._dispatcher.ready))
        if task.priority > (NORMAL if self._dispatcher.waiting > SHED_NORMAL_FACTOR * threshold else LOW):
            return False
        self.shed += 1
        ctx.note(notes.Shed(task.task, task.priority))
        return True
