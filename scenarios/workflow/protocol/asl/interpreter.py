"""Applies one history event to an execution, and runs its states until each thread has to wait.

The interpreter is deterministic and does no work itself. It tells a `Listener` which tasks to run and which timers to
set, and learns their outcomes from later events.
"""

from collections import deque
from collections.abc import Callable, Sequence
from typing import Any, Protocol

from engine.base.duration import SECOND
from engine.base.streams import Stream
from scenarios.workflow.protocol.asl import errors, history, map_items, model
from scenarios.workflow.protocol.asl.analysis.advice import explain
from scenarios.workflow.protocol.asl.aws.execution_ids import execution_arn
from scenarios.workflow.protocol.asl.aws.integrations import ARN_PREFIX
from scenarios.workflow.protocol.asl.dataflow import DataFlow
from scenarios.workflow.protocol.asl.errors import DataLimitError, EvaluationError, StatesError, WorkExhaustedError
from scenarios.workflow.protocol.asl.execution import (
    ABORTED,
    FAILED,
    NO_THREAD,
    NO_VISIT,
    RUNNING,
    SUCCEEDED,
    TIMED_OUT,
    Execution,
    Fork,
    OpenTask,
    TaskRequest,
    Thread,
    TimerKey,
)
from scenarios.workflow.protocol.asl.scope import Scope
from scenarios.workflow.protocol.asl.timestamps import format_timestamp
from scenarios.workflow.protocol.asl.values import check_payload

MAX_STEPS = 25_000  # states and retries in one history, as in AWS; this ends an infinite loop
MAX_TOTAL_STEPS = 500_000  # in all histories of an execution: each iteration of a distributed Map has its own
MAX_WAIT_SECONDS = 2**31 - 1
CANCELLED = "Execution.Cancelled"


class Listener(Protocol):
    """Receives the interpreter's decisions. It must not apply an event from within these methods."""

    def state_entered(self, execution: Execution, state: str, arrival: model.Transition | None) -> None: ...
    def task_scheduled(self, execution: Execution, task: TaskRequest) -> None: ...
    def task_closed(self, execution: Execution, task: TaskRequest) -> None: ...
    def timer_set(self, execution: Execution, key: TimerKey, due: int) -> None: ...
    def timer_cancelled(self, execution: Execution, key: TimerKey) -> None: ...
    def retry_scheduled(self, execution: Execution, state: str, error: StatesError, delay: int) -> None: ...
    def error_caught(self, execution: Execution, state: str, error: StatesError, handler: str) -> None: ...


class SilentListener:
    """Ignores all decisions. A replay uses it, because they were acted on the first time."""

    def _ignore(self, *arguments: Any) -> None:
        pass

    state_entered = task_scheduled = task_closed = timer_set = timer_cancelled = _ignore
    retry_scheduled = error_caught = _ignore


def replay(events: Sequence[history.HistoryEvent]) -> Execution:
    """Rebuild an execution from its history."""
    assert isinstance(events[0], history.ExecutionStarted)
    execution = Execution(events[0])
    for event in events:
        apply_event(execution, event, SilentListener())
    return execution


def apply_event(execution: Execution, event: history.HistoryEvent, listener: Listener) -> None:
    """Advance `execution` by `event`, which must refer to an open task or a running timer if it refers to any."""
    _Interpreter(execution, event.time, listener).apply(event)


