"""The orchestrator: it appends every event of an execution to a durable history before it acts on that event."""

from __future__ import annotations

from typing import Any

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.declarations.display import AgentDisplay, Field
from scenarios.workflow import notes
from scenarios.workflow.approvals import VoteCollector
from scenarios.workflow.asl import history
from scenarios.workflow.asl.compiler import Definition
from scenarios.workflow.asl.errors import StatesError
from scenarios.workflow.asl.execution import (
    ABORTED,
    RUNNING,
    SUCCEEDED,
    Execution,
    OpenTask,
    TaskRequest,
    TimerKey,
    execution_of,
)
from scenarios.workflow.asl.interpreter import apply_event, replay
from scenarios.workflow.asl.migration import migration_obstacle
from scenarios.workflow.asl.model import Transition
from scenarios.workflow.asl.resources import APPROVE
from scenarios.workflow.mocks import Outcome
from scenarios.workflow.params import WorkflowParams
from scenarios.workflow.results import Summary, summarize
from scenarios.workflow.setup import Setup

# These bound the state of a run with executions=0.
MAX_RUNNING = 200
MAX_SUMMARIES = 100


class Orchestrator(VoteCollector):
    """Starts executions on a schedule and runs them. It is the interpreter's `Listener`.

    A crash loses `running`, the timers and all knowledge of the workers. A restart rebuilds them from `histories`.
    """

    durable = ("histories", "ended", "started", "next_start", "definition", "data")
    display = AgentDisplay(
        Field("stateMachine", "the definition that new executions use", "definition.name"),
        Field("executionsStarted", "executions started so far", "started"),
        Field(
            "runningExecutions",
            "executions that have not ended",
            "running",
            lambda value, formatter: formatter.text([execution.name for execution in value.values()]),
        ),
        Field(
            "historyEvents",
            "durable events of the running executions",
            lambda agent: sum(map(len, agent.histories.values())),
        ),
        Field(
            "taskQueue",
            "tasks that wait for a worker",
            "queue.tasks",
            lambda value, formatter: formatter.text(list(value.values())),
        ),
        Field(
            "leases",
            "the task that each busy worker holds",
            format=lambda value, formatter: formatter.text(
                {worker: lease.task for worker, lease in value.items()}, "agent:"
            ),
        ),
        Field("idleWorkers", "workers that can take a task", "idle"),
        Field(
            "openApprovals",
            "tokens of tasks that await a vote",
            "polls",
            lambda value, formatter: formatter.text(list(value)),
        ),
        timers={
            "start execution": "next execution",
            "check workers": "check of worker heartbeats",
            "miss heartbeat": "HeartbeatSeconds of task {}",
            "open poll": "start of approval {}",
            "request votes": "reminder for approval {}",
            "fire": lambda name, _: f"{name[3]} timer of e-{name[1]}",
        },
        formats={
            "agent": "worker idle",
            "agent:": "leases votes",
            ": agent": "holders",
            "time": "time next_start recorded_at heard_at started_at ended_at entered_at timers",
            "duration": "delay duration timeout heartbeat reminder_delay",
        },
    )

    def __init__(self, params: WorkflowParams, setup: Setup) -> None:
        self.definition = setup.definition  # of new executions
        self.data = setup.data
        self.started = 0
        self.next_start = 0
        self.histories: dict[int, list[history.HistoryEvent]] = {}  # of the running executions, oldest first
        self.running: dict[int, Execution] = {}
        self.ended: Recent[int, Summary] = Recent(params.executions or MAX_SUMMARIES)
        self.recorded_at = 0  # the time of the latest history event or restart
        super().__init__(params, setup.capabilities)
        self._limit = params.executions
        self._start_interval = max(1, round(SECOND / params.rate))
        self._callback_time = round(params.callback_time * SECOND)

    # Starting and recovering

    def on_start(self) -> None:
        self.idle = dict.fromkeys(self.ctx.peers("worker"))
        self.schedule_start()

    def on_restart(self) -> None:
        """Replay every history, then set the timers and hand out the tasks that were open."""
        self.on_start()
        self.recorded_at = self.ctx.steady
        self.running = {number: replay(events) for number, events in self.histories.items()}
        self.ctx.note(notes.Recovered(len(self.running), sum(map(len, self.histories.values()))))
        for execution in self.running.values():
            self.resume(execution)
        self.dispatch()

    def on_timer(self, name: Any) -> None:
        match name:
            case "start execution":
                self.start_execution()
            case "fire", number, thread, purpose:
                self.fire(number, thread, purpose)
            case _:
                super().on_timer(name)

    def resume(self, execution: Execution) -> None:
        for key, due in execution.timers.items():
            self.arm_timer(execution, key, due)
        for task in execution.tasks.values():
            if task.is_submitted:
                continue
            if task.worker is not None and task.worker in self.idle:  # it may still be running the task
                self.grant_lease(task.request, task.worker)
            else:
                self.task_scheduled(execution, task.request)

    @property
    def has_started_all(self) -> bool:
        """Whether no further execution will start."""
        return 0 < self._limit <= self.started

    def schedule_start(self) -> None:
        if not self.has_started_all:
            self.ctx.set_timer("start execution", max(0, self.next_start - self.ctx.steady))

    def start_execution(self) -> None:
        now = self.ctx.steady
        if self._limit or len(self.running) < MAX_RUNNING:
            self.started += 1
            input = self.data.input_of(self.ctx.seed, self.started)
            event = history.ExecutionStarted(now, self.started, self.definition, input, self.ctx.seed)
            self.histories[self.started] = []
            self.running[self.started] = Execution(event)
            self.ctx.note(notes.ExecutionStarted(self.started, self.definition.name))
            self.record(self.started, event)
            self.dispatch()
        self.next_start = now + self._start_interval
        self.schedule_start()

    # The history

    def record(self, number: int, event: history.HistoryEvent) -> None:
        """Append `event` to the history of an execution, and apply it."""
        self.histories[number].append(event)
        self.recorded_at = event.time
        execution = self.running[number]
        apply_event(execution, event, self)
        if execution.status != RUNNING:
            self.close(execution)

    def close(self, execution: Execution) -> None:
        """Replace the history of an execution that has ended by its summary."""
        number, now = execution.number, self.ctx.steady
        del self.histories[number], self.running[number]
        self.ended.put(number, summarize(execution, now))
        if execution.status == ABORTED:
            self.ctx.note(notes.ExecutionCancelled(number))
            return
        if execution.is_compensated:
            self.ctx.note(notes.Compensated(number, ", then ".join(dict.fromkeys(execution.compensations))))
        if execution.status == SUCCEEDED:
            self.ctx.note(notes.ExecutionSucceeded(number, notes.long_duration(now - execution.started_at)))
        else:
            self.ctx.note(notes.ExecutionFailed(number, execution.error or "", (execution.cause or "").rstrip(".")))

    def find_task(self, token: str) -> OpenTask | None:
        """Return the task with this token, if it has no outcome yet."""
        execution = self.running.get(execution_of(token))
        return None if execution is None else execution.tasks.get(token)

    def open_task(self, token: str) -> TaskRequest | None:
        task = self.find_task(token)
        return None if task is None or task.is_submitted else task.request

    def oldest_execution(self) -> int:
        return next(iter(self.running))

    def record_start(self, task: TaskRequest, worker: int) -> None:
        self.record(task.execution, history.TaskStarted(self.ctx.steady, task.token, worker))

    def record_outcome(self, task: TaskRequest, outcome: Outcome) -> None:
        self.record(task.execution, outcome.as_event(self.ctx.steady, task.token))

    def accept_result(self, task: TaskRequest, worker: int, outcome: Outcome) -> None:
        if not outcome.error:
            self.ctx.note(notes.TaskCompleted(task.execution, task.state, task.visit, worker))
        if outcome.error or not (self._callback_time and task.waits_for_callback):
            self.record_outcome(task, outcome)
            return
        self.withdraw(task)
        self.ctx.note(notes.AwaitingCallback(task.execution, task.state, task.token))
        submitted = history.TaskSubmitted(
            self.ctx.steady, task.token, outcome.result, self._callback_time, is_generated=outcome.is_generated
        )
        self.record(task.execution, submitted)

    def arm_timer(self, execution: Execution, key: TimerKey, due: int) -> None:
        self.ctx.set_timer(("fire", execution.number, *key), max(0, due - self.ctx.steady))

    def fire(self, number: int, thread: int, purpose: str) -> None:
        self.record(number, history.TimerFired(self.ctx.steady, thread, purpose))
        self.dispatch()

    # The interpreter's decisions

    def is_vote(self, task: TaskRequest) -> bool:
        """Return whether `task` is decided by a vote. A mock takes the place of the vote."""
        return task.resource == APPROVE and task.state not in self.data.mocks.responses

    def state_entered(self, execution: Execution, state: str, arrival: Transition | None) -> None:
        previous, is_catch = (arrival.source, arrival.is_catch) if arrival else ("", False)
        self.ctx.note(notes.StateEntered(execution.number, state, previous, is_catch))

    def task_scheduled(self, execution: Execution, task: TaskRequest) -> None:
        if self.is_vote(task):
            self.ctx.set_timer(("open poll", task.token), 0)
        else:
            self.queue.add(task)

    def task_closed(self, execution: Execution, task: TaskRequest) -> None:
        if self.is_vote(task):
            self.close_poll(task.token)
        else:
            self.withdraw(task)

    def timer_set(self, execution: Execution, key: TimerKey, due: int) -> None:
        self.arm_timer(execution, key, due)
        thread, purpose = key
        if purpose == "wait":
            self.ctx.note(notes.Waiting(execution.number, due - self.ctx.steady, execution.threads[thread].state))

    def timer_cancelled(self, execution: Execution, key: TimerKey) -> None:
        self.ctx.cancel_timer(("fire", execution.number, *key))

    def retry_scheduled(self, execution: Execution, state: str, error: StatesError, delay: int) -> None:
        self.ctx.note(notes.Retrying(execution.number, delay, state, error.error or "an error"))

    def error_caught(self, execution: Execution, state: str, error: StatesError, handler: str) -> None:
        self.ctx.note(notes.Caught(execution.number, state, error.error or "an error", handler))

    # Requests from the user

    def redefine(self, definition: Definition) -> dict[str, str]:
        """Use `definition` from now on. Return the executions that cannot move to it, each with the reason."""
        self.definition = definition
        self.data = self.data.for_definition(definition)
        obstacles = {}
        for number, execution in self.running.items():
            if obstacle := migration_obstacle(execution, definition):
                obstacles[execution.name] = obstacle
            else:
                self.record(number, history.ExecutionRedefined(self.ctx.steady, definition))
        self.ctx.note(notes.Redefined(definition.name, len(self.running) - len(obstacles), len(self.running)))
        return obstacles

    def cancel(self, number: int) -> None:
        """Stop a running execution. As in AWS, no Catch runs."""
        self.record(number, history.ExecutionAborted(self.ctx.steady))
        self.dispatch()

    def call_back(self, task: TaskRequest, outcome: Outcome) -> None:
        """End a task that waits for its callback."""
        self.record_outcome(task, outcome)
        self.dispatch()
