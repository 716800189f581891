"""Builds the state graph of the main view. The branches of a Parallel or a Map are drawn in line, after that state."""

from collections.abc import Iterator
from functools import lru_cache
from itertools import islice, pairwise
from typing import NamedTuple

from engine.base.tone import Tone
from engine.base.viewdata.main_view import GraphEdge, GraphNode, GraphToken, StateGraph, TokenStatus
from scenarios.workflow.checks.theory import ideal_execution
from scenarios.workflow.protocol.asl import model
from scenarios.workflow.protocol.asl.compiler import Definition
from scenarios.workflow.protocol.asl.execution import SUCCEEDED, Execution, Thread
from scenarios.workflow.protocol.asl.model import Transition
from scenarios.workflow.protocol.asl.resources import APPROVE
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of, stopped_agent
from scenarios.workflow.queries.coverage import was_entered, was_taken
from scenarios.workflow.queries.run import WorkflowRun

PAGE_STATES = 40  # a larger definition is shown one page at a time
RECENT_SUMMARIES = 20

_KINDS = {"Task": "", "Parallel": "fork", "Succeed": "✓", "Fail": "✗"}
_TONES: dict[str, Tone] = {"Succeed": "good", "Fail": "bad"}


class Outline(NamedTuple):
    """The order of the states, in which only loops lead backwards, and the edges as (source, target, is error)."""

    positions: dict[str, int]
    edges: tuple[tuple[str, str, bool], ...]


@lru_cache(maxsize=8)
def outline_of(definition: Definition) -> Outline:
    """Return the outline of `definition`. The order is the reverse postorder of a depth-first search."""
    targets = {name: dict(_targets(definition, state)) for name, state in definition.states.items()}
    finished: list[str] = []
    seen: set[str] = set()
    for root in (definition.start, *definition.states):  # a state after a branch that always fails has no edge
        finished += model.reverse_postorder(root, lambda name: list(targets[name]), seen)
    edges = tuple([(name, target, is_error) for name in finished for target, is_error in targets[name].items()])
    return Outline({name: position for position, name in enumerate(finished)}, edges)


def _targets(definition: Definition, state: model.State) -> Iterator[tuple[str, bool]]:
    normal = state.branches() or tuple(state.successors())
    if not normal and not isinstance(state, model.Fail):  # the end of a branch leads to what follows its parent
        enclosing = state
        while enclosing.parent and not enclosing.next:
            enclosing = definition.states[enclosing.parent]
        normal = tuple(enclosing.successors())
    yield from ((target, False) for target in normal)
    yield from ((catcher.next, True) for catcher in state.catchers if catcher.next not in normal)


def critical_path(sim: WorkflowRun) -> tuple[str, ...]:
    """Return the critical path of the latest successful execution or, if there is none, of the ideal execution."""
    orchestrator = orchestrator_of(sim)
    for summary in islice(reversed(orchestrator.ended.values()), RECENT_SUMMARIES):
        if summary.status == SUCCEEDED and summary.definition == orchestrator.definition.name:
            return summary.critical_path
    return ideal_execution(sim).execution.critical_path()


def active_threads(execution: Execution) -> Iterator[Thread]:
    """Yield the threads of `execution` that are not just waiting for their branches."""
    return (thread for thread in execution.threads.values() if thread.fork is None)


def thread_status(sim: WorkflowRun, thread: Thread) -> TokenStatus:
    """Return what `thread` is doing in its state."""
    if stopped_agent(sim, thread) is not None:
        return "waiting"
    if thread.token in orchestrator_of(sim).queue.tasks:
        return "queued"
    if "retry" in thread.timers:
        return "retrying"
    return "waiting" if "wait" in thread.timers or "callback" in thread.timers else "running"


def state_graph(sim: WorkflowRun) -> StateGraph:
    """Return the graph of the current definition, with a token for every thread of every running execution."""
    orchestrator = orchestrator_of(sim)
    definition = orchestrator.definition
    outline = outline_of(definition)
    tokens: dict[str, list[GraphToken]] = {}
    for execution in orchestrator.running.values():
        for thread in active_threads(execution):
            tokens.setdefault(thread.state, []).append(GraphToken(execution.number, thread_status(sim, thread)))
    latest = next(reversed(orchestrator.ended.values()), None)
    candidates = (*tokens, *(latest.states[-1:] if latest else ()), definition.start)
    focus = next(outline.positions[name] for name in candidates if name in outline.positions)
    first = focus - focus % PAGE_STATES
    page = {name: index for index, name in enumerate(islice(outline.positions, first, first + PAGE_STATES))}
    path = critical_path(sim)
    critical_states, critical_edges = set(path), set(pairwise(path))
    marks_unreached = bool(orchestrator.ended)  # before that, nearly everything would be marked
    nodes = [
        GraphNode(
            key=f"state {first + index + 1}",
            label=name,
            kind=_kind(definition.states[name]),
            tokens=tuple(tokens.get(name, ())),
            visits=counters.VISITS.per(name).value(sim),
            tone=_TONES.get(definition.states[name].type, "plain"),
            is_critical=name in critical_states,
            is_error_path=name in definition.error_path,
            event=int(counters.LAST_VISIT.per(name).value(sim, 0)),
            is_unreached=marks_unreached and not was_entered(sim, name),
        )
        for name, index in page.items()
    ]
    edges = [
        GraphEdge(
            page[source],
            page[target],
            is_error,
            is_critical=(source, target) in critical_edges,
            is_unreached=marks_unreached and not _was_followed(sim, definition, Transition(source, target, is_error)),
        )
        for source, target, is_error in outline.edges
        if source in page and target in page
    ]
    title = f"{definition.name} (generated data)" if orchestrator.data.is_generated else definition.name
    return StateGraph(title, tuple(nodes), tuple(edges), focus - first, len(outline.positions) - len(page))


def _was_followed(sim: WorkflowRun, definition: Definition, edge: Transition) -> bool:
    """Return whether an execution has followed an edge, which may also lead into a branch or out of one."""
    source, target = definition.states[edge.source], definition.states[edge.target]
    if target.parent == source.name:
        return was_entered(sim, target.name)
    enclosing = source
    while enclosing.parent != target.parent:
        enclosing = definition.states[enclosing.parent]
    return was_entered(sim, source.name) and was_taken(sim, edge._replace(source=enclosing.name))


def _kind(state: model.State) -> str:
    if isinstance(state, model.Task) and state.resource == APPROVE:
        return "vote"
    return _KINDS.get(state.type, state.type.lower())