class _Interpreter:
    """The work of one event. It is also the `Environment` of the expressions that it evaluates."""

    __slots__ = ("execution", "listener", "now", "ready")

    def __init__(self, execution: Execution, now: int, listener: Listener) -> None:
        self.execution = execution
        self.now = now
        self.listener = listener
        self.ready: deque[Thread] = deque()  # the threads that are about to enter a state

    def apply(self, event: history.HistoryEvent) -> None:
        _EVENT_HANDLERS[type(event)](self, event)
        while self.ready:
            thread = self.ready.popleft()
            if thread.id in self.execution.threads:  # an error in a sibling may have stopped it
                self.enter(thread)

    # Events

    def on_started(self, event: history.ExecutionStarted) -> None:
        self.set_execution_timeout()
        self.spawn(self.execution.definition.start, event.input, None, 0)

    def on_task_started(self, event: history.TaskStarted) -> None:
        task = self.execution.tasks[event.token]
        if task.worker is None and task.request.timeout:
            self.set_timer(self.execution.threads[task.thread], "timeout", task.request.timeout)
        task.worker = event.worker

    def on_task_submitted(self, event: history.TaskSubmitted) -> None:
        task = self.execution.tasks[event.token]
        task.is_submitted = True
        task.result = event.result
        thread = self.execution.threads[task.thread]
        self.set_timer(thread, "callback", event.delay)
        if task.request.heartbeat:
            self.set_timer(thread, "heartbeat", task.request.heartbeat)

    def on_task_succeeded(self, event: history.TaskSucceeded) -> None:
        thread = self.execution.threads[self.execution.tasks[event.token].thread]
        self.attempt(self.finish_task, thread, event.result)

    def on_task_failed(self, event: history.TaskFailed) -> None:
        thread = self.execution.threads[self.execution.tasks[event.token].thread]
        is_reader = isinstance(self.state_of(thread), model.Map)
        self.handle_error(thread, StatesError(errors.ITEM_READER_FAILED if is_reader else event.error, event.cause))

    def on_timer_fired(self, event: history.TimerFired) -> None:
        execution = self.execution
        del execution.timers[event.thread, event.purpose]
        if event.thread == NO_THREAD:
            cause = f"the execution took more than {execution.definition.timeout:,} s"
            self.end(TIMED_OUT, StatesError(errors.TIMEOUT, cause))
            return
        thread = execution.threads[event.thread]
        thread.timers.remove(event.purpose)
        match event.purpose:
            case "wait":
                self.attempt(self.finish_wait, thread)
            case "retry":
                self.attempt(self.begin, thread)
            case "callback":
                self.attempt(self.finish_task, thread, execution.tasks[thread.token].result)
            case "heartbeat":
                self.handle_error(thread, StatesError(errors.HEARTBEAT_TIMEOUT, f"{thread.state} missed its heartbeat"))
            case "timeout":
                self.handle_error(thread, StatesError(errors.TIMEOUT, f"{thread.state} exceeded its timeout"))

    def on_redefined(self, event: history.ExecutionRedefined) -> None:
        self.execution.definition = event.definition
        self.set_execution_timeout()

    def on_aborted(self, event: history.ExecutionAborted) -> None:
        self.end(ABORTED, StatesError(CANCELLED, "the execution was cancelled"))

    # Transitions

    def state_of(self, thread: Thread) -> model.State:
        return self.execution.definition.states[thread.state]

    def attempt(self, step: Callable[..., None], thread: Thread, *arguments: Any) -> None:
        """Run a `step` of the state of `thread`, and handle its error."""
        try:
            step(thread, *arguments)
        except StatesError as error:
            self.handle_error(thread, self.explained(thread, error))

    def explained(self, thread: Thread, error: StatesError) -> StatesError:
        """Return `error` with a cause that says where it arose, if an expression in the state of `thread` raised it."""
        if isinstance(error, EvaluationError):
            self.execution.evaluation_errors += 1
            self.execution.has_exhausted_expression |= isinstance(error, WorkExhaustedError)
            error.cause = explain(error, thread.state, self.execution)
            state = self.state_of(thread)
            handled = [*[one.errors for one in state.retriers], *[one.errors for one in state.catchers]]
            if not any(error.error in names and error.matches(names) for names in handled):
                self.execution.failed_fields.setdefault((state.name, error.field), f"{error.error}: {error.cause}")
        return error

    def enter(self, thread: Thread) -> None:
        execution = self.execution
        execution.predecessors.append(thread.latest_visit)
        thread.visit = thread.latest_visit = len(execution.states)
        execution.states.append(thread.state)
        thread.entered_at = self.now
        thread.retries.clear()
        self.listener.state_entered(execution, thread.state, thread.arrival)
        self.attempt(self.begin, thread)

    def begin(self, thread: Thread) -> None:
        """Start the work of a state, for the first time or for a retry."""
        execution = self.execution
        owner = execution.threads[thread.history]
        owner.steps += 1
        execution.steps += 1
        if execution.steps > MAX_TOTAL_STEPS:
            self.end(FAILED, _step_limit_error("the execution and its iterations", MAX_TOTAL_STEPS))
            return
        if owner.steps > MAX_STEPS:
            if owner.parent != NO_THREAD:
                raise _step_limit_error("an iteration", MAX_STEPS)
            self.end(FAILED, _step_limit_error("the execution", MAX_STEPS))
            return
        state = self.state_of(thread)
        _STATE_HANDLERS[type(state)](self, thread, state, self.input_scope(thread, state))

    def leave(self, thread: Thread, flow: DataFlow, scope: Scope, result: Any, next_state: str) -> None:
        """Compute the output of a state from its `result`, and move to `next_state` or end the thread."""
        output, thread.variables = flow.finish(scope, result)
        if scope.error_output is None:
            self.execution.completed[thread.state] = None
        if next_state:
            thread.arrival = model.Transition(thread.state, next_state, is_catch=scope.error_output is not None)
            self.execution.transitions[thread.arrival] = None
            thread.state = next_state
            thread.input = output
            self.ready.appendleft(thread)
        elif thread.parent != NO_THREAD:
            self.attempt(self.continue_fork, self.end_branch(thread, output))
        else:
            self.execution.output = output
            self.end(SUCCEEDED, last=thread)

    def end(self, status: str, error: StatesError | None = None, last: Thread | None = None) -> None:
        """End the execution. `last` is the main thread, if that caused the end."""
        execution = self.execution
        assert execution.status == RUNNING
        execution.status = status
        if error:
            execution.error, execution.cause = error.error, error.cause
        if last:
            execution.final_visit, execution.final_state = last.latest_visit, last.state
        self.stop_work(next(iter(execution.threads.values())))
        execution.threads.clear()
        self.cancel_execution_timeout()

    # States

    def begin_pass(self, thread: Thread, state: model.Pass, scope: Scope) -> None:
        result = state.result(scope) if state.result else state.flow.arguments_in(scope)
        self.leave(thread, state.flow, scope, result, state.next)

    def begin_succeed(self, thread: Thread, state: model.Succeed, scope: Scope) -> None:
        self.leave(thread, state.flow, scope, scope.data, "")

    def begin_fail(self, thread: Thread, state: model.Fail, scope: Scope) -> None:
        raise StatesError(state.error(scope) if state.error else None, state.cause(scope) if state.cause else None)

    def begin_choice(self, thread: Thread, state: model.Choice, scope: Scope) -> None:
        chosen = next((rule for rule in state.rules if rule.condition(scope)), state)
        if not chosen.next:
            cause = f"no rule of {state.name} matches, and it has no Default"
            self.execution.failed_fields[state.name, "Choices"] = f"{errors.NO_CHOICE_MATCHED}: {cause}"
            raise StatesError(errors.NO_CHOICE_MATCHED, cause)
        self.leave(thread, chosen.flow, scope, scope.data, chosen.next)

    def begin_wait(self, thread: Thread, state: model.Wait, scope: Scope) -> None:
        if state.until:
            delay = max(0, state.until(scope) - self.now)
            if delay > MAX_WAIT_SECONDS * SECOND:
                raise StatesError(errors.RUNTIME, f"{state.name} would wait more than {MAX_WAIT_SECONDS:,} s")
            self.set_timer(thread, "wait", delay)
        elif state.seconds:
            self.set_timer(thread, "wait", state.seconds(scope) * SECOND)

    def finish_wait(self, thread: Thread) -> None:
        state = self.state_of(thread)
        scope = self.input_scope(thread, state)
        self.leave(thread, state.flow, scope, scope.data, state.next)

    def begin_task(self, thread: Thread, state: model.Task, scope: Scope) -> None:
        timeout = state.timeout(scope) * SECOND if state.timeout else 0
        heartbeat = state.heartbeat(scope) * SECOND if state.heartbeat else 0
        self.schedule_task(thread, state.resource, state.flow.arguments_in(scope), timeout, heartbeat)

    def schedule_task(
        self, thread: Thread, resource: str, arguments: Any, timeout: int = 0, heartbeat: int = 0
    ) -> None:
        execution = self.execution
        thread.token = token = self.next_token()
        execution.tasks_scheduled += 1
        invocation = execution.invocations.get(thread.state, 0)
        execution.invocations[thread.state] = invocation + 1
        request = TaskRequest(
            token, execution.number, thread.state, resource, arguments, thread.visit, invocation, timeout, heartbeat
        )
        execution.tasks[token] = OpenTask(request, thread.id)
        self.listener.task_scheduled(execution, request)

    def next_token(self) -> str:
        return f"{self.execution.name}.{self.execution.tasks_scheduled + 1}"

    def finish_task(self, thread: Thread, result: Any) -> None:
        self.stop_work(thread)
        state = self.state_of(thread)
        if isinstance(state, model.Map):
            scope = self.input_scope(thread, state)
            self.fork_map(thread, state, scope, map_items.items_read(state, scope, result))
            return
        try:
            check_payload(result)
        except DataLimitError as error:
            raise StatesError(error.error, f"the result of {state.name} is too large: {error.cause}") from None
        if state.name in self.execution.definition.error_path:
            self.execution.compensations.append(state.name)
        self.leave(thread, state.flow, self.scope(thread), result, state.next)

    # Parallel and Map

    def begin_parallel(self, thread: Thread, state: model.Parallel, scope: Scope) -> None:
        arguments = state.flow.arguments_in(scope)
        self.fork(thread, [(start, arguments) for start in state.starts], 0, None)

    def begin_map(self, thread: Thread, state: model.Map, scope: Scope) -> None:
        if reader := state.reader:
            self.schedule_task(thread, reader.resource, reader.arguments(scope) if reader.arguments else {})
        else:
            self.fork_map(thread, state, scope, state.items(scope))

    def fork_map(self, thread: Thread, state: model.Map, scope: Scope, items: list[Any]) -> None:
        inputs = map_items.iteration_inputs(state, scope, items)
        limit = state.max_concurrency(scope) if state.max_concurrency else 0
        tolerated = map_items.tolerated_failures(state, scope, len(inputs))
        self.fork(thread, [(state.start, input) for input in inputs], limit, tolerated)

    def fork(self, thread: Thread, branches: list[tuple[str, Any]], limit: int, tolerated: float | None) -> None:
        thread.fork = Fork(branches[::-1], [None] * len(branches), limit or len(branches), tolerated)
        self.continue_fork(thread)

    def continue_fork(self, thread: Thread) -> None:
        """Start the branches that the limit allows. If all have ended, leave the state."""
        fork = thread.fork
        assert fork is not None
        if fork.failures > (fork.tolerated or 0):
            cause = f"{fork.failures} of the {len(fork.results)} iterations of {thread.state} failed"
            raise StatesError(errors.FAILURE_THRESHOLD, cause)
        while fork.pending and len(fork.running) < fork.limit:
            index = len(fork.results) - len(fork.pending)
            start, input = fork.pending.pop()
            fork.running[self.spawn(start, input, thread, index)] = None
        if fork.running:
            return
        thread.fork = None
        state = self.state_of(thread)
        result = fork.results
        if isinstance(state, model.Map) and state.writer:
            result = map_items.map_result(state, self.input_scope(thread, state), result)
        self.leave(thread, state.flow, self.scope(thread), result, state.next)

    def spawn(self, start: str, input: Any, parent: Thread | None, index: int) -> int:
        """Create a thread and return its id. It can read the variables of its `parent`, but not change them."""
        execution = self.execution
        execution.threads_started += 1
        id = execution.threads_started
        if parent is None:
            thread = Thread(id, NO_THREAD, index, start, input, {}, NO_VISIT, history=id)
        else:
            state = self.state_of(parent)
            owner = id if isinstance(state, model.Map) and state.is_distributed else parent.history
            thread = Thread(id, parent.id, index, start, input, parent.variables, parent.latest_visit, history=owner)
        execution.threads[thread.id] = thread
        self.ready.append(thread)
        return thread.id

    def end_branch(self, thread: Thread, result: Any) -> Thread:
        """Store the `result` of a branch, and return its parent."""
        del self.execution.threads[thread.id]
        parent = self.execution.threads[thread.parent]
        assert parent.fork is not None
        del parent.fork.running[thread.id]
        parent.fork.results[thread.index] = result
        parent.latest_visit = thread.latest_visit
        return parent

    # Errors

    def handle_error(self, thread: Thread, error: StatesError) -> None:
        """Retry the state, follow a catcher, or fail the thread."""
        self.stop_work(thread)
        state = self.state_of(thread)
        if self.retry(thread, state, error):
            return
        catcher = next((catcher for catcher in state.catchers if error.matches(catcher.errors)), None)
        if catcher is None:
            self.fail(thread, error)
            return
        self.listener.error_caught(self.execution, state.name, error, catcher.next)
        scope = self.scope(thread)
        scope.error_output = error.output
        try:
            self.leave(thread, catcher.flow, scope, scope.error_output, catcher.next)
        except StatesError as catcher_error:
            self.fail(thread, self.explained(thread, catcher_error))

    def retry(self, thread: Thread, state: model.State, error: StatesError) -> bool:
        """Schedule a retry if the first retrier that matches has attempts left. Return whether it did."""
        for index, retrier in enumerate(state.retriers):
            if not error.matches(retrier.errors):
                continue
            retries, interval = thread.retries.get(index, (0, retrier.interval))
            if retries >= retrier.max_attempts:
                return False
            interval = min(interval, retrier.max_delay)
            thread.retries[index] = retries + 1, interval * retrier.backoff_rate
            delay = round(interval * SECOND * (self.random().uniform() if retrier.has_jitter else 1))
            self.listener.retry_scheduled(self.execution, state.name, error, delay)
            self.set_timer(thread, "retry", delay)
            return True
        return False

    def fail(self, thread: Thread, error: StatesError) -> None:
        """Pass an unhandled error to the enclosing state, or fail the execution."""
        if thread.parent == NO_THREAD:
            self.end(FAILED, error, thread)
            return
        parent = self.end_branch(thread, error.output)
        assert parent.fork is not None
        if parent.fork.tolerated is None:
            self.handle_error(parent, error)
        else:
            parent.fork.failures += 1
            self.attempt(self.continue_fork, parent)

    def stop_work(self, thread: Thread) -> None:
        """Close the task, the timers and the branches of the state of `thread`."""
        execution = self.execution
        if thread.token:
            self.listener.task_closed(execution, execution.tasks.pop(thread.token).request)
            thread.token = ""
        while thread.timers:
            key = thread.id, thread.timers.pop()
            del execution.timers[key]
            self.listener.timer_cancelled(execution, key)
        if thread.fork:
            for branch in thread.fork.running:
                self.stop_work(execution.threads.pop(branch))
            thread.fork = None

    # Timers

    def set_timer(self, thread: Thread, purpose: str, delay: int) -> None:
        thread.timers.append(purpose)
        self.execution.timers[thread.id, purpose] = self.now + delay
        self.listener.timer_set(self.execution, (thread.id, purpose), self.now + delay)

    def set_execution_timeout(self) -> None:
        execution = self.execution
        self.cancel_execution_timeout()
        if execution.definition.timeout:
            due = execution.timers[NO_THREAD, "timeout"] = execution.started_at + execution.definition.timeout * SECOND
            self.listener.timer_set(execution, (NO_THREAD, "timeout"), due)

    def cancel_execution_timeout(self) -> None:
        if self.execution.timers.pop((NO_THREAD, "timeout"), None) is not None:
            self.listener.timer_cancelled(self.execution, (NO_THREAD, "timeout"))

    # The environment of expressions

    def scope(self, thread: Thread) -> Scope:
        return Scope(self, thread.id, thread.input, thread.variables)

    def input_scope(self, thread: Thread, state: model.State) -> Scope:
        """Return a scope whose data is the effective input of `state`."""
        scope = self.scope(thread)
        state.flow.select_input(scope)
        return scope

    def random(self) -> Stream:
        return self.execution.random()

    def context(self, scope: Scope) -> dict[str, Any]:
        execution = self.execution
        thread = execution.threads[scope.thread]
        machine = execution.definition.name
        context: dict[str, Any] = {
            "Execution": {
                "Id": execution_arn(execution),
                "Input": execution.input,
                "Name": execution.name,
                "RoleArn": "arn:aws:iam::123456789012:role/swarmscope",
                "StartTime": format_timestamp(execution.started_at),
                "RedriveCount": 0,
            },
            "State": {"EnteredTime": format_timestamp(thread.entered_at), "Name": thread.state},
            "StateMachine": {"Id": f"{ARN_PREFIX}:stateMachine:{machine}", "Name": machine},
        }
        state = self.state_of(thread)
        if isinstance(state, (model.Task, model.Parallel, model.Map)):
            context["State"]["RetryCount"] = sum([retries for retries, _ in thread.retries.values()])
        if isinstance(state, model.Task):
            context["Task"] = {"Token": self.next_token()}
        if scope.item is not None:
            context["Map"] = {"Item": {"Index": scope.item[0], "Value": scope.item[1]}}
        return context


