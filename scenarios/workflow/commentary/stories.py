"""The story of a step that is taken from its worker: only that step runs again, and it has its effect once."""

from engine.base.errors import abbreviate
from engine.declarations.decorators import one_of
from engine.declarations.stories import Stories, Story, StoryStop, stage, violation_stop
from engine.runtime.stories.change import FaultOrRepair
from engine.runtime.stories.harm import has_obstacle, has_stopped_work
from engine.runtime.trace.trace import Noted
from scenarios.common.last_sent import last_sent
from scenarios.common.silence import is_silent
from scenarios.common.stops import fitting_stop
from scenarios.workflow.commentary.headlines import is_cut_off_from_service, obstacles
from scenarios.workflow.protocol import notes
from scenarios.workflow.protocol.asl.execution import Execution, TaskRequest
from scenarios.workflow.protocol.messages import ORCHESTRATOR, Assign
from scenarios.workflow.protocol.orchestrator import MISSED_HEARTBEATS, RESTARTED
from scenarios.workflow.protocol.worker import Worker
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
        runner = "it" if self.change.has_subject(self.worker) else self.worker_name
        fate = "had not arrived" if sim.lifecycle.is_alive(self.worker) else "was lost"
        fact = f"The service had applied the effect, but the result {fate}."
        return fitting_stop(
            f"{self.change.cause} while {runner} ran {self.step}. {fact}",
            f"{self.worker_name} fell silent during {self.step}. {fact}",
            f"{self.step} had its effect, but the result {fate}.",
            f"The step had its effect, but the result {fate}.",
        )

    @stage("Wait for the timeout", "The orchestrator did not declare {worker_name} dead")
    def timeout(self, sim: WorkflowRun) -> StoryStop | None:
        lost = self.first(notes.WorkerLost, lambda note: note.data.worker == self.worker)
        if lost is None:
            return self.pass_on(sim) if self._completion() else self._failure(sim)
        reason = (
            "restarted without its task" if lost.data.reason == RESTARTED else f"missed {MISSED_HEARTBEATS} heartbeats"
        )
        fact = f"{self.worker_name} {reason}, so"
        return fitting_stop(
            f"{fact} the orchestrator took {self.step} back. It keeps every result that is in the history.",
            f"{fact} it lost {self.step}.",
            f"{fact} it lost the step.",
            note=lost,
        )

    @stage("Wait for the second run", "No other worker ran {step}")
    def second_run(self, sim: WorkflowRun) -> StoryStop | None:
        holder = orchestrator_of(sim).holders.get(self.token)
        repeat = self.first(
            notes.Deduplicated, lambda note: note.data.state == self.state and holder in (None, note.data.worker)
        )
        if holder is not None and (effect := self.first(notes.EffectApplied, lambda one: one.data.visit == self.visit)):
            fact = f"{sim.names[holder]} took over {self.step}."
            text = f"{fact} The service had not run that step, so it applied the effect."
            return fitting_stop(text, f"{sim.names[holder]} ran the step, whose effect was missing.", note=effect)
        if repeat is None or self.token in orchestrator_of(sim).queue.tasks:
            return self.pass_on(sim) if self._completion() else self._failure(sim)
        self.repeater = sim.names[repeat.data.worker]
        rerun = f"{self.repeater} ran {self.step} again"
        return fitting_stop(
            f"{rerun}. Its call had the same idempotency key, so the service returned the stored result without "
            "repeating the effect.",
            f"{rerun}; its key stopped a second effect.",
            f"{self.repeater} ran the step again; its key stopped a second effect.",
            note=repeat,
        )

    @stage("Wait for the result", "No worker completed {step}")
    def result(self, sim: WorkflowRun) -> StoryStop | None:
        if (completed := self._completion()) is None:
            return self._failure(sim)
        if self.first(notes.TaskCompleted, lambda note: note.data.visit in self.past_visits):
            return fitting_stop(f"{self.step} ended, but a finished step ran again.", tone="bad")
        losses = sum([note.data.state == self.state for note in self.notes(notes.WorkerLost)])
        runs = "ran twice, and " if self.repeater and losses == 1 else ""
        done = f"{self.step} ended: it {runs}had its effect once."
        kept = f" No worker repeated {self.finished}, which the history records." if self.finished else ""
        return violation_stop(sim) or fitting_stop(
            done + kept,
            f"{self.step} had its effect once, because of its key.",
            "The step had its effect once, because of its key.",
            note=completed,
            tone="good",
        )

    def _completion(self) -> Noted[notes.TaskCompleted] | None:
        return self.first(notes.TaskCompleted, lambda note: note.data.visit == self.visit)

    def _failure(self, sim: WorkflowRun) -> StoryStop | None:
        """Return the last stop if work is blocked, or if the step's attempt has ended without a result."""
        orchestrator = orchestrator_of(sim)
        if orchestrator.find_task(self.token) is not None:
            holder = orchestrator.holders.get(self.token)
            is_stuck = holder is None or is_cut_off_from_service(sim, holder)
            stop = fitting_stop(f"No worker could finish {self.step}.", is_ending=True)
            return stop if is_stuck and has_stopped_work(sim) else None
        brief = f"This attempt at {self.step} ended without a result."
        rule = "An error, a timeout, the failure of another branch or a cancellation ends an attempt."
        short = "The attempt at the step ended without a result."
        return fitting_stop(f"{brief} {rule}", brief, short, tone="warn", is_ending=True)


STORIES = Stories(responses=(LostStep,), obstacles=obstacles)
