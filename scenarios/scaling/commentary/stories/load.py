"""The stories of a load spike: a burst, and an overload."""

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.scaling.commentary.obstacles import has_outage
from scenarios.scaling.commentary.stories.pool import PoolStory, concise_text
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.queries.arrivals import format_rate
from scenarios.scaling.queries.run import ScalingRun

MIN_BACKLOG = 3  # tasks; a shorter queue is common at any load
QUEUE_GROWTH_US = 3 * SECOND // 2  # of a burst, after which the chart shows its queue
NOTICEABLE_LAG_US = 150_000  # between an event and its stop


def can_shed(sim: ScalingRun) -> bool:
    """Return whether the pool sheds load at `max_workers`. A budget can limit it to fewer."""
    return bool(sim.params.shed) and cluster.coordinator(sim).sizer.policy not in ("fixed", "budget")


def shedding_threshold(sim: ScalingRun) -> int:
    """Return the number of queued tasks above which the largest pool sheds load."""
    return int(sim.params.shed * cluster.coordinator(sim).sizer.max_size)


def _is_spike(sim: ScalingRun, change: FaultOrRepair) -> bool:
    """Return whether `change` multiplies a known rate of arrivals, in one pool that can serve them."""
    is_served = not sim.params.lead_count and not has_outage(sim)
    return change.effect is Effect.COMMAND and is_served and arrivals.has_commanded_spike(sim)


def tell_scale_up(sim: ScalingRun, grows: Noted[notes.Grows]) -> StoryStop:
    """Return the stop about a decision that has just enlarged the pool, with its calculation."""
    sizes, calculation = f"{grows.data.before:,} to {grows.data.wanted:,}", cluster.coordinator(sim).sizer.calculation
    if grows.data.policy in UTILIZATION_POLICIES and grows.data.before:
        cause = f"utilization exceeded {sim.params.target:.0%}"
    else:
        cause = "the forecast needed more" if grows.data.policy == "predictive" else "too many tasks were open"
    reasons = () if grows.data.policy == "predictive" else (grows.data.why, *calculation[:1])  # a forecast is too long
    texts = [f"The autoscaler scaled up to {grows.data.wanted:,}: {reason}." for reason in reasons]
    return StoryStop(
        concise_text(*texts, f"The autoscaler scaled up from {sizes}, because {cause}."),
        fitting_brief(f"Scaled up from {sizes}, because {cause}.", f"Scaled up, because {cause}."),
        grows,
    )


def _tell_shedding(sim: ScalingRun, saturated: Noted[notes.Degraded]) -> StoryStop:
    workers, limit = plural(saturated.data.workers, "worker"), int(sim.params.shed * max(1, saturated.data.workers))
    lag = sim.now - saturated.time  # the story may have had to tell other stops first
    event = "began to shed (drop) low-priority tasks"
    if lag > NOTICEABLE_LAG_US:
        event = f"had shed low-priority tasks for {format_span(lag)}"
    return StoryStop(
        f"The coordinator {event}: over {limit:,} waited, at a limit of {workers}.",
        "Overloaded, the coordinator began to drop low-priority tasks.",
        saturated,
        "warn",
    )


class SpikeStory(PoolStory):
    """Follows the autoscaler's response to the tasks that arrive from `start` to `end`."""

    hears = (notes.Grows, notes.Shrinks, notes.Held, notes.Degraded, notes.Relieved)

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        load = cluster.clients(sim).load
        self.end = load.boost_until
        self.factor = load.boost / 1000

    def stage_timeout(self, sim: ScalingRun) -> int:
        """Allow for the spike itself, and for the time that the autoscaler needs."""
        return self.end - self.start + super().stage_timeout(sim) + cluster.coordinator(sim).sizer.window.down_window

    def tell_load(self, sim: ScalingRun, pool: str, capacity: float) -> StoryStop:
        """Return the first stop, which compares the load with the `capacity` (tasks/s) of a `pool`."""
        rate, limit = format_rate(cluster.clients(sim).load.rate(sim.now)), format_rate(capacity)
        periodic = " on top of a periodic spike" if arrivals.has_periodic_spike(sim, sim.now, sim.now) else ""
        spike = f"The load rose {self.factor:g}×{periodic}, to {rate} tasks/s"
        comparison = f"{pool} could finish {limit}/s"
        return StoryStop(
            concise_text(f"{spike} for {format_span(self.end - self.start)}. {comparison}.", f"{spike}. {comparison}."),
            fitting_brief(f"The load rose to {rate} tasks/s. {comparison}.", f"Load {rate}/s, against {limit}/s."),
        )

    def has_finished_tasks(self, sim: ScalingRun) -> bool:
        """Return whether the spike is over, and all of its tasks have ended."""
        return sim.now >= self.end and not any(self.start <= time < self.end for time in cluster.open_arrivals(sim))


