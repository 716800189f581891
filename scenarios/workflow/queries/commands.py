"""The commands of the workflow scenario."""

from __future__ import annotations

import json
from collections.abc import Sequence

from engine.base.commands.specs import ArgSpec
from engine.base.errors import CommandError, abbreviate
from engine.base.plural import abbreviate_list
from engine.declarations.decorators import arg, command
from scenarios.workflow.checks.invariants import WorkflowInvariants
from scenarios.workflow.protocol.asl.compiler import definition_from_text
from scenarios.workflow.protocol.asl.execution import Execution, TaskRequest, execution_name, execution_of
from scenarios.workflow.protocol.asl.json_reader import parse_json
from scenarios.workflow.protocol.asl.model import Task
from scenarios.workflow.protocol.asl.resources import CALLBACK_SUFFIX
from scenarios.workflow.protocol.inputs.loading import BUILT_IN, load_definition, machine_name
from scenarios.workflow.protocol.inputs.mocks import Outcome
from scenarios.workflow.protocol.messages import ORCHESTRATOR
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.protocol.params import WorkflowParams
from scenarios.workflow.queries.cluster import orchestrator_of, service_of
from scenarios.workflow.queries.run import WorkflowRun


class FileContents(ArgSpec, frozen=True):
    """The definition in the file that the first argument names.

    The parser reads it into the command, so rewinds and recordings do not depend on the file.
    """

    def derive(self, earlier: Sequence[object]) -> str | None:
        file = str(earlier[0])
        return None if file in BUILT_IN else json.dumps(json.loads(load_definition(file).text), separators=(",", ":"))


_TOKEN = arg("word", "a task token, or an execution that has one waiting task")


class WorkflowCommands(WorkflowInvariants):
    """The commands, as a base class of the scenario."""

    params: WorkflowParams

    @command(
        "redefine order-v2",
        file=arg("word", "a definition file, or a built-in definition"),
        contents=FileContents("", "text", "the definition as JSON; by default it is read from the file"),
    )
    def redefine(self, sim: WorkflowRun, file: str, contents: str = "") -> None:
        """move the running executions to another definition, and start new ones with it"""
        orchestrator = _available_orchestrator(sim)
        definition = definition_from_text(contents, machine_name(file)) if contents else load_definition(file)
        for warning in definition.warnings:  # without positions, because `contents` has lost the file's layout
            sim.warn(f"{definition.name}: {warning.message}")
        by_reason: dict[str, list[str]] = {}
        obstacles = orchestrator.redefine(definition)
        for name, reason in obstacles.items():
            by_reason.setdefault(reason, []).append(name)
        service_of(sim).redefine(orchestrator.data, map(execution_of, obstacles))
        for reason, names in by_reason.items():
            each = "" if len(names) == 1 else "for each, "
            sim.warn(f"{abbreviate_list(names, 10)} cannot move to {definition.name}: {each}{reason}")

    @command("cancel-execution e-1", id=arg("word", "an execution, such as e-1"))
    def cancel_execution(self, sim: WorkflowRun, id: str) -> None:
        """stop a running execution; nothing is compensated"""
        orchestrator = _available_orchestrator(sim)
        orchestrator.cancel(_running_execution(orchestrator, id))

    @command("send-task-success e-1", token=_TOKEN, output=arg("text", "the result as JSON; by default {}"))
    def send_task_success(self, sim: WorkflowRun, token: str, output: str = "{}") -> None:
        """send the callback for a task that waits for its token"""
        orchestrator = _available_orchestrator(sim)
        task = _waiting_task(orchestrator, token, self.params.callback_time)
        orchestrator.call_back(task, Outcome(parse_json(output, "OUTPUT").value))

    @command("send-task-failure e-1 Declined", token=_TOKEN, error=arg("word", "the name of the error"))
    def send_task_failure(self, sim: WorkflowRun, token: str, error: str) -> None:
        """fail a task that waits for its token"""
        orchestrator = _available_orchestrator(sim)
        if not error:
            raise CommandError("the error name is empty; name an error, such as Declined")
        task = _waiting_task(orchestrator, token, self.params.callback_time)
        orchestrator.call_back(task, Outcome(error=error, cause="the callback failed"))


def _available_orchestrator(sim: WorkflowRun) -> Orchestrator:
    lifecycle = sim.lifecycle
    if ORCHESTRATOR in lifecycle.left:
        raise CommandError("the orchestrator has left the run")
    if lifecycle.is_frozen(ORCHESTRATOR):
        raise CommandError("the orchestrator is frozen; thaw it first")
    if not lifecycle.is_alive(ORCHESTRATOR):
        raise CommandError("the orchestrator is down; restart it first")
    return orchestrator_of(sim)


def _running_execution(orchestrator: Orchestrator, text: str) -> int:
    number = execution_of(text.lower())
    if number in orchestrator.running:
        return number
    running = [execution.name for execution in orchestrator.running.values()]
    hint = f"running: {abbreviate_list(running, 5)}" if running else "no execution is running"
    if 0 < number <= orchestrator.started:
        raise CommandError(f"{execution_name(number)} has already ended; {hint}")
    raise CommandError(f"there is no execution {abbreviate(text)!r}; {hint}")


def _waiting_task(orchestrator: Orchestrator, token: str, callback_time: float) -> TaskRequest:
    """Return the task that `token` names, which may be an execution. Raise CommandError unless it waits."""
    execution = orchestrator.running[_running_execution(orchestrator, token)]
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
