"""The story of a task that the scheduler takes from a silent, slow or restarted worker, and assigns again."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, fitting_brief, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from scenarios.common import busy_time
from scenarios.common.last_sent import last_sent
from scenarios.common.silence import can_exchange, describe_absence, is_silent
from scenarios.common.tasks import Task
from scenarios.scheduling.commentary.obstacles import obstacles
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.messages import SCHEDULER, Assign
from scenarios.scheduling.protocol.scheduler import SLOW_FACTOR
from scenarios.scheduling.protocol.worker import Worker
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.history import Outcome, recent_runs
from scenarios.scheduling.queries.run import SchedulingRun

MAX_NAME_LENGTH = 10  # of a task from a file


def is_half_done(sim: SchedulingRun, agent: int) -> bool:
    """Return whether the worker `agent` has done half of a task, so that a crash loses visible work."""
    worker, row = sim.agents[agent], busy_time.busy_since(sim).get(agent)
    return isinstance(worker, Worker) and row is not None and 2 * (sim.now - row[0]) >= worker.work


class LostTask(Story):
    """Follows the task that a worker had when it failed."""

    cues = (notes.WorkerDead, notes.WorkerUnreachable, notes.WorkerSlow, notes.WorkerRestarted, notes.WorkerLeft)
    hears = (notes.WorkerDead, notes.Started, notes.Completed)

    def __init__(self, sim: SchedulingRun, worker: int, task: Task, cue: Noted[notes.Rebalancing] | None) -> None:
        super().__init__(sim)
        self.worker, self.worker_name, self.cue = worker, sim.names[worker], cue
        self.subject, self.task = task, abbreviate(task.id, MAX_NAME_LENGTH)
        self.planned_end = scheduler_of(sim).workers[worker].free_at
        self.reclaimed_at = 0

    @classmethod
    def at_change(cls, sim: SchedulingRun, change: FaultOrRepair) -> Story | None:
        for known in scheduler_of(sim).workers.values() if not has_obstacle(sim) else ():
            worker = one_of(Worker, sim, known.id)
            is_lost = change.separates(worker.id, SCHEDULER) and is_silent(sim, worker.id, SCHEDULER)
            is_at_work = worker.started_at is not None and worker.id not in sim.lifecycle.left
            if is_lost and is_at_work and worker.task and worker.task.id == known.task:
                return cls(sim, worker.id, worker.task, None)
        return None

    @classmethod
    def at_cue(cls, sim: SchedulingRun, change: FaultOrRepair, cue: Noted[notes.Rebalancing]) -> Story | None:
        assigned = last_sent(sim, Assign, cue.data.worker, before=cue.time) if cue.data.tasks else None
        record = assigned and scheduler_of(sim).tasks.get(assigned.task.id)
        is_reclaimed = record and record.is_reclaimed and change.concerns(cue.data.worker, SCHEDULER)
        return cls(sim, cue.data.worker, record.task, cue) if record and is_reclaimed else None

    def follow(self, sim: SchedulingRun) -> None:
        """Forget the notes about other tasks, which would soon reach the limit in a large run."""
        for kind in (notes.Started, notes.Completed):
            self.heard[kind] = [note for note in self.heard.get(kind, ()) if note.data.task == self.subject.id]

    def open(self, sim: SchedulingRun) -> StoryStop:
        fault, loss = f"{describe_absence(sim, [self.worker], SCHEDULER)} during {self.task}", ""
        run = next(reversed(recent_runs(sim)), None)
        if run and (run.worker, run.end, run.outcome) == (self.worker, sim.now, Outcome.LOST):
            fault = f"{self.worker_name} crashed {format_span(run.end - run.start)} into {self.task}"
            loss = ", and that work is lost"
        return StoryStop(
            f"{fault}{loss}. The scheduler gets no notice of a {self.change.noun}, so it leaves {self.task} with "
            f"{self.worker_name} until the heartbeat timeout.",
            fitting_brief(f"{fault}. The scheduler is not told.", f"{fault}."),
        )

    @stage("Wait for the timeout", "The scheduler did not declare {worker_name} dead")
    def timeout(self, sim: SchedulingRun) -> StoryStop | None:
        noted = self.cue or self.first(notes.WorkerDead, lambda note: note.data.worker == self.worker)
        if noted is None:
            return self.pass_on(sim) if self.first(notes.Completed) else None
        self.reclaimed_at, taken = noted.time, f", and takes {self.task} back"
        if not isinstance(noted.data, notes.WorkerDead):
            text = noted.data.event_text.format(worker=self.worker_name, consequence=taken)
            rule = f" Its heartbeats show that the task takes over {SLOW_FACTOR:g} times as long as planned."
            brief = fitting_brief(text, f"{self.task} is taken from {self.worker_name}.")
            return StoryStop(text + rule if isinstance(noted.data, notes.WorkerSlow) else text, brief, noted)
        silence = f"{self.worker_name} was silent for over {sim.params.max_missed:,} heartbeat"
        delay = "" if self.cue else f" {format_span(noted.time - self.start)} after the {self.change.noun}"
        return StoryStop(
            f"{silence} intervals. The scheduler declares it dead{delay}{taken}.",
            f"{silence}s: {self.task} is reclaimed.",
            noted,
        )

    @stage("Wait for another worker", "No other worker started {task}")
    def second_run(self, sim: SchedulingRun) -> StoryStop | None:
        started = self.first(notes.Started)
        if started is None:
            return self.pass_on(sim) if self.first(notes.Completed) else self._lack_of_workers(sim)
        brief = f"{sim.names[started.agent]} starts {self.task}{'' if self.cue else ' again,'} from the beginning."
        wait = started.time - self.reclaimed_at
        queued = f" {self.task} waited {format_span(wait)} for its turn." if wait >= SECOND else ""
        return StoryStop(f"{brief} The scheduler keeps each task until it has a result.{queued}", brief, started)

    @stage("Wait for the result", "No worker completed {task}")
    def result(self, sim: SchedulingRun) -> StoryStop | None:
        completed = self.first(notes.Completed)
        if completed is None:
            return self._lack_of_workers(sim)
        name, delay = sim.names[completed.data.worker], completed.time - self.planned_end
        timing = f"{format_span(abs(delay))} {'later' if delay >= 0 else 'earlier'} than first planned"
        if self.cue:  # the scheduler no longer has its first plan
            timing = f"{format_span(completed.data.response)} after its arrival"
        cost = (
            f"{self.task} ended {timing}{', and missed its deadline' if self.subject.is_late(completed.time) else ''}."
        )
        return violation_stop(sim, cost) or StoryStop(
            f"{name} completed {self.task}, and the scheduler accepted its result exactly once. {cost}",
            f"{name} completed {self.task} once, {timing}.",
            completed,
            "good",
        )

    def _lack_of_workers(self, sim: SchedulingRun) -> StoryStop | None:
        """Return the last stop if only a repair can give the task a worker."""
        workers = scheduler_of(sim).workers.values()
        if any(known.spec.can_run(self.subject) and can_exchange(sim, known.id, SCHEDULER) for known in workers):
            return None
        return StoryStop(f"{self.task} waits: no reachable worker can run it.", tone="warn", is_ending=True)


STORIES = Stories(responses=(LostTask,), obstacles=obstacles)
