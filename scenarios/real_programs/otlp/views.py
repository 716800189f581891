"""The main view (a list of spans), the agent rows, the status line and the results."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from msgspec.structs import asdict

from engine.base.plural import plural
from engine.base.viewdata.main_view import StageView
from engine.base.viewdata.panes import AgentRow, Column, Headline
from engine.declarations.agent import Agent
from engine.views.memoize import memoize
from engine.views.rows import row_of
from scenarios.real_programs.blind_spots import blind_spot_notes, blind_spot_records, blind_spot_rows
from scenarios.real_programs.continuation.scenario import history_notes
from scenarios.real_programs.otlp import counters
from scenarios.real_programs.otlp.run import OtlpRun
from scenarios.real_programs.otlp.spans import ROLES, receiver_of

MAX_PRINTED_ROWS = 20

COLUMNS = (
    Column("calls", "calls", align="right", width=6, help="calls that it received"),
    Column("errors", "errors", align="right", width=6, help="those that failed"),
)


def agent_row(sim: OtlpRun, agent: Agent) -> AgentRow:
    calls, errors = _totals_by_callee(sim)
    cells = {"calls": f"{calls[agent.id]:,}", "errors": f"{errors[agent.id]:,}"} if agent.role in ROLES else {}
    return row_of(sim, agent, agent.role, cells)


@memoize()
def _totals_by_callee(sim: OtlpRun) -> tuple[Counter[int], Counter[int]]:
    receiver = receiver_of(sim)
    calls: Counter[int] = Counter()
    errors: Counter[int] = Counter()
    for (caller, callee), count in receiver.call_counts.items():
        calls[callee] += count
        errors[callee] += receiver.error_counts[caller, callee]
    return calls, errors


# The main view


def main_view(sim: OtlpRun) -> StageView:
    placeholder = (
        "No spans yet. Start your program with these variables:",
        f"OTEL_EXPORTER_OTLP_ENDPOINT={receiver_of(sim).endpoint.removesuffix('/v1/traces')}",
        "OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf",
        "OTEL_SERVICE_NAME=my-agents",
    )
    spans = sim.calls.view(
        sim.now,
        sim.attachments,
        noun="span",
        notes=(*history_notes(sim), *blind_spot_notes(sim)),
        placeholder=placeholder,
        has_internal=counters.INTERNAL_SPANS.value(sim) > 0,
    )
    return StageView("Traces", (spans,))


def headlines(sim: OtlpRun) -> Iterator[Headline]:
    if spans := counters.SPANS.value(sim):
        counts = f"{plural(spans, 'span')}, {plural(counters.CALLS.value(sim), 'call')}"
        yield Headline((f"Received {counts}", counts), "plain", 20)
    else:
        yield Headline((f"Waiting for traces at {receiver_of(sim).endpoint}", "Waiting for traces"), "plain", 20)


# Results


def result_tables(sim: OtlpRun) -> dict[str, Sequence[Mapping[str, Any]]]:
    """Return the lists that `--json` adds.

    `watch otlp` adds these lists to the keys of [`watch`](#watch).

    Keys:
        calls: For each `caller` and `callee`: the callee's `role`, and the numbers of `calls` and `errors`.
        problems: The `kind`, `text`, `trace` and `span` of each of the first 100 findings.
    """
    receiver = receiver_of(sim)
    return {
        "calls": [
            {
                "caller": sim.names[caller],
                "callee": sim.names[callee],
                "role": sim.agents[callee].role,
                "calls": count,
                "errors": receiver.error_counts[caller, callee],
            }
            for (caller, callee), count in receiver.call_counts.items()
        ],
        "problems": [asdict(problem) for problem in receiver.problems],
        **blind_spot_records(sim),
    }


def result_rows(sim: OtlpRun) -> dict[str, Sequence[Sequence[str]]]:
    tables = result_tables(sim)
    calls = [
        (f"{row['caller']} → {row['callee']}", f"{plural(row['calls'], 'call')}, {plural(row['errors'], 'error')}")
        for row in tables["calls"]
    ]
    problems = [(row["kind"], row["text"]) for row in tables["problems"]]
    return {"calls": _first_rows(calls), "problems": _first_rows(problems), **blind_spot_rows(sim)}


def _first_rows(rows: list[tuple[str, str]]) -> list[tuple[str, str]]:
    hidden = len(rows) - MAX_PRINTED_ROWS
    return [*rows[:MAX_PRINTED_ROWS], ("", f"… and {hidden:,} more; --json lists them")] if hidden > 0 else rows
