"""The story of a step that is taken from its worker: only that step runs again, and it has its effect once."""

from __future__ import annotations

from engine.base.duration import format_span
from engine.base.errors import abbreviate
from engine.base.plural import plural
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, fitting_brief, fitting_text, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle, has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.common.last_sent import last_sent
from scenarios.common.silence import describe_absence, is_silent
from scenarios.workflow.commentary.obstacles import is_cut_off_from_service, obstacles
from scenarios.workflow.protocol import notes
from scenarios.workflow.protocol.asl.execution import Execution, TaskRequest
from scenarios.workflow.protocol.messages import ORCHESTRATOR, Assign
from scenarios.workflow.protocol.orchestrator import MISSED_HEARTBEATS, RESTARTED
from scenarios.workflow.protocol.worker import Worker
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun

MAX_NAME_LENGTH = 18  # of a state in a user's definition
MAX_NAMED_STEPS = 2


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
    """Follows a step that the orchestrator takes back from a silent or restarted worker."""

    cues = (notes.WorkerLost,)
    hears = (notes.WorkerLost, notes.Deduplicated, notes.EffectApplied, notes.TaskCompleted)

    def __init__(self, sim: WorkflowRun, worker: int, task: TaskRequest) -> None:
        super().__init__(sim)
        execution = orchestrator_of(sim).running[task.execution]
        self.worker, self.worker_name = worker, sim.names[worker]
        self.execution, self.state, self.visit, self.token = task.execution, task.state, task.visit, task.token
        self.step = f"{abbreviate(task.state, MAX_NAME_LENGTH)} of {execution.name}"
        self.past_visits = set(range(len(execution.states))) - {thread.visit for thread in execution.threads.values()}
        names = [abbreviate(name, MAX_NAME_LENGTH) for name in _finished_steps(execution)]
        self.finished = " and ".join(names) if len(names) <= MAX_NAMED_STEPS else f"the {len(names):,} earlier steps"
        self.repeater = ""  # the worker whose call has got the stored result
        self.earlier_failures = counters.FAILED.value(sim)

    @classmethod
    def at_change(cls, sim: WorkflowRun, change: FaultOrRepair) -> Story | None:
        for worker in orchestrator_of(sim).leases:
            is_lost = change.separates(worker, ORCHESTRATOR) and is_silent(sim, worker, ORCHESTRATOR)
            if is_lost and (task := _unreported_task(sim, one_of(Worker, sim, worker))) and not has_obstacle(sim):
                return cls(sim, worker, task)
        return None

    @classmethod
    def at_cue(cls, sim: WorkflowRun, change: FaultOrRepair, cue: Noted[notes.WorkerLost]) -> Story | None:
        """Find the task in the worker's latest assignment, because a Map has several of one state."""
        assigned = last_sent(sim, Assign, cue.data.worker, before=cue.time)
        task = assigned and orchestrator_of(sim).open_task(assigned.task.token)
        return cls(sim, cue.data.worker, task) if task and task.state == cue.data.state else None

    def follow(self, sim: WorkflowRun) -> None:
        """Forget the notes about other executions, which would soon reach the limit in a large run."""
        for kind in self.hears:
            self.heard[kind] = [note for note in self.heard.get(kind, ()) if note.data.execution == self.execution]

    def open(self, sim: WorkflowRun) -> StoryStop:
        fault = f"{describe_absence(sim, [self.worker], ORCHESTRATOR)} during step {self.step}."
        fate = "has not arrived" if sim.lifecycle.is_alive(self.worker) else "is lost"
        text = f"{fault} The service has applied its effect, but the result {fate}."
        kept = f" The history records {self.finished} as done." if self.finished else ""
        return StoryStop(fitting_text(text + kept, text), fitting_brief(f"{fault} Its result {fate}.", fault))

    @stage("Wait for the timeout", "The orchestrator did not declare {worker_name} dead")
    def timeout(self, sim: WorkflowRun) -> StoryStop | None:
        lost = self.first(notes.WorkerLost, lambda note: note.data.worker == self.worker)
        if lost is None:
            return self.pass_on(sim) if self._completion() else self._failure(sim)
        missed = f"{self.worker_name} missed {MISSED_HEARTBEATS} heartbeats"
        verdict = f"{missed}, so the orchestrator declares it dead. It"
        if lost.data.reason == RESTARTED:
            missed = f"{self.worker_name} has restarted"
            verdict = f"{missed} without its task, so the orchestrator"
        return StoryStop(
            f"{verdict} takes {self.step} back, and keeps every result that is in the history.",
            f"{missed}: {self.step} is reclaimed.",
            lost,
        )

    @stage("Wait for the second run", "No other worker ran {step}")
    def second_run(self, sim: WorkflowRun) -> StoryStop | None:
        holder = orchestrator_of(sim).holders.get(self.token)
        repeat = self.first(
            notes.Deduplicated, lambda note: note.data.state == self.state and holder in (None, note.data.worker)
        )
        if holder is not None and (effect := self.first(notes.EffectApplied, lambda one: one.data.visit == self.visit)):
            brief = f"{sim.names[holder]} takes over {self.step}."
            return StoryStop(f"{brief} The service had not run that step yet, so it applies the effect.", brief, effect)
        if repeat is None or self.token in orchestrator_of(sim).queue.tasks:
            return self.pass_on(sim) if self._completion() else self._failure(sim)
        self.repeater = sim.names[repeat.data.worker]
        rerun = f"{self.repeater} runs {self.step} again"
        return StoryStop(
            f"{rerun}. Its call has the same idempotency key as the first, so the service returns the stored result, "
            "and does not repeat the effect.",
            fitting_brief(f"{rerun}; the service skips the effect.", f"{rerun}."),
            repeat,
        )

    @stage("Wait for the result", "No worker completed {step}")
    def result(self, sim: WorkflowRun) -> StoryStop | None:
        if (completed := self._completion()) is None:
            return self._failure(sim)
        origin = f"the {self.change.noun}" if self.start == self.change.time else "the step was taken back"
        delay = f"{format_span(completed.time - self.start)} after {origin}"
        if self.first(notes.TaskCompleted, lambda note: note.data.visit in self.past_visits):
            return StoryStop(f"{self.step} is done, but a finished step ran again.", tone="bad")
        losses = sum([note.data.state == self.state for note in self.notes(notes.WorkerLost)])
        runs = "ran twice, and " if self.repeater and losses == 1 else ""
        done = f"{self.step} is done {delay}: it {runs}had its effect once."
        kept = f" No worker repeated {self.finished}." if self.finished else ""
        failed = counters.FAILED.value(sim) - self.earlier_failures if sim.params.failure_rate else 0
        luck = f" Steps also fail at random: {plural(failed, 'execution')} failed." if failed else ""
        return violation_stop(sim, f"The result came {delay}.") or StoryStop(
            fitting_text(done + kept + luck, done + luck, done),
            fitting_brief(
                f"{self.step} is done: one effect, no finished step repeated.", f"{self.step} had its effect once."
            ),
            completed,
            "good",
        )

    def _completion(self) -> Noted[notes.TaskCompleted] | None:
        return self.first(notes.TaskCompleted, lambda note: note.data.visit == self.visit)

    def _failure(self, sim: WorkflowRun) -> StoryStop | None:
        """Return the last stop if work is blocked, or if the step's attempt has ended without a result."""
        orchestrator = orchestrator_of(sim)
        if orchestrator.find_task(self.token) is not None:
            holder = orchestrator.holders.get(self.token)
            is_stuck = holder is None or is_cut_off_from_service(sim, holder)
            stop = StoryStop(f"{self.step} has no result yet.", is_ending=True)
            return stop if is_stuck and has_stopped_work(sim) else None
        brief = f"This attempt at {self.step} ended without a result."
        rule = "An error, a timeout, the failure of another branch or a cancellation ends an attempt."
        return StoryStop(f"{brief} {rule}", brief, tone="warn", is_ending=True)


STORIES = Stories(responses=(LostStep,), obstacles=obstacles)
