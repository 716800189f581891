"""The stories of a load spike: a burst that the autoscaler can meet, and an overload that it cannot."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.plural import join_with_and, plural
from engine.declarations.stories import StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.trace.trace import Noted
from scenarios.scaling.commentary.stories.pool import PoolStory, describe_pool
from scenarios.scaling.protocol import notes
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.queries.arrivals import format_rate
from scenarios.scaling.queries.run import ScalingRun

MIN_BACKLOG = 3  # tasks; a shorter queue is common at any load
MAX_NAMES = 3


def largest_capacity(sim: ScalingRun) -> float:
    """Return an upper bound on the tasks per second that the largest pool can finish."""
    return float(cluster.coordinator(sim).sizer.max_size * sim.params.service_rate * sim.params.spread)


def can_shed(sim: ScalingRun) -> bool:
    """Return whether the pool sheds load at `max_workers`. A budget can limit it to fewer."""
    return bool(sim.params.shed) and cluster.coordinator(sim).sizer.policy not in ("fixed", "budget")


def shedding_threshold(sim: ScalingRun) -> int:
    """Return the number of queued tasks above which the largest pool sheds load."""
    return int(sim.params.shed * cluster.coordinator(sim).sizer.max_size)


def _count_received(sim: ScalingRun) -> int:
    """Return the number of tasks that have reached the coordinator, including those that it has shed."""
    return cluster.clients(sim).arrived - cluster.count_unaccepted(sim)


class SpikeStory(PoolStory):
    """Follows the tasks that arrive during a `spike` command, and the autoscaler's response."""

    hears = (notes.Done, notes.Shed, notes.Grows, notes.Shrinks, notes.Degraded, notes.Relieved)

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        load = cluster.clients(sim).load
        self.end = load.boost_until
        self.factor = load.boost / 1000
        self.longest_wait = 0  # µs, of the spike's finished tasks
        self.longest_queue = 0
        self.shed = 0  # tasks, since the start
        self.arrived_by_end = 0  # tasks, from the start of the run to the end of the spike

    def follow(self, sim: ScalingRun) -> None:
        waits = [done.data.wait for done in self.take(notes.Done) if self.start <= done.data.since < self.end]
        self.longest_wait = max([self.longest_wait, *waits])
        self.longest_queue = max(self.longest_queue, cluster.count_queued(sim))
        self.shed += len(self.take(notes.Shed))
        if sim.now < self.end:
            self.arrived_by_end = cluster.clients(sim).arrived

    def stage_timeout(self, sim: ScalingRun) -> int:
        """Allow for the spike itself, and for the time that the autoscaler needs."""
        return self.end - self.start + super().stage_timeout(sim) + cluster.coordinator(sim).sizer.window.down_window

    def describe_load(self, sim: ScalingRun) -> str:
        """Return the start of the first stop."""
        rate = format_rate(cluster.clients(sim).load.rate(sim.now))
        periodic = ", on top of a periodic spike" if self.has_met_periodic_spike(sim) else ""
        length = format_span(self.end - self.start)
        return f"The load is {self.factor:g}× for {length}{periodic}: on average {rate} tasks/s."

    def has_finished_tasks(self, sim: ScalingRun) -> bool:
        """Return whether the spike is over, and all of its tasks have ended."""
        if sim.now < self.end:
            return False
        coordinator, pending = cluster.coordinator(sim), cluster.clients(sim).pending.values()
        times = [*[task.since for task in coordinator.open.values()], *[task.arrived for task in pending]]
        return not any(self.start <= time < self.end for time in times)

    def conclude_spike(self, sim: ScalingRun, event: str = "") -> StoryStop:
        if self.shed:
            shed = plural(self.shed, "task")
            return self.conclude(sim, f"The coordinator refused {shed} on arrival.", f"{shed} refused.", event)
        if not self.longest_wait:
            return self.conclude(sim, "No task of the spike had to wait.", "No task had to wait.", event)
        wait = format_span(self.longest_wait)
        return self.conclude(sim, f"The spike's tasks waited up to {wait}.", f"Tasks waited up to {wait}.", event)

    def conclude_backlog(self, sim: ScalingRun) -> StoryStop | None:
        """Return the last stop if the stage times out with tasks still queued, as in a pool that stays busy."""
        queued, waited = cluster.count_queued(sim), sim.now + 1 - sim.fault_log.stories.stops[-1].time
        if not queued or waited < self.stage_timeout(sim):
            return None
        since, arrived = format_span(sim.now - self.end), cluster.clients(sim).arrived - self.arrived_by_end
        backlog = f"The queue still has {plural(queued, 'task')}, {since} after the spike."
        stop = self.conclude(sim, f"{backlog} In that time, {arrived:,} arrived.", "")
        return stop._replace(brief=backlog, tone="warn") if stop.tone == "good" else stop

    def tell_shedding(self, sim: ScalingRun, saturated: Noted[notes.Degraded]) -> StoryStop:
        waiting, workers = saturated.data.waiting, plural(saturated.data.workers, "worker")
        return StoryStop(
            f"The pool cannot grow beyond {workers}, and the queue reached {waiting:,}: more than {sim.params.shed:g} "
            "per worker. So the coordinator sheds load: it refuses new tasks, lowest priority first.",
            f"The full pool's queue reached {waiting:,}, so low-priority tasks are shed.",
            saturated,
            "warn",
        )

    def tell_scale_up(self, sim: ScalingRun, grows: Noted[notes.Grows]) -> StoryStop:
        change = f"The autoscaler scales up from {grows.data.before:,} to {grows.data.wanted:,}"
        formula = cluster.coordinator(sim).sizer.calculation[0].partition("; ")[0]
        return StoryStop(
            fitting_text(f"{change}: {grows.data.why}.", f"{change}: {formula}.", f"{change}."),
            fitting_brief(f"{formula[0].upper()}{formula[1:]}.", f"{change}."),
            grows,
        )

    @stage("Check the outcome", "The spike's tasks did not end")
    def outcome(self, sim: ScalingRun) -> StoryStop | None:
        return self.conclude_spike(sim) if self.has_finished_tasks(sim) else self.conclude_backlog(sim)


