"""The story of a task whose worker crashes: the scheduler notices the silence, and another worker runs the task."""

from __future__ import annotations

from engine.base.duration import SECOND, format_span
from engine.base.errors import abbreviate
from engine.declarations.stories import Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import Change
from scenarios.common import busy_time
from scenarios.common.sole_fault import sole_crash
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.records import TaskRecord
from scenarios.scheduling.protocol.worker import Worker
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.history import Outcome, recent_runs
from scenarios.scheduling.queries.run import SchedulingRun

MAX_NAME_LENGTH = 10  # of a task from a file


def choose(sim: SchedulingRun, trigger: Change) -> Story | None:
    """Return the story of a busy worker's crash, if no other fault is active and another worker can run its task."""
    worker, scheduler = sole_crash(sim, trigger), scheduler_of(sim)
    if not isinstance(worker, Worker) or worker.task is None or not (runs := recent_runs(sim)):
        return None
    run, task, record = runs[-1], worker.task, scheduler.tasks.get(worker.task.id)
    if (run.worker, run.end, run.outcome) != (worker.id, sim.now, Outcome.LOST):
        return None
    if record is None or record.task.assignee != worker.id:
        return None
    others = sim.alive(Worker)
    if any(task.id in (other.finished, other.task and other.task.id) for other in others):
        return None  # An earlier holder of the task may still deliver its result.
    if not any(known.spec.can_run(task) for known in scheduler.queues.workers if known.id != worker.id):
        return None
    return LostTask(sim, worker, record, sim.now - run.start)


def is_half_done(sim: SchedulingRun, agent: int) -> bool:
    """Return whether the worker `agent` has done half of a task, so that a crash loses visible work."""
    worker, row = sim.agents[agent], busy_time.busy_since(sim).get(agent)
    return isinstance(worker, Worker) and row is not None and 2 * (sim.now - row[0]) >= worker.work


class LostTask(Story):
    """Follows the task that a worker was running when it crashed."""

    hears = (notes.WorkerDead, notes.Started, notes.Completed)

    def __init__(self, sim: SchedulingRun, worker: Worker, record: TaskRecord, lost_work: int) -> None:
        super().__init__(sim)
        self.worker, self.worker_name = worker.id, worker.name
        self.task_id, self.task = record.task.id, abbreviate(record.task.id, MAX_NAME_LENGTH)
        self.lost_work = lost_work
        self.planned_end = scheduler_of(sim).workers[worker.id].free_at

    def follow(self, sim: SchedulingRun) -> None:
        """Forget the notes about other tasks, which would soon reach the limit in a large run."""
        for kind in (notes.Started, notes.Completed):
            self.heard[kind] = [note for note in self.heard.get(kind, ()) if note.data.task == self.task_id]

    def open(self, sim: SchedulingRun) -> StoryStop:
        crash = f"{self.worker_name} crashed {format_span(self.lost_work)} into {self.task}"
        return StoryStop(
            f"{crash}, and that work is lost. The scheduler gets no notice of a crash, so it leaves {self.task} with "
            f"{self.worker_name} until the heartbeat timeout.",
            f"{crash}. The scheduler is not told.",
        )

    @stage("Wait for the timeout", "The scheduler did not declare {worker_name} dead")
    def timeout(self, sim: SchedulingRun) -> StoryStop | None:
        dead = self.first(notes.WorkerDead, lambda note: note.data.worker == self.worker)
        if dead is None:
            return None
        silence = f"{self.worker_name} was silent for over {sim.params.max_missed:,} heartbeat"
        return StoryStop(
            f"{silence} intervals. The scheduler declares it dead {format_span(dead.time - self.start)} after the "
            f"crash, and takes {self.task} back.",
            f"{silence}s: {self.task} is reclaimed.",
            dead,
        )

    @stage("Wait for another worker", "No other worker started {task}")
    def second_run(self, sim: SchedulingRun) -> StoryStop | None:
        started = self.first(notes.Started)
        if started is None:
            return None
        brief = f"{sim.names[started.agent]} starts {self.task} again, from the beginning."
        dead = self.first(notes.WorkerDead, lambda note: note.data.worker == self.worker)
        assert dead is not None
        wait = started.time - dead.time
        queued = f" {self.task} waited {format_span(wait)} for its turn." if wait >= SECOND else ""
        return StoryStop(f"{brief} The scheduler keeps each task until it has a result.{queued}", brief, started)

    @stage("Wait for the result", "No worker completed {task}")
    def result(self, sim: SchedulingRun) -> StoryStop | None:
        completed = self.first(notes.Completed)
        if completed is None:
            return None
        name, delay = sim.names[completed.data.worker], completed.time - self.planned_end
        timing = f"{format_span(abs(delay))} {'later' if delay >= 0 else 'earlier'} than first planned"
        cost = f"{self.task} ended {timing}."
        return violation_stop(sim, cost) or StoryStop(
            f"{name} completed {self.task}, so the crash lost no task, and the scheduler has accepted no result "
            f"twice. {cost}",
            f"{name} completed {self.task} once, {timing}.",
            completed,
            "good",
        )
