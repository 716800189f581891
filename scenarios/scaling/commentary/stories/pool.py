"""The base of the stories of a worker pool: the guarantee, and the scenario's own load."""

from __future__ import annotations

from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, violation_stop
from scenarios.scaling.queries import arrivals, cluster, counters
from scenarios.scaling.queries.run import ScalingRun

GUARANTEE = "No task was counted twice."


class PoolStory(Story):
    """A story that ends with the coordinator's guarantee."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self._dead_letters = counters.LOST.value(sim)
        self.earliest = sim.now
        """The time (µs) from which the arriving tasks belong to the story."""

    def has_met_periodic_spike(self, sim: ScalingRun) -> bool:
        """Return whether the scenario's own load has had a spike during the story."""
        return arrivals.has_periodic_spike(sim, self.earliest, sim.now)

    def is_out_of_time(self, sim: ScalingRun) -> bool:
        """Return whether this is the last test of the present stage."""
        return sim.now + 1 - sim.fault_log.stories.stops[-1].time >= self.stage_timeout(sim)

    def restate(self, sim: ScalingRun) -> StoryStop | None:
        """Keep the stop about the autoscaler in step with the caption of the main view."""
        is_latest = not self.is_over and self.stops > 1 and self.plan[self.stops - 2] == "decision"
        return tell_decision(sim) if is_latest and cluster.coordinator(sim).sizer.calculation else None

    def conclude(self, sim: ScalingRun, cost: str, brief_cost: str, event: str = "") -> StoryStop:
        """Return the last stop: the sentence `event`, the guarantee as checked in this run, and the `cost`."""
        if violation := violation_stop(sim, cost):
            return violation
        dead_letters = counters.LOST.value(sim)
        guarantee = brief = "No accepted task was lost or counted twice."
        if dead_letters:
            recent = dead_letters - self._dead_letters
            brief = f"{plural(recent or dead_letters, 'task')} ran out of retries{'' if recent else ' earlier'}."
            guarantee = f"{brief} {GUARANTEE}"
        text = f"{event} {guarantee} {cost}".strip()
        load = "A periodic spike added to the load." if self.has_met_periodic_spike(sim) else ""
        return StoryStop(
            fitting_text(f"{text} {load}".strip(), text, f"{event} {guarantee} {brief_cost}".strip(), brief),
            fitting_brief(f"{brief} {brief_cost}", brief),
            tone="warn" if dead_letters else "good",
            is_ending=True,
        )


def tell_decision(sim: ScalingRun) -> StoryStop:
    """Return the stop that compares the queue with what the autoscaler used for its last decision."""
    sizer, queued = cluster.coordinator(sim).sizer, cluster.count_queued(sim)
    queue = f"the {plural(queued, 'queued task')}" if queued else "the queue"
    brief = f"The autoscaler sees heartbeats, not {queue}"
    return StoryStop(fitting_text(f"{brief}: {sizer.calculation[0]}.", f"{brief}."), f"{brief}.")


def describe_pool(sim: ScalingRun) -> str:
    """Return the ready workers beside the desired ones, as the chart counts them."""
    return f"{plural(len(cluster.ready_workers(sim)), 'worker')} ready, {cluster.desired_size(sim):,} desired"