class Burst(SpikeStory):
    """The queue grows until new workers are ready, and the pool shrinks after the stabilization window."""

    usual_plan = ("backlog", "scale_up", "start_up", "drain", "hold", "scale_down", "outcome")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.since = sim.now  # µs: the decisions of the autoscaler count from here for the next stage
        self.has_told_shedding = False
        self.received_before, self.queued_before = _count_received(sim), cluster.count_queued(sim)
        if cluster.coordinator(sim).sizer.policy == "fixed":
            self.omit("scale_up", "start_up", "hold", "scale_down")

    def open(self, sim: ScalingRun) -> StoryStop:
        ready, capacity = plural(len(cluster.ready_workers(sim)), "ready worker"), format_rate(arrivals.capacity(sim))
        rate = format_rate(cluster.clients(sim).load.rate(sim.now))
        return StoryStop(
            f"{self.describe_load(sim)} The pool has {ready}, with a capacity of {capacity} tasks/s.",
            f"A burst brings about {rate} tasks/s. The pool's capacity is {capacity}/s.",
        )

    @stage("Wait for the queue", "No queue formed")
    def backlog(self, sim: ScalingRun) -> StoryStop | None:
        rate, _ = arrivals.measured_rate(sim)
        is_overloaded = round(rate, 1) > round(arrivals.capacity(sim), 1)  # as the title of the chart shows them
        if sim.now < self.end and is_overloaded and cluster.count_queued(sim) >= self.queued_before + MIN_BACKLOG:
            self.since = sim.now
            return self._tell_backlog(sim)
        if not self.has_finished_tasks(sim):
            return None
        return self.conclude_spike(sim, "The burst is over.")

    def _tell_backlog(self, sim: ScalingRun) -> StoryStop:
        """Return the stop whose counts add up to the length of the queue."""
        arrived, queued = _count_received(sim) - self.received_before, cluster.count_queued(sim)
        started = self.queued_before + arrived - self.shed - queued
        brief = f"The workers fall behind: the queue has grown to {queued:,} tasks."
        if started < 0:  # tasks have returned to the queue from a faulty worker
            return StoryStop(brief)
        earlier = f", on top of {self.queued_before:,} queued" if self.queued_before else ""
        refused = f", and {self.shed:,} were refused" if self.shed else ""
        return StoryStop(
            f"In the burst's first {format_span(sim.now - self.start)}, {plural(arrived, 'task')} arrived{earlier}. "
            f"The workers could start only {started:,}{refused}, so {queued:,} wait in the queue.",
            brief
            if earlier or refused
            else f"{arrived:,} tasks arrived and {started:,} started, so {queued:,} are queued.",
        )

    @stage("Wait for the autoscaler", "The autoscaler added no worker")
    def scale_up(self, sim: ScalingRun) -> StoryStop | None:
        if grows := self.first(notes.Grows, lambda note: note.time > self.since):
            self.since = grows.time
            return self.tell_scale_up(sim, grows)
        sizer = cluster.coordinator(sim).sizer
        if sizer.desired >= sizer.max_size:
            limit = f"The autoscaler already asks for the limit of {plural(sizer.max_size, 'worker')}"
            return StoryStop(f"{limit}, so it cannot add any.", f"{limit}.")
        is_capped = sizer.policy == "budget" and sizer.is_capped
        if is_capped and sizer.desired >= sizer.max_affordable_size(cluster.coordinator(sim).sizing.observe_pool()):
            self.omit("hold", "scale_down")
            limit = f"The budget limits the pool to {plural(sizer.desired, 'worker')}"
            return StoryStop(f"{limit}, although the autoscaler's formula gives more.", f"{limit}.")
        if sim.now >= self.end and not cluster.count_queued(sim):
            return StoryStop(
                "The burst ended and the queue emptied before the autoscaler asked for another worker.",
                "The queue emptied before the autoscaler asked for another worker.",
            )
        return None

    @stage("Watch the workers start", "No worker started")
    def start_up(self, sim: ScalingRun) -> StoryStop | None:
        if not cluster.starting_workers(sim):
            return self.pass_on(sim)
        return self._tell_start_up(sim) if sim.now >= self.since + round(sim.params.startup * SECOND / 2) else None

    def _tell_start_up(self, sim: ScalingRun) -> StoryStop:
        starting, startup = [record.name for record in cluster.starting_workers(sim)], f"{sim.params.startup:g} s"
        state = f"The pool has {describe_pool(sim)}, and {plural(cluster.count_queued(sim), 'task')} queued."
        brief = f"A new worker cannot help for {startup}: {describe_pool(sim)}."
        if not starting:
            return StoryStop(f"A new worker cannot help until it has started, which takes {startup}. {state}", brief)
        names = join_with_and(starting) if len(starting) <= MAX_NAMES else plural(len(starting), "worker")
        verb = "is" if len(starting) == 1 else "are"
        return StoryStop(f"{names} {verb} still starting, and cannot help yet: a start takes {startup}. {state}", brief)

    def restate(self, sim: ScalingRun) -> StoryStop | None:
        """Keep the numbers of the stop about starting workers current, since the queue may need long to drain."""
        is_latest = not self.is_over and self.stops > 1 and self.plan[self.stops - 2] == "start_up"
        return self._tell_start_up(sim) if is_latest else None

    @stage("Follow the queue", "The queue did not drain")
    def drain(self, sim: ScalingRun) -> StoryStop | None:
        saturated = self.first(notes.Degraded)
        if saturated and not self.has_told_shedding:
            self.has_told_shedding = True
            self.plan.insert(self.stops, "drain")
            return self.tell_shedding(sim, saturated)
        if cluster.count_queued(sim) or sim.now < self.end:
            return self.conclude_backlog(sim)
        self.since = sim.now
        ready = plural(len(cluster.ready_workers(sim)), "worker")
        periodic = " A periodic spike has added to the load." if self.has_met_periodic_spike(sim) else ""
        return StoryStop(
            f"The burst is over, and with {ready} the queue has drained, from a peak of "
            f"{plural(self.longest_queue, 'task')}.{periodic}",
            f"The burst is over. With {ready}, the queue has drained from {self.longest_queue:,}.",
        )

    @stage("Wait for a lower load", "The autoscaler did not recommend fewer workers")
    def hold(self, sim: ScalingRun) -> StoryStop | None:
        if self.first(notes.Shrinks, lambda note: note.time > self.since):
            return self.pass_on(sim)
        sizer = cluster.coordinator(sim).sizer
        end = sizer.window.expiry_of(sim.now)
        if sizer.held_size < 0 or arrivals.has_periodic_spike(sim, sim.now - sizer.interval, end):
            return None
        _, recommended = sizer.window.recommendations[-1]
        cause = "After the burst and a periodic spike" if self.has_met_periodic_spike(sim) else "After the burst"
        return StoryStop(
            f"{cause}, the autoscaler recommended {plural(recommended, 'worker')}. But it keeps {sizer.desired:,} "
            f"{sizer.window.describe_wait()}: the stabilization window.",
            f"The autoscaler recommended {recommended:,}, but keeps {sizer.desired:,} in case the load returns.",
        )

    @stage("Wait for the scale-down", "The pool did not shrink")
    def scale_down(self, sim: ScalingRun) -> StoryStop | None:
        shrinks = self.first(notes.Shrinks, lambda note: note.time > self.since)
        if shrinks is None:
            return None
        change, sizer = f"from {shrinks.data.before:,} to {shrinks.data.wanted:,}", cluster.coordinator(sim).sizer
        window = sizer.window.down_window / SECOND
        if sizer.policy == "budget" or not window:
            brief = f"The autoscaler scales down {change}"
            return StoryStop(fitting_text(f"{brief}: {shrinks.data.why}.", f"{brief}."), f"{brief}.", shrinks)
        return StoryStop(
            f"The stabilization window has ended: {sizer.window.describe_release(shrinks.data.wanted)}. "
            f"The pool shrinks {change}, and the surplus workers finish their tasks first.",
            f"The {window:g} s stabilization window ends, and the pool shrinks {change}.",
            shrinks,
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

    def open(self, sim: ScalingRun) -> StoryStop:
        rate, capacity = format_rate(cluster.clients(sim).load.rate(sim.now)), format_rate(largest_capacity(sim))
        limit = f"Even the largest pool finishes at most {capacity}/s."
        rule = f"At that size, it sheds tasks if more than {shedding_threshold(sim):,} wait."
        return StoryStop(
            fitting_text(f"{self.describe_load(sim)} {limit} {rule}", f"{self.describe_load(sim)} {limit}"),
            f"Load {rate}/s, largest pool {capacity}/s: it will shed tasks if this lasts.",
        )

    @stage("Wait for the autoscaler", "The autoscaler added no worker")
    def growth(self, sim: ScalingRun) -> StoryStop | None:
        grows = self.first(notes.Grows)
        return self.tell_scale_up(sim, grows) if grows else self._end_without_shedding(sim)

    @stage("Wait for the pool's limit", "The coordinator did not shed tasks")
    def shedding(self, sim: ScalingRun) -> StoryStop | None:
        saturated = self.first(notes.Degraded)
        return self.tell_shedding(sim, saturated) if saturated else self._end_without_shedding(sim)

    def _end_without_shedding(self, sim: ScalingRun) -> StoryStop | None:
        if not self.has_finished_tasks(sim):
            return None
        return self.conclude_spike(sim, "The spike ended before the pool was saturated.")

    @stage("Wait for the spike's end", "The coordinator did not stop shedding")
    def relief(self, sim: ScalingRun) -> StoryStop | None:
        if sim.now < self.end or cluster.coordinator(sim).sizing.degraded:
            return self.conclude_backlog(sim)
        relieved = self.notes(notes.Relieved)[-1]
        waiting = plural(relieved.data.waiting, "task")
        return StoryStop(
            f"The spike is over. The queue fell to {waiting}, so the coordinator accepts every priority again.",
            f"The spike is over, and shedding stopped at a queue of {waiting}.",
            relieved,
        )