def _step_limit_error(subject: str, limit: int) -> StatesError:
    return StatesError(errors.RUNTIME, f"{subject} reached the limit of {limit:,} states and retries")


_EVENT_HANDLERS: dict[type, Callable[[_Interpreter, Any], None]] = {
    history.ExecutionStarted: _Interpreter.on_started,
    history.TaskStarted: _Interpreter.on_task_started,
    history.TaskSubmitted: _Interpreter.on_task_submitted,
    history.TaskSucceeded: _Interpreter.on_task_succeeded,
    history.TaskFailed: _Interpreter.on_task_failed,
    history.TimerFired: _Interpreter.on_timer_fired,
    history.ExecutionRedefined: _Interpreter.on_redefined,
    history.ExecutionAborted: _Interpreter.on_aborted,
}
_STATE_HANDLERS: dict[type, Callable[[_Interpreter, Thread, Any, Scope], None]] = {
    model.Task: _Interpreter.begin_task,
    model.Choice: _Interpreter.begin_choice,
    model.Parallel: _Interpreter.begin_parallel,
    model.Map: _Interpreter.begin_map,
    model.Wait: _Interpreter.begin_wait,
    model.Pass: _Interpreter.begin_pass,
    model.Succeed: _Interpreter.begin_succeed,
    model.Fail: _Interpreter.begin_fail,
}
