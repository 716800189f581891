"""The texts of the main view: the list of executions, the history of one, and the details of a state."""

from collections import Counter
from itertools import islice

from engine.base.duration import SECOND
from engine.base.errors import abbreviate
from engine.base.plural import abbreviate_list, plural
from engine.base.tone import Tone
from engine.base.viewdata.main_view import Words
from scenarios.workflow.checks.report import duration_of
from scenarios.workflow.commentary.headlines import activity
from scenarios.workflow.protocol.asl import history, model
from scenarios.workflow.protocol.asl.execution import SUCCEEDED, Execution
from scenarios.workflow.protocol.asl.values import as_text
from scenarios.workflow.protocol.notes import long_duration
from scenarios.workflow.protocol.orchestrator import Orchestrator
from scenarios.workflow.protocol.results import Summary
from scenarios.workflow.queries import counters
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.coverage import unreached, was_taken
from scenarios.workflow.queries.run import WorkflowRun
from scenarios.workflow.screen.graph import active_threads, critical_path, outline_of

MAX_LINES = 12
LIST_WIDTH = 56  # the title is padded to it, so that the history beside the list does not move
MAX_VALUE_LENGTH = 160

_Line = tuple[str, Tone]
_NESTED_FIELDS = ("Type", *model.BRANCH_FIELDS)


def _brief(value: object) -> str:
    return abbreviate(as_text(value), MAX_VALUE_LENGTH)


def execution_list(sim: WorkflowRun) -> Words:
    """List what was never reached, the running executions, oldest first, and then the latest that have ended."""
    orchestrator = orchestrator_of(sim)
    lines = _unreached_lines(sim) if orchestrator.ended else []
    running = islice(orchestrator.running.values(), MAX_LINES - len(lines))
    lines += [_running_line(sim, execution) for execution in running]
    latest = islice(reversed(orchestrator.ended.items()), MAX_LINES - len(lines))
    lines += [_ended_line(summary, duration_of(sim, number)) for number, summary in latest]
    state = "running" if sim.is_up(orchestrator.id) else "waiting"
    return Words(f"Executions: {len(orchestrator.running):,} {state}".ljust(LIST_WIDTH), tuple(lines))


def _unreached_lines(sim: WorkflowRun) -> list[_Line]:
    states, transitions = unreached(sim)
    counts = [plural(len(found), noun) for noun, found in (("state", states), ("transition", transitions)) if found]
    return [(f"Never reached: {', '.join(counts)}", "dim")] if counts else []


def _running_line(sim: WorkflowRun, execution: Execution) -> _Line:
    threads = list(active_threads(execution))
    parts = [f"{thread.state} {activity(sim, execution, thread)}" for thread in threads[:2]]
    more = f" and {len(threads) - 2:,} more" if len(threads) > 2 else ""
    definition = execution.definition
    older = "" if definition.text == orchestrator_of(sim).definition.text else f" (still on {definition.name})"
    tone: Tone = "warn" if older or threads[0].state in definition.error_path else "plain"
    return f"● {execution.name}  {', '.join(parts)}{more}{older}", tone


def status_text(summary: Summary) -> str:
    """Return how an execution has ended, as in `timed out`."""
    return summary.status.lower().replace("_", " ")


def _ended_line(summary: Summary, duration: int) -> _Line:
    took = long_duration(duration)
    if summary.status == SUCCEEDED:
        return f"✓ {summary.name}  succeeded after {took}", "good"
    error = f": {summary.error}" if summary.error else ""
    return f"✗ {summary.name}  {status_text(summary)} after {took}{error}", "bad"


def history_list(sim: WorkflowRun) -> Words:
    """List the latest history events of the oldest running execution, or else the result of the latest execution."""
    orchestrator = orchestrator_of(sim)
    if not orchestrator.histories:
        return _result(orchestrator)
    number, events = next(iter(orchestrator.histories.items()))
    lines = [
        (f"{event.time / SECOND:,.2f}s  {_describe(sim, event)}{_origin(orchestrator, event)}", _tone(event))
        for event in events[: -MAX_LINES - 1 : -1]
    ]
    return Words(f"History of e-{number}: {plural(len(events), 'event')}, newest first", tuple(lines))


