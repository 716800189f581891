"""The stories of one worker: it falls silent, returns, or is late with its results."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from engine.base.duration import SECOND, format_span
from engine.base.plural import list_names, noun_for, plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange, is_silent
from scenarios.scaling.checks.faults import SLOWDOWN
from scenarios.scaling.commentary.obstacles import coordinator_obstacle, has_outage
from scenarios.scaling.commentary.stories.pool import PoolStory, concise_text, describe_stop, tell_decision
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.manager.health import MAX_DEATH_STREAK, MAX_OVERDUE_STREAK
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster
from scenarios.scaling.queries.run import ScalingRun

NO_TASK = 0  # tasks are numbered from 1
MAX_NAMES = 3  # of tasks, in one stop


class Attempt(NamedTuple):
    """The time (µs) for which a `worker` ran the story's task. `end` is None while it runs."""

    worker: int
    start: int
    end: int | None = None


def _unfinished_tasks(sim: ScalingRun, worker: int) -> list[int]:
    """Return the tasks that are assigned to `worker`, and whose results it has not sent or cannot send."""
    plan = cluster.coordinator(sim).plans.get(worker)
    finished = one_of(Worker, sim, worker).finished if sim.network.is_open(worker, COORDINATOR) else ()
    return [task for task in (plan.tasks if plan else ()) if task not in finished]


def unfinished_task(sim: ScalingRun, worker: int) -> int:
    """Return the first task that is assigned to `worker` and whose result it has not sent, or `NO_TASK`."""
    return next(iter(_unfinished_tasks(sim, worker)), NO_TASK)


def _separated_workers(sim: ScalingRun, change: FaultOrRepair) -> list[int]:
    """Return the ready workers of the coordinator that `change` separates from it."""
    ready = [] if sim.params.lead_count else cluster.records_in_state(sim, "ready")
    return [record.id for record in ready if change.separates(record.id, COORDINATOR)]


def _name_tasks(tasks: Sequence[int]) -> str:
    """Return a text such as `task 11`, `tasks 11 and 13` or `5 tasks`."""
    if len(tasks) > MAX_NAMES:
        return plural(len(tasks), "task")
    return f"{noun_for(len(tasks), 'task')} {list_names([str(task) for task in tasks])}"


