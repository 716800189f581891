"""The story of a network that loses or delays the messages of all workers."""

from __future__ import annotations

from engine.base.commands.values import MILLION
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from scenarios.common.silence import can_exchange
from scenarios.scaling.commentary.stories.load import MIN_BACKLOG
from scenarios.scaling.commentary.stories.pool import PoolStory, describe_pool, tell_decision
from scenarios.scaling.commentary.stories.workers import NO_TASK
from scenarios.scaling.commentary.why.status import delay_rule
from scenarios.scaling.commentary.why.tasks import resend_rule
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

MIN_LOSS = MILLION // 10  # with less, the workers rarely wait


class IdleWorkers(PoolStory):
    """Workers wait for messages while tasks are queued, so their utilization understates the load."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.worker, self.task = NO_WORKER, NO_TASK  # the example
        self.samples = self.idle_samples = 0  # of ready workers, while tasks are queued

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        coordinator = cluster.coordinator(sim)
        is_lossy = change.effect is Effect.LOSS and (sim.network.default_link.loss or 0) >= MIN_LOSS
        is_slow = change.effect is Effect.DELAY and 2 * sim.network.median_delay > coordinator.dispatcher.slack
        is_misled = coordinator.dispatcher.has_central_queue and coordinator.sizer.policy in UTILIZATION_POLICIES
        return cls(sim) if (is_lossy or is_slow) and is_misled and not change.agents and not has_obstacle(sim) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        rule = (resend_rule if self.change.effect is Effect.LOSS else delay_rule)(cluster.coordinator(sim))
        return StoryStop(fitting_text(f"{self.change.cause}. {rule}", self.change.brief), self.change.brief)

    def follow(self, sim: ScalingRun) -> None:
        ready = cluster.ready_workers(sim) if cluster.coordinator(sim).dispatcher.waiting else []
        self.samples += len(ready)
        self.idle_samples += sum([one_of(Worker, sim, record.id).task is None for record in ready])

    def _has_waited(self, sim: ScalingRun, decisions: int) -> bool:
        """Return whether the autoscaler has made this many `decisions` since the latest stop."""
        sizer = cluster.coordinator(sim).sizer
        return bool(sizer.calculation) and sim.now > sim.fault_log.stories.stops[-1].time + decisions * sizer.interval

    @stage("Wait for a queue", "No worker had to wait")
    def wait(self, sim: ScalingRun) -> StoryStop | None:
        coordinator, queued = cluster.coordinator(sim), cluster.count_queued(sim)
        overdue = [
            plan for plan in cluster.overdue_plans(sim) if plan.tasks and can_exchange(sim, plan.id, COORDINATOR)
        ]
        plan = next((plan for plan in overdue if one_of(Worker, sim, plan.id).task is None), None)
        can_grow = coordinator.sizer.desired < coordinator.sizer.max_size
        if not (plan and can_grow and coordinator.dispatcher.waiting >= MIN_BACKLOG and self._has_waited(sim, 1)):
            cost = f"The pool has {describe_pool(sim)}, and {plural(queued, 'task')} queued."
            return self.conclude(sim, cost, cost) if self.is_out_of_time(sim) else None
        self.worker, self.task = plan.id, next(iter(plan.tasks))
        has_run = self.task in one_of(Worker, sim, plan.id).finished
        cause = f"its result of task {self.task} has not arrived" if has_run else f"task {self.task} has not reached it"
        brief = f"{plan.name} is idle while {queued:,} tasks are queued"
        load = " A periodic spike has added to the queue." if self.has_met_periodic_spike(sim) else ""
        return StoryStop(f"{brief}: {cause}. Its heartbeats report that wait as spare capacity.{load}", f"{brief}.")

    @stage("Wait for the autoscaler", "The autoscaler made no decision")
    def decision(self, sim: ScalingRun) -> StoryStop | None:
        return tell_decision(sim) if self._has_waited(sim, 2) else None

    @stage("Check the outcome", "The autoscaler made no decision")
    def outcome(self, sim: ScalingRun) -> StoryStop | None:
        if not self._has_waited(sim, 3):
            return None
        idle = f"{self.idle_samples / self.samples:.0%}"
        cost = f"While tasks were queued, workers were idle {idle} of the time, which hides load from the autoscaler."
        stop = self.conclude(sim, cost, f"Workers were {idle} idle.")
        return stop._replace(tone="warn") if stop.tone == "good" else stop
