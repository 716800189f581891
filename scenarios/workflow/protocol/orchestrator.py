"""The orchestrator: it appends every event of an execution to a durable history before it acts on that event."""

from typing import Any

from msgspec import Struct

from engine.base.bounded import Recent
from engine.base.duration import SECOND
from engine.base.plural import plural
from engine.declarations.agent import Agent
from engine.declarations.display import AgentDisplay, Field
from scenarios.common.timers import unknown_timer
from scenarios.workflow.protocol import messages, notes
from scenarios.workflow.protocol.asl import history
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.errors import HEARTBEAT_TIMEOUT, RUNTIME, StatesError
from scenarios.workflow.protocol.asl.execution import (
    ABORTED,
    RUNNING,
    SUCCEEDED,
    Execution,
    OpenTask,
    TaskRequest,
    TimerKey,
    execution_of,
)
from scenarios.workflow.protocol.asl.interpreter import apply_event, replay
from scenarios.workflow.protocol.asl.migration import migration_obstacle
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.resources import QUORUM, REJECTED
from scenarios.workflow.protocol.asl.values import describe, is_integer
from scenarios.workflow.protocol.inputs.setup import Setup
from scenarios.workflow.protocol.outcome import Outcome
from scenarios.workflow.protocol.params import WorkflowParams
from scenarios.workflow.protocol.results import Summary, summarize
from scenarios.workflow.protocol.task_queue import TaskQueue

# These bound the state of a run with executions=0.
MAX_RUNNING = 200
MAX_SUMMARIES = 100

MISSED_HEARTBEATS = 3  # after which a worker is declared dead
RESTARTED = "has restarted"  # a reason of `WorkerLost`
CHECKS_PER_PING = 3
MAX_REMINDER_DELAY = 16 * SECOND


class Lease(Struct):
    """A worker's task, and when the worker last reported on it."""

    task: TaskRequest
    heard_at: int


class Poll(Struct):
    """An open vote. `votes` has an entry for each voter, which is None until it has voted."""

    task: TaskRequest
    quorum: int
    votes: dict[int, bool | None]
    reminder_delay: int
    yes: int = 0
    no: int = 0