def _result(orchestrator: Orchestrator) -> Words:
    summary = next(reversed(orchestrator.ended.values()), None)
    if summary is None:
        return Words("History", (("No execution has started.", "dim"),))
    outcome = (
        f"Output: {_brief(summary.output)}" if summary.status == SUCCEEDED else _brief(summary.cause or "No cause.")
    )
    lines: list[_Line] = [(outcome, "plain"), (f"States: {abbreviate_list(summary.states, 20)}", "dim")]
    if orchestrator.data.generates_input:
        lines.append((f"Generated input: {_brief(summary.input)}", "dim"))
    return Words(f"Result of {summary.name}", tuple(lines))


def _origin(orchestrator: Orchestrator, event: history.HistoryEvent) -> str:
    """Return a mark for an event whose data is generated, or an empty string."""
    if isinstance(event, history.ExecutionStarted):
        return " (generated input)" if orchestrator.data.generates_input else ""
    return " (generated)" if isinstance(event, history.TaskOutcome) and event.is_generated else ""


def _tone(event: history.HistoryEvent) -> Tone:
    return "warn" if isinstance(event, history.TaskFailed) else "plain"


def _describe(sim: WorkflowRun, event: history.HistoryEvent) -> str:
    match event:
        case history.ExecutionStarted() | history.ExecutionRedefined():
            detail = event.definition.name
        case history.TaskStarted():
            detail = f"{event.token} on {sim.names[event.worker]}"
        case history.TaskFailed():
            detail = f"{event.token}: {event.error}"
        case history.TaskSucceeded() | history.TaskSubmitted():
            detail = event.token
        case history.TimerFired():
            detail = event.purpose
        case _:
            detail = ""
    return f"{type(event).__name__} {detail}"


def detail(sim: WorkflowRun, key: str) -> Words | None:
    """Return the counts, the executions and the fields of the selected state."""
    orchestrator = orchestrator_of(sim)
    names = {f"state {position + 1}": name for name, position in outline_of(orchestrator.definition).positions.items()}
    if key not in names:
        return None
    state = orchestrator.definition.states[names[key]]
    visits, errors = (counter.per(state.name).value(sim) for counter in (counters.VISITS, counters.ERRORS))
    place = ", on the critical path" if state.name in critical_path(sim) else ""
    lines: list[_Line] = [(f"entered {plural(visits, 'time')}, {plural(errors, 'error')} handled{place}", "plain")]
    untaken = [step.target + " (Catch)" * step.is_catch for step in state.transitions() if not was_taken(sim, step)]
    if untaken and orchestrator.ended:
        lines.append((f"never led to {abbreviate_list(untaken, 5)}", "plain"))
    if orchestrator.data.generates(state.name):
        lines.append((_generated_outcome(sim, state), "plain"))
    here = Counter(
        f"{execution.name} {activity(sim, execution, thread)}"
        for execution in orchestrator.running.values()
        for thread in active_threads(execution)
        if thread.state == state.name
    )
    lines += [(text if times == 1 else f"{text} (×{times:,})", "accent") for text, times in islice(here.items(), 4)]
    lines += [(f"{name}: {_brief(value)}", "dim") for name, value in state.source.items() if name not in _NESTED_FIELDS]
    return Words(f"{state.name} ({state.type})", tuple(lines))


def _generated_outcome(sim: WorkflowRun, state: model.State) -> str:
    """Describe the first outcome of a task in the latest execution."""
    orchestrator = orchestrator_of(sim)
    number = max(1, orchestrator.started)
    outcome = orchestrator.data.generated_outcome(sim.seed, number, state.name, 0)
    if outcome.error:
        return f"generated error for e-{number}: {outcome.error}"
    return f"generated result for e-{number}: {_brief(outcome.result)}"
