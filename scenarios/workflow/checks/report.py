"""The tables that `run` reports. Their times are true times, which the orchestrator's clock may not show."""

from typing import Any

from engine.base.duration import seconds
from scenarios.workflow.protocol.asl.analysis.advice import filter_hint
from scenarios.workflow.protocol.asl.execution import ABORTED, RUNNING, SUCCEEDED
from scenarios.workflow.protocol.data import plan_of
from scenarios.workflow.protocol.inputs.loading import BUILT_IN
from scenarios.workflow.protocol.results import Summary, summarize
from scenarios.workflow.queries.cluster import orchestrator_of
from scenarios.workflow.queries.coverage import unreached
from scenarios.workflow.queries.run import WorkflowRun

MAX_ROWS = 12  # of states, and of transitions

_TIMES = "execution times"  # a table of the meters: the start of each execution and, once it has ended, its end


def record_start(sim: WorkflowRun, number: int) -> None:
    """Record that an execution starts now, and discard the times of those that are no longer listed."""
    times = sim.meters.tables.setdefault(_TIMES, {})
    times[number] = (sim.now,)
    orchestrator = orchestrator_of(sim)
    if len(times) > 2 * (len(orchestrator.histories) + len(orchestrator.ended)):
        for old in [old for old in times if old not in orchestrator.histories and old not in orchestrator.ended]:
            del times[old]


def record_end(sim: WorkflowRun, number: int) -> None:
    """Record that an execution ends now. For the evidence of the run, it is an operation."""
    times = sim.meters.tables[_TIMES]
    times[number] = times[number][0], sim.now
    summary, operations = orchestrator_of(sim).ended[number], sim.operations
    operations.completed = (operations.completed or 0) + (summary.status != ABORTED)
    if summary.failed_fields and not operations.evaluation_error:
        operations.evaluation_error = f"{summary.name}: {next(iter(summary.failed_fields.values()))}"


def duration_of(sim: WorkflowRun, number: int) -> int:
    """Return the duration of an execution that has ended, in µs."""
    times = sim.meters.tables[_TIMES][number]
    return times[-1] - times[0]


def result_tables(sim: WorkflowRun) -> dict[str, list[dict[str, Any]]]:
    """Return the records of each table, for `--json`."""
    return {"executions": execution_records(sim), "unreached": unreached_records(sim)}


def execution_records(sim: WorkflowRun) -> list[dict[str, Any]]:
    """Return the entries of `executions`, in the order in which they started.

    `run --json` lists `executions`, and so does `sim.result_tables()` in Python. With the parameter `executions=0`, the
    list has the running executions and the last 100 that ended, and at most 200 run at once.

    Keys:
        id, definition: Such as `e-1` and `order`.
        status: `SUCCEEDED`, `FAILED`, `TIMED_OUT`, `ABORTED` or `RUNNING`.
        states: The states in the order entered, including those in branches. A retry does not enter its state again.
        output, error, cause: The output, or the error and its cause. None is present while the execution runs.
        generated_input, generated_results: With generated data, the input and the states whose task results were
            generated.
        unknown_result_shapes, hint: If any, the states whose AWS action is unknown, and advice on an error.
        started, ended: Virtual seconds, whatever the orchestrator's clock shows.
    """
    orchestrator = orchestrator_of(sim)
    summaries = {number: summarize(execution) for number, execution in orchestrator.running.items()}
    summaries |= orchestrator.ended
    return [_record(sim, number, summaries[number]) for number in sorted(summaries)]


def _record(sim: WorkflowRun, number: int, summary: Summary) -> dict[str, Any]:
    """Return one entry. An execution that is still running has neither `output` nor `error`."""
    record: dict[str, Any] = {"id": summary.name, "status": summary.status, "states": list(summary.states)}
    if summary.status == SUCCEEDED:
        record["output"] = summary.output
    elif summary.status != RUNNING:
        record |= {"error": summary.error, "cause": summary.cause}
    data = orchestrator_of(sim).data
    if data.generates_input:
        record["generated_input"] = summary.input
    if data.is_generated:
        record["generated_results"] = [state for state in dict.fromkeys(summary.states) if data.generates(state)]
        if unknown := [state for state in record["generated_results"] if data.has_unknown_shape(state)]:
            record["unknown_result_shapes"] = unknown
        if summary.failed_fields and (hint := filter_hint(data.definition, *next(iter(summary.failed_fields)))):
            record["hint"] = hint
    times = sim.meters.tables[_TIMES][number]
    ended = None if summary.status == RUNNING else seconds(times[-1])
    return {**record, "definition": summary.definition, "started": seconds(times[0]), "ended": ended}


def unreached_records(sim: WorkflowRun) -> list[dict[str, str]]:
    """Return the entries of `unreached`: the states, and then the transitions.

    `unreached` lists what no execution has reached in the current definition. An entry has the `type` `state`,
    `transition` or `catch`, a `state`, and for the last two the `next` state.
    """
    states, transitions = unreached(sim)
    return [
        *({"type": "state", "state": state} for state in states),
        *(
            {"type": "catch" if is_catch else "transition", "state": source, "next": target}
            for source, target, is_catch in transitions
        ),
    ]


def result_rows(sim: WorkflowRun) -> dict[str, list[tuple[str, str]]]:
    """Return the text that `run` prints instead of the records of `unreached`, with a hint on how to reach more."""
    states, transitions = unreached(sim)
    arrows = [f"{source} → {target}{' (Catch)' if is_catch else ''}" for source, target, is_catch in transitions]
    rows = []
    for title, entries in (("states", states), ("transitions", arrows)):
        rows += [("" if index else title, entry) for index, entry in enumerate(entries[:MAX_ROWS])]
        if len(entries) > MAX_ROWS:
            rows.append(("", f"… and {len(entries) - MAX_ROWS:,} more; --json lists all"))
    orchestrator = orchestrator_of(sim)
    if rows and orchestrator.data.is_generated:
        if orchestrator.started < (cases := len(plan_of(orchestrator.data).cases)):
            rows.append(("hint", f"-p executions={cases} runs all generated cases"))
    elif rows and sim.params.definition not in BUILT_IN:
        rows.append(("hint", "-p data=generated supplies the input and the task results that you have not set"))
    return {"unreached": rows}