class Orchestrator(Agent):
    """Starts executions on a schedule and runs them. It is the interpreter's `Listener`.

    A crash loses `running`, the timers and all knowledge of the workers. A restart rebuilds them from `histories`.
    Each worker is idle, holds a lease, or is declared dead. The tally of a vote is not durable either: after a restart,
    the orchestrator asks again and the workers repeat their votes.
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
                {worker: lease.task for worker, lease in value.items()}, "agent: _"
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
            "agent: _": "leases votes",
            "_: agent": "holders",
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
        self.queue = TaskQueue(setup.capabilities)
        self.idle: dict[int, None] = {}  # longest idle first
        self.leases: dict[int, Lease] = {}  # by worker
        self.holders: dict[str, int] = {}  # the worker of each leased task, by token
        self._checks = 0
        self._interval = round(params.heartbeat * SECOND)
        self._round_trip = round(2 * params.latency * SECOND)
        self.polls: dict[str, Poll] = {}  # by token
        self._first_reminder = min(round(params.task_time * SECOND) + self._interval, MAX_REMINDER_DELAY)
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
            case "open poll", token:
                self.open_poll(token)
            case "request votes", token:
                self.request_votes(token)
            case "check workers":
                self.check_workers()
            case "miss heartbeat", token:
                self.miss_heartbeat(token)
            case _:
                raise unknown_timer(self, name)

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
        """Return the task with this token, if it still needs a result from a worker."""
        task = self.find_task(token)
        return None if task is None or task.is_submitted else task.request

    def oldest_execution(self) -> int:
        """Return the number of the oldest running execution."""
        return next(iter(self.running))

    def record_start(self, task: TaskRequest, worker: int) -> None:
        """Record that `task` is given to `worker`."""
        self.record(task.execution, history.TaskStarted(self.ctx.steady, task.token, worker))

    def record_outcome(self, task: TaskRequest, outcome: Outcome) -> None:
        """Record the outcome of `task`, and continue its execution."""
        self.record(task.execution, outcome.as_event(self.ctx.steady, task.token))

    def accept_result(self, task: TaskRequest, worker: int, outcome: Outcome) -> None:
        """Handle the first result of `task`."""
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

    def state_entered(self, execution: Execution, state: str, arrival: Transition | None) -> None:
        previous, is_catch = (arrival.source, arrival.is_catch) if arrival else ("", False)
        self.ctx.note(notes.StateEntered(execution.number, state, previous, is_catch))

    def task_scheduled(self, execution: Execution, task: TaskRequest) -> None:
        if self.data.is_vote(task):
            self.ctx.set_timer(("open poll", task.token), 0)
        else:
            self.queue.add(task)

    def task_closed(self, execution: Execution, task: TaskRequest) -> None:
        if self.data.is_vote(task):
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

    # Giving tasks to workers

    def dispatch(self) -> None:
        """Give queued tasks to idle workers."""
        queued = self.queue.tasks
        for worker in list(self.idle) if queued else ():
            if (task := self.queue.take(self.ctx.name_of(worker))) is not None:
                self.record_start(task, worker)
                self.grant_lease(task, worker)
            if not queued:
                break
        if (queued or self.leases) and "check workers" not in self.ctx.timers:
            self.ctx.set_timer("check workers", self._interval)

    def grant_lease(self, task: TaskRequest, worker: int) -> None:
        del self.idle[worker]
        self.leases[worker] = Lease(task, self.ctx.steady)
        self.holders[task.token] = worker
        self.send_assignment(task, worker)
        if task.heartbeat and ("miss heartbeat", task.token) not in self.ctx.timers:
            self.ctx.set_timer(("miss heartbeat", task.token), task.heartbeat)

    def send_assignment(self, task: TaskRequest, worker: int) -> None:
        interval = min(self._interval, task.heartbeat // 2) if task.heartbeat else self._interval
        self.ctx.send(worker, messages.Assign(task, interval, self.oldest_execution()))

    def end_lease(self, worker: int) -> TaskRequest:
        task = self.leases.pop(worker).task
        del self.holders[task.token]
        return task

    def withdraw(self, task: TaskRequest) -> None:
        """Take `task` from the queue or from its worker, because it needs no result any more."""
        self.queue.remove(task)
        if task.heartbeat:
            self.ctx.cancel_timer(("miss heartbeat", task.token))
        if (worker := self.holders.get(task.token)) is not None:
            self.end_lease(worker)
            self.idle[worker] = None
            self.ctx.send(worker, messages.Revoke(task.token))

    # Messages from workers

    def on_heartbeat(self, sender: int, heartbeat: messages.Heartbeat) -> None:
        if self.holders.get(heartbeat.token) == sender:
            lease = self.leases[sender]
            lease.heard_at = self.ctx.steady
            if lease.task.heartbeat:
                self.ctx.set_timer(("miss heartbeat", heartbeat.token), lease.task.heartbeat)

    def on_result(self, sender: int, result: messages.Result) -> None:
        """Accept the first result of a task, even from a worker that was declared dead."""
        if self.holders.get(result.token) == sender:
            self.end_lease(sender)
        if sender not in self.leases:
            self.idle[sender] = None
        if (task := self.open_task(result.token)) is not None:
            self.accept_result(task, sender, result.outcome)
        self.dispatch()

    def on_ready(self, sender: int, ready: messages.Ready) -> None:
        if ready.has_restarted and sender in self.leases:
            self.reclaim(sender, RESTARTED)
        if sender not in self.leases:
            self.idle[sender] = None
        self.dispatch()

    # Failure detection

    def check_workers(self) -> None:
        """Repeat the assignment of a worker that is late, and declare one dead that has missed its heartbeats."""
        now = self.ctx.steady
        for worker, lease in list(self.leases.items()):
            silence = now - lease.heard_at - self._round_trip
            if silence > MISSED_HEARTBEATS * self._interval:
                self.reclaim(worker, "has missed its heartbeats")
            elif silence > 3 * self._interval // 2:
                self.send_assignment(lease.task, worker)
        self._checks += 1
        if self._checks % CHECKS_PER_PING == 0:
            for worker in self.ctx.peers("worker"):
                if self.is_declared_dead(worker):
                    self.ctx.send(worker, messages.Ping())
        self.dispatch()

    def time_until_dead(self, worker: int, next_check: int) -> int:
        """Return the µs until a check declares a silent `worker` dead, if the next check is in `next_check` µs."""
        silence = self.ctx.steady + next_check - self.leases[worker].heard_at - self._round_trip
        checks = max(0, (MISSED_HEARTBEATS * self._interval - silence) // self._interval + 1)
        return next_check + checks * self._interval

    def is_declared_dead(self, worker: int) -> bool:
        """Return whether `worker` gets no tasks until it reports again."""
        return worker not in self.idle and worker not in self.leases

    def reclaim(self, worker: int, reason: str) -> None:
        """Queue the task of `worker` again. This uses none of the attempts that the state's Retry allows."""
        task = self.end_lease(worker)
        self.ctx.note(notes.WorkerLost(worker, task.execution, task.state, reason))
        self.queue.add(task)

    def miss_heartbeat(self, token: str) -> None:
        """Fail a task that no worker has reported on for its HeartbeatSeconds."""
        task = self.open_task(token)
        assert task is not None
        self.record_outcome(task, Outcome(error=HEARTBEAT_TIMEOUT, cause=f"{task.state} missed its heartbeat"))
        self.dispatch()

    # Votes for a `swarmscope:approve` Task

    def open_poll(self, token: str) -> None:
        """Ask all workers to vote. The quorum is the Task's parameter `Quorum`, by default a majority."""
        task = self.open_task(token)
        assert task is not None
        voters = self.ctx.peers("worker")
        quorum = len(voters) // 2 + 1
        if isinstance(task.arguments, dict):
            quorum = task.arguments.get(QUORUM, quorum)
        if not is_integer(quorum) or quorum < 1:
            cause = f"the Quorum of {task.state} must be a whole number from 1, not {describe(quorum)}"
            self.record_outcome(task, Outcome(error=RUNTIME, cause=cause))
            self.dispatch()
            return
        self.record_start(task, self.id)
        self.polls[token] = poll = Poll(task, int(quorum), dict.fromkeys(voters), self._first_reminder)
        self.request_votes(token)
        self.count_votes(poll)

    def request_votes(self, token: str) -> None:
        """Ask the workers that have not voted, and repeat this with exponential backoff."""
        poll = self.polls[token]
        for voter, vote in poll.votes.items():
            if vote is None:
                self.ctx.send(voter, messages.RequestVote(token, poll.task.execution))
        self.ctx.set_timer(("request votes", token), poll.reminder_delay)
        poll.reminder_delay = min(2 * poll.reminder_delay, MAX_REMINDER_DELAY)

    def on_vote(self, sender: int, vote: messages.Vote) -> None:
        poll = self.polls.get(vote.token)
        if poll is not None and sender in poll.votes and poll.votes[sender] is None:
            poll.votes[sender] = vote.approves
            poll.yes += vote.approves
            poll.no += not vote.approves
            self.count_votes(poll)

    def count_votes(self, poll: Poll) -> None:
        """Approve as soon as a quorum has voted yes, and reject as soon as that is impossible."""
        task, voters = poll.task, len(poll.votes)
        if poll.yes >= poll.quorum:
            self.ctx.note(notes.Approved(task.execution, task.token, poll.yes, voters, poll.quorum))
            self.record_outcome(task, Outcome({"Approved": True, "Yes": poll.yes, "No": poll.no}))
        elif voters - poll.no < poll.quorum:
            reason = f"{poll.no} of {plural(voters, 'worker')} voted no, and the quorum is {poll.quorum}"
            self.ctx.note(notes.Rejected(task.execution, reason))
            self.record_outcome(task, Outcome(error=REJECTED, cause=reason))
        self.dispatch()

    def close_poll(self, token: str) -> None:
        self.polls.pop(token, None)
        self.ctx.cancel_timer(("open poll", token))
        self.ctx.cancel_timer(("request votes", token))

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