class WorkerStory(PoolStory):
    """Follows a worker, the first task that its fault affects, and its replacement."""

    hears = (
        notes.Suspected,
        notes.Dead,
        notes.Ejected,
        notes.Draining,
        notes.Reconciled,
        notes.Ready,
        notes.Unwanted,
        notes.Done,
        notes.DeadLetter,
    )

    def __init__(self, sim: ScalingRun, worker: int) -> None:
        super().__init__(sim)
        self.worker, self.name = worker, sim.names[worker]
        self.task = NO_TASK
        self.attempts: list[Attempt] = []
        self.result: Noted[notes.Done] | None = None
        self.replacement: int | None = None

    @classmethod
    def at_cue(cls, sim: ScalingRun, change: FaultOrRepair, cue: Noted[Any]) -> Story | None:
        """Begin at the removal of a worker that has the fault, if that was not certain at first."""
        worker = sim.ids[cue.data.worker]
        if change.is_repair or worker not in change.agents or sim.params.lead_count or has_outage(sim):
            return None
        story = cls(sim, worker)
        story.omit("suspicion", "overdue")
        if isinstance(cue.data, notes.Dead):
            story.task = next(iter(cue.data.reclaimed), NO_TASK)
            return story if story.task else None
        return story

    def follow(self, sim: ScalingRun) -> None:
        """Record who runs the task, its result, and the worker that the autoscaler starts after the loss."""
        if self.replacement is None and "replace" in self.plan and (reconciled := self.reconciliation()):
            started = [agent for agent, time in sim.lifecycle.joined.items() if time == reconciled.time]
            self.replacement = next((agent for agent in started if agent not in sim.lifecycle.left), None)
        self.result = next((done for done in self.take(notes.Done) if done.data.task == self.task), self.result)
        self.record_attempt(sim)

    def record_attempt(self, sim: ScalingRun) -> None:
        """End the latest attempt at the task if it has stopped, and add the one that runs now."""
        task = cluster.coordinator(sim).open.get(self.task)
        worker = sim.agents[task.worker] if task and task.worker >= 0 and sim.is_up(task.worker) else None
        running = None
        if isinstance(worker, Worker) and worker.task and worker.task.task == self.task:
            running = Attempt(worker.id, worker.started_at)
        latest = self.attempts[-1] if self.attempts else None
        if latest and latest.end is None and latest != running:
            self.attempts[-1] = latest._replace(end=sim.now)
        if running and running != latest:
            self.attempts.append(running)

    def reconciliation(self) -> Noted[notes.Reconciled] | None:
        """Return the decision at which the autoscaler found that the pool had lost the worker."""
        return self.first(notes.Reconciled, lambda note: self.name in note.data.lost)

    def stage_timeout(self, sim: ScalingRun) -> int:
        return (
            super().stage_timeout(sim) + cluster.coordinator(sim).health.rule.lease + int(sim.params.startup * SECOND)
        )

    def is_about_worker(self, note: Noted[Any]) -> bool:
        return bool(note.data.worker == self.name)

    @stage("Wait for the task's result", "No worker finished task {task}")
    def retry(self, sim: ScalingRun) -> StoryStop | None:
        if not self.task:
            return self.pass_on(sim)
        if dead_letter := self.first(notes.DeadLetter, lambda note: note.data.task == self.task):
            brief = f"Task {self.task} was dead-lettered: it had no retries left."
            return StoryStop(brief, note=dead_letter, tone="bad")
        if self.result is None:
            return self._tell_replacement_first(sim)
        if self.result.time < sim.fault_log.stories.stops[-1].time - sim.fault_log.stories.interval:
            return self.pass_on(sim)  # the result came before the latest stop
        finisher, task = sim.names[self.result.data.worker], self.task
        if finisher == self.name and not self.change.has_restarted(sim, self.worker):
            return StoryStop(f"{finisher} returned task {task} after all: the first result counts.", note=self.result)
        event, risk = f"{finisher} retried task {task}", "side effects can occur twice"
        text = f"{event} from the start. Only its first result counts, but {risk}."
        return StoryStop(text, f"{event}, so its {risk}.", self.result)

    def _tell_replacement_first(self, sim: ScalingRun) -> StoryStop | None:
        """Return the stop about the replacement if it is due before the retry, and then exchange the two stages."""
        stop = self.replace.find(self, sim) if "replace" in self.plan[self.stops :] else None
        if stop is not None:
            self.plan[self.stops - 1 : self.stops + 1] = ["replace", "retry"]
        return stop

    @stage("Wait for the replacement", "No worker replaced {name}")
    def replace(self, sim: ScalingRun) -> StoryStop | None:
        coordinator = cluster.coordinator(sim)
        reconciled = self.reconciliation()
        if reconciled is None:
            if not self.first(notes.Draining, self.is_about_worker) or self.worker in coordinator.health.ejected:
                return None
            return StoryStop(f"{self.name} got no replacement, because a scale-down had chosen it.")
        if self.replacement is None:
            return self._tell_no_start(reconciled)
        name, record = sim.names[self.replacement], coordinator.records.get(self.replacement)
        if ready := self.first(notes.Ready, lambda note: note.data.worker == name):
            return StoryStop(
                f"{name} replaced {self.name}, because the autoscaler found the pool below its desired size. A "
                f"start takes {sim.params.startup:g} s.",
                f"{name} replaced {self.name}, because the pool had too few workers.",
                ready,
            )
        if record and record.state == "starting":
            return None
        self.replacement = None
        has_failed = self.first(notes.Dead, lambda note: note.data.worker == name)
        return StoryStop(
            f"{name} did not replace {self.name}: it {'never registered' if has_failed else 'became surplus'}."
        )

    def _tell_no_start(self, reconciled: Noted[notes.Reconciled]) -> StoryStop:
        """Return the stop about a decision that started no worker after the loss."""
        if reconciled.data.workers < reconciled.data.desired:
            return StoryStop(f"A draining worker replaced {self.name}, because it needed no start.", note=reconciled)
        wanted = plural(reconciled.data.desired, "worker")
        return StoryStop(
            f"The autoscaler did not replace {self.name}, because it wanted {wanted}, and had "
            f"{reconciled.data.workers:,} without it.",
            f"{self.name} got no replacement, because {wanted} sufficed.",
            reconciled,
        )


