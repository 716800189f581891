"""The stories of a network that loses or delays all messages, and of its repair."""

from typing import Any

from engine.base.commands.values import MILLION
from engine.base.duration import SECOND, format_span
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange
from scenarios.scaling.commentary.obstacles import has_outage
from scenarios.scaling.commentary.stories.outages import CatchUp
from scenarios.scaling.commentary.stories.workers import NO_TASK, describe_ejection
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.messages import COORDINATOR, NO_WORKER
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

MIN_LOSS = MILLION // 10  # with less, the workers rarely wait
MIN_IDLE_SHARE = 0.25  # of a task's mean service time; a shorter wait for the next task costs little capacity


def _concerns_whole_pool(sim: ScalingRun, change: FaultOrRepair) -> bool:
    """Return whether `change` is a fault of all links, in one pool that can serve tasks."""
    return not change.agents and not sim.params.lead_count and not has_outage(sim)


class NetworkStory(Story):
    """Follows the first `worker` that the network makes wait for a `task`."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.worker, self.task = NO_WORKER, NO_TASK


def _misleads_autoscaler(sim: ScalingRun) -> bool:
    """Return whether a worker that waits for a message lowers the load that the autoscaler sees."""
    coordinator = cluster.coordinator(sim)
    return coordinator.dispatcher.has_central_queue and coordinator.sizer.policy in UTILIZATION_POLICIES


class LostTasks(NetworkStory):
    """The coordinator notices a lost assignment or result only from the worker's heartbeats."""

    hears = (notes.Resent,)

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        is_lossy = change.effect is Effect.LOSS and (sim.network.default_link.loss or 0) >= MIN_LOSS
        return cls(sim) if is_lossy and _concerns_whole_pool(sim, change) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        brief = f"The network began to lose {_loss(sim):.0%} of all messages."
        return StoryStop(f"{brief} A task needs two: its assignment, and its result.", brief)

    @stage("Wait for a lost task", "No task had to be resent")
    def resend(self, sim: ScalingRun) -> StoryStop | None:
        resent = self.first(notes.Resent, lambda note: can_exchange(sim, sim.ids[note.data.worker], COORDINATOR))
        if resent is None:
            return None
        self.worker, self.task, name = sim.ids[resent.data.worker], resent.data.task, resent.data.worker
        has_run = self.task in one_of(Worker, sim, self.worker).finished
        cause = "its result was lost" if has_run else "its assignment was lost"
        text = f"The coordinator resent task {self.task} to {name}, because {cause}. Heartbeats had omitted it."
        return StoryStop(text, f"Task {self.task} was resent, because {cause}.", resent)

    @stage("See why it repeats", "The loss did not repeat")
    def repetition(self, sim: ScalingRun) -> StoryStop | None:
        loss = _loss(sim)
        risk = f"has a {1 - (1 - loss) * (1 - loss):.0%} chance to lose"
        text = f"At {loss:.0%} loss, each task {risk} its assignment or its result, and must then be resent."
        if _misleads_autoscaler(sim):
            text = f"Each task {risk} a message. Its worker then idles, hiding load from the autoscaler."
        return StoryStop(text, f"Each task {risk} its assignment or result.", tone="warn")


def _loss(sim: ScalingRun) -> float:
    """Return the share of all messages that the network loses."""
    return (sim.network.default_link.loss or 0) / MILLION


class SlowNetwork(NetworkStory):
    """A worker gets no task from the central queue while its result is late, so it idles for a round trip."""

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        """Return the story if a round trip makes a worker wait notably for a task from the central queue."""
        dispatcher = cluster.coordinator(sim).dispatcher
        if change.effect is not Effect.DELAY or not dispatcher.has_central_queue:
            return None
        is_slow = 2 * sim.network.median_delay > max(
            dispatcher.slack, MIN_IDLE_SHARE * SECOND / sim.params.service_rate
        )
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
                return StoryStop(event, f"{plan.name} sat idle, because its last result was in transit.")
        return None

    @stage("See why it repeats", "The wait did not repeat")
    def repetition(self, sim: ScalingRun) -> StoryStop | None:
        coordinator, round_trip = cluster.coordinator(sim), 2 * sim.network.median_delay
        if round_trip > coordinator.health.overdue_limit:
            limit = format_span(coordinator.health.overdue_limit)
            brief = f"A round trip of {format_span(round_trip)} exceeds the {limit} limit on a result."
            return StoryStop(f"{brief} So healthy workers lose their tasks.", brief, tone="warn")
        rule = f"While tasks queue, a worker idles {format_span(round_trip)} after each one"
        effect = "That hides load from the autoscaler" if _misleads_autoscaler(sim) else "A round trip takes that long"
        return StoryStop(f"{rule}. {effect}.", f"{rule}.", tone="warn")


class FalseRemoval(NetworkStory):
    """The coordinator removes a healthy worker, because it cannot tell a bad network from a bad worker."""

    cues = (notes.Ejected, notes.Dead)

    def __init__(self, sim: ScalingRun, removal: Noted[notes.Ejected | notes.Dead]) -> None:
        super().__init__(sim)
        self.removal = removal

    @classmethod
    def at_cue(cls, sim: ScalingRun, change: FaultOrRepair, cue: Noted[Any]) -> Story | None:
        """Return the story of the first such removal, which may come just after the repair."""
        if change.is_repair and isinstance(change.previous, FalseRemoval):
            return None
        worker = sim.ids[cue.data.worker]
        is_network = change.effect in (Effect.LOSS, Effect.DELAY) or _repairs_network(change)
        has_obeyed = isinstance(cue.data, notes.Ejected) and worker in sim.lifecycle.left  # so it was running
        is_healthy = worker not in sim.lifecycle.misbehaved and (has_obeyed or can_exchange(sim, worker, COORDINATOR))
        return cls(sim, cue) if is_network and is_healthy and _concerns_whole_pool(sim, change) else None

    @stage("Wait for the removal", "The coordinator removed no worker")
    def tell_removal(self, sim: ScalingRun) -> StoryStop | None:
        note, name = self.removal.data, self.removal.data.worker
        if isinstance(note, notes.Dead):
            text = (
                f"The coordinator declared the live {name} dead, because no heartbeat arrived during its whole lease."
            )
            return StoryStop(text, f"The live {name} was declared dead: its lease expired.", self.removal, "warn")
        cause, brief_cause = describe_ejection(sim, note)
        text = f"The coordinator ejected the live {name}, because {cause}."
        return StoryStop(text, f"The live {name} was ejected: {brief_cause}.", self.removal, "warn")


def _repairs_network(change: FaultOrRepair) -> bool:
    return change.is_repair and not change.agents and isinstance(change.previous, NetworkStory)


class NetworkRepair(CatchUp):
    """After the repair, the autoscaler sees the real load again."""

    usual_plan = ("growth", "outcome")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        return cls(sim) if _repairs_network(change) and _concerns_whole_pool(sim, change) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        event = self.change.cause
        if cluster.coordinator(sim).health.ejected:
            text = f"{event}, but no ejected worker returned, because an ejection is permanent."
            return StoryStop(text, fitting_brief(f"{event}, but an ejection is permanent.", self.change.brief))
        return StoryStop(f"{event}. The coordinator had kept every task that lacked a result.", self.change.brief)
