"""The normal case of a worker pool, told about the next periodic spike."""

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.normal_case import NormalCase, NormalCaseStory
from engine.declarations.stories import StoryStop, stage
from scenarios.common.paced_story import story_pace
from scenarios.scaling.commentary.stories.load import MIN_BACKLOG
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.manager.agent import Manager
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.queries.arrivals import format_rate
from scenarios.scaling.queries.run import ScalingRun

SLOWEST_PACE = 1.0


class OneSpike(NormalCaseStory):
    """Follows the pool up and down again. It ends at the latest when the following spike begins."""

    hears = (notes.Grows, notes.Shrinks)

    def __init__(self, sim: ScalingRun, agent: int | None) -> None:
        super().__init__(sim, agent)
        params = sim.params
        self.spike_start = arrivals.next_periodic_spike(sim)
        self.spike_end = self.spike_start + round(params.spike_length * SECOND)
        self.deadline = self.spike_start + round(params.spike_every * SECOND)
        self.queued_before = self.longest_queue = self.shed_before = 0
        self.follow(sim)

    def follow(self, sim: ScalingRun) -> None:
        self.pace = story_pace(sim, self, self.spike_start, SLOWEST_PACE)
        if sim.now <= self.spike_start:
            self.heard.clear()
            self.queued_before, self.shed_before = cluster.count_queued(sim), cluster.coordinator(sim).sizing.shed
        else:
            self.longest_queue = max(self.longest_queue, cluster.count_queued(sim))

    def stage_timeout(self, sim: ScalingRun) -> int:
        return self.deadline - self.start + super().stage_timeout(sim)

    def open(self, sim: ScalingRun) -> StoryStop:
        return StoryStop(
            "The coordinator hands tasks to a pool of workers. An autoscaler sets their number: too few make tasks "
            "wait, and too many cost money.",
            "Too few workers make tasks wait, and too many cost money.",
        )

    @stage("Wait for a spike", "No spike began")
    def spike(self, sim: ScalingRun) -> StoryStop | None:
        rate, capacity = sim.params.arrival_rate * sim.params.spike_factor, arrivals.capacity(sim)
        has_queued = sim.now > self.spike_start and cluster.count_queued(sim) >= self.queued_before + MIN_BACKLOG
        is_late = sim.now >= (self.spike_end if rate > capacity else self.spike_start + SECOND)
        if not (has_queued or is_late or self.first(notes.Grows)):
            return None
        event = f"A spike began, with about {format_rate(rate)} tasks/s for {sim.params.spike_length:g} s"
        pool = f"{plural(len(cluster.ready_workers(sim)), 'worker')} can finish {format_rate(capacity)}/s"
        if rate > capacity:
            return StoryStop(f"{event}, but {pool}. The excess must wait in the queue.", f"{event}.")
        return StoryStop(f"{event}. {pool}, and tasks queue whenever all are busy.", f"{event}.")

    @stage("Wait for the autoscaler", "The autoscaler did not decide")
    def decision(self, sim: ScalingRun) -> StoryStop | None:
        grows = self.first(notes.Grows)
        if grows is None:
            return self._refusal(sim)
        sizer = one_of(Manager, sim, grows.agent).sizer
        added, target = f"added {plural(grows.data.wanted - grows.data.before, 'worker')}", sim.params.target
        if sizer.policy == "predictive":
            rule = f"forecasts the load from past arrivals. For that load and the queue, it {added}"
        elif sizer.policy == "queue-length":
            rule = f"counts the queued and running tasks. They exceeded {target:g} per worker, so it {added}"
        elif grows.data.before:
            rule = (
                "checks utilization: the share of time that workers are busy. "
                f"That exceeded its {target:.0%} target, so it {added}"
            )
        else:
            rule = f"checks the pool. A task had found it empty, so it {added}"
        text = f"Every {format_span(sizer.interval)}, the autoscaler {rule}."
        return StoryStop(text, f"The autoscaler {added} for the spike.", grows)

    def _refusal(self, sim: ScalingRun) -> StoryStop | None:
        """Return the stop that says why the pool has not grown, once that is certain."""
        sizers = [manager.sizer for manager in cluster.managers(sim)]
        sizer, workers = sizers[0], plural(cluster.desired_size(sim), "worker")
        if sizer.policy == "fixed":
            cause = "the fixed policy ignores the load"
        elif sizer.policy == "predictive" and arrivals.capacity(sim) > cluster.clients(sim).load.rate(self.spike_start):
            cause = "it forecasts the load, and had enough ready"
        elif all(one.desired >= one.max_size for one in sizers):
            cause = f"the limit is {workers}"
        elif sim.now < min(self.spike_end + sizer.interval, self.deadline):
            return None
        elif sizer.is_capped:
            cause = f"the budget allowed {workers}"
        elif sizer.interval > self.spike_end - self.spike_start:
            cause = f"it decides only every {format_span(sizer.interval)}"
        else:
            cause = "its policy asked for no more"
        return StoryStop(f"The autoscaler added no worker, because {cause}.", f"No scale-up: {cause}.")

    @stage("See the queue shrink", "The queue did not shrink")
    def peak(self, sim: ScalingRun) -> StoryStop | None:
        has_drained = 2 * cluster.count_queued(sim) <= self.longest_queue
        is_over = sim.now >= self.spike_end and has_drained and not cluster.count_starting(sim)
        if not (is_over or self._has_shrunk() or sim.now >= self.deadline):
            return None
        shed = cluster.coordinator(sim).sizing.shed - self.shed_before
        queue = f"{plural(self.longest_queue, 'task')} queued" + f" ({shed:,} dropped)" * bool(shed)
        workers = plural(len(cluster.ready_workers(sim)), "worker")
        if not has_drained and sim.now >= self.deadline:
            event = "The queue outlasted the pause between two spikes"
            return StoryStop(f"{event}: {workers} could not clear it.", f"{event}.", tone="warn", is_ending=True)
        is_fixed = cluster.managers(sim)[0].sizer.policy == "fixed"
        if not self.longest_queue:
            return StoryStop("The spike left no queue, because workers were free.", is_ending=is_fixed)
        if not self.first(notes.Grows):
            text = f"Up to {queue}. When the spike had ended, the workers finished tasks faster than they arrived."
            return StoryStop(text, "The queue shrank, because the spike had ended.", is_ending=is_fixed)
        start = f"a start takes {sim.params.startup:g} s"
        return StoryStop(
            f"The pool grew to {workers}, but up to {queue}: scaling reacts to past load, and {start}.",
            f"The pool grew to {workers}, but {start}.",
        )

    @stage("Wait for the autoscaler", "The load did not fall")
    def hold(self, sim: ScalingRun) -> StoryStop | None:
        if self._has_shrunk() or sim.now >= self.deadline:
            return self.pass_on(sim)
        sizers = [manager.sizer for manager in cluster.managers(sim)]
        if all(sizer.held_size < 0 for sizer in sizers):
            return None
        needed = sum([max(sizer.min_size, sizer.window.recommendations[-1][1]) for sizer in sizers])
        if needed >= cluster.desired_size(sim):  # another team needs more
            return None
        kept, window = plural(cluster.desired_size(sim), "worker"), format_span(sizers[0].window.down_window)
        return StoryStop(
            f"After the spike, the autoscaler needed {needed:,} but kept {kept}. It waits {window}, the stabilization "
            "window, in case the load returns.",
            f"The autoscaler kept {kept}, in case the load returns.",
        )

    def _has_shrunk(self) -> bool:
        return bool(self.first(notes.Shrinks, lambda note: note.time >= self.spike_end))

    @stage("Wait for the scale-down", "The pool did not shrink")
    def scale_down(self, sim: ScalingRun) -> StoryStop | None:
        shrinks = self.first(notes.Shrinks, lambda note: note.time >= self.spike_end)
        sizer = one_of(Manager, sim, shrinks.agent).sizer if shrinks else cluster.managers(sim)[0].sizer
        period = f" for {format_span(sizer.window.down_window)}" * bool(sizer.window.down_window)
        if shrinks:
            event = f"The autoscaler removed {plural(shrinks.data.before - shrinks.data.wanted, 'worker')}"
            cause = "the budget ran low" if sizer.is_capped else f"fewer were enough{period}"
            text = (
                f"{event}, because {cause}. A smaller pool costs less, and a leaving worker finishes its tasks first."
            )
            return StoryStop(text, f"{event} after the spike.", shrinks, "good")
        if sim.now < self.deadline:
            return None
        event = "The pool did not shrink between two spikes"
        rule = (
            "It was at its minimum"
            if sizer.desired <= sizer.min_size
            else f"It shrinks only if fewer are enough{period}"
        )
        return StoryStop(f"{event}. {rule}.", f"{event}.")


def _has_spikes(sim: ScalingRun) -> bool:
    """Return whether a periodic spike and the pause after it are still to come."""
    params = sim.params
    if params.arrivals != "spike" or params.loop != "open" or params.spike_length >= params.spike_every:
        return False
    is_coming = params.continuous or arrivals.next_periodic_spike(sim) / SECOND + params.spike_every <= params.horizon
    return is_coming and params.arrival_rate > 0 and params.spike_factor >= arrivals.SPIKE_FACTOR


PROBLEM = (
    "The problem: a pool needs enough workers for each spike of its load, but idle workers cost money.",
    "A pool must absorb load spikes, but idle workers cost money.",
)
NORMAL_CASE = NormalCase(lambda sim: PROBLEM, OneSpike, applies_to=_has_spikes)
