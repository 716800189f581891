"""The base of the stories of a worker pool: the guarantee, and the scenario's own load."""

from __future__ import annotations

from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, violation_stop
from scenarios.scaling.queries import arrivals, cluster, counters
from scenarios.scaling.queries.run import ScalingRun


class PoolStory(Story):
    """A story that ends with the coordinator's guarantee."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self._dead_letters = counters.LOST.value(sim)

    def has_met_periodic_spike(self, sim: ScalingRun) -> bool:
        """Return whether the scenario's own load has had a spike since the start."""
        return arrivals.has_periodic_spike(sim, self.start, sim.now)

    def conclude(self, sim: ScalingRun, cost: str, brief_cost: str, event: str = "") -> StoryStop:
        """Return the last stop: the sentence `event`, the guarantee as checked in this run, and the `cost`."""
        if violation := violation_stop(sim, cost):
            return violation
        dead_letters = counters.LOST.value(sim) - self._dead_letters
        guarantee = brief = "No accepted task was lost or counted twice."
        if dead_letters:
            brief = f"{plural(dead_letters, 'task')} ran out of retries."
            guarantee = f"{brief} No task was counted twice."
        text = f"{event} {guarantee} {cost}".strip()
        load = " A periodic spike added to the load." if self.has_met_periodic_spike(sim) else ""
        return StoryStop(
            fitting_text(text + load, text, f"{guarantee} {cost}"),
            fitting_brief(f"{brief} {brief_cost}", brief),
            tone="warn" if dead_letters else "good",
            is_ending=True,
        )


def describe_pool(sim: ScalingRun) -> str:
    """Return the ready workers beside the desired ones, as the chart counts them."""
    return f"{plural(len(cluster.ready_workers(sim)), 'worker')} ready, {cluster.desired_size(sim):,} desired"