class Burst(SpikeStory):
    """The queue grows until new workers are ready, and the pool shrinks after the stabilization window."""

    usual_plan = ("backlog", "scale_up", "new_workers", "hold", "scale_down")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.since = sim.now  # µs: the decisions of the autoscaler count from here for the next stage
        self.queued_before = cluster.count_queued(sim)
        self.size_before = cluster.desired_size(sim)
        self.new_ids: list[int] = []  # of the workers that were starting after the scale-up

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        return cls(sim) if _is_spike(sim, change) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        return self.tell_load(sim, plural(len(cluster.ready_workers(sim)), "worker"), arrivals.capacity(sim))

    @stage("Wait for the queue", "No queue formed")
    def backlog(self, sim: ScalingRun) -> StoryStop | None:
        rate, _ = arrivals.measured_rate(sim)
        is_overloaded = round(rate, 1) > round(arrivals.capacity(sim), 1)  # as the title of the chart shows them
        is_due = min(self.start + QUEUE_GROWTH_US, (self.start + self.end) // 2) <= sim.now < self.end
        has_grown = cluster.count_queued(sim) >= self.queued_before + MIN_BACKLOG
        if has_grown and ((is_due and is_overloaded) or sim.now >= self.end):
            self.since = sim.now
            brief = "The queue grew, because tasks came faster than they ended."
            return StoryStop(f"{brief} A worker runs one task at a time.", brief)
        if sim.now < self.end:
            return None
        return self.conclude(sim, StoryStop("The burst ended without lengthening the queue much."))

    @stage("Wait for the autoscaler", "The autoscaler added no worker")
    def scale_up(self, sim: ScalingRun) -> StoryStop | None:
        if grows := self.first(notes.Grows, lambda note: note.time > self.since):
            self.since, self.new_ids = grows.time, [record.id for record in cluster.starting_workers(sim)]
            return tell_scale_up(sim, grows)
        coordinator = cluster.coordinator(sim)
        sizer, workers = coordinator.sizer, plural(coordinator.sizer.desired, "worker")
        if sizer.policy == "fixed":
            return StoryStop("No worker was added: the fixed policy ignores the load.", tone="warn", is_ending=True)
        is_capped = sizer.policy == "budget" and sizer.is_capped
        if sizer.desired >= sizer.max_size:
            cause = f"the limit is {workers}"
        elif is_capped and sizer.desired >= sizer.max_affordable_size(coordinator.sizing.observe_pool()):
            cause = f"the budget allowed {workers}"
        elif sim.now >= self.end and not cluster.count_queued(sim):
            return self.conclude(sim, StoryStop("No worker was added, because the queue emptied first."))
        else:
            return None
        self.new_ids = [record.id for record in cluster.starting_workers(sim)]
        return StoryStop(f"The autoscaler could not scale up, because {cause}.", f"No scale-up, because {cause}.")

    @stage("Follow the pool", "No new worker became ready")
    def new_workers(self, sim: ScalingRun) -> StoryStop | None:
        if shedding := self._tell_first_shedding(sim):
            return shedding
        if any(record.id in self.new_ids for record in cluster.starting_workers(sim)):
            return None
        ready = [record for record in cluster.ready_workers(sim) if record.id in self.new_ids]
        if not ready:
            return self.pass_on(sim)
        workers, start = plural(len(ready), "new worker"), f"a start takes {sim.params.startup:g} s"
        when = "after the burst" if sim.now > self.end else "during the burst"
        return StoryStop(
            f"{workers} became ready {when}. Scaling reacts to past load, and {start}.",
            f"{workers} helped after a delay: {start}." if sim.now <= self.end else f"{workers} came late: {start}.",
        )

    def _tell_first_shedding(self, sim: ScalingRun) -> StoryStop | None:
        """Return the stop about shedding once, if that has begun. It takes the place of the stop `hold`."""
        saturated = self.first(notes.Degraded)
        if saturated is None or "hold" not in self.plan:
            return None
        self.plan.remove("hold")
        self.plan.insert(self.stops - 1, "shedding")
        return self.shedding.find(self, sim)

    @stage("Wait for the shedding", "The coordinator did not shed tasks")
    def shedding(self, sim: ScalingRun) -> StoryStop | None:
        return _tell_shedding(sim, self.notes(notes.Degraded)[0])

    @stage("Wait for the autoscaler", "The load did not fall")
    def hold(self, sim: ScalingRun) -> StoryStop | None:
        if shedding := self._tell_first_shedding(sim):
            return shedding
        told = sim.fault_log.stories.stops[-1].time
        held = self.first(notes.Held, lambda note: note.time >= max(self.end, told))
        if held is None:
            is_over = self._scale_down(sim) or self.is_out_of_time(sim)
            return (
                self.pass_on(sim) if is_over or (self.has_finished_tasks(sim) and not self._may_shrink(sim)) else None
            )
        workers, window = plural(held.data.at, "worker"), format_span(cluster.coordinator(sim).sizer.window.down_window)
        return StoryStop(
            f"The autoscaler kept {workers} although it needed {held.data.recommended:,}: it waits {window} in case "
            "the load returns.",
            f"The autoscaler kept {workers}, in case the load returns.",
            held,
        )

    def _scale_down(self, sim: ScalingRun) -> Noted[notes.Shrinks] | None:
        """Return the first scale-down after the burst and the latest stop."""
        told = sim.fault_log.stories.stops[-1].time
        return self.first(notes.Shrinks, lambda note: note.time >= max(self.end, told))

    def _may_shrink(self, sim: ScalingRun) -> bool:
        """Return whether the pool has grown, and can shrink before the next periodic spike."""
        sizer = cluster.coordinator(sim).sizer
        is_calm = not arrivals.has_periodic_spike(sim, sim.now, sizer.window.expiry_of(sim.now + sizer.interval))
        return is_calm and sizer.desired > self.size_before

    @stage("Wait for the scale-down", "The pool did not shrink")
    def scale_down(self, sim: ScalingRun) -> StoryStop | None:
        shrinks, sizer = self._scale_down(sim), cluster.coordinator(sim).sizer
        if shrinks is None:
            is_awaited = sim.now < self.end or cluster.coordinator(sim).sizing.degraded or self._may_shrink(sim)
            return None if is_awaited and not self.is_out_of_time(sim) else self.conclude(sim)
        sizes = f"{shrinks.data.before:,} to {shrinks.data.wanted:,}"
        if sizer.policy == "budget" and sizer.is_capped:
            cause = "the budget ran low"
        elif sizer.window.down_window:
            cause = f"fewer sufficed for {format_span(sizer.window.down_window)}"
        else:
            cause = "fewer workers sufficed"
        brief = f"Scaled down from {sizes}, because {cause}."
        return self.conclude(
            sim, StoryStop(f"The autoscaler scaled down from {sizes}, because {cause}.", brief, shrinks)
        )


class Overload(SpikeStory):
    """The pool grows to its limit, and the coordinator then sheds tasks until the queue is short again."""

    usual_plan = ("growth", "shedding", "relief", "outcome")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        coordinator = cluster.coordinator(sim)
        if coordinator.sizer.desired >= coordinator.sizer.max_size:
            self.omit("growth")
        if coordinator.sizing.degraded:
            self.omit("growth", "shedding")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        """A spike that ends before new workers can be ready is a `Burst`, however high it is."""
        load, sizer = cluster.clients(sim).load, cluster.coordinator(sim).sizer
        is_long = load.boost_until - sim.now > sizer.interval + sim.params.startup * SECOND
        is_excessive = _is_spike(sim, change) and is_long and arrivals.exceeds_largest_pool(sim)
        return cls(sim) if is_excessive and can_shed(sim) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        return self.tell_load(sim, "A full pool", arrivals.largest_capacity(sim))

    @stage("Wait for the autoscaler", "The autoscaler added no worker")
    def growth(self, sim: ScalingRun) -> StoryStop | None:
        grows = self.first(notes.Grows)
        return tell_scale_up(sim, grows) if grows else self._end_without_shedding(sim)

    @stage("Wait for the shedding", "The coordinator did not shed tasks")
    def shedding(self, sim: ScalingRun) -> StoryStop | None:
        saturated = self.first(notes.Degraded)
        return _tell_shedding(sim, saturated) if saturated else self._end_without_shedding(sim)

    def _end_without_shedding(self, sim: ScalingRun) -> StoryStop | None:
        stop = StoryStop("No task was shed, because the pool was never saturated.")
        return self.conclude(sim, stop) if self.has_finished_tasks(sim) else None

    @stage("Wait until shedding stops", "The coordinator did not stop shedding")
    def relief(self, sim: ScalingRun) -> StoryStop | None:
        if sim.now < self.end or cluster.coordinator(sim).sizing.degraded:
            return self.conclude(sim) if self.is_out_of_time(sim) else None
        relieved = self.first(notes.Relieved, lambda note: note.time >= self.end)
        if relieved is None:
            return self.pass_on(sim)
        return StoryStop(
            "The coordinator stopped shedding, because the queue fell to half the length that starts it.",
            "The coordinator stopped dropping tasks: the queue had shrunk.",
            relieved,
        )
