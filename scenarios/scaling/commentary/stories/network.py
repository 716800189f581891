"""The stories of a network that loses or delays all messages: the first idle worker, and the rule that repeats it."""

from __future__ import annotations

from engine.base.commands.values import MILLION
from engine.base.duration import format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import can_exchange
from scenarios.scaling.commentary.obstacles import has_outage, idles_workers
from scenarios.scaling.commentary.stories.workers import NO_TASK
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

MIN_LOSS = MILLION // 10  # with less, the workers rarely wait


def _concerns_whole_pool(sim: ScalingRun, change: FaultOrRepair) -> bool:
    """Return whether `change` is a fault of all links, in one pool that can serve tasks."""
    return not change.agents and not sim.params.lead_count and not has_outage(sim)


class NetworkStory(Story):
    """Follows the first `worker` that the network makes wait for a `task`."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.worker, self.task = NO_WORKER, NO_TASK

    def tell_wait(self, sim: ScalingRun, event: str, brief: str) -> StoryStop:
        """Return the stop about the first wait, with its effect on an autoscaler that reads utilization."""
        coordinator = cluster.coordinator(sim)
        is_misled = coordinator.dispatcher.has_central_queue and coordinator.sizer.policy in UTILIZATION_POLICIES
        return StoryStop(
            f"{event} The autoscaler mistakes such waits for spare capacity." if is_misled else event, brief
        )


class LostTasks(NetworkStory):
    """The coordinator notices a lost assignment or result only from the worker's heartbeats."""

    hears = (notes.Resent,)

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        is_lossy = change.effect is Effect.LOSS and (sim.network.default_link.loss or 0) >= MIN_LOSS
        return cls(sim) if is_lossy and _concerns_whole_pool(sim, change) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        brief = f"The network began to lose {_loss(sim):.0%} of all messages."
        return StoryStop(f"{brief} A task needs two to get through: its assignment, and its result.", brief)

    @stage("Wait for a lost task", "No task had to be resent")
    def resend(self, sim: ScalingRun) -> StoryStop | None:
        resent = self.first(notes.Resent, lambda note: can_exchange(sim, sim.ids[note.data.worker], COORDINATOR))
        if resent is None:
            return None
        self.worker, self.task, name = sim.ids[resent.data.worker], resent.data.task, resent.data.worker
        has_run = self.task in one_of(Worker, sim, self.worker).finished
        cause = "its result was lost" if has_run else "its assignment was lost"
        event = f"The coordinator resent task {self.task} to {name}, because {cause}."
        return self.tell_wait(sim, event, f"Task {self.task} was resent, because {cause}.")._replace(note=resent)

    @stage("See why it repeats", "The loss did not repeat")
    def repetition(self, sim: ScalingRun) -> StoryStop | None:
        loss = _loss(sim)
        share = f"{1 - (1 - loss) * (1 - loss):.0%}"
        effect = "blocks its worker" if cluster.coordinator(sim).dispatcher.has_central_queue else "waits"
        return StoryStop(
            f"At {loss:.0%} loss, {share} of tasks lose their assignment or result. Each {effect} until two heartbeats "
            "show that the task is missing.",
            f"At {loss:.0%} loss, {share} of tasks lose their assignment or result.",
            tone="warn",
        )


def _loss(sim: ScalingRun) -> float:
    """Return the share of all messages that the network loses."""
    return (sim.network.default_link.loss or 0) / MILLION


class SlowNetwork(NetworkStory):
    """A worker gets no task from the central queue while its result is late, so it idles for a round trip."""

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        is_slow = change.effect is Effect.DELAY and idles_workers(sim)
        return cls(sim) if is_slow and _concerns_whole_pool(sim, change) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        brief = f"The latency became {format_span(sim.network.median_delay)} for each message."
        return StoryStop(f"{brief} A task needs two: its assignment, and its result.", brief)

    @stage("Wait for an idle worker", "No worker had to wait")
    def wait(self, sim: ScalingRun) -> StoryStop | None:
        if not cluster.coordinator(sim).dispatcher.waiting:
            return None
        for plan in cluster.overdue_plans(sim):
            worker, task = one_of(Worker, sim, plan.id), next(iter(plan.tasks), NO_TASK)
            if worker.task is None and task in worker.finished and can_exchange(sim, plan.id, COORDINATOR):
                self.worker, self.task = plan.id, task
                event = f"{plan.name} idled while tasks were queued, because its result of task {task} was in transit."
                return self.tell_wait(sim, event, f"{plan.name} sat idle, because its last result was in transit.")
        return None

    @stage("See why it repeats", "The wait did not repeat")
    def repetition(self, sim: ScalingRun) -> StoryStop | None:
        coordinator, round_trip = cluster.coordinator(sim), 2 * sim.network.median_delay
        if round_trip > coordinator.health.overdue_limit:
            limit = format_span(coordinator.health.overdue_limit)
            brief = f"A round trip of {format_span(round_trip)} exceeds the {limit} limit on a result."
            return StoryStop(f"{brief} So the coordinator takes tasks back from healthy workers.", brief, tone="warn")
        slack = format_span(coordinator.dispatcher.slack)
        return StoryStop(
            f"A worker gets no task while its result is over {slack} late. A round trip of {format_span(round_trip)} "
            "makes every result that late.",
            f"Workers idle after each task, for a round trip of {format_span(round_trip)}.",
            tone="warn",
        )
