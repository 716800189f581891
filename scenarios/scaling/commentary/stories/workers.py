"""The stories of one worker: it falls silent, returns, or is late with its results."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from engine.base.duration import SECOND, format_moment, format_span
from engine.base.plural import list_names, noun_for, plural
from engine.base.viewdata.formatting import format_decimal
from engine.declarations.decorators import one_of
from engine.declarations.stories import Effect, Story, StoryStop, fitting_brief, fitting_text, stage
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from scenarios.common.silence import can_exchange, is_silent
from scenarios.scaling.checks.faults import SLOWDOWN
from scenarios.scaling.commentary.obstacles import coordinator_obstacle
from scenarios.scaling.commentary.stories.pool import PoolStory, describe_pool, tell_decision
from scenarios.scaling.commentary.why.health import ejection_rule
from scenarios.scaling.protocol import notes
from scenarios.scaling.protocol.messages import COORDINATOR
from scenarios.scaling.protocol.params import UTILIZATION_POLICIES
from scenarios.scaling.protocol.worker import Worker
from scenarios.scaling.queries import cluster, counters
from scenarios.scaling.queries.run import ScalingRun

NO_TASK = 0  # tasks are numbered from 1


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
    """Return a text such as `task 11` or `tasks 11 and 13`."""
    return f"{noun_for(len(tasks), 'task')} {list_names([str(task) for task in tasks])}"


def _describe_later_start(sim: ScalingRun, decision: int) -> str:
    """Return a sentence, with a leading space, if a starting worker was added after the time `decision` (µs)."""
    starting = [record.name for record in cluster.starting_workers(sim)]
    later = [name for name in starting if sim.lifecycle.joined.get(sim.ids[name], 0) > decision]
    if not later:
        return ""
    return f" A later decision added {later[0] if len(later) == 1 else plural(len(later), 'worker')}."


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
        self.cost = ""
        """The sentence for the last stop, if the fault has affected no task."""

    @classmethod
    def at_cue(cls, sim: ScalingRun, change: FaultOrRepair, cue: Noted[Any]) -> Story | None:
        """Begin at the removal of a worker that has the fault, if that was not certain at first."""
        worker = sim.ids[cue.data.worker]
        if change.is_repair or worker not in change.agents or sim.params.lead_count or has_obstacle(sim):
            return None
        story = cls(sim, worker)
        story.earliest = change.time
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
        worker = sim.agents[task.worker] if task and task.worker >= 0 and sim.lifecycle.is_up(task.worker) else None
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

    @stage("Wait for the retry", "No worker finished task {task}")
    def retry(self, sim: ScalingRun) -> StoryStop | None:
        if not self.task:
            return StoryStop(f"{self.name} had no unfinished task, so no work is repeated.")
        if dead_letter := self.first(notes.DeadLetter, lambda note: note.data.task == self.task):
            brief = f"Task {self.task} has no retries left, so the coordinator dead-letters it."
            return StoryStop(brief, note=dead_letter, tone="bad")
        if self.result is None:
            return None
        finisher = sim.names[self.result.data.worker]
        if self.result.data.worker == self.worker and not self.change.has_restarted(sim, self.worker):
            return StoryStop(f"The result of task {self.task} has come from {self.name} after all.", note=self.result)
        lost = "it lost in the crash" if finisher == self.name else f"{self.name} never finished"
        ran = f"{finisher} ran task {self.task}, which {lost}, from the start."
        if finisher != self.name and self.task in one_of(Worker, sim, self.worker).finished:
            ran = f"{finisher} ran task {self.task} again, since no result came from {self.name}."
        return StoryStop(
            f"{ran} The coordinator counts only the first result of a task, but its side effects can occur twice.",
            f"{finisher} ran task {self.task} from the start, and its result is accepted.",
            self.result,
        )

    @stage("Wait for the replacement", "No worker replaced {name}")
    def replace(self, sim: ScalingRun) -> StoryStop | None:
        coordinator = cluster.coordinator(sim)
        reconciled = self.reconciliation()
        if reconciled is None:
            draining = self.first(notes.Draining, self.is_about_worker)
            if draining is None or self.worker in coordinator.health.ejected:
                return None
            removal = f"A scale-down at {format_moment(draining.time)} chose {self.name} for removal"
            later = _describe_later_start(sim, draining.time)
            return StoryStop(f"{removal}, so the autoscaler started no replacement.{later}", f"{removal}.")
        record = None if self.replacement is None else coordinator.records.get(self.replacement)
        if record and record.state == "starting":
            return None
        ready = record and self.first(notes.Ready, lambda note: note.data.worker == record.name)
        if not record or not ready:
            self.replacement = None
            return self._tell_no_replacement(sim, reconciled)
        delay = format_span(ready.time - self.earliest)
        return StoryStop(
            f"{record.name} replaces {self.name}, {delay} after the fault. The autoscaler found the pool below its "
            f"desired size, and a start takes {sim.params.startup:g} s.",
            f"{record.name} has started, and replaces {self.name}, {delay} after the fault.",
            ready,
        )

    def _tell_no_replacement(self, sim: ScalingRun, reconciled: Noted[notes.Reconciled]) -> StoryStop:
        wanted, had = plural(reconciled.data.desired, "worker"), f"{reconciled.data.workers:,}"
        decision = f"At {format_moment(reconciled.time)}, the autoscaler wanted {wanted}, and had {had}"
        outcome = ", so it started no replacement" if reconciled.data.workers >= reconciled.data.desired else ""
        later = _describe_later_start(sim, reconciled.time)
        if not outcome and not sim.network.is_open_to_newcomer(COORDINATOR):
            later = " A new worker is cut off from the coordinator too, so it cannot help."
        return StoryStop(
            f"{decision} without {self.name}{outcome}.{later}",
            fitting_brief(f"{decision} without {self.name}.", f"{decision}."),
        )

    @stage("Check the outcome", "Task {task} did not end")
    def outcome(self, sim: ScalingRun) -> StoryStop | None:
        if self.task in cluster.coordinator(sim).open:
            return None
        if self.result is None:
            return self.conclude(sim, self.cost, self.cost)
        took = f"Task {self.task} took {format_span(self.result.time - self.result.data.since)}"
        work = format_span(self.result.data.service)
        return self.conclude(sim, f"{took} from arrival to result, for {work} of work.", f"{took}.")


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
        story.task, is_running = unfinished_task(sim, story.worker), sim.lifecycle.is_up(story.worker)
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
        serving = [one for one in cluster.ready_workers(sim) if not is_silent(sim, one.id, COORDINATOR)]
        absent = [one for one in cluster.workers(sim) if is_silent(sim, one.id, COORDINATOR)]
        left = f" That leaves {plural(len(serving), 'worker')} ready." if len(absent) > 1 else ""
        if not sim.lifecycle.is_down(self.worker):
            cause = f"{self.change.cause}. The coordinator does not know yet"
            kept = f"it keeps task {self.task} until it has the result" if self.task else "it expects heartbeats"
            return StoryStop(fitting_text(f"{cause}, but {kept}.{left}", f"{cause}."), self.change.brief)
        if not self.task:
            return StoryStop(
                f"{self.name} crashed while idle. The coordinator does not know yet, and may still assign it a "
                f"task.{left}",
                f"{self.name} crashed while idle. The coordinator may still assign it a task.",
            )
        return StoryStop(
            f"{self.name} crashed, and lost its work on task {self.task}. The coordinator does not know yet, but it "
            f"keeps every task until it has the result.{left}",
            f"{self.name} crashed and lost task {self.task}. The coordinator still has a copy.",
        )

    @stage("Wait for the suspicion", "The coordinator did not suspect {name}")
    def suspicion(self, sim: ScalingRun) -> StoryStop | None:
        suspected = self.first(notes.Suspected, self.is_about_worker)
        if suspected is None:
            return self.pass_on(sim) if self.worker not in cluster.coordinator(sim).records else None
        silence = f"No heartbeat for {format_span(suspected.data.silence)}"
        text = f"{silence}: the coordinator suspects {self.name} and sends it no more tasks."
        brief = f"{silence}: {self.name} is suspected, and gets no new tasks."
        if tasks := _unfinished_tasks(sim, self.worker):
            sent = f"{text} It has already sent {_name_tasks(tasks)}"
            text = fitting_text(f"{sent}, which must wait in case {self.name} is only slow.", f"{sent}.")
            brief = fitting_brief(f"{silence}: {self.name} is suspected. It was sent {_name_tasks(tasks)}.", brief)
        return StoryStop(text, brief, suspected)

    @stage("Wait for the autoscaler", "The autoscaler made no decision")
    def decision(self, sim: ScalingRun) -> StoryStop | None:
        coordinator = cluster.coordinator(sim)
        if self.worker not in coordinator.records:
            return self.pass_on(sim)
        is_decided = (
            sim.now > sim.fault_log.stories.stops[-1].time + coordinator.sizer.interval
            and coordinator.sizer.calculation
        )
        return tell_decision(sim) if is_decided else None

    @stage("Wait for the lease's end", "The lease of {name} did not expire")
    def expiry(self, sim: ScalingRun) -> StoryStop | None:
        if self.worker in cluster.coordinator(sim).records:
            return None
        self.cost = f"Removing {self.name} took {format_span(sim.now - self.earliest)}."
        dead = self.first(notes.Dead, self.is_about_worker)
        if dead is None:
            return StoryStop(f"A scale-down removed {self.name} before its lease expired.")
        lease = f"{cluster.coordinator(sim).health.rule.lease / SECOND:g} s lease"
        reclaimed = dead.data.reclaimed
        tasks = f"takes back {_name_tasks(reclaimed)}" if reclaimed else "removes it from the pool"
        expired = f"{self.name}'s {lease} expired."
        alive = f" It cannot tell that {self.name} is still running." if sim.lifecycle.is_up(self.worker) else ""
        text = (
            f"No heartbeat renewed the {lease} of {self.name}, so it has expired. The coordinator declares "
            f"{self.name} dead, and {tasks}."
        )
        return StoryStop(
            fitting_text(text + alive, text),
            fitting_brief(f"{expired} The coordinator {tasks}.", f"{expired} Its tasks return to the queue."),
            dead,
        )


class ReturningWorker(WorkerStory):
    """A worker asks to rejoin the pool. After a restart, the story keeps a task that the crash left unfinished."""

    usual_plan = ("registration", "retry", "outcome")

    def __init__(self, sim: ScalingRun, worker: int) -> None:
        super().__init__(sim, worker)
        self.duplicates = counters.DUPLICATES.value(sim)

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
            brief = f"{self.name} restarts without its tasks, and needs {sim.params.startup:g} s to start."
            return StoryStop(f"{brief} It must then register with the coordinator.", brief)
        is_known = self.worker in cluster.coordinator(sim).records
        removal = "" if is_known else ", but the coordinator has removed it, so it must register again"
        state = f"{self.name} has kept its state{removal}."
        return StoryStop(fitting_text(f"{self.change.cause}. {state}", state), self.change.brief)

    @stage("Wait for {name} to rejoin", "{name} did not register")
    def registration(self, sim: ScalingRun) -> StoryStop | None:
        has_restarted = self.change.has_restarted(sim, self.worker)
        self.cost = f"The restart took {format_span(sim.now - self.start)}." if has_restarted else ""
        if not has_restarted and (late := counters.DUPLICATES.value(sim) - self.duplicates):
            self.cost = f"The coordinator ignored {plural(late, 'result')} that came after a task had ended."
        if ready := self.first(notes.Ready, self.is_about_worker):
            brief = f"{self.name} has registered, which makes {describe_pool(sim)}."
            is_surplus = len(cluster.ready_workers(sim)) > cluster.desired_size(sim)
            rule = " The autoscaler removes any surplus at its next decision." if is_surplus else ""
            return StoryStop(brief + rule, brief, ready)
        if unwanted := self.first(notes.Unwanted, self.is_about_worker):
            return StoryStop(f"The pool is full, so the coordinator tells {self.name} to leave.", note=unwanted)
        if self.worker in sim.lifecycle.left:
            return StoryStop(f"The coordinator had already removed {self.name}, and tells it to leave.")
        coordinator = cluster.coordinator(sim)
        record, repaired = coordinator.records.get(self.worker), coordinator.ctx.steady - (sim.now - self.start)
        if not has_restarted and record and record.state == "ready" and record.detector.last > repaired:
            brief = f"A heartbeat has renewed the lease of {self.name} in time, so it stays."
            return StoryStop(f"{brief} The coordinator retries a silent worker's tasks only after its lease.", brief)
        return None


class LateWorker(WorkerStory):
    """A worker sends its heartbeats on time, so only its late or missing results reveal the fault."""

    cues = (notes.Ejected,)
    usual_plan = ("overdue", "removal", "replace", "outcome")

    @classmethod
    def at_change(cls, sim: ScalingRun, change: FaultOrRepair) -> Story | None:
        if change.is_repair or sim.params.lead_count or has_obstacle(sim):
            return None
        modes = ("hoarder", "slow") if 0 < sim.params.eject < SLOWDOWN else ("hoarder",)
        attackers = change.agents if change.effect is Effect.LIES else ()
        late = [
            one.id for one in cluster.ready_workers(sim) if one.id in attackers and sim.agents[one.id].mode in modes
        ]
        late = [one for one in (*late, *_separated_workers(sim, change)) if not is_silent(sim, one, COORDINATOR)]
        return cls(sim, late[0]) if late else None

    def open(self, sim: ScalingRun) -> StoryStop:
        brief = self.change.brief
        if not sim.network.is_open(COORDINATOR, self.worker):
            fault = f"No task can reach {self.name} any more"
        elif sim.agents[self.worker].mode == "slow":
            fault = f"{self.name} now takes {SLOWDOWN} times as long for each new task"
            brief = f"{self.name} runs new tasks {SLOWDOWN}× slower, but its heartbeats continue."
        else:
            fault = f"{self.name} now accepts tasks, but finishes none"
        return StoryStop(f"{fault}. It still sends heartbeats, so the failure detector cannot notice.", brief)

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
        state = "is still running it" if task.id in worker.held else "has not received it"
        late = f"Task {task.id} should take {format_span(task.end - task.start)}, but {self.name} {state}."
        rule = ejection_rule(coordinator, "hoards")
        if worker.mode == "slow":
            rule = (
                "The coordinator compares each result with the expected time, and ejects a worker that is "
                f"{sim.params.eject:g}× slower."
            )
        return StoryStop(f"{late} {rule}", late)

    @stage("Wait for the removal", "The coordinator did not remove {name}")
    def removal(self, sim: ScalingRun) -> StoryStop | None:
        self.cost = f"Removing {self.name} took {format_span(sim.now - self.earliest)}."
        ejected = self.first(notes.Ejected, self.is_about_worker)
        if ejected is None:
            if not self.first(notes.Draining, self.is_about_worker):
                return None
            return StoryStop(
                f"A scale-down removes {self.name} before the coordinator has ejected it. That is luck: a scale-down "
                "does not consider speed.",
                f"By luck, a scale-down removes {self.name} before it is ejected.",
            )
        if ejected.data.why == "slow":
            pace = f"{format_decimal(ejected.data.pace / 1000)}×"
            return StoryStop(
                f"The coordinator ejects {self.name}: on a moving average, its tasks take {pace} the expected time, "
                f"and the limit is {sim.params.eject:g}×. It can never register again.",
                f"{self.name} is ejected: its tasks take {pace} the expected time (limit {sim.params.eject:g}×).",
                ejected,
            )
        brief = f"The coordinator ejects {self.name}, which can never register again."
        is_told = ejected.data.why == "hoards" and self.task
        rule = (
            "Its overdue tasks return to the queue."
            if is_told
            else ejection_rule(cluster.coordinator(sim), ejected.data.why)
        )
        return StoryStop(f"{brief} {rule}", brief, ejected)