class SilentWorker(WorkerStory):
    """The coordinator suspects a silent worker, waits for its lease, retries its task, and replaces it."""

    cues = (notes.Dead,)
    usual_plan = ("suspicion", "expiry", "retry", "replace", "outcome")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        silent = [worker for worker in _separated_workers(sim, change) if is_silent(sim, worker, COORDINATOR)]
        if not silent or coordinator_obstacle(sim) or change.separates(COORDINATOR, cluster.clients(sim).id):
            return None
        story = cls(sim, max(silent, key=lambda worker: bool(unfinished_task(sim, worker))))
        story.task, is_running = unfinished_task(sim, story.worker), sim.is_up(story.worker)
        if story.task and not is_running:
            started = min(sim.now, cluster.coordinator(sim).plans[story.worker].tasks[story.task].start)
            story.attempts.append(Attempt(story.worker, started, sim.now))
        story.record_attempt(sim)
        if len(silent) > 1 and is_running and cluster.coordinator(sim).sizer.policy in UTILIZATION_POLICIES:
            story.plan = ["suspicion", "decision", "expiry", "replace", "outcome"]
        return story

    def follow(self, sim: ScalingRun) -> None:
        self.task = self.task or unfinished_task(sim, self.worker)
        super().follow(sim)

    def open(self, sim: ScalingRun) -> StoryStop:
        count = len(_separated_workers(sim, self.change))
        event = f"{self.name if count == 1 else plural(count, 'worker')} {describe_stop(sim, self.worker)}"
        if self.task and sim.lifecycle.is_down(self.worker):
            return StoryStop(
                f"{event}, losing the work on task {self.task}. The coordinator keeps each task until its result.",
                f"{event}, but the coordinator kept task {self.task}.",
            )
        return StoryStop(
            f"{event}. The coordinator can learn of that only from missing heartbeats.",
            f"{event}; only missing heartbeats reveal that.",
        )

    @stage("Wait for the suspicion", "The coordinator did not suspect {name}")
    def suspicion(self, sim: ScalingRun) -> StoryStop | None:
        suspected = self.first(notes.Suspected, self.is_about_worker)
        if suspected is None:
            return self.pass_on(sim) if self.worker not in cluster.coordinator(sim).records else None
        silence = format_span(suspected.data.silence)
        text = f"After {silence} without a heartbeat, the coordinator suspected {self.name}, and sent it no new tasks."
        if tasks := _unfinished_tasks(sim, self.worker):
            event, kept = (
                f"Suspected after {silence} of silence, {self.name}",
                f"kept {_name_tasks(tasks)} in case it was slow",
            )
            text = concise_text(f"{event} got no new tasks, but {kept}.", f"{event} {kept}.")
        return StoryStop(text, f"{self.name} was suspected, because no heartbeat came for {silence}.", suspected)

    @stage("Wait for the autoscaler", "The autoscaler made no decision")
    def decision(self, sim: ScalingRun) -> StoryStop | None:
        return tell_decision(sim) if self.worker in cluster.coordinator(sim).records else self.pass_on(sim)

    @stage("Wait for the lease's end", "The lease of {name} did not expire")
    def expiry(self, sim: ScalingRun) -> StoryStop | None:
        if self.worker in cluster.coordinator(sim).records:
            return None
        dead = self.first(notes.Dead, self.is_about_worker)
        if dead is None:
            return StoryStop(f"{self.name} was removed as surplus before its lease expired.")
        lease = f"{cluster.coordinator(sim).health.rule.lease / SECOND:g} s lease"
        tasks = f" and took back {_name_tasks(dead.data.reclaimed)}" if dead.data.reclaimed else ""
        event = f"The coordinator declared {'the live ' if sim.is_up(self.worker) else ''}{self.name} dead{tasks}"
        text = concise_text(f"{event}: no heartbeat renewed its {lease}.", f"{event}: its lease expired.")
        return StoryStop(text, f"{self.name} was declared dead, because its {lease} expired.", dead)


