"""The states and the transitions of the current definition that no execution has reached."""

from engine.declarations.counters import Count
from scenarios.workflow.protocol import notes
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.run import WorkflowRun


def _counter(source: str, target: str, is_catch: bool) -> Count:
    return (counters.CAUGHT if is_catch else counters.MOVED).per(f"{source}\n{target}")


def count_transition(sim: WorkflowRun, note: notes.StateEntered) -> None:
    """Count the transition by which a state was entered."""
    if note.previous:
        _counter(note.previous, note.state, note.is_catch).add(sim)


def was_entered(sim: WorkflowRun, state: str) -> bool:
    """Return whether any execution has entered `state`."""
    return counters.VISITS.per(state).value(sim) > 0


def was_taken(sim: WorkflowRun, transition: Transition) -> bool:
    """Return whether any execution has taken `transition`."""
    return _counter(*transition).value(sim) > 0


def unreached(sim: WorkflowRun) -> tuple[list[str], list[Transition]]:
    """Return the states that were never entered and the transitions that were never taken, in definition order."""
    states = orchestrator_of(sim).definition.states
    return (
        [name for name in states if not was_entered(sim, name)],
        [step for state in states.values() for step in state.transitions() if not was_taken(sim, step)],
    )
