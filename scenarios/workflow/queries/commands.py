"""Finds the orchestrator, the execution or the task that a command needs, or says why the command cannot run."""

from engine.base.errors import CommandError, abbreviate
from engine.base.plural import abbreviate_list
from scenarios.workflow.protocol.asl.execution import Execution, TaskRequest, execution_name, execution_of
from scenarios.workflow.protocol.asl.model import Task
from scenarios.workflow.protocol.asl.resources import CALLBACK_SUFFIX
from scenarios.workflow.protocol.messages import ORCHESTRATOR
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun


def available_orchestrator(sim: WorkflowRun) -> Orchestrator:
    """Return the orchestrator. Raise CommandError if it cannot act on a command."""
    lifecycle = sim.lifecycle
    if ORCHESTRATOR in lifecycle.left:
        raise CommandError("the orchestrator has left the run")
    lifecycle.require_up(ORCHESTRATOR)
    return orchestrator_of(sim)


def running_execution(orchestrator: Orchestrator, text: str) -> int:
    """Return the number of the execution that `text` names. Raise CommandError unless it is running."""
    number = execution_of(text.lower())
    if number in orchestrator.running:
        return number
    running = [execution.name for execution in orchestrator.running.values()]
    hint = f"running: {abbreviate_list(running, 5)}" if running else "no execution is running"
    if 0 < number <= orchestrator.started:
        raise CommandError(f"{execution_name(number)} has already ended; {hint}")
    raise CommandError(f"there is no execution {abbreviate(text)!r}; {hint}")


def waiting_task(orchestrator: Orchestrator, token: str, callback_time: float) -> TaskRequest:
    """Return the task that `token` names, which may be an execution. Raise CommandError unless it waits."""
    execution = orchestrator.running[running_execution(orchestrator, token)]
    waiting = {name: task.request for name, task in execution.tasks.items() if task.is_submitted}
    if token in waiting:
        return waiting[token]
    if not waiting:
        raise CommandError(_why_no_task_waits(execution, callback_time))
    if token in execution.tasks and (request := execution.tasks[token].request).waits_for_callback:
        raise CommandError(_too_early(request))
    if len(waiting) > 1 or "." in token:
        raise CommandError(
            f"{token} does not identify a waiting task; use one of the tokens {abbreviate_list(list(waiting), 5)}"
        )
    return next(iter(waiting.values()))


def _why_no_task_waits(execution: Execution, callback_time: float) -> str:
    states = [
        name
        for name, state in execution.definition.states.items()
        if isinstance(state, Task) and state.resource.endswith(CALLBACK_SUFFIX)
    ]
    started = [task.request for task in execution.tasks.values() if task.request.waits_for_callback]
    if not states and not started:
        reason = f"its definition needs a Task whose Resource ends in {CALLBACK_SUFFIX}"
    elif not callback_time:
        reason = "with callback_time=0 a task gets its callback at once, so set a longer callback_time"
    elif started:
        return _too_early(started[0])
    else:
        reason = f"send it while the execution is in a state that waits: {abbreviate_list(states, 5)}"
    return f"no task of {execution.name} waits for a callback; {reason}"


def _too_early(task: TaskRequest) -> str:
    return (
        f"the task {task.state} ({task.token}) does not wait for its callback yet; "
        "send it later, after a worker has finished the task"
    )
