"""The stories of a backlog: a burst, an overload, and the tasks that an outage has held up."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.plural import plural
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from scenarios.scaling.commentary.stories.pool import PoolStory, describe_pool
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.client import resend_timeout
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.queries import arrivals, cluster
from scenarios.scaling.queries.arrivals import format_rate
from scenarios.scaling.queries.run import ScalingRun

MIN_BACKLOG = 3  # tasks; a shorter queue is common at any load
QUEUE_GROWTH_US = 3 * SECOND // 2  # of a burst, after which the chart shows its queue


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


def _is_spike(sim: ScalingRun, change: FaultOrRepair) -> bool:
    """Return whether `change` multiplies a known rate of arrivals, in one pool that can serve them."""
    params, load = sim.params, cluster.clients(sim).load
    has_rate = params.loop == "open" and params.arrivals != "trace" and params.arrival_rate
    if change.effect is not Effect.COMMAND or not has_rate or params.lead_count or has_obstacle(sim):
        return False
    return load.boost > 1000 and load.boost_until > sim.now


class SpikeStory(PoolStory):
    """Follows the tasks that arrive from `earliest` to `end`, and the autoscaler's response."""

    cause = "spike"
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
        waits = [done.data.wait for done in self.take(notes.Done) if self.earliest <= done.data.since < self.end]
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
        return not any(self.earliest <= time < self.end for time in times)

    def conclude_spike(self, sim: ScalingRun, event: str = "") -> StoryStop:
        wait, shed = format_span(self.longest_wait), plural(self.shed, "task")
        waited = f"The {self.cause}'s tasks waited up to {wait} to start."
        if self.shed:
            cost = f"{waited} At its size limit, the pool refused {shed} on arrival."
            return self.conclude(sim, cost, f"{shed} refused.", event)
        if not self.longest_wait:
            return self.conclude(sim, f"No task of the {self.cause} had to wait.", "No task had to wait.", event)
        return self.conclude(sim, waited, f"Longest queue wait: {wait}.", event)

    def conclude_backlog(self, sim: ScalingRun) -> StoryStop | None:
        """Return the last stop if the stage times out with tasks still queued, as in a pool that stays busy."""
        queued = cluster.count_queued(sim)
        if not queued or not self.is_out_of_time(sim):
            return None
        since, arrived = format_span(sim.now - self.end), cluster.clients(sim).arrived - self.arrived_by_end
        backlog = f"The queue still has {plural(queued, 'task')}, {since} after the {self.cause}."
        stop = self.conclude(sim, f"{backlog} In that time, {arrived:,} arrived.", "")
        return stop._replace(brief=backlog, tone="warn") if stop.tone == "good" else stop

    def tell_scale_up(self, sim: ScalingRun, grows: Noted[notes.Grows]) -> StoryStop:
        subject = "The autoscaler" if grows.time < self.end else f"Only after the {self.cause}, the autoscaler"
        change = f"{subject} scales up from {grows.data.before:,} to {grows.data.wanted:,}"
        formula = cluster.coordinator(sim).sizer.calculation[0]
        wait = f" A new worker cannot help for {sim.params.startup:g} s." if cluster.starting_workers(sim) else ""
        return StoryStop(
            fitting_text(*[f"{change}{reason}.{wait}" for reason in (f": {grows.data.why}", f": {formula}", "")]),
            fitting_brief(f"{formula[0].upper()}{formula[1:]}.", f"{change}."),
            grows,
        )

    @stage("Check the outcome", "The waiting tasks did not end")
    def outcome(self, sim: ScalingRun) -> StoryStop | None:
        return self.conclude_spike(sim) if self.has_finished_tasks(sim) else self.conclude_backlog(sim)


