"""Decides whether a running execution can move to another definition."""

from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.execution import Execution


def migration_obstacle(execution: Execution, definition: Definition) -> str:
    """Return why `execution` cannot move to `definition`, or an empty string if it can.

    Only the states that it is in must be compatible. Those that it has left no longer matter.
    """
    for name in dict.fromkeys([thread.state for thread in execution.threads.values()]):
        if difference := _difference(execution.definition.states[name], definition.states.get(name)):
            return f"it is in the state {name}, which {difference}"
    return ""


def _difference(old: model.State, new: model.State | None) -> str:
    if new is None:
        return "the new definition does not have"
    if new.type != old.type:
        return f"changes from {old.type} to {new.type}"
    if (new.parent, new.branch) != (old.parent, old.branch):
        return "moves to another branch"
    if isinstance(old, model.Task) and isinstance(new, model.Task) and new.resource != old.resource:
        return "changes its Resource"
    if len(new.branches()) != len(old.branches()):
        return "changes its number of branches"
    if isinstance(old, model.Map) and new.branches() != old.branches():
        return "changes the first state of its iterations"
    return ""