class ReturningWorker(WorkerStory):
    """A worker asks to rejoin the pool. After a restart, the story keeps a task that the crash left unfinished."""

    usual_plan = ("registration", "retry", "outcome")

    def __init__(self, sim: ScalingRun, worker: int) -> None:
        super().__init__(sim, worker)
        self.was_in_pool = worker in cluster.coordinator(sim).records

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        workers = [one.id for one in cluster.workers(sim) if change.reconnects(one.id, COORDINATOR)]
        workers = [worker for worker in workers if can_exchange(sim, worker, COORDINATOR)]
        if not change.is_repair or not workers or sim.params.lead_count:
            return None
        previous = change.previous
        loss = previous if isinstance(previous, WorkerStory) and previous.worker in workers else None
        story = cls(sim, loss.worker if loss else workers[0])
        if change.has_restarted(sim, story.worker):
            story.task = unfinished_task(sim, story.worker)
            if loss and loss.task in cluster.coordinator(sim).open:
                story.task, story.attempts = loss.task, list(loss.attempts)
        if not story.task:
            story.omit("retry")
        return story

    def open(self, sim: ScalingRun) -> StoryStop:
        if self.change.has_restarted(sim, self.worker):
            brief = f"{self.name} restarted without its tasks: it keeps none on disk."
            return StoryStop(f"{brief} It needs {sim.params.startup:g} s to start, and must register.", brief)
        if self.was_in_pool:
            return StoryStop(f"{self.name} came back with its state, before its lease expired.")
        brief = f"{self.name} came back, but the coordinator had removed it."
        return StoryStop(f"{brief} A removed worker must register again.", brief)

    @stage("Wait for {name} to rejoin", "{name} did not register")
    def registration(self, sim: ScalingRun) -> StoryStop | None:
        has_restarted = self.change.has_restarted(sim, self.worker)
        if ready := self.first(notes.Ready, self.is_about_worker):
            if self.was_in_pool and not self.first(notes.Dead, self.is_about_worker):
                return StoryStop(f"{self.name} registered in time, so it kept its place in the pool.", note=ready)
            brief = f"{self.name} rejoined, because the pool had room for it."
            is_surplus = len(cluster.ready_workers(sim)) > cluster.desired_size(sim)
            rule = " The autoscaler removes surplus workers later." if is_surplus else ""
            return StoryStop(brief + rule, brief, ready)
        if unwanted := self.first(notes.Unwanted, self.is_about_worker):
            return StoryStop(f"{self.name} was told to leave, because the pool was full.", note=unwanted)
        if self.worker in sim.lifecycle.left:
            cause = "had been ejected" if self.worker in cluster.coordinator(sim).health.ejected else "was surplus"
            return StoryStop(f"{self.name} was told to leave, because it {cause}.")
        coordinator = cluster.coordinator(sim)
        record, repaired = coordinator.records.get(self.worker), coordinator.ctx.steady - (sim.now - self.start)
        if not has_restarted and record and record.state == "ready" and record.detector.last > repaired:
            return StoryStop(f"{self.name} stayed, because a heartbeat renewed its lease in time.")
        return None


def _is_too_slow(sim: ScalingRun, worker: int) -> bool:
    """Return whether a slowdown exceeds the limit for an ejection, while the heartbeats can still renew the lease."""
    factor, rule = sim.agents[worker].ctx.slowness / 1000, cluster.coordinator(sim).health.rule
    return bool(0 < sim.params.eject < factor and factor * rule.heartbeat_interval < rule.lease)


