"""The stories of the coordinator and the clients: one of them stops or is cut off, and later returns."""

from typing import ClassVar

from engine.base.duration import format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from scenarios.common.silence import is_silent
from scenarios.scaling.commentary.obstacles import client_obstacle, coordinator_obstacle, has_outage
from scenarios.scaling.commentary.stories.load import tell_scale_up
from scenarios.scaling.commentary.stories.pool import PoolStory, describe_stop
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.client import resend_timeout
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun


class Outage(Story):
    """No new task can run, and the clients keep each one that the coordinator has not accepted."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        clients = cluster.clients(sim).id
        if not sim.is_up(clients) or not (is_silent(sim, COORDINATOR, clients) or client_obstacle(sim)):
            self.omit("resend")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        if change.effect is not Effect.SILENCE:
            return None
        if not sim.is_up(COORDINATOR):
            return cls(sim) if COORDINATOR in change.agents else None
        stops_clients = change.separates(COORDINATOR, cluster.clients(sim).id) and client_obstacle(sim)
        stops_workers = any(change.separates(COORDINATOR, peer) for peer in cluster.coordinator(sim).records)
        return cls(sim) if stops_clients or (stops_workers and coordinator_obstacle(sim)) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        if not sim.is_up(COORDINATOR):
            brief = f"The coordinator {describe_stop(sim, COORDINATOR)}, and it has no standby."
            rule = "Only it assigns tasks and scales the pool."
        elif coordinator_obstacle(sim):
            brief = "The coordinator lost contact with all its workers."
            rule = "It keeps each task until its last retry."
        else:
            brief = f"The clients {describe_stop(sim, cluster.clients(sim).id)}, and only they submit tasks."
            rule = "The autoscaler cannot see their load."
        return StoryStop(f"{brief} {rule}", brief, tone="warn")

    @stage("Follow a new task", "The clients resent no task")
    def resend(self, sim: ScalingRun) -> StoryStop | None:
        timeout = resend_timeout(sim.params)
        pending = cluster.clients(sim).pending.values()
        task = next((one.task for one in pending if self.start <= one.arrived < sim.now - timeout), None)
        if task is None:
            return None
        return StoryStop(
            f"The clients kept task {task}, because no answer came within {format_span(timeout)}. They resend it until "
            "one comes.",
            f"The clients kept task {task}, because no answer came.",
        )


class CatchUp(PoolStory):
    """After an outage of the coordinator or the clients, the pool gets the tasks that had to wait."""

    hears = (notes.Grows, notes.Suspected)
    usual_plan: ClassVar[tuple[str, ...]] = ("suspicion", "submission", "growth", "outcome")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        if not cluster.count_unaccepted(sim) and not _has_unsent_tasks(sim):
            self.omit("submission")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        if change.is_repair and isinstance(change.previous, CatchUp) and not change.previous.is_over:
            return change.previous
        has_backlog = cluster.count_unfinished(sim) > cluster.pool_size(sim)
        is_behind = has_backlog or _has_unsent_tasks(sim) or change.has_restarted(sim, COORDINATOR)
        was_held_up = is_behind and change.reconnects(COORDINATOR, cluster.clients(sim).id)
        return cls(sim) if change.is_repair and was_held_up and not has_outage(sim) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        if self.change.has_restarted(sim, COORDINATOR):
            return StoryStop(
                "The coordinator restarted with its queue and worker list, which are on disk, and granted new leases.",
                "The coordinator restarted with its queue, which is on disk.",
            )
        brief = "The clients and the coordinator regained contact."
        return StoryStop(f"{brief} The clients resend each task until it is accepted.", brief)

    @stage("Follow the coordinator", "The coordinator did not check its workers")
    def suspicion(self, sim: ScalingRun) -> StoryStop | None:
        """Tell of the workers that a coordinator suspects only because it was stopped itself."""
        suspected = self.notes(notes.Suspected)
        if not (suspected and self.change.has_resumed(sim, COORDINATOR)):
            return self.pass_on(sim)
        event = f"The coordinator suspected {plural(len(suspected), 'worker')}"
        return StoryStop(
            f"{event}, because it had read no heartbeats while it was stopped.",
            f"{event}, after its own pause.",
            suspected[-1],
        )

    @stage("Wait for the clients", "The clients' tasks did not arrive")
    def submission(self, sim: ScalingRun) -> StoryStop | None:
        accepted, pending = cluster.coordinator(sim).intake.accepted, cluster.clients(sim).pending.values()
        if any(one.arrived <= self.start and one.task not in accepted for one in pending):
            return None
        brief = "The held-up tasks arrived, because the clients had kept them."
        return StoryStop(f"{brief} A resent task is admitted only once.", brief)

    @stage("Wait for the autoscaler", "The autoscaler made no decision")
    def growth(self, sim: ScalingRun) -> StoryStop | None:
        sizer, told = cluster.coordinator(sim).sizer, sim.fault_log.stories.stops[-1].time
        if grows := self.first(notes.Grows, lambda note: note.time >= told):
            return tell_scale_up(sim, grows)
        can_grow = sizer.desired < cluster.size_limit(cluster.coordinator(sim)) and not sim.params.lead_count
        return None if can_grow and cluster.count_queued(sim) and not self.is_out_of_time(sim) else self.pass_on(sim)


def _has_unsent_tasks(sim: ScalingRun) -> bool:
    """Return whether tasks became due while the clients were stopped."""
    return (cluster.clients(sim).load.next_at or sim.now) < sim.now
