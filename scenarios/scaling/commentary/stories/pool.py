"""The base of the stories of a worker pool: the guarantee, and the decisions of the autoscaler."""

from engine.base.plural import plural
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.views.parts.countdowns import timer_countdown
from scenarios.common.silence import stop_verb
from scenarios.common.stops import MAX_WORDS, ROW_CELLS
from scenarios.scaling.queries import cluster, counters, waiting
from scenarios.scaling.queries.run import ScalingRun

GUARANTEE = "No task was counted twice: only its first result counts."


class PoolStory(Story):
    """A story that ends with the coordinator's guarantee."""

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self._shed_before = cluster.coordinator(sim).sizing.shed

    def is_out_of_time(self, sim: ScalingRun) -> bool:
        """Return whether this is the last test of the present stage."""
        return sim.now + 1 - sim.fault_log.stories.stops[-1].time >= self.stage_timeout(sim)

    def conclude(self, sim: ScalingRun, event: StoryStop | None = None) -> StoryStop:
        """Return the last stop: any `event`, and then the guarantee that has held in this run, with its reason."""
        if violation := violation_stop(sim):
            return violation
        dead_letters = counters.LOST.value(sim)
        fact = "No accepted task was lost."
        if dead_letters:
            fact = "No task was counted twice."
            text, brief = f"{GUARANTEE} One without retries left is dead-lettered.", GUARANTEE
        elif cluster.coordinator(sim).sizing.shed > self._shed_before:
            fact = "Only new tasks were shed."
            text = "Some tasks were shed, but no accepted task was lost, because tasks are shed only on arrival."
            brief = "No accepted task was lost: tasks are shed only on arrival."
        else:
            text = "No accepted task was lost or counted twice, because the coordinator keeps each until its result."
            brief = "No accepted task was lost: each is kept until its result."
        if event:
            text, brief = concise_text(f"{event.text} {fact}", event.text), event.brief or event.text
        return StoryStop(text, brief, event.note if event else None, "warn" if dead_letters else "good", is_ending=True)

    @stage("Check the guarantee", "The story did not end")
    def outcome(self, sim: ScalingRun) -> StoryStop | None:
        return self.conclude(sim)


def concise_text(*texts: str) -> str:
    """Return the first of `texts` that has few enough words and cells for a stop, or else the last."""
    return next((text for text in texts if len(text) <= ROW_CELLS and len(text.split()) <= MAX_WORDS), texts[-1])


def tell_decision(sim: ScalingRun) -> StoryStop | None:
    """Return the stop about what the autoscaler can see, if it has just made a decision."""
    coordinator = cluster.coordinator(sim)
    timer, sizer = timer_countdown(coordinator, waiting.SCALE_TIMER), coordinator.sizer
    if not sizer.calculation or timer is None or timer.duration - timer.remaining > sim.fault_log.stories.interval:
        return None
    choice = f"The autoscaler chose {plural(sizer.desired, 'worker')}"
    text = f"{choice}: it sees only heartbeats, and a silent worker reports no load."
    return StoryStop(text, f"{choice}: it cannot see the queue.")


def describe_stop(sim: ScalingRun, agent: int) -> str:
    """Return a predicate such as `froze` for an agent that has just fallen silent."""
    return stop_verb(sim, agent) or "lost contact"