class Burst(SpikeStory):
    """The queue grows until new workers are ready, and the pool shrinks after the stabilization window."""

    cause = "burst"
    usual_plan = ("backlog", "scale_up", "new_workers", "drain", "scale_down")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        self.since = sim.now  # µs: the decisions of the autoscaler count from here for the next stage
        self.received_before, self.queued_before = _count_received(sim), cluster.count_queued(sim)
        self.size_before = len(cluster.ready_workers(sim))
        if cluster.coordinator(sim).sizer.policy == "fixed":
            self.plan = ["backlog", "drain", "outcome"]

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        return cls(sim) if _is_spike(sim, change) else None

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
        is_due = min(self.start + QUEUE_GROWTH_US, (self.start + self.end) // 2) <= sim.now < self.end
        if is_due and is_overloaded and cluster.count_queued(sim) >= self.queued_before + MIN_BACKLOG:
            self.since = sim.now
            return self._tell_backlog(sim)
        if not self.has_finished_tasks(sim):
            return None
        return self.conclude_spike(sim, "The burst is over.")

    def _tell_backlog(self, sim: ScalingRun) -> StoryStop:
        """Return the stop about the queue, with the burst's counts if those alone add up to its length."""
        arrived, queued = _count_received(sim) - self.received_before, cluster.count_queued(sim)
        started = arrived - queued
        if self.queued_before or self.shed or started < 0:
            return StoryStop(f"The workers fall behind: the queue has grown to {queued:,} tasks.")
        return StoryStop(
            f"In the burst's first {format_span(sim.now - self.start)}, {plural(arrived, 'task')} arrived. "
            f"The workers could start only {started:,}, so {queued:,} wait in the queue.",
            f"{arrived:,} tasks arrived and {started:,} started, so {queued:,} are queued.",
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
            limit = f"The budget limits the pool to {plural(sizer.desired, 'worker')}"
            return StoryStop(f"{limit}, although the autoscaler's formula gives more.", f"{limit}.")
        if sim.now >= self.end and not cluster.count_queued(sim):
            return StoryStop(
                "The burst ended and the queue emptied before the autoscaler asked for another worker.",
                "The queue emptied before the autoscaler asked for another worker.",
            )
        return None

    @stage("Wait for the new workers", "No new worker became ready")
    def new_workers(self, sim: ScalingRun) -> StoryStop | None:
        if any(sim.lifecycle.joined.get(one.id, 0) <= self.since for one in cluster.starting_workers(sim)):
            return None
        ready, queued = len(cluster.ready_workers(sim)), plural(cluster.count_queued(sim), "task")
        since, capacity = format_span(sim.now - self.start), format_rate(arrivals.capacity(sim))
        size = f"has grown from {self.size_before:,} to" if ready > self.size_before else "has"
        pool = f"pool {size} {plural(ready, 'ready worker')}"
        backlog = f"The queue had {queued} then."
        text = f"The {pool}, {since} after the burst began. It can finish {capacity} tasks/s. {backlog}"
        limit = " At its limit, it refuses low-priority tasks." * cluster.coordinator(sim).sizing.degraded
        return StoryStop(fitting_text(text + limit, text), f"After {since}, the {pool}.")

    @stage("Follow the queue", "The queue did not drain")
    def drain(self, sim: ScalingRun) -> StoryStop | None:
        if cluster.count_queued(sim) or sim.now < self.end or cluster.coordinator(sim).sizing.degraded:
            return self.conclude_backlog(sim)
        self.since, sizer = sim.now, cluster.coordinator(sim).sizer
        brief = f"The queue has drained from a peak of {plural(self.longest_queue, 'task')}."
        if self.has_met_periodic_spike(sim):
            return StoryStop(f"{brief} A periodic spike has added to the load.", brief)
        has_window = sizer.window.down_window and sizer.policy not in ("fixed", "budget")
        rule = f" The autoscaler keeps the added workers {sizer.window.describe_wait()}: the stabilization window."
        return StoryStop(brief + rule if has_window and sizer.desired > self.size_before else brief, brief)

    @stage("Check the outcome", "The burst's tasks did not end")
    def scale_down(self, sim: ScalingRun) -> StoryStop | None:
        """Wait for the pool to shrink, unless a periodic spike would come first."""
        if not self.has_finished_tasks(sim):
            return self.conclude_backlog(sim)
        shrinks, sizer = self.first(notes.Shrinks, lambda note: note.time > self.since), cluster.coordinator(sim).sizer
        if shrinks is None:
            is_calm = not arrivals.has_periodic_spike(sim, sim.now, sizer.window.expiry_of(sim.now + sizer.interval))
            can_shrink = is_calm and sizer.desired > self.size_before and not self.is_out_of_time(sim)
            return None if can_shrink else self.conclude_spike(sim)
        event = f"pool shrinks from {shrinks.data.before:,} to {shrinks.data.wanted:,}."
        window = 0 if sizer.policy == "budget" else sizer.window.down_window / SECOND
        event = f"The {window:g} s stabilization window ends, and the {event}" if window else f"The {event}"
        return self.conclude_spike(sim, event)._replace(note=shrinks)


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
        is_excessive = _is_spike(sim, change) and is_long and load.rate(sim.now) > largest_capacity(sim)
        return cls(sim) if is_excessive and can_shed(sim) else None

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
        if saturated is None:
            return self._end_without_shedding(sim)
        waiting, workers = saturated.data.waiting, plural(saturated.data.workers, "worker")
        return StoryStop(
            f"The pool cannot grow beyond {workers}, and the queue reached {waiting:,}: more than {sim.params.shed:g} "
            "per worker. So the coordinator sheds load: it refuses new tasks, lowest priority first.",
            f"The full pool's queue reached {waiting:,}, so low-priority tasks are shed.",
            saturated,
            "warn",
        )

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


class CatchUp(SpikeStory):
    """After an outage of the coordinator or the clients, the pool works off the tasks that had to wait."""

    cause = "outage"
    usual_plan = ("backlog", "outcome")

    def __init__(self, sim: ScalingRun) -> None:
        super().__init__(sim)
        clients = cluster.clients(sim)
        self.end, self.arrived_by_end = sim.now, clients.arrived
        self.earliest = min([sim.now, clients.load.next_at or sim.now, *cluster.open_arrivals(sim)])

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        if change.is_repair and isinstance(change.previous, CatchUp) and not change.previous.is_over:
            return change.previous
        clients, has_backlog = cluster.clients(sim), cluster.count_unfinished(sim) > cluster.pool_size(sim)
        is_behind = has_backlog or (clients.load.next_at or sim.now) < sim.now or change.has_restarted(sim, COORDINATOR)
        was_held_up = is_behind and change.reconnects(COORDINATOR, clients.id)
        return cls(sim) if change.is_repair and was_held_up and not has_obstacle(sim) else None

    def open(self, sim: ScalingRun) -> StoryStop:
        if self.change.has_restarted(sim, COORDINATOR):
            brief = f"The coordinator restarts with {plural(len(cluster.coordinator(sim).open), 'unfinished task')}"
            rule = "Its queue and its list of workers are on disk. The leases are not, so it grants new ones."
            return StoryStop(f"{brief}. {rule}", f"{brief} from its disk.")
        rule = "The clients have kept every task that the coordinator has not acked, and now send those."
        return StoryStop(fitting_text(f"{self.change.cause}. {rule}", rule), self.change.brief)

    @stage("Wait for the clients", "The clients' tasks did not arrive")
    def backlog(self, sim: ScalingRun) -> StoryStop | None:
        if cluster.count_stranded(sim) or sim.now < self.end + resend_timeout(sim.params):
            return None
        if self.has_finished_tasks(sim):
            return self.pass_on(sim)
        brief = f"The clients have caught up, and the queue has {plural(cluster.count_queued(sim), 'task')}."
        rule = "The coordinator admits a resent task only once."
        return StoryStop(f"{brief} {rule} The pool has {describe_pool(sim)}.", brief)