class LateWorker(WorkerStory):
    """A worker keeps its lease, so only its late or missing results reveal the fault."""

    cues = (notes.Ejected,)
    usual_plan = ("overdue", "removal", "replace", "outcome")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        if change.is_repair or sim.params.lead_count or has_outage(sim):
            return None
        modes = ("hoarder", "slow") if 0 < sim.params.eject < SLOWDOWN else ("hoarder",)
        attackers = change.agents if change.effect is Effect.LIES else ()
        late = [
            one.id for one in cluster.ready_workers(sim) if one.id in attackers and sim.agents[one.id].mode in modes
        ]
        if change.effect is Effect.PACE:
            late = [
                one.id for one in cluster.ready_workers(sim) if one.id in change.agents and _is_too_slow(sim, one.id)
            ]
        late = [one for one in (*late, *_separated_workers(sim, change)) if not is_silent(sim, one, COORDINATOR)]
        return cls(sim, late[0]) if late else None

    def open(self, sim: ScalingRun) -> StoryStop:
        if self.change.effect is Effect.PACE:
            event = f"{self.name} became {sim.agents[self.worker].ctx.slowness / 1000:g}× slower"
            limit = f"{sim.params.eject:g}×"
            return StoryStop(
                f"{event}. A worker is ejected if its tasks average {limit} as long, or keep being overdue.",
                f"{event}. The limit for an ejection is {limit}.",
            )
        if not sim.network.is_open(COORDINATOR, self.worker):
            fault = "stopped receiving tasks"
        elif sim.agents[self.worker].mode == "slow":
            fault = f"became {SLOWDOWN}× slower"
        else:
            fault = "began to hoard tasks"
        return StoryStop(
            f"{self.name} {fault}. The failure detector cannot notice that: it watches only heartbeats.",
            f"{self.name} {fault}, which heartbeats do not show.",
        )

    @stage("Wait for a late result", "No result of {name} was late")
    def overdue(self, sim: ScalingRun) -> StoryStop | None:
        coordinator, worker = cluster.coordinator(sim), sim.agents[self.worker]
        record = coordinator.records.get(self.worker)
        if record is None or record.state not in ("ready", "suspected"):
            return self.pass_on(sim)
        assert isinstance(worker, Worker)
        plan = coordinator.plans[self.worker]
        task = next(iter(plan.tasks.values()), None)
        if task is None or task.id in worker.finished or not plan.is_behind(sim.now, coordinator.dispatcher.slack):
            return None
        self.task = task.id
        cause = "had not finished it" if task.id in worker.held else "had not received it"
        return StoryStop(
            f"Task {task.id} became overdue, because {self.name} {cause} after the expected "
            f"{format_span(task.end - task.start)}.",
            f"Task {task.id} became overdue, because {self.name} {cause}.",
        )

    @stage("Wait for the removal", "The coordinator did not remove {name}")
    def removal(self, sim: ScalingRun) -> StoryStop | None:
        ejected = self.first(notes.Ejected, self.is_about_worker)
        if ejected is None:
            if not self.first(notes.Draining, self.is_about_worker):
                return None
            return StoryStop(
                f"A scale-down chose {self.name} before its ejection. That was luck: a scale-down ignores speed.",
                f"By luck, a scale-down chose {self.name} before it could be ejected.",
            )
        cause, brief_cause = describe_ejection(sim, ejected.data)
        return StoryStop(
            f"The coordinator ejected {self.name}, because {cause}.",
            f"{self.name} was ejected, because {brief_cause}.",
            ejected,
        )


def describe_ejection(sim: ScalingRun, ejected: notes.Ejected) -> tuple[str, str]:
    """Return the reason for an ejection as a clause, and a shorter one."""
    limit = f"{sim.params.eject:g}×"
    if ejected.why == "slow":
        pace = f"its tasks took {format_decimal(ejected.pace / 1000)}×"
        return f"{pace} the expected time, and the limit is {limit}", f"{pace} as long"
    if ejected.why == "link":
        return f"its heartbeats took {limit} as long as another worker's", "its link was too slow"
    if ejected.why == "flaps":
        return f"{MAX_DEATH_STREAK} of its leases in a row had expired", "its leases kept expiring"
    limit = format_span(cluster.coordinator(sim).health.overdue_limit)
    return f"{MAX_OVERDUE_STREAK} of its results in a row were {limit} overdue", "its results were overdue"
