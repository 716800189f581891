"""The summary that the orchestrator keeps of an execution."""

from collections.abc import Mapping
from typing import Any

from msgspec import Struct

from scenarios.workflow.protocol.asl.execution import Execution


class Summary(Struct, frozen=True):
    """The result of an execution. Times are in µs on the orchestrator's clock; `ended_at` is None while it runs."""

    name: str
    definition: str
    status: str
    states: tuple[str, ...]
    critical_path: tuple[str, ...]
    input: Any
    output: Any
    error: str | None
    cause: str | None
    failed_fields: Mapping[tuple[str, str], str]  # the evaluation errors, by state and field
    started_at: int
    ended_at: int | None


def summarize(execution: Execution, ended_at: int | None = None) -> Summary:
    """Return the summary of `execution`."""
    return Summary(
        name=execution.name,
        definition=execution.definition.name,
        status=execution.status,
        states=tuple(execution.states),
        critical_path=execution.critical_path(),
        input=execution.input,
        output=execution.output,
        error=execution.error,
        cause=execution.cause,
        failed_fields=dict(execution.failed_fields),
        started_at=execution.started_at,
        ended_at=ended_at,
    )
