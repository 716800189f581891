"""The story of a task that the scheduler takes from a silent, slow or restarted worker, and assigns again."""

from collections.abc import Iterator

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.obstacles import Obstacle
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle
from engine.runtime.trace.trace import Noted
from scenarios.common import busy_time
from scenarios.common.coordinator import missing_coordinator
from scenarios.common.last_sent import last_sent
from scenarios.common.silence import can_exchange, is_silent
from scenarios.common.stops import fitting_stop
from scenarios.common.tasks import Task
from scenarios.scheduling.protocol import notes
from scenarios.scheduling.protocol.messages import SCHEDULER, Assign
from scenarios.scheduling.protocol.scheduler import SLOW_FACTOR
from scenarios.scheduling.protocol.worker import Worker
from scenarios.scheduling.queries.cluster import scheduler_of
from scenarios.scheduling.queries.history import Outcome, recent_runs
from scenarios.scheduling.queries.run import SchedulingRun

MAX_NAME_LENGTH = 10  # of a task from a file
RECLAIM_REASONS: dict[type, str] = {
    notes.WorkerUnreachable: "confirmed no assignment",
    notes.WorkerSlow: "was slow",
    notes.WorkerRestarted: "had restarted",
    notes.WorkerLeft: "left",
}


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
        holder = "it" if self.change.has_subject(self.worker) else self.worker_name
        fault = f"{self.change.cause} while {holder} ran {self.task}"
        run = next(reversed(recent_runs(sim)), None)
        if run and (run.worker, run.end, run.outcome) == (self.worker, sim.now, Outcome.LOST):
            fault = f"{self.worker_name} crashed {format_span(run.end - run.start)} into {self.task}, losing that work"
        return fitting_stop(
            f"{fault}. The scheduler gets no notice of a {self.change.noun}, so it waits for the heartbeat timeout.",
            f"{fault}. The scheduler was not told.",
            f"{self.worker_name} fell silent during {self.task}; only a timeout reveals that.",
            f"Only a timeout reveals that {self.task} is lost.",
        )

    @stage("Wait for the timeout", "The scheduler did not declare {worker_name} dead")
    def timeout(self, sim: SchedulingRun) -> StoryStop | None:
        noted = self.cue or self.first(notes.WorkerDead, lambda note: note.data.worker == self.worker)
        if noted is None:
            return self.pass_on(sim) if self.first(notes.Completed) else None
        name = self.worker_name
        if not isinstance(noted.data, notes.WorkerDead):
            reason = RECLAIM_REASONS[type(noted.data)]
            brief = f"{name} {reason}, so it lost {self.task}."
            rule = f" A slow task takes over {SLOW_FACTOR:g} times as long as planned."
            text = f"{name} {reason}, so the scheduler took {self.task} back."
            return fitting_stop(text + rule if isinstance(noted.data, notes.WorkerSlow) else text, brief, note=noted)
        missed = f"over {sim.params.max_missed:,} heartbeat"
        return fitting_stop(
            f"{name} was silent for {missed} intervals, so the scheduler declared it dead, and took {self.task} back.",
            f"{name} missed {missed}s, so it lost {self.task}.",
            note=noted,
        )

    @stage("Wait for another worker", "No other worker started {task}")
    def second_run(self, sim: SchedulingRun) -> StoryStop | None:
        started = self.first(notes.Started)
        if started is None:
            return self.pass_on(sim) if self.first(notes.Completed) else self._lack_of_workers(sim)
        fact = f"{sim.names[started.agent]} started {self.task}{'' if self.cue else ' again,'} from the beginning"
        return fitting_stop(
            f"{fact}. The scheduler keeps each task until it has a result.",
            f"{sim.names[started.agent]} took over {self.task}, as the scheduler had no result.",
            note=started,
        )

    @stage("Wait for the result", "No worker completed {task}")
    def result(self, sim: SchedulingRun) -> StoryStop | None:
        completed = self.first(notes.Completed)
        if completed is None:
            return self._lack_of_workers(sim)
        fact = f"{sim.names[completed.data.worker]} completed {self.task}"
        return violation_stop(sim) or fitting_stop(
            f"{fact}. It counted exactly once, because the scheduler accepts only the first result of a task.",
            f"{fact}; the scheduler accepts only one result.",
            f"{fact}; only one result counts.",
            note=completed,
            tone="good",
        )

    def _lack_of_workers(self, sim: SchedulingRun) -> StoryStop | None:
        """Return the last stop if only a repair can give the task a worker."""
        workers = scheduler_of(sim).workers.values()
        if any(known.spec.can_run(self.subject) and can_exchange(sim, known.id, SCHEDULER) for known in workers):
            return None
        return StoryStop(f"{self.task} had to wait: no reachable worker could run it.", tone="warn", is_ending=True)


def obstacles(sim: SchedulingRun) -> Iterator[Obstacle]:
    """Yield an obstacle if the scheduler can assign no task."""
    effect, workers = "workers finish their tasks and get no new ones", scheduler_of(sim).workers
    return missing_coordinator(sim, SCHEDULER, "scheduler", effect, peers=workers, peer_noun="worker")


STORIES = Stories(responses=(LostTask,), obstacles=obstacles)
