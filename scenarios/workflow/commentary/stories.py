"""The story of a step whose worker crashes: only that step runs again, and it has its effect once."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.declarations.stories import Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import Change
from scenarios.common.sole_fault import sole_crash
from scenarios.workflow.protocol import notes
from scenarios.workflow.protocol.asl.execution import Execution, TaskRequest
from scenarios.workflow.protocol.orchestrator import MISSED_HEARTBEATS
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun

MAX_NAME_LENGTH = 18  # of a state in a user's definition
MAX_NAMED_STEPS = 2


def choose(sim: WorkflowRun, trigger: Change) -> Story | None:
    """Return the story of a worker's crash, if no other fault is active and its step has just had its effect."""
    worker = sole_crash(sim, trigger)
    task = _unreported_task(sim, worker) if isinstance(worker, Worker) else None
    if worker is None or task is None or not sim.alive(Worker):
        return None
    return LostStep(sim, worker.id, task)


def runs_later_step(sim: WorkflowRun, agent: int) -> bool:
    """Return whether the worker `agent` runs a step that follows finished ones, and that no other branch can cancel."""
    worker = sim.agents[agent]
    task = _unreported_task(sim, worker) if isinstance(worker, Worker) else None
    if task is None:
        return False
    execution = orchestrator_of(sim).running[task.execution]
    return sum([thread.fork is None for thread in execution.threads.values()]) == 1 and bool(_finished_steps(execution))


def _unreported_task(sim: WorkflowRun, worker: Worker) -> TaskRequest | None:
    """Return the task of `worker`, if the service has applied its effect and its result will complete the step."""
    lease = orchestrator_of(sim).leases.get(worker.id)
    if lease is None or not worker.is_running(lease.task.token) or worker.outcome is None:
        return None
    return None if worker.outcome.error or lease.task.waits_for_callback else lease.task


def _finished_steps(execution: Execution) -> list[str]:
    """Return the names of the tasks that `execution` has completed, except those that it is running again."""
    states, active = execution.definition.states, {thread.state for thread in execution.threads.values()}
    return [
        name for name in execution.completed if name in states and states[name].task_resource and name not in active
    ]


class LostStep(Story):
    """Follows the step that a worker was running when it crashed."""

    hears = (notes.WorkerLost, notes.Deduplicated, notes.TaskCompleted)

    def __init__(self, sim: WorkflowRun, worker: int, task: TaskRequest) -> None:
        super().__init__(sim)
        execution = orchestrator_of(sim).running[task.execution]
        self.worker, self.worker_name = worker, sim.names[worker]
        self.execution, self.state, self.visit, self.token = task.execution, task.state, task.visit, task.token
        self.step = f"{abbreviate(task.state, MAX_NAME_LENGTH)} of {execution.name}"
        self.past_visits = set(range(len(execution.states))) - {thread.visit for thread in execution.threads.values()}
        names = [abbreviate(name, MAX_NAME_LENGTH) for name in _finished_steps(execution)]
        self.finished = " and ".join(names) if len(names) <= MAX_NAMED_STEPS else f"the {len(names):,} earlier steps"

    def follow(self, sim: WorkflowRun) -> None:
        """Forget the notes about other executions, which would soon reach the limit in a large run."""
        for kind in self.hears:
            self.heard[kind] = [note for note in self.heard.get(kind, ()) if note.data.execution == self.execution]

    def open(self, sim: WorkflowRun) -> StoryStop:
        crash = f"{self.worker_name} crashed during {self.step}."
        text = f"{crash} The service has applied that step's effect, but its result is lost."
        kept = f" The history records {self.finished} as done." if self.finished else ""
        return StoryStop(fitting_text(text + kept, text), fitting_brief(f"{crash} Its result is lost.", crash))

    @stage("Wait for the timeout", "The orchestrator did not declare {worker_name} dead")
    def timeout(self, sim: WorkflowRun) -> StoryStop | None:
        lost = self.first(notes.WorkerLost, lambda note: note.data.worker == self.worker)
        if lost is None:
            return self._cancellation(sim)
        missed = f"{self.worker_name} missed {MISSED_HEARTBEATS} heartbeats"
        return StoryStop(
            f"{missed}, so the orchestrator declares it dead. It takes {self.step} back, and keeps every result "
            "that is in the history.",
            f"{missed}: {self.step} is reclaimed.",
            lost,
        )

    @stage("Wait for the second run", "No other worker ran {step}")
    def second_run(self, sim: WorkflowRun) -> StoryStop | None:
        holder = orchestrator_of(sim).holders.get(self.token)
        repeat = self.first(
            notes.Deduplicated, lambda note: note.data.state == self.state and holder in (None, note.data.worker)
        )
        is_queued = self.token in orchestrator_of(sim).queue.tasks
        if repeat is None or is_queued or repeat.data.worker == self.worker:
            return self._cancellation(sim)
        rerun = f"{sim.names[repeat.data.worker]} runs {self.step} again"
        return StoryStop(
            f"{rerun}. Its call has the same idempotency key, so the service returns the stored result, and does not "
            "repeat the effect.",
            fitting_brief(f"{rerun}; the service skips the effect.", f"{rerun}."),
            repeat,
        )

    @stage("Wait for the result", "No worker completed {step}")
    def result(self, sim: WorkflowRun) -> StoryStop | None:
        completed = self.first(notes.TaskCompleted, lambda note: note.data.visit == self.visit)
        if completed is None:
            return self._cancellation(sim)
        delay = format_span(completed.time - self.start)
        cost = f"The result came {delay} after the crash."
        if self.first(notes.TaskCompleted, lambda note: note.data.visit in self.past_visits):
            return StoryStop(f"{self.step} is done, but a finished step ran again.", tone="bad")
        done = f"{self.step} is done: it ran twice, and had its effect once."
        kept = f"No worker repeated {self.finished}. " if self.finished else ""
        return violation_stop(sim, cost) or StoryStop(
            fitting_text(f"{done} {kept}{cost}", f"{done} {cost}"),
            fitting_brief(
                f"{self.step} is done: one effect, no finished step repeated.", f"{self.step} had its effect once."
            ),
            completed,
            "good",
        )

    def _cancellation(self, sim: WorkflowRun) -> StoryStop | None:
        """Return the last stop if the step's attempt has ended without a result."""
        is_completed = self.first(notes.TaskCompleted, lambda note: note.data.visit == self.visit)
        if is_completed or orchestrator_of(sim).find_task(self.token) is not None:
            return None
        brief = f"This attempt at {self.step} ended without a result."
        rule = "A timeout, the failure of another branch or a cancellation ends an attempt."
        return StoryStop(f"{brief} {rule}", brief, tone="warn", is_ending=True)
